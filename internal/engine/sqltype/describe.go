package sqltype

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// Type is the type of an expression.
type Type uint8

// The types. SQLite represents a Bool as the integer 0 or 1, and may represent a Real that is whole as an integer.
const (
	Unknown Type = iota // the statement does not determine it, or it can differ from row to row
	Bool
	Integer
	Real
	Text
	Blob

	null      // the constant NULL, which fits every type
	extracted // the result of ->>, which is text in PostgreSQL, but has the JSON value's own type in SQLite
)

// String returns PostgreSQL's name for the type.
func (t Type) String() string {
	return [...]string{"unknown", "boolean", "bigint", "double precision", "text", "bytea", "unknown", "text"}[t]
}

func (t Type) numeric() bool { return t == Bool || t == Integer || t == Real }

// definite tells whether all values of the type have one storage class, or are all numbers.
func (t Type) definite() bool { return t >= Bool && t <= Blob }

// Column is a column of a table or a result, or a parameter of a routine.
type Column struct {
	Name      string
	Type      Type
	Generated bool // an INSERT without a list of columns skips it
}

// Table is a table or a view.
type Table struct {
	Schema  string
	Columns []Column // of a table
	Key     []Column // of a table: the columns of its primary key
	View    string   // the CREATE VIEW statement of a view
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
	// Routine returns a routine that SQLite does not have itself, or nil. A variable such as @time is a function of that name.
	Routine(schema, name string) *Routine
}

// Description is what is known about a statement before it runs.
type Description struct {
	SQL     string   // the statement to run
	Params  []Type   // of ?1, ?2, …
	Columns []Column // nil if the statement returns no rows, or if the number of its columns is not known
}

// Cause classifies an [Error].
type Cause uint8

// The causes.
const (
	InvalidLiteral Cause = iota // a quoted literal is not a value of the type that its context requires
	Ambiguous                   // a quoted literal may be meant as a number or as a text
	Mismatch                    // operands have types that do not go together
	TooComplex                  // the statement exceeds a limit
)

// Error is the refusal of a statement that SQLite would run with another meaning than it appears to have.
type Error struct {
	Cause        Cause
	What, Advice string
}

func (e *Error) Error() string { return e.What }

// Limits. SQLite's own limits for depth and columns are not higher.
const (
	maxDepth   = 2500 // of nested expressions, queries and views
	maxColumns = 2000 // of a result
	maxParams  = 65535
	maxSteps   = 50_000_000 // one step compares two names, or reads one byte of a literal
)

var errTooComplex = &Error{TooComplex, "the statement is too deeply nested or too large", "Split it."}

// Describe infers the types of a SELECT, VALUES, INSERT, UPDATE, DELETE or CALL. declared has the types that the client
// has chosen for the first parameters, with Unknown for those that it leaves open. The error is an [*Error]. With an
// error, the description has the types that could be inferred and the unchanged statement.
func Describe(sql string, declared []Type, schema Schema) (Description, error) {
	p := newParser(sql)
	b := &binder{schema: schema, sql: sql, search: p.qualifiers(), params: make([]parameter, p.parameters()), work: &work{views: map[[3]string]*relation{}}}
	for i := range min(len(declared), len(b.params)) {
		b.params[i].typ = declared[i]
	}
	var result *relation
	if s := p.statement(); p.tooDeep {
		b.fail(errTooComplex)
	} else if !p.failed {
		result = b.statement(s)
	}
	d := Description{SQL: sql}
	if result != nil {
		for _, f := range result.fields {
			b.ignore(f.value)
		}
	}
	for i := range b.params {
		x := &b.params[i]
		if x.typ == Unknown && x.uses > 0 && x.ignored == x.uses && !x.needed {
			x.typ = Text
		}
		d.Params = append(d.Params, x.typ)
	}
	if result != nil && !result.opaque {
		for _, f := range result.fields {
			d.Columns = append(d.Columns, Column{Name: f.name, Type: b.resultType(f.value)})
		}
	}
	if b.exhausted {
		return d, errTooComplex
	}
	if b.err != nil {
		return d, b.err
	}
	d.SQL = edited(sql, b.edits)
	return d, nil
}

// resultType returns the type of a result column after all parameters have theirs.
func (b *binder) resultType(v value) Type {
	t := v.typ
	if v.open != nil {
		t = null
		for _, e := range v.open {
			if e.kind == paramExpr {
				t = common(t, b.params[e.number-1].typ)
			} else {
				t = common(t, Text)
			}
		}
	}
	if !t.definite() {
		return Unknown
	}
	return t
}

// edit replaces the bytes from start to end of the statement.
type edit struct {
	start, end int
	text       string
	nesting    int // orders insertions at one offset
}

// edited applies edits that do not overlap. Insertions at an offset come before a replacement there.
func edited(sql string, edits []edit) string {
	slices.SortFunc(edits, func(a, b edit) int {
		return cmp.Or(cmp.Compare(a.start, b.start), cmp.Compare(a.end, b.end), cmp.Compare(a.nesting, b.nesting))
	})
	var out strings.Builder
	at := 0
	for _, e := range edits {
		out.WriteString(sql[at:e.start])
		out.WriteString(e.text)
		at = e.end
	}
	return out.String() + sql[at:]
}

// Named returns the type of a column that is declared as INTEGER, TEXT, BLOB or REAL.
func Named(name string) Type {
	switch aergosql.Fold(name) {
	case "integer", "int":
		return Integer
	case "text":
		return Text
	case "blob":
		return Blob
	case "real":
		return Real
	}
	return Unknown
}
