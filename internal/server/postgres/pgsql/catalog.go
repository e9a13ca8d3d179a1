package pgsql

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// Catalog has what the statements of a session can name. An empty schema stands for the search path.
type Catalog interface {
	// Relation returns a table or view, or nil. revision is the text after AS OF, or empty.
	Relation(schema, name, revision string) (*Relation, error)
	// Enum returns an enum type, or nil.
	Enum(schema, name string) *pgvalue.Type
	// IsNewLabel reports whether the open transaction has added a label to an enum.
	IsNewLabel(enum *pgvalue.Type, label string) bool
	// Functions returns the overloads that the session itself runs. They hide those of package pgvalue.
	Functions(name string) []*pgvalue.Func
	// Routine returns an action, a table function of the ledger, a function of a contract or a value such as @caller, or nil.
	Routine(schema, name string) *sqltype.Routine
	// Lookup and NameOf convert between the two forms of a type such as regclass.
	Lookup(alias *pgvalue.Type, name string) (int64, error)
	NameOf(alias *pgvalue.Type, oid int64) (string, error)
	// Zone returns the time zone as AT TIME ZONE takes it, or "" for UTC.
	Zone() string
	// Style says how values are read and written.
	Style() Style
}

// NoSession has the methods of a Catalog that only a session can answer. A catalog for stored definitions embeds it, and adds its relations and enums.
type NoSession struct{}

func (NoSession) IsNewLabel(*pgvalue.Type, string) bool { return false }
func (NoSession) Functions(string) []*pgvalue.Func      { return nil }
func (NoSession) Routine(_, _ string) *sqltype.Routine  { return nil }
func (NoSession) Zone() string                          { return "" }
func (NoSession) Style() Style                          { return Style{} }

func (NoSession) Lookup(alias *pgvalue.Type, _ string) (int64, error) {
	return 0, pgvalue.Unsupported("the type %s outside of a session", alias.SQL)
}

func (NoSession) NameOf(alias *pgvalue.Type, _ int64) (string, error) {
	return "", pgvalue.Unsupported("the type %s outside of a session", alias.SQL)
}

// Relation is a table or a view.
type Relation struct {
	Schema, Name string
	Stored       string // its name in SQLite, if that differs
	Columns      []Column
	Key          []string            // the columns of its primary key
	Unique       map[string][]string // the columns of its primary key and UNIQUE constraints, by the constraint's name
	References   []Reference
	View         bool
	OnlyUTC      bool // its query or one of its checks would differ in another time zone
	Local        bool // it is in the session's own database, and not in the ledger
}

// Reference is a foreign key to a table of the same schema.
type Reference struct {
	Parent        string
	ParentColumns []string
	Cascades      bool // deleting or updating the parent can change the rows that refer to it
}

// Column is a column of a relation or of a result.
type Column struct {
	Name    string
	Stored  string // its name in SQLite, if that differs
	Type    pgvalue.Sized
	Loose   bool // its values can have any type, and are read as text
	NotNull bool
	Hidden  bool // a star and an INSERT without columns leave it out

	Collation string // C or POSIX; empty for the default
	Origin    Origin // of a result

	Generated bool      // by an expression
	Identity  bool      // the ledger generates its keys
	Always    bool      // GENERATED ALWAYS AS IDENTITY
	Default   *ast.Node // a default that the ledger cannot compute, such as nextval
}

// Origin is the column of a table or view whose values a result has unchanged. It is zero for a computed result.
type Origin struct{ Schema, Table, Column string }

// originOf returns the origin of one of the relation's columns. A relation without a schema stands for a query or a function.
func (r *Relation) originOf(c *Column) Origin {
	if r.Schema == "" {
		return c.Origin
	}
	return Origin{r.Schema, r.Name, c.Name}
}

func (r *Relation) sql() string { return Quote(r.Schema) + "." + Quote(cmp.Or(r.Stored, r.Name)) }

