package query

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/access"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// Past is the history that a query can read besides its own state.
type Past struct {
	// Functions are the functions that the query can read like tables.
	Functions []TableFunction
	// State gives the state root of a revision, for the tables that the query reads AS OF this revision. It fails if the
	// reader may not read the revision.
	State func(revision string) (objectstore.Hash, error)
	// Load, unless it is nil, gives the Past that replaces this one. It is called before the working tree is locked, and not at all for a
	// query that is known to read only the tables of one contract.
	Load func() Past
	// Access, unless it is nil, limits the rows and cells that the query sees in all states. Load does not replace it, and Functions must
	// apply it themselves.
	Access *access.Access
}

// oldTable is a table or view of a contract in a state.
type oldTable struct {
	root           objectstore.Hash
	contract, name string
	state          *Stored
}

// MaxAsOf is how many tables a query can read AS OF other revisions. It is SQLite's limit for the tables of a join.
const MaxAsOf = 64

// tablesAsOf finds each table or view that the query reads AS OF another revision, and makes it a table of the
// connection. SQLite gets the query with the names of these tables:
//
//	SELECT * FROM shop.stock AS OF 'main~1' a JOIN shop.stock b USING (sku)
//	SELECT * FROM "@0"                      a JOIN shop.stock b USING (sku)
//
// The rest of the query keeps its offsets, so SQLite's errors point into the query as it was typed. In plain SQL, no text can
// follow AS OF.
func (o *opening) tablesAsOf(e States, now func() *Stored, past Past) error {
	toks := aergosql.Split(o.original)
	text := func(i int) string {
		if i < 0 || i >= len(toks) {
			return ""
		}
		return o.original[toks[i].Start:toks[i].End]
	}
	fail := func(at int, err error) error {
		f := fault.Of(err)
		if f == nil {
			return err
		}
		return fault.New(f.ID, f.Next, "%w\n%s", err, aergosql.PlainText("", o.original).Excerpt(toks[at].Start))
	}
	sql := []byte(o.original)
	for i := 2; i < len(toks); i++ {
		if toks[i].Kind != aergosql.String || !unicode15.EqualFold(text(i-1), "OF") || !unicode15.EqualFold(text(i-2), "AS") {
			continue
		}
		first := i - 3 // the first token of the table's name
		if first < 0 || nameOf(o.original, toks[first]) == "" || unicode15.EqualFold(text(first), "SYSTEM_TIME") {
			return fail(i-2, fault.New(fault.InvalidQuery, "For example: FROM shop.stock AS OF 'main~1'", "AS OF must follow the name of a table or view"))
		}
		if past.State == nil {
			return fail(i-2, fault.New(fault.InvalidQuery, "", "this query can read only one state of the ledger, so it cannot use AS OF"))
		}
		root, err := past.State(strings.ReplaceAll(text(i)[1:len(text(i))-1], "''", "'"))
		if err != nil {
			return fail(i, err)
		}
		t := oldTable{root: root, state: e.At(root), name: nameOf(o.original, toks[first])}
		if text(first-1) == "." && first > 1 {
			first -= 2
			t.contract = nameOf(o.original, toks[first])
		}
		if t, err = t.nameThen(now()); err == nil {
			t.contract, err = t.findContract()
		}
		if err != nil {
			return fail(first, err)
		}
		n := slices.IndexFunc(o.old, func(x oldTable) bool { return x.root == t.root && x.contract == t.contract && x.name == t.name })
		if n < 0 {
			n = len(o.old)
			o.states = append(o.states, t.state)
			if n == MaxAsOf {
				return fail(first, fault.New(fault.ContractTooLarge, "Split the query.", "a query can read at most %d tables AS OF other revisions", MaxAsOf))
			}
			if o.conn == nil {
				if err := o.openNew(); err != nil {
					return err
				}
			}
			if err := o.openOld(e, t, tableAsOf(n)); err != nil {
				return fmt.Errorf("opening table %s.%s AS OF %s: %w", t.contract, t.name, text(i), err)
			}
			o.old = append(o.old, t)
		}
		read := aergosql.Name(tableAsOf(n))
		if i+1 == len(toks) || !aliasAt(o.original, toks[i+1]) {
			read += " " + text(i-3) // so that stock.sku means its column sku
		}
		place := sql[toks[first].Start:toks[i].End]
		copy(place, read+strings.Repeat(" ", len(place)-len(read)))
	}
	o.sql = string(sql)
	return nil
}

