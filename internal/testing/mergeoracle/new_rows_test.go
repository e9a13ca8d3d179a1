package mergeoracle

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
)

// A notebookKind says how the tables of a notebook are declared.
type notebookKind int

const (
	withForeignKey notebookKind = iota
	withMergeRules
	inContract
)

// TestNewRowsKeepTheirChildren lets three sites add tags with colliding numbers and names, and notes under them. Each conflict keeps both.
// Clones must always finish. A merge of branches may stop if a row has got other keys on several of them, which ends its history.
func TestNewRowsKeepTheirChildren(t *testing.T) {
	tier.Slow(t)
	var stopped atomic.Int64
	count := historyCount(t, 12, 1)
	forEachSeed(t, count, func(seed uint64) {
		n := newNotebook(t.Context(), seed)
		err := n.play()
		mayStop := !n.usesClones && !playsOneHistory()
		if mayStop && errors.Is(err, aergo.ErrConflict) {
			stopped.Add(1)
			err = nil
		}
		if err := errors.Join(err, n.close()); err != nil {
			t.Errorf("AERGO_SEED=%d: %v\n%s", seed, err, strings.Join(n.log, "\n"))
		}
	})

	t.Logf("%d of %d histories have ended at a stop", stopped.Load(), count)
	if stopped.Load() > int64(count/3) {
		t.Error("most histories of branches stop, so they check too little")
	}
}

// TestNewBranchesFollowRenumberedRows plays the same histories in a contract, with branches that merge each other and are replaced by new ones
// once main has merged them. So a branch can give another number to a row that reaches main, and a later branch, with its old one.
func TestNewBranchesFollowRenumberedRows(t *testing.T) {
	tier.Slow(t)
	var finished atomic.Int64
	count := historyCount(t, 12, 1)
	forEachSeed(t, count, func(seed uint64) {
		if playWithNewBranches(t, seed) {
			finished.Add(1)
		}
	})

	t.Logf("%d of %d histories have finished without a stop", finished.Load(), count)
	if finished.Load() < int64(count/4) {
		t.Error("most histories stop, so they check too little")
	}
}

// In the first history, main and a branch each give a row of a third branch a number of their own. In the next two, a branch has had a note
// under two numbers. In the last one, it has a tag under the number that another branch has given to it.
func TestRowsThatSeveralBranchesHaveNumbered(t *testing.T) {
	tier.Slow(t)
	for _, seed := range []uint64{55237574945370, 55237574945456, 55237574945479, 55237574945794} {
		playWithNewBranches(t, seed)
	}
}

func playWithNewBranches(t *testing.T, seed uint64) (hasFinished bool) {
	n := newNotebook(t.Context(), seed)
	n.kind, n.usesClones, n.isMeshed, n.renewsBranches = inContract, false, true, true
	err := n.play()
	hasFinished = err == nil
	if errors.Is(err, aergo.ErrConflict) {
		err = n.checkMain()
	}
	if err := errors.Join(err, n.close()); err != nil {
		t.Errorf("AERGO_SEED=%d: %v\n%s", seed, err, strings.Join(n.log, "\n"))
	}
	return hasFinished
}

// In these histories, a branch renumbers or joins a row of main, that number reaches main, and a third branch has used the old one. In the
// last two, two rows swap their numbers, and in the last one a further merge renumbers them again.
func TestThirdBranchFollowsRenumberedRow(t *testing.T) {
	tier.Slow(t)
	for _, seed := range []uint64{236059126520847, 236059126520961, 72509517640925, 72509517640747, 167588965399257, 19574837839389} {
		n := newNotebook(t.Context(), seed)
		err := n.play()
		if err := errors.Join(err, n.close()); err != nil {
			t.Errorf("AERGO_SEED=%d: %v\n%s", seed, err, strings.Join(n.log, "\n"))
		}
	}
}

// In this history, a merge of main renumbers a row of a branch, and both sides then edit the row of main that has taken its number.
func TestBothSidesEditTheRowThatHasTakenANumber(t *testing.T) {
	tier.Slow(t)
	n := newNotebook(t.Context(), 102147747174613)
	err := n.play()
	if err := errors.Join(err, n.close()); err != nil {
		t.Errorf("%v\n%s", err, strings.Join(n.log, "\n"))
	}
}

// A notebook has tags and notes. Site 0 is main, and the others are its branches or its clones. Each site edits only its own column of a tag.
type notebook struct {
	ctx        context.Context
	random     *rand.Rand
	kind       notebookKind
	usesClones bool
	isMeshed   bool // its branches also merge each other

	renewsBranches bool // a site starts a new branch when main has merged its last one

	sites  []*aergo.DB
	server *httptest.Server
	want   map[string]string // the tag of each note by its body, and the last value of each cell by the tag's name and the site
	log    []string
}

