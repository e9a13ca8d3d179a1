package sqlcontract

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Contract is one compiled version of a contract. Every statement in it was prepared once against
// the schema and passed the fence. It is immutable and safe for concurrent use.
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
	Invariants []*Invariant
	Migrations []*Migration // in source order

	// OwnerMayNot lists the rights that the owner has given up, sorted: "DEPLOY", "GRANT role", "WRITE".
	OwnerMayNot []string

	// Writers has the roles that may write with typed statements, as the owner may; see IsTyped.
	Writers []string
	typed   int    // with typed statements: their offset in Source
	work    uint64 // of compiling, see maxWork
}

// Object is one schema object with the exact SQL that creates it.
type Object struct {
	Type  string // table, index, view, trigger
	Name  string
	Table string // table or view that the object belongs to; for a table its own name
	SQL   string // for tables with STRICT, WITHOUT ROWID
}

// Table is the layout of one table in the state map. Key and Values select the columns of the key
// tuple and of the row value.
type Table struct {
	Name    string
	Columns []Column
	Key     []int // indices into Columns in PRIMARY KEY order
	Values  []int // non-key, non-generated columns in source order
	Line    int   // line of the CREATE TABLE in Source, from 1

	AppendOnly bool // rows can be inserted, but never updated or deleted
	foreign    []foreignKey
}

// Names gives the names of the columns at some places, such as those of Key or Values.
func (t *Table) Names(places []int) []string {
	return slicesx.Map(places, func(i int) string { return t.Columns[i].Name })
}

// KeyNames gives the names of the key columns.
func (t *Table) KeyNames() []string { return t.Names(t.Key) }

type foreignKey struct {
	parent   string
	from, to []string // columns
	onGone   string   // ON DELETE: CASCADE, SET NULL, SET DEFAULT, RESTRICT, NO ACTION
}

// Column is one column. Default is the constant for a missing trailing cell, nil for NULL.
type Column struct {
	Name      string
	Type      string // INTEGER, TEXT, BLOB
	NotNull   bool
	Default   any // nil, int64, string or []byte
	Generated bool
}

// Use is a USE statement: an alias for another contract.
type Use struct {
	Contract string
	Version  int // version that must be in force; 0: any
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
	Type       string // INTEGER, TEXT, BLOB
	HasDefault bool
	Default    any    // nil, int64, string or []byte
	Of         *RowOf // of ROW OF and NO ROW OF, whose Type is BLOB; else nil
}

// Statement is one statement of an action's body. Exactly one of the pointers is set.
type Statement struct {
	Query   *Query   // SELECT, INSERT, UPDATE or DELETE; its rows are returned
	Require *Require // REQUIRE cond ELSE text
	Let     *Let     // LET :x = expr
	If      *If
	For     *For
	Return  *Return
	Emit    *Emit
	Call    *Call
	EVM     *Call // EVM (expr, …): only Args, Values and Offset are set
	Line    int   // line in Source, from 1
	Offset  int   // byte offset of the statement in Source
}

// Query is a piece of SQL that SQLite prepares. An expression is wrapped as SELECT (expr). Params
// are the names of its parameters in SQLite's order, with their sigil: ":sku", "@caller",
// ":row$price". The last one is :row.price in the source; '.' and '$' have the same length, so
// offsets stay the same.
type Query struct {
	SQL      string
	Params   []string
	ReadOnly bool
	weight   sqlfunc.Weight
	program  int // number of instructions, with triggers and foreign-key actions
	Literal  int // bytes of the longest literal in the query or the schema
	Offset   int // byte offset of the SQL in Source
	typed    bool
}

// SourceOf gives the source text of an expression.
func (c *Contract) SourceOf(q *Query) string {
	n := len(strings.TrimSuffix(strings.TrimPrefix(q.SQL, "SELECT ("), ")"))
	if q.Offset < 0 || q.Offset+n > len(c.Source) {
		return ""
	}
	return strings.Join(strings.Fields(c.Source[q.Offset:q.Offset+n]), " ")
}

// Require ends the action with AG0410 and the text unless Cond is true.
type Require struct {
	Cond *Query
	Else *Query // nil: no text
}

// Let sets a local variable. Name has no colon.
type Let struct {
	Name  string
	Value *Query
}

// If runs Then if Cond is true, otherwise Else. An ELSEIF is an If inside Else.
type If struct {
	Cond *Query
	Then []Statement
	Else []Statement
}

// For runs Body for each row of Rows. Column c of the row is the variable Row+"$"+c. All rows are
// read before the body runs first.
type For struct {
	Row  string
	Rows *Query
	Body []Statement
}

// Return ends the action. Value is a SELECT whose rows are returned, or nil for a RETURN without a
// value.
type Return struct {
	Value *Query
}

// Emit adds an event. Values is a SELECT with a column for each name.
type Emit struct {
	Event  string
	Names  []string
	Values *Query
}

// Call runs an action of the same or of another contract.
type Call struct {
	Use    *Use // nil: an action of the same contract
	Action string
	Into   string    // variable of LET :x = CALL … without its colon, or ""
	Args   []CallArg // positional arguments come first
	Values *Query    // a SELECT with a column for each argument; nil without arguments
	Offset int       // offset of the word CALL in Source

	ofEVM     bool // the EVM module calls, see Param.narrowed
	onlyReads bool // the action must be READONLY
}

// CallArg is the compiler's information about an argument.
type CallArg struct {
	Name     string // "" for a positional argument
	Constant bool   // the argument is the literal Value
	Value    any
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
}

// Action finds an action by name, or nil.
func (c *Contract) Action(name string) *Action {
	return slicesx.Find(c.Actions, func(a *Action) bool { return a.Name == name })
}

func (c *Contract) use(alias string) *Use {
	for i := range c.Uses {
		if c.Uses[i].Alias == alias {
			return &c.Uses[i]
		}
	}
	return nil
}

// Table finds a table by name, or nil.
func (c *Contract) Table(name string) *Table {
	return slicesx.Find(c.Tables, func(t *Table) bool { return t.Name == name })
}