func (c *Column) sql() string { return Quote(cmp.Or(c.Stored, c.Name)) }

// Column returns a column by its name, or nil.
func (r *Relation) Column(name string) *Column {
	if i := slices.IndexFunc(r.Columns, func(c Column) bool { return c.Name == name }); i >= 0 {
		return &r.Columns[i]
	}
	return nil
}

// widest has the type that holds all values of each kind.
var widest = []*pgvalue.Type{
	pgvalue.Int8, pgvalue.Text, pgvalue.Bytea, pgvalue.Bool, pgvalue.Float8, pgvalue.Numeric, pgvalue.Date, pgvalue.Time, pgvalue.Timestamp,
	pgvalue.TimestampTZ, pgvalue.Interval, pgvalue.UUID, pgvalue.JSON, pgvalue.JSONB,
}

// ColumnOf describes a column that was not declared through the port.
func ColumnOf(c sqltype.Column) Column {
	t, size := slicesx.Find(widest, func(t *pgvalue.Type) bool { return t.Kind == c.Type.Kind() }), sqlvalue.Of(c.Declared)
	switch {
	case t == nil:
		return Column{Name: c.Name, Type: pgvalue.Text.Plain(), Loose: true}
	case c.Type == sqltype.Bool:
		t = pgvalue.Bool
	case t == pgvalue.Text && size.Limited:
		t = pgvalue.Varchar
	}
	return Column{Name: c.Name, Type: pgvalue.Sized{Type: t, Limited: size.Limited, Size: size.Size, Scale: size.Scale}, Generated: c.Generated}
}

// Input reads the text of a value in a session.
func Input(c Catalog, t pgvalue.Sized, text string) (any, error) {
	if t.IsAlias() && (text == "" || strings.Trim(text, "0123456789") != "") {
		return c.Lookup(t.Type, text)
	} else if t.Elem != nil && t.Elem.IsAlias() {
		return mapArray(text, pgvalue.Text, t.Elem, func(v any) (any, error) { return c.Lookup(t.Elem, v.(string)) })
	} else if t.Category == pgvalue.Enums && c.IsNewLabel(t.Type, text) {
		return nil, pgvalue.Errorf("55P04", "unsafe use of new value %q of enum type %s: it must be committed first", text, t.Name)
	}
	if style := c.Style(); style.changesInput(t.Type) {
		return style.input(t, text, c.Zone())
	}
	if t.Type == pgvalue.Interval {
		return inputInterval(t, text)
	}
	return t.Input(text, c.Zone())
}

// Output writes a value other than NULL in a session.
func Output(c Catalog, t pgvalue.Sized, v any) (string, error) {
	if oid, is := v.(int64); is && t.IsAlias() {
		return c.NameOf(t.Type, oid)
	} else if t.Elem != nil && t.Elem.IsAlias() {
		return mapArray(v.(string), t.Elem, pgvalue.Text, func(v any) (any, error) { return c.NameOf(t.Elem, v.(int64)) })
	} else if sqlvalue.IsNegativeZero(v) {
		return "-0", nil
	}
	if style := c.Style(); style.changesOutput(t.Type) {
		return style.output(t, v)
	}
	return t.Output(v, c.Zone())
}

// mapArray converts the elements of an array other than NULL.
func mapArray(array string, from, to *pgvalue.Type, convert func(any) (any, error)) (string, error) {
	cells, err := from.Array.Elements(array)
	for i, v := range cells {
		if v != nil && err == nil {
			cells[i], err = convert(v)
		}
	}
	if err != nil {
		return "", err
	}
	return pgvalue.ArrayOf(to, cells)
}

// Quote writes a name so that both SQLite and PostgreSQL read it.
func Quote(name string) string {
	if plainName().MatchString(name) && !aergosql.ReservedWord(name) && !isKeyword(name) {
		return name
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}

var plainName = lazyregexp.New(`^[a-z_][a-z0-9_]*$`)

// Literal writes a text as a constant.
func Literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }
