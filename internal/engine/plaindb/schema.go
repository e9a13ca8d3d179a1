package plaindb

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// Schema is a compiled source. It is immutable.
type Schema struct {
	Name, Source string
	definition
	Tables  []*Table
	Virtual []*Virtual

	byName map[string]*Table
}

// Table returns a table by its name in any case, or nil.
func (s *Schema) Table(name string) *Table { return s.byName[aergosql.Fold(name)] }

// IsDeclared reports whether the application has made a table itself, and not SQLite, a virtual table or aergo track.
func (s *Schema) IsDeclared(t *Table) bool {
	isOwned := func(v *Virtual) bool { return v.mayOwn(t) }
	return !t.Derived && !t.IsLayout() && t.Name != sequenceTable && !slices.ContainsFunc(s.Virtual, isOwned)
}

// ReservedTable is the table that a working tree adds. No name in a plain database can begin like it.
const ReservedTable = "aergo_meta"

// Parse compiles a source. Its objects are created in an empty database, and SQLite says what they are.
func Parse(name, source string) (*Schema, error) {
	d, err := readDefinition(source)
	if err != nil {
		return nil, err
	}
	conn, err := sqlite.Open(":memory:", sqlite.Options{NoPreupdate: true})
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	s := &Schema{Name: name, Source: source, definition: d, byName: map[string]*Table{}}
	if err := errors.Join(conn.AllowLegacySQL(), conn.Exec("PRAGMA page_size = 512; BEGIN")); err != nil {
		return nil, err
	}
	if err := conn.CreateAll(len(s.Objects), func(i int) error { return declare(conn, &s.Objects[i]) }); err != nil {
		return nil, err
	}
	if err := s.readTables(conn); err != nil {
		return nil, err
	}
	// A file gets these texts as they are, so SQLite must be able to read them from there.
	return s, judged(cmp.Or(s.arrange(conn), conn.Exec("SELECT 1 FROM sqlite_schema")), "the schema")
}

// judged makes a refusal of an error that the schema has caused. Errors of this machine stay as they are.
func judged(err error, what string) error {
	if e, is := errors.AsType[*sqlite.Error](err); is && (e.Code.Judges() || strings.HasPrefix(e.Message, "malformed database schema")) {
		return unsupported("A ledger has the functions and collations of SQLite, but not those that an application adds.", "%s cannot be stored in a ledger: %s", what, e.Message)
	}
	return err
}

// varies reports whether replicas could disagree about a constraint with this function.
func varies(function string) bool {
	return strings.HasPrefix(function, "sqlite_") || strings.HasPrefix(function, "current_") || strings.HasPrefix(function, "fts5") ||
		slices.Contains([]string{"random", "randomblob", "changes", "total_changes", "last_insert_rowid", "rtreecheck"}, function)
}

// callsOutsideDefault reports whether a statement may call a function elsewhere than in a DEFAULT. No replica computes a default, because rows have all their values.
func callsOutsideDefault(sql, function string) bool {
	words, depth := wordsOf(sql), 0
	for i := 1; i < len(words)-1; i++ {
		switch inDefault := depth > 0 || unicode15.EqualFold(words[i-1], "DEFAULT"); {
		case inDefault && words[i] == "(":
			depth++
		case depth > 0 && words[i] == ")":
			depth--
		case !inDefault && unicode15.EqualFold(unquote(words[i]), function) && (words[i+1] == "(" || strings.HasPrefix(aergosql.Fold(words[i]), "current_")):
			return true
		}
	}
	return false
}

