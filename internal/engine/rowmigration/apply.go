package rowmigration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// ErrRefused tells that a migration would have failed for a row, or that its expressions cannot be evaluated outside their contract.
var ErrRefused = errors.New("the migration cannot convert the row")

// A Row has cells by the storage names of their columns.
type Row map[string]any

// Apply returns a row after the migration. t is the version of the table that has the row's key and value cells.
func (m *Migration) Apply(t *sqlcontract.Table, key, values []any) (Row, error) {
	row, cells := Row{}, slices.Concat(key, values)
	for i, at := range slices.Concat(t.Key, t.Values) {
		row[t.Columns[at].StoredAs()] = cells[i]
	}

	for _, s := range m.stages {
		old := maps.Clone(row)
		for _, step := range s.steps {
			if err := m.applyStep(s, step, old, row); err != nil {
				return nil, err
			}
		}
	}
	return row, nil
}

// applyStep changes a row. old is that row before the stage.
func (m *Migration) applyStep(s stage, step statement.RowStep, old, row Row) error {
	read := row
	if step.ReadsOld {
		read = old
	}
	sql, args := queryOf(step, s.tableRead(step), read)
	rows, err := m.state.Query(context.Background(), sqlcontract.Past{}, sql, args...)
	if err != nil {
		return asRefusal(err)
	}
	defer rows.Close()
	if !rows.Next() {
		return asRefusal(rows.Err())
	}
	if step.Refuses != "" {
		return ErrRefused
	}

	for i, value := range rows.Values() {
		column := s.new.Columns[columnIndex(s.new, step.Sets[i].Column)]
		cell, err := sqlvalue.Assign(value, sqlvalue.Of(rows.Types()[i]).Kind, sqlvalue.Of(column.Type))
		if err != nil {
			return fmt.Errorf("%w: %w", ErrRefused, err)
		}
		row[column.StoredAs()] = cell
	}
	return nil
}

// queryOf returns the query that evaluates a step for one row. That of a REQUIRE has a result only if the REQUIRE fails.
func queryOf(step statement.RowStep, t *sqlcontract.Table, row Row) (sql string, args []any) {
	var cells []string
	for _, at := range slices.Concat(t.Key, t.Values) {
		column := t.Columns[at]
		cell, exists := row[column.StoredAs()]
		if !exists {
			cell = column.StoredDefault()
		}
		args = append(args, cell)
		cells = append(cells, fmt.Sprintf("CAST(?%d AS %s) AS %s", len(args), sqlvalue.Of(column.Type), aergosql.Name(column.Name)))
	}
	from := " FROM (SELECT " + strings.Join(cells, ", ") + ") AS " + aergosql.Name(t.Name)
	if step.Refuses != "" {
		return "SELECT 1" + from + " WHERE " + step.Refuses, args
	}

	var values []string
	for _, a := range step.Sets {
		values = append(values, a.SQL)
	}
	return "SELECT " + strings.Join(values, ", ") + from, args
}

// asRefusal turns the error of a query into ErrRefused, unless it is nil or a failure of this machine.
func asRefusal(err error) error {
	if fault.Of(err) == nil || fault.IsLocalFailure(err) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrRefused, err)
}
