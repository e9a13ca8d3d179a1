package rowmigration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// ErrRefused tells that a migration would have failed for a row, or that its expressions cannot be evaluated outside their contract.
var ErrRefused = errors.New("the migration cannot convert the row")

// A Row has cells by the storage names of their columns.
type Row map[string]any

// RowOf returns the row with some key and value cells of a table.
func RowOf(t *sqlcontract.Table, key, values []any) Row {
	row, cells := Row{}, slices.Concat(key, values)
	for i, at := range slices.Concat(t.Key, t.Values) {
		row[t.Columns[at].StoredAs()] = cells[i]
	}
	return row
}

// HasKey tells whether the row has some cells in the columns that are the primary key in a version of its table.
func (r Row) HasKey(t *sqlcontract.Table, cells []any) bool {
	return slices.EqualFunc(t.StoredNames(t.Key), cells, func(name string, cell any) bool { return sqlcontract.SameCell(r[name], cell) })
}

// cellsInQuery bounds the parameters of one query. Preparing a query takes as long as converting some hundred cells.
const cellsInQuery = 900

// Apply gives rows their values after the migration.
func (m *Migration) Apply(rows []Row) error {
	for _, s := range m.stages {
		width := 1 + max(len(s.old.Columns), len(s.new.Columns))
		for batch := range slices.Chunk(rows, max(1, cellsInQuery/width)) {
			old := slicesx.Map(batch, maps.Clone[Row])
			for _, step := range s.steps {
				if err := m.applyStep(s, step, old, batch); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// applyStep changes some rows. old has them as they were before the stage.
func (m *Migration) applyStep(s stage, step sqltype.RowStep, old, rows []Row) error {
	read := rows
	if step.ReadsOld {
		read = old
	}
	sql, args := queryOf(step, s.tableRead(step), read)
	result, err := m.state.Query(context.Background(), sqlcontract.Past{}, sql, args...)
	if err != nil {
		return asRefusal(err)
	}
	defer result.Close()

	for n := 0; result.Next(); n++ {
		if step.Refuses != "" {
			return ErrRefused
		}
		for i, value := range result.Values() {
			column := s.new.Columns[columnIndex(s.new, step.Sets[i].Column)]
			cell, err := sqlvalue.Assign(value, sqlvalue.Of(result.Types()[i]).Kind, sqlvalue.Of(column.Type))
			if err != nil {
				return fmt.Errorf("%w: %w", ErrRefused, err)
			}
			rows[n][column.StoredAs()] = cell
		}
	}
	return asRefusal(result.Err())
}

// queryOf returns the query that evaluates a step for some rows, in their order. That of a REQUIRE has a result only if the REQUIRE fails.
func queryOf(step sqltype.RowStep, t *sqlcontract.Table, rows []Row) (sql string, args []any) {
	table, args := tableOf(t, rows)
	from := " FROM (" + table + ") AS " + aergosql.Name(t.Name)
	if step.Refuses != "" {
		return "SELECT 1" + from + " WHERE " + step.Refuses, args
	}
	values := slicesx.Map(step.Sets, func(a sqltype.ColumnValue) string { return a.SQL })
	return "SELECT " + strings.Join(values, ", ") + from + " ORDER BY aergo_place", args
}

// tableOf returns a query whose result is some rows, with the columns of a table and with their places in the list.
func tableOf(t *sqlcontract.Table, rows []Row) (sql string, args []any) {
	columns := slicesx.Map(slices.Concat(t.Key, t.Values), func(at int) sqlcontract.Column { return t.Columns[at] })
	names := []string{"column1 AS aergo_place"}
	for i, c := range columns {
		names = append(names, fmt.Sprintf("CAST(column%d AS %s) AS %s", i+2, sqlvalue.Of(c.Type), aergosql.Name(c.Name)))
	}

	var values []string
	for place, row := range rows {
		values = append(values, fmt.Sprintf("(%d%s)", place, strings.Repeat(", ?", len(columns))))
		for _, c := range columns {
			cell, exists := row[c.StoredAs()]
			if !exists {
				cell = c.StoredDefault()
			}
			args = append(args, cell)
		}
	}
	return "SELECT " + strings.Join(names, ", ") + " FROM (VALUES " + strings.Join(values, ", ") + ")", args
}

// asRefusal turns the error of a query into ErrRefused, unless it is nil or a failure of this machine.
func asRefusal(err error) error {
	if fault.Of(err) == nil || fault.IsLocalFailure(err) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrRefused, err)
}