// declare creates an object, and fills in its Table.
func declare(conn *sqlite.Conn, o *sqlite.SchemaRow) error {
	what, name := fmt.Sprintf("%s %q", o.Type, o.Name), aergosql.Fold(o.Name)
	if name == "" || len(name) > maxName || strings.HasPrefix(name, "aergo_") || strings.HasPrefix(name, "sqlite_") && !isStatistics(name) {
		return unsupported("Rename it.", "%s has a name that is empty, reserved, or longer than %d bytes", what, maxName)
	}
	if o.Table = o.Name; virtualOf(*o) != nil {
		return nil
	}
	var refusal error
	conn.SetAuthorizer(func(a sqlite.Action, object, arg, _, _ string) sqlite.Verdict {
		switch {
		case (a == sqlite.ActionCreateIndex || a == sqlite.ActionCreateTrigger) && object == o.Name:
			o.Table = arg
		case a == sqlite.ActionFunction && varies(aergosql.Fold(arg)) && callsOutsideDefault(o.SQL, arg):
			refusal = unsupported("", "%s has a constraint with %s, which replicas cannot check", what, arg)
			return sqlite.Deny
		case a == sqlite.ActionSelect: // CREATE TABLE … AS
			return sqlite.Deny
		}
		return sqlite.Allow
	})
	defer conn.SetAuthorizer(nil)
	err := create(conn, *o)
	return cmp.Or(refusal, judged(err, what))
}

// create runs the one statement of an object.
func create(conn *sqlite.Conn, o sqlite.SchemaRow) error {
	run := func() error { return conn.Each(o.SQL, nil) }
	if isStatistics(o.Name) {
		return conn.WithReservedNames(run)
	}
	return run()
}

func isStatistics(table string) bool { return table == "sqlite_stat1" || table == "sqlite_stat4" }

// hasPages reports whether an object has a b-tree. The others are only a row of sqlite_schema.
func hasPages(o sqlite.SchemaRow) bool {
	return o.Type == "index" || o.Type == "table" && virtualOf(o) == nil
}

// arrange gives sqlite_schema the texts and the order of the source. The database must have its tables and indexes.
func (s *Schema) arrange(conn *sqlite.Conn) error {
	present, err := conn.Schema()
	if err != nil {
		return err
	}
	var rows, last []sqlite.SchemaRow
	roots, implied := map[string]int64{}, map[string][]sqlite.SchemaRow{}
	for _, r := range present {
		if roots[identity(r)] = r.Root; r.Table == sequenceTable || r.Table == ReservedTable {
			last = append(last, r)
		} else if r.SQL == "" {
			implied[r.Table] = append(implied[r.Table], r)
		}
	}
	for _, o := range s.Objects {
		if o.Root = roots[identity(o)]; hasPages(o) != (o.Root != 0) {
			return unsupported("", "the statement of %s %q does not create it", o.Type, o.Name)
		}
		if rows = append(rows, o); o.Type == "table" {
			rows = append(rows, implied[o.Name]...)
		}
	}
	return conn.SetSchema(append(rows, last...))
}

// readTables describes the tables of a database that has the schema's objects.
func (s *Schema) readTables(conn *sqlite.Conn) error {
	for _, o := range s.Objects {
		if v := virtualOf(o); v != nil {
			s.Virtual = append(s.Virtual, v)
		} else if o.Type == "table" {
			t, err := readTable(conn, o, s.byRowid[aergosql.Fold(o.Name)])
			if err != nil {
				return judged(err, fmt.Sprintf("table %q", o.Name))
			}
			s.add(t)
		} else if t := s.Table(o.Table); t != nil && o.Type == "index" {
			t.indexes = append(t.indexes, o.SQL)
		}
	}
	if slices.ContainsFunc(s.Tables, func(t *Table) bool { return t.autoincrement }) {
		s.add(&Table{Name: sequenceTable, Columns: []Column{{Name: "name", Type: affinity.Text}, {Name: "seq", Type: affinity.Rowid}}, Key: []int{0, 1}})
	}
	for _, t := range s.Tables {
		t.IsFile = s.HasTableFiles() && t.HasRowidValue()
		if err := s.readParents(conn, t); err != nil {
			return err
		}
	}
	for _, v := range s.Virtual {
		v.findIndex(s)
	}
	return s.readFormulas(conn)
}

func (s *Schema) add(t *Table) {
	t.describe(s.Name)
	s.Tables, s.byName[aergosql.Fold(t.Name)] = append(s.Tables, t), t
}

// Declaration returns the type of a column that compares values as column i of a table or view does. declared is the type that SQLite reports for it.
func (s *Schema) Declaration(relation string, i int, declared string) string {
	if t := s.Table(relation); t != nil {
		return string(t.Columns[i].Type) + " COLLATE " + quote(cmp.Or(t.Columns[i].Collation, "BINARY"))
	}
	return string(affinity.Of(declared))
}
