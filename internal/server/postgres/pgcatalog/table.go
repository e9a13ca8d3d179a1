package pgcatalog

import (
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// table has the rows of a relation as SQL values.
type table struct {
	*pgsql.Relation
	rows    [][]any
	indexes map[int]map[any][]int // by column and value: the places of rows
}

// table returns the rows of a result of Catalog.Relation.
func (m *model) table(r *pgsql.Relation) (*table, error) {
	t := &table{Relation: r, indexes: map[int]map[any][]int{}}
	if r.Stored != "" {
		return t, m.sequenceRow(r, t.add)
	}
	databases, err := m.host.Databases()
	if err != nil {
		return nil, err
	} else if m.database != databases[0] {
		m.database, m.filled = databases[0], map[string]*table{}
	}
	if source := sessionSources[r.Name]; source != nil {
		return t, source(m, t.add)
	} else if m.filled[r.Name] == nil {
		for _, fixed := range system()[r.Name].rows {
			t.add(fixed)
		}
		if m.filled[r.Name] = t; sources[r.Name] != nil {
			sources[r.Name](m, t.add)
		}
	}
	return m.filled[r.Name], nil
}

// emit adds one row to a table. A later part overrides an earlier one, and values without a column are left out.
type emit func(parts ...row)

func (t *table) add(parts ...row) {
	values := make([]any, len(t.Columns))
	for i, c := range t.Columns {
		for _, part := range parts {
			if v, has := part[c.Name]; has {
				values[i] = v
			}
		}
		if c.Hidden {
			values[i] = system()[t.Name].oid
		}
		values[i] = sqlValue(values[i], c)
	}
	t.rows = append(t.rows, values)
}

func sqlValue(v any, c pgsql.Column) any {
	switch x := v.(type) {
	case nil:
		if c.NotNull || c.Type.Name == "bool" {
			return sqlValue(choose[any](c.Type.Kind.Storage() == "TEXT", "", 0), c)
		}
	case bool:
		if c.Type.Kind.Storage() == "TEXT" { // in information_schema
			return choose(x, "YES", "NO")
		}
		return choose[int64](x, 1, 0)
	case int:
		return sqlValue(int64(x), c)
	case uint32:
		return int64(x)
	case int64:
		switch c.Type.Kind.Storage() {
		case "TEXT":
			return strconv.FormatInt(x, 10)
		case "REAL":
			return float64(x)
		}
	}
	return v
}

// noColumn stands for a column that is NULL in all rows, so that its index serves a full scan.
const noColumn = -1

// index returns the index of a column, which it makes on first use.
func (t *table) index(column int) map[any][]int {
	if t.indexes[column] == nil {
		index := map[any][]int{}
		for i, values := range t.rows {
			var key any
			if column != noColumn {
				key = values[column]
			}
			index[key] = append(index[key], i)
		}
		t.indexes[column] = index
	}
	return t.indexes[column]
}

// module shows a table to SQLite. Each statement puts its own table there.
type module struct{ *table }

// Connect implements [sqlite.Module].
func (m *module) Connect(string, []string) (string, sqlite.Table, error) {
	return "CREATE TABLE t (" + join(m.Columns, ", ", func(c pgsql.Column) string { return pgsql.Quote(c.Name) + " " + c.Type.Kind.Storage() }) + ")", m, nil
}

// BestIndex implements [sqlite.Table]. It chooses the equation whose column has the most values.
func (m *module) BestIndex(info *sqlite.IndexInfo) error {
	usable := func(c sqlite.Constraint) bool {
		return c.Usable && c.Op == sqlite.EQ && c.Collation == "BINARY" && c.Column >= 0 && m.Columns[c.Column].Type.Kind.Storage() != "REAL"
	}
	best, values := sqlite.Constraint{Column: noColumn}, 1
	for _, c := range info.Constraints {
		if usable(c) && len(m.index(c.Column)) > values {
			best, values = c, len(m.index(c.Column))
		}
	}
	if best.Usable {
		info.Constraints[slices.Index(info.Constraints, best)].ArgIndex = 1
	}
	rows := max(1, len(m.rows)/values)
	info.IdxStr, info.EstimatedRows, info.EstimatedCost = strconv.Itoa(best.Column), int64(rows), float64(rows+1)
	return nil
}

// Open implements [sqlite.Table].
func (m *module) Open() (sqlite.Cursor, error) { return &cursor{table: m.table}, nil }

// cursor implements [sqlite.Cursor].
type cursor struct {
	table *table
	left  []int // the places of the current row and the following ones
}

func (c *cursor) Filter(plan string, args []any) error {
	column, err := strconv.Atoi(plan)
	var key any
	if column != noColumn {
		switch args[0].(type) {
		case int64, string:
			key = args[0]
		case nil:
			c.left = nil
			return err
		default: // SQLite compares it with each row
			column = noColumn
		}
	}
	c.left = c.table.index(column)[key]
	return err
}

func (c *cursor) Next() error {
	c.left = c.left[1:]
	return nil
}

func (c *cursor) EOF() bool                            { return len(c.left) == 0 }
func (c *cursor) Column(r *sqlite.Result, i int) error { return r.Set(c.table.rows[c.left[0]][i]) }
func (c *cursor) Rowid() (int64, error)                { return int64(c.left[0]), nil }
func (c *cursor) Close() error                         { return nil }
