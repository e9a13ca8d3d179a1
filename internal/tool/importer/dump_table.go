package importer

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// dumpTable is a table as a dump of PostgreSQL or Dolt declares it.
type dumpTable struct {
	name    string       // with its schema, unless that is public
	columns []dumpColumn // those whose values the dump has
	keys    []string     // its constraints, for SQLite
	parent  *dumpTable   // of a partition, which gets its rows

	// What only the translator of the SQL port can read. Dialect 1 gets none of it.
	relation  *ast.RangeVar
	generated []dumpColumn
	checks    []dumpCheck
	indexes   []*ast.IndexStmt // those that are not on plain columns

	plainIndexes []plainIndex
}

type dumpColumn struct {
	name, kind string // kind is the first word of the type, or "array"
	scale      int
	bytes      bool
	notNull    bool
	hasDefault bool // a row that leaves it out does not get NULL

	declared  sqlvalue.Type // in dialect 2
	generator string
	labels    []string
	wide      pgvalue.Sized // its type, if that is a numeric with more digits than a DECIMAL

	typeName   *ast.TypeName // of PostgreSQL; for a domain, its base type
	expression *ast.Node     // its default, or the expression that generates it
}

// newDumpColumn returns a column of a type with some numbers in parentheses. A type that dialect 2 lacks, such as an array, becomes TEXT.
func newDumpColumn(name, kind string, size []string, zoned bool) dumpColumn {
	c := dumpColumn{name: name, kind: kind, bytes: bytesType().MatchString(kind)}
	if len(size) == 2 {
		c.scale, _ = strconv.Atoi(size[1]) // no number: no scale
	}

	if (kind == "numeric" || kind == "decimal") && len(size) > 0 {
		precision, _ := strconv.Atoi(size[0]) // no number: no precision
		if t, err := pgvalue.Numeric.With(precision, c.scale); err == nil && precision > sqlvalue.MaxPrecision {
			c.wide = t
		}
	}

	sql := kind + "(" + strings.Join(size, ",") + ")"
	switch {
	case c.bytes:
		sql = "BLOB"
	case sql == "tinyint(1)": // MySQL's BOOLEAN
		sql = "BOOLEAN"
	case kind == "year":
		sql = "INTEGER"
	case zoned:
		sql += " WITH TIME ZONE"
	}
	c.declared = declaredType(sql)
	c.declared.Kind = cmp.Or(c.declared.Kind, sqlvalue.Text)
	return c
}

// typeNote returns the note by which the SQL port shows a DECIMAL column as a numeric with more digits, or "".
func typeNote(t pgvalue.Sized) string {
	if t.Type != pgvalue.Numeric || t.Size <= sqlvalue.MaxPrecision {
		return ""
	}
	return " " + sqltext.NoteClause(sqltext.TypeNote, t.String())
}

// column returns a column, or the zero value.
func (t *dumpTable) column(name string) dumpColumn {
	return slicesx.Find(t.columns, func(c dumpColumn) bool { return c.name == name })
}

// root returns the table that gets the rows of a partition, or t itself.
func (t *dumpTable) root() *dumpTable {
	for t.parent != nil {
		t = t.parent
	}
	return t
}

// definitions returns the columns and constraints for SQLite.
func (t *dumpTable) definitions() string {
	columns := slicesx.Map(t.columns, func(c dumpColumn) string {
		sql := aergosql.Name(c.name) + " TEXT"
		if c.bytes {
			sql = aergosql.Name(c.name) + " BLOB"
		}
		if c.notNull {
			sql += " NOT NULL"
		}
		return sql
	})
	return strings.Join(append(columns, t.keys...), ", ")
}

// hasColumns reports whether names is a list of the table's columns that can be a key.
func (t *dumpTable) hasColumns(names []string) bool {
	lacksOne := slices.ContainsFunc(names, func(name string) bool { return t.column(name).kind == "" })
	return len(names) > 0 && len(names) <= limitsOf(1).columns && !lacksOne
}

func (s *dumpSource) addTable(name string) *dumpTable {
	if s.dumped[name] != nil || len(s.dumped) == maxSchemaRows {
		s.fail(notPlain, "table %s is there twice, or the dump has too many tables", short(name))
	}
	s.dumped[name] = &dumpTable{name: name}
	return s.dumped[name]
}

func (s *dumpSource) addColumn(t *dumpTable, c dumpColumn) {
	if len(t.columns) == maxDumpColumns {
		s.fail("Leave the table out of the dump.", "table %s has too many columns", short(t.name))
		return
	}
	t.columns = append(t.columns, c)
}

// addKey adds a PRIMARY KEY or a UNIQUE constraint, and reports whether it can be kept.
func (t *dumpTable) addKey(kind string, columns []string) bool {
	if !t.hasColumns(columns) {
		return false
	}
	t.keys = append(t.keys, kind+" ("+aergosql.Names(columns...)+")")
	return true
}

// addForeignKey is addKey for a foreign key. actions is a text such as " ON DELETE CASCADE".
func (t *dumpTable) addForeignKey(columns []string, parent string, to []string, actions string) bool {
	if !t.addKey("FOREIGN KEY", columns) {
		return false
	}
	reference := " REFERENCES " + aergosql.Name(parent)
	if len(to) > 0 {
		reference += " (" + aergosql.Names(to...) + ")"
	}
	t.keys[len(t.keys)-1] += reference + actions
	return true
}

// addIndex is addKey for an index on plain columns without a condition.
func (s *dumpSource) addIndex(t *dumpTable, unique bool, columns []string) bool {
	if unique {
		return t.addKey("UNIQUE", columns)
	}
	if !t.hasColumns(columns) {
		return false
	}
	name := indexName(t, len(s.indexes)+1)
	s.indexes = append(s.indexes, "CREATE INDEX "+aergosql.Name(name)+" ON "+aergosql.Name(t.name)+" ("+aergosql.Names(columns...)+")")
	return true
}

func indexName(t *dumpTable, number int) string {
	return rename("table", t.name)[0] + "_index_" + strconv.Itoa(number)
}
