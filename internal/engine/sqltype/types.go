package sqltype

import (
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// Type is the type of an expression.
type Type uint8

// The basic types, whose values and operators are SQLite's. SQLite represents a Bool as the integer 0 or 1, and may represent a
// Real that is whole as an integer.
const (
	Unknown Type = iota // the statement does not determine it, or it can differ from row to row
	Bool                // of a condition
	Integer
	Real // of a number with a fraction in a query, and of SQLite's functions
	Text
	Blob

	Null      // the constant NULL, which fits every type
	Open      // a parameter whose value is a text: like a quoted literal, it takes the type that its context requires
	extracted // the result of ->>, which is text in PostgreSQL, but has the JSON value's own type in SQLite
)

// The extended types, whose values and operators are PostgreSQL's. Package sqlvalue implements them.
const (
	Boolean Type = extracted + 1 + iota
	Double
	Decimal
	Date
	Time
	Timestamp
	TimestampTZ
	Interval
	UUID
	JSON
	JSONB
)

// String returns PostgreSQL's name for the type.
func (t Type) String() string {
	return [...]string{"unknown", "boolean", "bigint", "double precision", "text", "bytea", "unknown", "unknown", "text",
		"boolean", "double precision", "numeric", "date", "time", "timestamp", "timestamptz", "interval", "uuid", "json", "jsonb"}[t]
}

// Extended tells whether SQLite lacks the type.
func (t Type) Extended() bool { return t >= Boolean }

func (t Type) numeric() bool { return t == Bool || t == Integer || t == Real }

// definite tells whether the type is a basic one whose values all have one storage class, or are all numbers.
func (t Type) definite() bool { return t >= Bool && t <= Blob }

// Kind returns the kind of the type's values.
func (t Type) Kind() sqlvalue.Kind {
	switch {
	case t.Extended():
		return sqlvalue.Boolean + sqlvalue.Kind(t-Boolean)
	case t == Bool, t == Integer:
		return sqlvalue.Integer
	case t == Real:
		return sqlvalue.Real
	case t == Text:
		return sqlvalue.Text
	case t == Blob:
		return sqlvalue.Blob
	}
	return sqlvalue.Any
}

// OfKind returns the type of a column of a kind.
func OfKind(k sqlvalue.Kind) Type {
	if k >= sqlvalue.Boolean {
		return Boolean + Type(k-sqlvalue.Boolean)
	}
	return [...]Type{sqlvalue.Any: Unknown, sqlvalue.Integer: Integer, sqlvalue.Text: Text, sqlvalue.Blob: Blob}[k]
}

// Named returns the type of a column that is declared with this type, such as INTEGER or DECIMAL(12,2).
func Named(name string) Type { return OfKind(sqlvalue.Of(unicode15.ToUpper(name)).Kind) }

// Column is a column of a table or a result, or a parameter of a routine.
type Column struct {
	Name      string
	Type      Type
	Declared  string // the type with its size and scale, if it belongs to dialect 2
	NotNull   bool
	Generated bool // an INSERT without a list of columns skips it

	Default  string // SQL for the value that DEFAULT stands for; empty for NULL
	Identity bool   // Default generates a key, which also replaces NULL
	Always   bool   // no statement may choose its value
	Supplied bool   // SQLite has another DEFAULT, so an INSERT that leaves the column out gets Default from the binder
}

// Table is a table or a view.
type Table struct {
	Schema   string
	Name     string
	Dialect  int
	Revision string   // if it is not empty, the tables of the view are looked up at this revision
	Columns  []Column // of a table
	Key      []Column // of a table: the columns of its primary key
	View     string   // the CREATE VIEW statement of a view, as its author wrote it
	Padded   bool     // in SQLite it has further columns, which a star must not include
}

// Routine is a function, a table function or an action.
type Routine struct {
	Params  []Column // the last one of a function repeats
	Results []Column // a function has one
	Keyed   bool     // the first argument names a table, and the others are values of its key
}

// Schema resolves the names of a statement. The names are in lower case, and schema is empty for an unqualified name.
type Schema interface {
	// Table returns a table or view, or nil. revision is the text after AS OF, or empty.
	Table(schema, name, revision string) *Table
	// Routine returns a routine that SQLite does not have itself, or nil. For [Describe], a variable such as @time is a function
	// of that name.
	Routine(schema, name string) *Routine
}

// Cause classifies an [Error].
type Cause uint8

// The causes.
const (
	InvalidLiteral Cause = iota // a literal is not a value of the type that its context requires
	Ambiguous                   // the type of an operand is not known
	Mismatch                    // operands have types that do not go together
	TooComplex                  // the statement exceeds a limit
	Syntax
	UnknownType
	Unordered // the result would depend on the order in which SQLite reads rows
)

// Error is the refusal of a statement that SQLite would run with another meaning than it appears to have.
type Error struct {
	Cause        Cause
	What, Advice string
	Offset       int   // in the statement
	Err          error // of InvalidLiteral for an extended type: the *sqlvalue.Error
}

func (e *Error) Error() string { return e.What }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Limits. SQLite's own limits for depth and columns are not higher.
const (
	maxDepth   = 2500 // of nested expressions, queries and views
	maxColumns = 2000 // of a result
	maxParams  = 65535
	maxSteps   = 50_000_000 // one step compares two names, or reads one byte of a literal
)

var errTooComplex = &Error{Cause: TooComplex, What: "the statement is too deeply nested or too large", Advice: "Split it."}
