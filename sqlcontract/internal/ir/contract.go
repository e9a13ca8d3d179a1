package ir

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Contract is one compiled version of a contract. Every statement in it was prepared once against
// the schema and passed the authorizer. It is immutable and safe for concurrent use.
type Contract struct {
	Name    string
	Source  string           // as deployed, byte for byte
	Code    objectstore.Hash // Sum(KindCode, Source)
	Dialect int

	Tables     []*Table // in source order
	Schema     []Object // in the order of creation: tables, indexes, views, triggers, each by name
	Uses       []Use    // contracts that actions may CALL, in source order
	Links      []string // names after USE LEDGER, in source order
	Functions  []*Function
	EVM        *EVM // nil without LANGUAGE EVM
	Actions    []*Action
	Rules      []MergeRule
	ReadRules  []ReadRule // in source order
	Invariants []*Invariant
	Migrations []*Migration // in source order

	// OwnerMayNot lists the rights that the owner has given up, sorted: "DEPLOY", "GRANT role", "WRITE".
	OwnerMayNot []string

	// Writers has the roles that may write with ad-hoc statements, as the owner may; see sqlcontract.IsTyped.
	Writers     []string
	compilation compilation
}

// Object is one schema object with the exact SQL that creates it.
type Object struct {
	Type  string // table, index, view, trigger
	Name  string
	Table string // table or view that the object belongs to; for a table its own name
	SQL   string // for tables with STRICT, WITHOUT ROWID

	written string // see Declared
	tail    string
}

// typeOrder is the canonical order for creating objects.
var typeOrder = map[string]int{"table": 0, "index": 1, "view": 2, "trigger": 3}

// CompareObjects gives the order of Contract.Schema.
func CompareObjects(a, b Object) int {
	return cmp.Or(cmp.Compare(typeOrder[a.Type], typeOrder[b.Type]), cmp.Compare(a.Name, b.Name))
}

// Use is a USE statement: an alias for another contract.
type Use struct {
	Contract string
	Version  int // version that must be active; 0: any
	Alias    string
	Line     int
}

// Visibility says who may call an action.
type Visibility int

// The visibilities. Private is the default.
const (
	Private Visibility = iota
	Public
	Role
	Owner
)

// Action is one compiled action.
type Action struct {
	Name        string
	Params      []Param
	Visibility  Visibility
	Roles       []string // for Role, in source order
	ReadOnly    bool
	Constructor bool
	Returns     []Param // empty: no declared result
	Body        []Statement
	Line        int
}

// Param is a parameter or a returned column.
type Param struct {
	Name       string
	Type       string // as in Column
	HasDefault bool
	Default    any    // a cell
	Of         *RowOf // of ROW OF and NO ROW OF, whose Type is BLOB; else nil
}

// MergeRule is one MERGE RULE statement, checked against the schema.
type MergeRule struct {
	Table    string
	Columns  []string // empty: the whole table
	By       string   // SAME OURS THEIRS MAX MIN MANUAL DELTA ACTION
	FromZero bool     // DELTA FROM 0
	Action   string   // for ACTION
	Roles    []string // RESOLVE ROLE (…)
}

// Invariant is an INVARIANT statement: FOR EACH, with a Check over the changed row, or TOTAL.
type Invariant struct {
	Name  string
	Table string // table after FOR EACH or ON
	Line  int

	// FOR EACH: SELECT (check) FROM table WHERE key columns = ?1, ?2, …
	// NULL counts as true, as in SQLite's CHECK. nil for TOTAL.
	Check *Query

	// For TOTAL:
	Count   bool     // count(*) instead of sum(Column)
	Column  string   // column of the sum
	By      []string // columns of the BY key; empty: one total for the table
	Compare *Compare // nil: the total is kept but not checked
}

// Compare is the CHECK of a TOTAL invariant: total Op operand. The operand is Other, or Table with
// Column, or else Constant. A missing total or row counts as 0.
type Compare struct {
	Op       string // = <> < <= > >=
	Constant int64
	Table    string // table whose row has the BY key as its primary key
	Column   string
	Other    string // another TOTAL invariant of the contract with the same BY types

	exact *decimal.Decimal // see ConstantOf
}

// Action finds an action by name, or nil.
func (c *Contract) Action(name string) *Action {
	return slicesx.Find(c.Actions, func(a *Action) bool { return a.Name == name })
}

// FindUse returns the USE with this alias, or nil.
func FindUse(c *Contract, alias string) *Use {
	for i := range c.Uses {
		if c.Uses[i].Alias == alias {
			return &c.Uses[i]
		}
	}
	return nil
}

// Table finds a table by name, or nil. In dialect 2 the case of the name does not matter.
func (c *Contract) Table(name string) *Table {
	return slicesx.Find(c.Tables, func(t *Table) bool { return sameName(c, t.Name, name) })
}

// sameName tells whether a name stands for one that a contract declares.
func sameName(c *Contract, declared, name string) bool {
	return len(declared) == len(name) && (declared == name || (c.Dialect > 1 || c.Plain() != nil) && unicode15.EqualFold(declared, name))
}

// FindObject returns the schema object of a type and name, or nil.
func FindObject(c *Contract, typ, name string) *Object {
	for i := range c.Schema {
		if c.Schema[i].Type == typ && sameName(c, c.Schema[i].Name, name) {
			return &c.Schema[i]
		}
	}
	return nil
}

// HasRelation reports whether the contract has a table or view with this name.
func HasRelation(c *Contract, name string) bool {
	return slices.ContainsFunc(c.Schema, func(o Object) bool {
		return sameName(c, o.Name, name) && (o.Type == "table" || o.Type == "view")
	})
}

// ActionNames returns the names of all actions in source order.
func ActionNames(c *Contract) []string {
	return slicesx.Map(c.Actions, func(a *Action) string { return a.Name })
}

// Migration is a MIGRATION FROM block. It converts the rows of version From if the new version has
// another layout. A Contract has only the parsed block; CompileMigration prepares it.
type Migration struct {
	From int
	Line int // in Source, from 1
	Body []Statement

	access access
}

// Migration finds the block for a version, or nil.
func (c *Contract) Migration(from int) *Migration {
	return slicesx.Find(c.Migrations, func(m *Migration) bool { return m.From == from })
}

// MigrationAction gives a placeholder for code that needs the action of a body.
func MigrationAction(m *Migration) *Action { return &Action{Name: "migration", Line: m.Line} }

// AdhocAction returns an action without a body whose visibility says who may write with ad-hoc statements.
func AdhocAction(c *Contract, text string) *Action {
	a := &Action{Name: text, Visibility: Owner, Line: 1}
	if len(c.Writers) > 0 {
		a.Visibility, a.Roles = Role, c.Writers
	}
	return a
}

// IsUnique reports whether an object is a UNIQUE index.
func IsUnique(o Object) bool {
	w := sqltext.Significant(o.SQL)
	return o.Type == "index" && len(w) > 1 && w[1] == "unique"
}
