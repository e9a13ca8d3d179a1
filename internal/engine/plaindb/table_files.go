package plaindb

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// A database may keep table files such as CSV, see docs/formats/table-files.md. To a verifier, these are ordinary tables.

// LayoutTable has what the files have besides their values. LayoutSQL declares it.
const (
	LayoutTable = "file_layout"
	LayoutSQL   = `CREATE TABLE file_layout ("table" TEXT, line INT, id INT, "column" TEXT, property TEXT, value TEXT, PRIMARY KEY ("table", line, id)) WITHOUT ROWID`
)

// ColumnNameProperty is the property in the LayoutTable that has the present name of a column.
const ColumnNameProperty = "name"

// ColumnIDs returns the ids that the columns of a file keep through all renames, by their folded names. One that SQL has added or
// renamed has none.
func (v Version) ColumnIDs(t *Table) (map[string]string, error) {
	if !t.IsFile {
		return nil, nil
	}
	layout := v.Table(LayoutTable)
	prefix, err := wire.AppendKey(layout.Prefix, t.Name, int64(0))
	if err != nil {
		return nil, err
	}

	ids := map[string]string{}
	err = v.Rows.Scan(prefix, wire.KeyPrefixEnd(prefix), func(_, value []byte) error {
		cells, err := layout.Layout.Cells(value)
		if err == nil && cells[1] == any(ColumnNameProperty) {
			ids[aergosql.Fold(fmt.Sprint(cells[2]))] = fmt.Sprint(cells[0])
		}
		return err
	})
	return ids, err
}

// lineIDDefault marks the key of a file that has none of its own, and gives an id to the rows that SQL inserts.
const lineIDDefault = "lower(hex(randomblob(6)))"

// IsLayout reports whether the table is the LayoutTable of a database of table files.
func (t *Table) IsLayout() bool { return t.sql == LayoutSQL }

// HasTableFiles reports whether the database keeps table files.
func (s *Schema) HasTableFiles() bool {
	t := s.Table(LayoutTable)
	return t != nil && t.IsLayout()
}

// HasLineID reports whether the key of a table is not in its file, and only tells the lines apart.
func (t *Table) HasLineID() bool {
	return len(t.Key) == 1 && t.Columns[t.Key[0]].defaultSQL == lineIDDefault
}

// A FileColumn is a column that a table is to have.
type FileColumn struct {
	Name     string
	Declared string
	IsLineID bool
}

// DeclareFileTable returns the CREATE TABLE for the columns of a file. It keeps what SQL has added to an earlier version of the table, which
// may be nil. The key is never the rowid, because that has the order of the lines.
func DeclareFileTable(name string, columns []FileColumn, key []string, earlier *Table) string {
	if earlier == nil {
		earlier = &Table{}
	}
	was, _ := declarationOf(earlier.sql) // without a declaration, nothing is kept

	var items []string
	for _, c := range columns {
		item := quote(c.Name) + " " + c.Declared
		if c.IsLineID {
			item += " DEFAULT (" + lineIDDefault + ")"
		}
		isNotNull := false
		if i := earlier.column(c.Name); i >= 0 && !earlier.Columns[i].Hidden {
			item = retyped(was.items["column "+aergosql.Fold(c.Name)], earlier.Columns[i].Declared, c.Declared)
			isNotNull = earlier.Columns[i].NotNull
			if slices.Contains(earlier.Key, i) && !slices.Contains(key, c.Name) {
				item = strings.TrimSuffix(item, " NOT NULL")
			}
		}
		if slices.Contains(key, c.Name) && !isNotNull {
			item += " NOT NULL"
		}
		items = append(items, item)
	}

	for _, c := range earlier.Columns {
		if c.Generated {
			items = append(items, was.items["column "+aergosql.Fold(c.Name)])
		}
	}
	items = append(items, "PRIMARY KEY ("+strings.Join(slicesx.Map(key, quote), ", ")+")")
	for _, id := range was.constraints {
		if !strings.HasPrefix(id, "constraint primary") {
			items = append(items, was.items[id])
		}
	}
	return "CREATE TABLE " + quote(name) + " (" + strings.Join(items, ", ") + ")"
}

// retyped returns the declaration of a column with another type.
func retyped(item, from, to string) string {
	if from == to {
		return item
	}
	nameEnd := aergosql.Split(item)[0].End
	rest := strings.TrimSpace(item[nameEnd:])
	return item[:nameEnd] + " " + to + rest[min(len(from), len(rest)):]
}

// SourceWithTables returns the source in which some tables, given by their names, have other SQL or are new. A table with empty SQL is
// dropped, with its indexes and triggers.
func (s *Schema) SourceWithTables(tables map[string]string) string {
	d := definition{s.settings, s.byRowid, slices.Clone(s.Objects)}
	for _, name := range slices.Sorted(maps.Keys(tables)) {
		isOfTable := func(o sqlite.SchemaRow) bool { return aergosql.Fold(o.Table) == aergosql.Fold(name) }
		i := slices.IndexFunc(d.Objects, func(o sqlite.SchemaRow) bool { return o.Type == "table" && isOfTable(o) })
		switch sql := tables[name]; {
		case sql == "":
			d.Objects = slices.DeleteFunc(d.Objects, isOfTable)
		case i >= 0:
			d.Objects[i].SQL = sql
		default:
			d.Objects = append(d.Objects, sqlite.SchemaRow{Type: "table", Name: name, Table: name, SQL: sql})
		}
	}
	return d.text()
}

// fileTypes has the types that aergo track gives to columns. Each can store the values of those before it.
var fileTypes = []string{"INT", "NUMERIC", "TEXT"}

// widerColumn returns that of two declarations of a file's column which has the wider type. ok is false if they differ in more.
func widerColumn(ours, theirs string) (wider string, ok bool) {
	a, b := wordsOf(ours), wordsOf(theirs)
	if len(a) < 2 || len(b) < 2 || !slices.Equal(a[2:], b[2:]) {
		return "", false
	}
	here, there := slices.Index(fileTypes, a[1]), slices.Index(fileTypes, b[1])
	if here < there {
		return theirs, here >= 0
	}
	return ours, there >= 0
}

// fileOrder returns the columns of a file after a merge. They have the order of the side that has changed it, and a new column stays behind
// the one that it follows on its side.
func fileOrder(base, ours, theirs []string) []string {
	lacksColumn := func(side []string) func(string) bool {
		return func(id string) bool { return !slices.Contains(side, id) }
	}
	inOurOrder := slices.DeleteFunc(slices.Clone(ours), lacksColumn(base))
	if slices.Equal(inOurOrder, slices.DeleteFunc(slices.Clone(base), lacksColumn(ours))) {
		ours, theirs = theirs, ours
	}

	order := slices.Clone(ours)
	next := 0
	for _, id := range theirs {
		if i := slices.Index(order, id); i >= 0 {
			next = i + 1
			continue
		}
		order = slices.Insert(order, next, id)
		next++
	}
	return order
}
