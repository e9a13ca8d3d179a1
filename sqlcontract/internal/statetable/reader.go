package statetable

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// A Reader lets a SQLite connection query a state through read-only virtual tables on the state map. It copies nothing, and
// seeks by conditions on the leading key columns, or else in hash indexes that last for one query. Only tables with generated columns are copied into memory, so that SQLite
// can compute these columns.
type Reader struct {
	Indexed *Indexed // finds rows by their whole key; may be nil
	MaxRows int      // unless it is zero, the virtual tables fail when they have looked for more rows
	// Changes are laid over the state for the virtual tables. A search that would meet one fails, unless it has the whole key.
	Changes Changes

	state *prolly.Map
	find  func(name string) (*ir.Contract, error)

	hashes    Hashes
	visited   int   // see MaxRows
	sawErased *bool // shared by the copies of a Reader
}

// SawErased tells whether an erased row was read. Its texts are ErasedText, and its other values NULL. A table with generated columns
// leaves the row out.
func (r *Reader) SawErased() bool { return *r.sawErased }

// NoteErased makes SawErased true.
func (r *Reader) NoteErased() { *r.sawErased = true }

// Map returns the state.
func (r *Reader) Map() *prolly.Map { return r.state }

// SetMap replaces the state with one that has the same contracts, or with nil while the reader is idle.
func (r *Reader) SetMap(state *prolly.Map) { r.state = state }

// Get is like [prolly.Map.Get] for a row of a contract.
func (r *Reader) Get(contract string, key []byte) (value []byte, ok bool, err error) {
	if r.Indexed != nil && !ir.IsSystem(contract) {
		return r.Indexed.Get(key)
	}
	return r.state.Get(key)
}

// Root returns the root of the state.
func (r *Reader) Root() objectstore.Hash { return r.state.Root() }

// ErasedText stands for the texts of an erased row.
const ErasedText = "(erased)"

// NewReader returns a reader of a state. find returns the contract that is deployed under a name, or nil.
func NewReader(state *prolly.Map, find func(name string) (*ir.Contract, error)) *Reader {
	return &Reader{state: state, find: find, sawErased: new(bool)}
}

// stateModule is the name of the virtual tables' module.
const stateModule = "aergo_state"

// Prepare registers the virtual tables' module on a connection. Call it before Attach.
func (r *Reader) Prepare(conn *sqlite.Conn) error {
	return conn.CreateModule(stateModule, r)
}

// Attach attaches a contract as a schema of its name. It returns false if there is no such contract.
func (r *Reader) Attach(conn *sqlite.Conn, name string) (bool, error) {
	return r.AttachNamed(conn, name, func(string) bool { return true })
}

// AttachNamed is Attach for one query. Of the tables that must be copied, it leaves those empty that the query does not name.
func (r *Reader) AttachNamed(conn *sqlite.Conn, name string, isNamed func(table string) bool) (bool, error) {
	c, err := r.find(name)
	if c == nil || err != nil {
		return false, err
	}
	if err := conn.Exec("ATTACH ':memory:' AS " + aergosql.Name(name)); err != nil {
		return false, err
	}
	for _, t := range c.Tables {
		if IsCopied(t) {
			err = r.copyTable(conn, c, NewLayout(name, t), isNamed(t.Name))
		} else {
			err = CreateVirtual(conn, stateModule, c, t)
		}
		if err != nil {
			return false, fmt.Errorf("table %s: %w", t.Name, err)
		}
	}
	return true, CreateViews(conn, c)
}

// CreateVirtual creates a table in the schema of its contract. The module gets the names of both as its arguments.
func CreateVirtual(conn *sqlite.Conn, module string, c *ir.Contract, t *ir.Table) error {
	return conn.Exec(fmt.Sprintf("CREATE VIRTUAL TABLE %s.%s USING %s(%s, %s)", aergosql.Name(c.Name), aergosql.Name(t.Name), module, c.Name, t.Name))
}

