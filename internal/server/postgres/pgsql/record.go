package pgsql

import (
	"slices"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
)

// derivedWithRows is derived for a query whose columns may be rows, such as the result of a function with several values. SQLite gets their
// values as further columns.
func (t *translator) derivedWithRows(q *query, as *ast.Alias, in *scope) source {
	columns := slices.Clone(q.exprs)
	for i, e := range columns {
		if e.Type == pgvalue.Record && e.table == nil && len(as.Colnames) <= len(columns) {
			q.exprs[i] = null()
			q.names, q.exprs = append(q.names, e.names...), append(q.exprs, e.args...)
		}
	}
	s := t.derived(t.closed(q), as, in)
	table, values := s.tables[0], s.fields[len(columns):]
	for i, e := range columns {
		if e.Type == pgvalue.Record {
			row := t.row(e.names, slicesx.Map(values[:len(e.args)], func(f field) *expr { return f.expr }))
			row.table, s.fields[i].expr, values = table, row, values[len(e.args):]
		}
	}
	table.fields = s.fields[:len(columns)]
	s.fields = table.fields
	return s
}
