package mergeoracle

import (
	"context"
	"crypto"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/tool/importer"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqldriver"
	ledgersync "github.com/aergo-git/aergo-git/sync"
)

// A driver works on a ledger through the library, and notes the commands with which a person would do the same.
type driver struct {
	ctx  context.Context
	repo *repo.Repository
	key  crypto.Signer

	deployment deployment
	options    repo.Options
	scratch    string                      // a folder for clones and hosts
	origin     *ledgersync.Client          // nil in a folder
	clones     map[string]*repo.Repository // the other replicas, by name
	closers    []func() error

	commands []string
	current  string // the branch to which the commands have switched
}

// surroundings are a clock and random bytes that are the same in each run, so that a history always has the same blocks.
type surroundings struct {
	mu     sync.Mutex // guards both fields
	time   time.Time
	random *rand.ChaCha8
}

func (s *surroundings) now() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.time = s.time.Add(10 * time.Millisecond)
	return s.time
}

func (s *surroundings) Read(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.random.Read(p)
}

// newDriver returns a driver that has no ledger until it is opened.
func newDriver(ctx context.Context, where deployment, scratch string) *driver {
	fixed := &surroundings{time: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), random: rand.NewChaCha8([32]byte{})}
	return &driver{
		ctx: ctx, key: ledgertest.Key("alice"), current: "main",
		deployment: where, options: repo.Options{Now: fixed.now, Random: fixed}, scratch: scratch, clones: map[string]*repo.Repository{},
	}
}

func (d *driver) note(format string, args ...any) {
	d.commands = append(d.commands, fmt.Sprintf(format, args...))
}

func (d *driver) noteSwitch(branch string) {
	switch {
	case d.current == branch:
	case d.isClone(branch):
		d.note("cd ../%s", branch)
	case d.isClone(d.current):
		d.note("cd ../%s && aergo fetch && aergo switch %s", ownFolder, branch)
	default:
		d.note("aergo switch %s", branch)
	}
	d.current = branch
}

func (d *driver) deploy(source string) error {
	d.note("cat > d.sql <<'END'\n%sEND", source)
	d.note("aergo deploy d.sql --yes")
	if _, err := d.repo.Deploy(d.ctx, d.key, "main", "d", source); err != nil {
		return err
	}
	return d.deliverEdit("main")
}

// extendContract deploys the contract again, with one more declaration.
func (d *driver) extendContract(declaration string) error {
	contract, _, err := d.repo.Ledger().Contract("main", "d")
	if err != nil {
		return err
	}
	return d.deploy(contract.Source + "\n" + declaration + "\n")
}

func (d *driver) createBranch(name string) error {
	d.note("aergo branch %s", name)
	_, err := d.repo.CreateBranch(name, "main", d.key, false)
	return err
}

// runSQL sends each script on its own.
func (d *driver) runSQL(branch string, scripts []string) error {
	r, name := d.locate(branch)
	db := sql.OpenDB(sqldriver.Connector(r, sqldriver.Options{Branch: name, Key: d.key}))
	defer db.Close()

	for _, script := range scripts {
		d.note("aergo sql --yes %q", script)
		if _, err := db.ExecContext(d.ctx, script); err != nil {
			return err
		}
	}
	return nil
}

// importFile imports the table t. With replace, it deletes the rows that the file lacks.
func (d *driver) importFile(branch, text string, replace bool) error {
	mode, flag := importer.Update, "--update"
	if replace {
		mode, flag = importer.Replace, "--replace"
	}
	d.note("printf %q > t.csv", text)
	d.note("aergo import t.csv --as d --table t --primary-key id %s --yes", flag)

	present, name, err := d.present(branch)
	if err != nil {
		return err
	}
	options := importer.Options{Contract: "d", Tables: []string{"t"}, Key: []string{"id"}, AddTables: true}
	if err := options.Target(d.ctx, present, name, "t.csv"); err != nil {
		return err
	}
	file, err := importer.Read(d.ctx, "t.csv", []byte(text), options)
	if err != nil {
		return err
	}

	r, _ := d.locate(branch)
	_, err = file.Load(d.ctx, r, importer.LoadOptions{Key: d.key, Branch: name, Other: mode})
	return err
}