func tableAsOf(n int) string { return fmt.Sprintf("@%d", n) }

// aliasAt tells whether the token after a table of a FROM is the table's alias, or AS.
func aliasAt(sql string, t aergosql.Token) bool {
	word := unicode15.ToUpper(sql[t.Start:t.End])
	switch word {
	case "AS":
		return true
	case "CROSS", "FULL", "INNER", "LEFT", "NATURAL", "OUTER", "RIGHT", "WINDOW":
		return false
	}
	return t.Kind == aergosql.Quoted || t.Kind == aergosql.String || t.Kind == aergosql.Word && !aergosql.ReservedWord(word)
}

// nameThen gives a table of the queried state the name that it has in its own state. It leaves any other name as it is.
func (t oldTable) nameThen(now *Stored) (oldTable, error) {
	present, contract := now, t.contract
	if contract == "" {
		contract, _ = ContractOfTable(present, t.name) // without one, the name is looked up in the other state alone
	}
	is, err1 := present.find(contract)
	was, err2 := t.state.find(contract)
	if is == nil || was == nil || is.Table(t.name) == nil {
		return t, cmp.Or(err1, err2)
	}
	if then := was.TableStoredAs(is.Table(t.name).StoredAs()); then != nil && !unicode15.EqualFold(then.Name, t.name) {
		t.contract, t.name = contract, aergosql.Fold(then.Name)
	}
	return t, nil
}

// findContract finds the contract of a table, and fails if there is none.
func (t oldTable) findContract() (string, error) {
	state := t.state
	if t.contract == "" {
		return ContractOfTable(state, t.name)
	}
	ok, err := state.HasRelation(t.contract, t.name)
	if err == nil && !ok {
		_, err = ContractOfTable(state, t.contract+"."+t.name)
	}
	return t.contract, err
}

// openOld makes a table or view of another state a table of the connection. It copies the rows if they must be computed.
func (o *opening) openOld(e States, t oldTable, name string) error {
	c, err := t.state.find(t.contract)
	if err == nil && c.Dialect > 1 {
		o.typed, err = true, o.conn.defineTypes()
	}
	if err != nil {
		return err
	}
	switch table := c.Table(t.name); {
	case table == nil || c.Plain() != nil:
	case o.asker.Access.Restricts(t.contract):
		visible := &access.Tables{}
		visible.Show(&e.Cache.Evaluators, o.asker, t.state.Reader)
		return o.conn.CreateModule(name, oneTable{visible, t.contract, t.name})
	case !statetable.IsCopied(table):
		return o.conn.CreateModule(name, oneTable{t.state, t.contract, t.name})
	}
	rows, err := e.Query(o.ctx, e.At(t.root), Past{Access: o.asker.Access}, "SELECT * FROM "+aergosql.Name(t.contract)+"."+aergosql.Name(t.name))
	if err != nil {
		return err
	}
	defer rows.Close()
	var columns []string
	for i, column := range rows.Columns() {
		declared := statetable.StorageType(rows.Types()[i])
		if c.Plain() != nil {
			declared = c.Plain().Declaration(t.name, i, rows.Types()[i])
		}
		columns = append(columns, aergosql.Name(column)+" "+declared)
	}
	// A view can have any number of rows, so they go to a temporary file.
	if err := o.conn.Exec("CREATE TEMP TABLE " + aergosql.Name(name) + "(" + strings.Join(columns, ",") + "); BEGIN"); err != nil {
		return err
	}
	insert, _, err := o.conn.Prepare("INSERT INTO " + aergosql.Name(name) + " VALUES (?" + strings.Repeat(",?", len(columns)-1) + ")")
	if err != nil {
		return err
	}
	defer insert.Finalize()
	for rows.Next() {
		if err := insert.Run(rows.Values()...); err != nil {
			return err
		}
	}
	return errors.Join(rows.Err(), o.conn.Exec("COMMIT"))
}

// oneTable is a module that has one table of a state.
type oneTable struct {
	state          sqlite.Module
	contract, name string
}

func (t oneTable) Connect(name string, _ []string) (string, sqlite.Table, error) {
	return t.state.Connect(name, []string{t.contract, t.name})
}