// CreateViews creates the views of a contract in its schema.
func CreateViews(conn *sqlite.Conn, c *ir.Contract) error {
	for _, v := range c.Schema {
		if v.Type == "view" {
			if err := conn.Exec(sqltext.InSchema(v.SQL, c.Name)); err != nil {
				return fmt.Errorf("view %s: %w", v.Name, err)
			}
		}
	}
	return nil
}

// IsCopied reports whether a Reader copies the rows of a table.
func IsCopied(t *ir.Table) bool {
	return slices.ContainsFunc(t.Columns, func(c ir.Column) bool { return c.Generated })
}

func (r *Reader) copyTable(conn *sqlite.Conn, c *ir.Contract, l *Layout, withRows bool) error {
	for _, s := range c.Schema {
		if s.Type == "table" && s.Name == l.Name {
			if err := conn.Exec(sqltext.InSchema(s.SQL, c.Name)); err != nil {
				return err
			}
		}
	}
	if !withRows {
		return nil
	}

	st, _, err := conn.Prepare(l.InsertInto(c.Name))
	if err != nil {
		return err
	}
	defer st.Finalize()
	rows := r.state.Cursor()
	ok, err := rows.Seek(l.Prefix, wire.KeyPrefixEnd(l.Prefix))
	for ; ok; ok, err = rows.Next() {
		value, err := rows.Value()
		if errors.Is(err, prolly.ErrErased) {
			*r.sawErased = true
			continue
		} else if err == nil {
			err = l.InsertRow(st, rows.Key(), value)
		}
		if err != nil {
			return err
		}
	}
	return err
}

// StorageType returns the declaration of a SQLite column that holds and orders the values of a type.
func StorageType(typ string) string {
	kind := sqlvalue.Of(typ).Kind
	switch {
	case ir.IsBasicType(typ), kind == sqlvalue.Any:
		return typ
	case kind.Collation() != "":
		return kind.Storage() + " COLLATE " + kind.Collation()
	}
	return kind.Storage()
}

// Connect implements the module. Its arguments are the names of a contract and of a table.
func (r *Reader) Connect(name string, args []string) (string, sqlite.Table, error) {
	if len(args) != 2 {
		return "", nil, fmt.Errorf("%s belongs to SQLite itself", stateModule)
	}
	_, t, err := r.Table(args[0], args[1])
	if err != nil {
		return "", nil, err
	}
	return Declaration(t), &virtualTable{NewLayout(args[0], t), r, name, ir.IsSystem(args[0])}, nil
}

// Table finds a table of the state.
func (r *Reader) Table(contract, name string) (*ir.Contract, *ir.Table, error) {
	c, err := r.find(contract)
	if err != nil {
		return nil, nil, err
	}
	if c == nil || c.Table(name) == nil {
		return nil, nil, fmt.Errorf("there is no table %s.%s", contract, name)
	}
	return c, c.Table(name), nil
}

// Declaration returns the statement that declares a virtual table with the columns of t.
func Declaration(t *ir.Table) string {
	columns := slicesx.Map(t.Columns, func(c ir.Column) string { return aergosql.Name(c.Name) + " " + StorageType(c.Type) })
	return "CREATE TABLE x(" + strings.Join(columns, ",") + ", PRIMARY KEY (" + aergosql.Names(t.KeyNames()...) + ")) WITHOUT ROWID"
}

// AttachPlain attaches a copy of what a query can read of a plain database.
func (r *Reader) AttachPlain(conn *sqlite.Conn, s *plaindb.Schema, query string) error {
	excerpt, erased, err := plaindb.Version{Schema: s, Rows: r.state}.Excerpt(query)
	if err != nil {
		return err
	}
	*r.sawErased = *r.sawErased || erased
	return errors.Join(conn.AttachCopy(s.Name, excerpt), excerpt.Close())
}