const notebookSites = 3

func newNotebook(ctx context.Context, seed uint64) *notebook {
	random := rand.New(rand.NewPCG(seed, 0))
	return &notebook{ctx: ctx, random: random, kind: notebookKind(seed % 3), usesClones: seed%2 == 0, isMeshed: seed%5 == 4, want: map[string]string{}}
}

func (n *notebook) play() error {
	if err := n.open(); err != nil {
		return err
	}
	for step := range 24 {
		site := n.random.IntN(notebookSites)
		act := oneOf(n.random, n.addTag, n.addTag, n.addNote, n.addNote, n.editTag, n.exchange)
		if err := act(site, fmt.Sprint("v", step)); err != nil {
			return err
		}
	}

	for _, site := range []int{1, 2, 1} {
		if err := n.deliver(site); err != nil {
			return err
		}
		if err := n.receive(site); err != nil {
			return err
		}
	}
	for site := range n.sites {
		if err := n.check(site); err != nil {
			return err
		}
	}
	return n.sites[0].Verify(n.ctx)
}

func (n *notebook) open() error {
	main, err := aergo.Open(n.ctx, "", aergo.Options{})
	if err != nil {
		return err
	}
	n.sites, n.server = []*aergo.DB{main}, httptest.NewServer(main.Handler())

	schema := `CREATE TABLE app.tag (id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE, site0 TEXT, site1 TEXT, site2 TEXT);
		CREATE TABLE app.note (id INTEGER PRIMARY KEY, tag_id INTEGER REFERENCES tag (id), body TEXT)`
	if n.kind != inContract {
		schema = strings.ReplaceAll(schema, "app.", "")
	}
	if n.kind == withMergeRules {
		schema = strings.ReplaceAll(schema, " REFERENCES tag (id)", "")
	}
	if err := n.exec(0, "%s", schema); err != nil {
		return err
	}
	if n.kind == withMergeRules {
		if err := main.AcceptMergeRules(n.ctx, "app"); err != nil {
			return err
		}
	}

	for site := 1; site < notebookSites; site++ {
		db, err := n.openSite(site)
		if err != nil {
			return err
		}
		n.sites = append(n.sites, db)
	}
	return nil
}

func (n *notebook) openSite(site int) (*aergo.DB, error) {
	main := n.sites[0]
	if !n.usesClones {
		return main.Branch(n.ctx, fmt.Sprint("site", site))
	}
	key, err := keys.New(nil)
	if err != nil {
		return nil, err
	}
	if err := main.Grant(n.ctx, keys.PublicLine(key, ""), aergo.Editor); err != nil {
		return nil, err
	}
	return aergo.Open(n.ctx, "", aergo.Options{Key: key, Remote: n.server.URL + "/ledger", Resolve: n.resolve})
}

func (n *notebook) close() (err error) {
	for _, db := range slices.Backward(n.sites) {
		err = errors.Join(err, db.Close())
	}
	if n.server != nil {
		n.server.Close()
	}
	return err
}

func (n *notebook) handle(site int) *sql.DB {
	if n.kind == inContract {
		return n.sites[site].SQL()
	}
	return n.sites[site].Database("app", "foreign_keys = ON")
}

func (n *notebook) exec(site int, format string, args ...any) error {
	statement := fmt.Sprintf(format, args...)
	n.log = append(n.log, fmt.Sprintf("site %d: %s", site, statement))
	_, err := n.handle(site).ExecContext(n.ctx, statement)
	return err
}

// pairs returns the result of a query with two columns.
func (n *notebook) pairs(site int, query string) (map[string]string, error) {
	rows, err := n.handle(site).QueryContext(n.ctx, query)
	if err != nil {
		return nil, err
	}
	defer rows.Close()

	found := map[string]string{}
	for rows.Next() {
		var key, value string
		if err := rows.Scan(&key, &value); err != nil {
			return nil, err
		}
		if _, isTwice := found[key]; isTwice {
			return nil, fmt.Errorf("site %d has %s twice", site, key)
		}
		found[key] = value
	}
	return found, rows.Err()
}

func (n *notebook) nextID(site int, table string) (id int, err error) {
	err = n.handle(site).QueryRowContext(n.ctx, "SELECT coalesce(max(id), 0) + 1 FROM "+table).Scan(&id)
	return id, err
}

// drawTag returns the name and the id of a tag that a site has, or empty texts.
func (n *notebook) drawTag(site int) (name, id string, err error) {
	ids, err := n.pairs(site, "SELECT name, id FROM tag")
	if err != nil || len(ids) == 0 {
		return "", "", err
	}
	name = oneOf(n.random, slices.Sorted(maps.Keys(ids))...)
	return name, ids[name], nil
}