func (d *driver) head(branch string) (objectstore.Hash, error) {
	r, name, err := d.present(branch)
	if err != nil {
		return objectstore.Hash{}, err
	}
	return r.Ledger().Resolve(name)
}

// revisionOf names a block by its distance from the head of a branch, as a person can retype it, or else by its id.
func (d *driver) revisionOf(block objectstore.Hash, branch string) string {
	for distance := 0; ; distance++ {
		revision := fmt.Sprintf("%s~%d", branch, distance)
		id, err := d.head(revision)
		if err != nil {
			return block.String()
		}
		if id == block {
			return revision
		}
	}
}

// transactions returns the transactions that head has and earlier lacks.
func (d *driver) transactions(earlier, head objectstore.Hash) ([]ledger.Body, error) {
	history := d.repo.Ledger().History()
	blocks, err := history.Only(head, earlier)
	if err != nil {
		return nil, err
	}

	var all []ledger.Body
	for _, id := range blocks {
		block, err := history.Read(id)
		if err != nil {
			return nil, err
		}
		bodies, _, err := d.repo.Ledger().Bodies(block)
		if err != nil {
			return nil, err
		}
		all = append(all, bodies...)
	}
	return all, nil
}

// query returns all rows as texts.
func (d *driver) query(branch, query string) ([][]string, error) {
	r, name := d.locate(branch)
	rows, err := r.Query(d.ctx, name, query)
	if err != nil {
		return nil, err
	}

	var all [][]string
	for rows.Next() {
		var texts []string
		for _, value := range rows.Values() {
			texts = append(texts, text(value))
		}
		all = append(all, texts)
	}
	return all, errors.Join(rows.Err(), rows.Close())
}

func text(value any) string {
	if value == nil {
		return ""
	}
	return fmt.Sprint(value)
}

// readSheet returns the table t of a branch.
func (d *driver) readSheet(branch string, ids identities) (sheet, error) {
	s, err := d.readHeadings(branch, ids)
	if err != nil {
		return s, err
	}
	rows, err := d.query(branch, "SELECT "+strings.Join(s.names(), ", ")+" FROM d.t ORDER BY id")
	if err != nil {
		return s, err
	}

	for _, values := range rows {
		l := line{cells: map[*column]string{}}
		for i, h := range s.headings {
			// In the middle of a move, or after two sides have moved one column, the newest token may be in either of two columns.
			if known := l.cells[h.column]; !isToken(known) || stepOf(values[i+1]) > stepOf(known) {
				l.cells[h.column] = values[i+1]
			}
		}

		l.row = ids.rows[l.cells[ids.columns["tag"]]]
		if l.row == nil || l.key != number(values[0]) {
			return s, failf(brokenTable, "nobody has inserted the row %q", values)
		}
		s.lines = append(s.lines, l)
	}
	return s, nil
}

func (d *driver) readHeadings(branch string, ids identities) (sheet, error) {
	r, name, err := d.present(branch)
	if err != nil {
		return sheet{}, err
	}
	contract, _, err := r.Ledger().Contract(name, "d")
	if err != nil {
		return sheet{}, err
	}

	s := sheet{hasLoad: contract.Action("load_t") != nil || contract.Action("remove_t") != nil, hasTake: contract.Action("take") != nil}
	for _, table := range contract.Tables {
		if table.Name == "t_new" {
			return s, failf(brokenTable, "a rebuild has left the table t_new")
		}
		if table.Name != "t" {
			continue
		}
		for _, c := range table.Columns {
			if identity := ids.columnNamed(c.Name); identity != nil {
				required := c.NotNull && identity.kind == tokenColumn
				s.headings = append(s.headings, heading{column: identity, name: c.Name, required: required})
			}
		}
	}

	if len(s.headings) == 0 {
		return s, failf(brokenTable, "the table t is gone")
	}
	return s, nil
}

func (d *driver) readBank(branch string) (bank, error) {
	rows, err := d.query(branch, "SELECT name, balance FROM d.account UNION ALL SELECT ref, NULL FROM d.receipt")
	if err != nil {
		return bank{}, err
	}

	b := bank{balances: map[string]int{}}
	for _, values := range rows {
		if values[1] == "" {
			b.receipts = append(b.receipts, values[0])
		} else {
			b.balances[values[0]] = number(values[1])
		}
	}
	return b, nil
}
