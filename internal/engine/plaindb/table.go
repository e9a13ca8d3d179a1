package plaindb

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// Table is an ordinary table.
type Table struct {
	Name        string
	Columns     []Column // a rowid that no column names comes last
	Key, Values []int    // places in Columns
	Parents     []Parent
	Prefix      []byte // of its state keys
	Layout      rowset.Layout
	Derived     bool // it has statistics, or the index of a virtual table
	Internal    bool // it has statistics, an FTS5 index or the layout of files, whose rows tell a person nothing
	IsFile      bool // its database keeps table files, so its rowid is the position of a line

	sql           string
	indexes       []string         // their SQL
	uniqueSets    [][]uniqueColumn // the columns of each UNIQUE index that has all rows, and no expression
	primary       []int
	autoincrement bool
	formulas      []formula
	varies        bool // see Schema.Varies
}

// Column is a column of a table.
type Column struct {
	Name, Declared, Collation  string
	Type                       affinity.Type
	Default                    any
	NotNull, Generated, Hidden bool

	unique     bool   // a UNIQUE index may depend on it
	defaultSQL string // empty if it has no DEFAULT
}

// IsUnique reports whether a UNIQUE index may depend on the column.
func (c Column) IsUnique() bool { return c.unique }

// ForbidsTwin reports whether a UNIQUE index is certain to refuse a second row with some value cells under another key. A NULL never collides,
// and an index with an expression or a condition may not.
func (t *Table) ForbidsTwin(values []any) bool {
	mayDiffer := func(column uniqueColumn) bool {
		i := slices.Index(t.Values, column.at)
		return i < 0 || values[i] == nil
	}
	return slices.ContainsFunc(t.uniqueSets, func(columns []uniqueColumn) bool { return !slices.ContainsFunc(columns, mayDiffer) })
}

// KeyIsCollated reports whether a column of the key has a collation, under which different texts are equal.
func (t *Table) KeyIsCollated() bool {
	return slices.ContainsFunc(t.Key, func(i int) bool { return !unicode15.EqualFold(cmp.Or(t.Columns[i].Collation, "BINARY"), "BINARY") })
}

// HasAutoincrement reports whether the key has AUTOINCREMENT.
func (t *Table) HasAutoincrement() bool { return t.autoincrement }

// KeyIsRowid reports whether the key of a row is its rowid.
func (t *Table) KeyIsRowid() bool { return t.Columns[t.Key[0]].Type == affinity.Rowid }

// HasRowidValue reports whether the first value of a row is its rowid, which is not its key.
func (t *Table) HasRowidValue() bool { return len(t.Values) > 0 && t.Columns[t.Values[0]].Hidden }

func (t *Table) column(name string) int {
	name = aergosql.Fold(name)
	return slices.IndexFunc(t.Columns, func(c Column) bool { return aergosql.Fold(c.Name) == name })
}

// optionsOf reads what follows the columns of a CREATE TABLE.
func optionsOf(sql string) (withoutRowid, strict bool) {
	for _, token := range slices.Backward(aergosql.Split(sql)) {
		word := aergosql.Fold(sql[token.Start:token.End])
		if withoutRowid, strict = withoutRowid || word == "without", strict || word == "strict"; word == ")" {
			break
		}
	}
	return withoutRowid, strict
}

func readTable(conn *sqlite.Conn, o sqlite.SchemaRow, byRowid bool) (*Table, error) {
	t, primary := &Table{Name: o.Name, sql: o.SQL, Derived: isStatistics(o.Name), Internal: isStatistics(o.Name)}, map[int64]int{}
	t.Internal = t.Internal || t.IsLayout()
	withoutRowid, strict := optionsOf(o.SQL)
	err := conn.Each("PRAGMA table_xinfo("+quote(t.Name)+")", func(row *sqlite.Stmt) error {
		c := Column{Name: row.ColumnText(1), Declared: row.ColumnText(2), NotNull: row.ColumnInt64(3) != 0, Generated: row.ColumnInt64(6) != 0}
		if c.Type = affinity.Of(c.Declared); strict && unicode15.EqualFold(c.Declared, "ANY") {
			c.Type = affinity.Blob
		}
		collation, counts, err := conn.Collation(t.Name, c.Name)
		c.defaultSQL = row.ColumnText(4)
		c.Default, c.Collation, t.autoincrement = constant(c.Type, c.defaultSQL), collation, t.autoincrement || counts
		primary[row.ColumnInt64(5)], t.Columns = len(t.Columns), append(t.Columns, c)
		return err
	})
	if err != nil {
		return nil, err
	}
	delete(primary, 0)
	t.primary = slicesx.Map(slices.Sorted(maps.Keys(primary)), func(n int64) int { return primary[n] })
	indexed, err := t.readUnique(conn)
	switch t.Key = t.primary; {
	case err != nil:
		return nil, err
	case len(t.Key) == 1 && !indexed:
		t.Columns[t.Key[0]].Type = affinity.Rowid
	case !withoutRowid || len(t.Key) == 0:
		name := slicesx.Find([]string{"rowid", "_rowid_", "oid"}, func(name string) bool { return t.column(name) < 0 })
		if name == "" {
			return nil, unsupported("Rename one of them.", "table %q has columns with all three names of the rowid", t.Name)
		}
		if t.Values = []int{len(t.Columns)}; byRowid || len(t.Key) == 0 {
			t.Key, t.Values = t.Values, nil
		}
		t.Columns = append(t.Columns, Column{Name: name, Type: affinity.Rowid, NotNull: true, Hidden: true, unique: true})
	}
	for i, c := range t.Columns {
		if !c.Generated && !c.Hidden && !slices.Contains(t.Key, i) {
			t.Values = append(t.Values, i)
		}
	}
	return t, nil
}