func (n *notebook) addTag(site int, value string) error {
	name := oneOf(n.random, "home", "work", "shop", "trip", "cars", "pets")
	ids, err := n.pairs(site, "SELECT name, id FROM tag")
	if err != nil || ids[name] != "" {
		return err
	}
	id, err := n.nextID(site, "tag")
	if err != nil {
		return err
	}
	n.want[fmt.Sprint(name, site)] = value
	return n.exec(site, "INSERT INTO tag (id, name, site%d) VALUES (%d, '%s', '%s')", site, id, name, value)
}

func (n *notebook) addNote(site int, body string) error {
	name, tag, err := n.drawTag(site)
	if err != nil || name == "" {
		return err
	}
	id, err := n.nextID(site, "note")
	if err != nil {
		return err
	}
	n.want[body] = name
	return n.exec(site, "INSERT INTO note VALUES (%d, %s, '%s')", id, tag, body)
}

func (n *notebook) editTag(site int, value string) error {
	name, id, err := n.drawTag(site)
	if err != nil || name == "" {
		return err
	}
	n.want[fmt.Sprint(name, site)] = value
	return n.exec(site, "UPDATE tag SET site%d = '%s' WHERE id = %s", site, value, id)
}

// exchange merges in one direction. In a contract, a merge of main stops rather than give one of main's rows another key.
func (n *notebook) exchange(site int, _ string) error {
	site = max(site, 1)
	if n.usesClones || n.random.IntN(2) == 0 {
		return n.deliver(site)
	}
	err := n.receiveFromAny(site)
	if n.kind == inContract && errors.Is(err, aergo.ErrConflict) {
		return n.deliver(site)
	}
	return err
}

func (n *notebook) deliver(site int) (err error) {
	n.log = append(n.log, fmt.Sprintf("site %d delivers", site))
	if n.usesClones {
		_, err = n.sites[site].Sync(n.ctx)
	} else {
		_, err = n.sites[0].Merge(n.ctx, n.sites[site].BranchName(), n.resolve)
	}
	if err != nil || !n.renewsBranches {
		return err
	}

	next, err := n.sites[0].Branch(n.ctx, fmt.Sprint("step", len(n.log)))
	if err != nil {
		return err
	}
	last := n.sites[site]
	n.sites[site] = next
	return last.Close()
}

func (n *notebook) receive(site int) error {
	if n.usesClones {
		return nil // its sync has done that
	}
	n.log = append(n.log, fmt.Sprintf("site %d merges main", site))
	_, err := n.sites[site].Merge(n.ctx, "main", n.resolve)
	return err
}

// receiveFromAny merges main, or in a meshed notebook perhaps the other branch.
func (n *notebook) receiveFromAny(site int) error {
	if !n.isMeshed || n.random.IntN(2) == 0 {
		return n.receive(site)
	}
	other := notebookSites - site
	n.log = append(n.log, fmt.Sprintf("site %d merges site %d", site, other))
	_, err := n.sites[site].Merge(n.ctx, n.sites[other].BranchName(), n.resolve)
	return err
}

// resolve keeps both rows, and of two joined ones the cell that has a value. Nothing else collides.
func (n *notebook) resolve(c aergo.Conflict) aergo.Choice {
	n.log = append(n.log, "  conflict: "+c.String())
	switch {
	case c.CanKeepBoth:
		return c.KeepBoth()
	case c.Column != "" && c.Ours[c.Column] == nil:
		return c.TakeTheirs()
	case c.Column != "" && c.Theirs[c.Column] == nil:
		return c.TakeOurs()
	}
	return aergo.Choice{}
}

// checkMain is for a history that has stopped. Main may lack notes, but those that it has must have their tags.
func (n *notebook) checkMain() error {
	tags, err := n.pairs(0, tagsOfNotes)
	if err != nil {
		return err
	}
	for body, tag := range tags {
		if tag != n.want[body] {
			return fmt.Errorf("main has the note %s under %s, and not under %s", body, tag, n.want[body])
		}
	}
	return nil
}

const tagsOfNotes = "SELECT body, coalesce(name, 'no tag') FROM note LEFT JOIN tag ON tag.id = tag_id"

func (n *notebook) check(site int) error {
	query := tagsOfNotes
	for column := range notebookSites {
		query += fmt.Sprintf(" UNION ALL SELECT name || '%d', site%[1]d FROM tag WHERE site%[1]d IS NOT NULL", column)
	}
	got, err := n.pairs(site, query)
	if err == nil && !maps.Equal(got, n.want) {
		return fmt.Errorf("site %d has\n%v, and should have\n%v", site, got, n.want)
	}
	return err
}