// readUnique marks the columns of UNIQUE indexes, and reports whether the primary key has an index. Otherwise it is the rowid.
func (t *Table) readUnique(conn *sqlite.Conn) (indexed bool, err error) {
	all := false
	err = conn.Each("PRAGMA index_list("+quote(t.Name)+")", func(index *sqlite.Stmt) error {
		if indexed = indexed || index.ColumnText(3) == "pk"; index.ColumnInt64(2) == 0 {
			return nil
		}
		var columns []uniqueColumn
		isPlain := true
		err := conn.Each("PRAGMA index_xinfo("+quote(index.ColumnText(1))+")", func(row *sqlite.Stmt) error {
			if isCompared := row.ColumnInt64(5) != 0; !isCompared { // the index only stores it
				return nil
			}
			if i := row.ColumnInt64(1); i < 0 || t.Columns[i].Generated || index.ColumnInt64(4) != 0 { // an expression, or a partial index
				all, isPlain = true, false
			} else {
				t.Columns[i].unique = true
				columns = append(columns, uniqueColumn{at: int(i), collation: row.ColumnText(4)})
			}
			return nil
		})
		if isPlain {
			t.uniqueSets = append(t.uniqueSets, columns)
		}
		return err
	})
	for i := range t.Columns {
		t.Columns[i].unique = t.Columns[i].unique || all
	}
	return indexed, err
}

// describe fills in Prefix and Layout.
func (t *Table) describe(database string) {
	t.Prefix, _ = wire.AppendKey(nil, database, aergosql.Fold(t.Name)) // the names are short texts
	t.Prefix = slices.Clip(t.Prefix)
	for _, i := range t.Key {
		t.Columns[i].Default = nil
	}
	column := func(i int) rowset.Column {
		return rowset.Column{Name: aergosql.Fold(t.Columns[i].Name), Type: string(t.Columns[i].Type), Default: t.Columns[i].Default}
	}
	t.Layout = rowset.Layout{Key: slicesx.Map(t.Key, column), Values: slicesx.Map(t.Values, column)}
}

// list joins the names of columns, each with a suffix.
func (t *Table) list(places []int, suffix, separator string) string {
	return strings.Join(slicesx.Map(places, func(i int) string { return quote(t.Columns[i].Name) + suffix }), separator)
}

func (t *Table) stored() string { return t.list(slices.Concat(t.Key, t.Values), "", ",") }

// from returns the FROM clause for the table.
func (t *Table) from() string { return " FROM main." + quote(t.Name) }

// whereKey selects a row by its key. The first comparison of a column can use its index, and the second one is exact.
func (t *Table) whereKey() string {
	var terms []string
	for n, i := range t.Key {
		terms = append(terms, fmt.Sprintf("%s = ?%d AND %[1]s = ?%[2]d COLLATE BINARY", quote(t.Columns[i].Name), n+1))
	}
	return " WHERE " + strings.Join(terms, " AND ")
}

// bind binds cells for the columns at some places to the parameters after the first n. It refuses a cell that SQLite would convert.
func (t *Table) bind(st *sqlite.Stmt, n int, places []int, cells []any) error {
	if len(cells) != len(places) {
		return fault.New(fault.UnstorableValue, "", "%s", t.Name)
	}
	for i, cell := range cells {
		if c := &t.Columns[places[i]]; (cell != nil || c.Type == affinity.Rowid) && !c.Type.Holds(cell) {
			return fault.New(fault.UnstorableValue, "", "%s.%s", t.Name, c.Name)
		}
		if err := st.Bind(n+i+1, affinity.FromCell(cell)); err != nil {
			return err
		}
	}
	return nil
}

func (t *Table) bindKey(st *sqlite.Stmt, key []byte) error {
	cells, err := wire.DecodeKey(key[len(t.Prefix):])
	if err != nil {
		return err
	}
	return t.bind(st, 0, t.Key, cells)
}

// keeps reports whether the rows of an earlier version of the table, which may be nil, satisfy this one as they are.
func (t *Table) keeps(earlier *Table) bool {
	return earlier != nil && t.sql == earlier.sql && t.Layout.Extends(earlier.Layout) && !t.hasIndexBeyond(earlier)
}

func (t *Table) hasIndexBeyond(earlier *Table) bool {
	return slices.ContainsFunc(t.indexes, func(sql string) bool { return !slices.Contains(earlier.indexes, sql) })
}
