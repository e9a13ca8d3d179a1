package aergo

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Row has values by the names of their columns. A value is nil, an int64, a float64, a bool, a string or a []byte. A DECIMAL is a
// decimal.Decimal, and a DATE or TIMESTAMP is a time.Time in UTC. A plain database has the values that SQLite stores.
type Row map[string]any

// rowText writes a row for people, as in "(sku='tea', stock=10)".
func rowText(row Row) string {
	if row == nil {
		return "missing"
	}
	var cells []string
	for _, column := range slices.Sorted(maps.Keys(row)) {
		cells = append(cells, column+"="+literal(row[column]))
	}
	return "(" + strings.Join(cells, ", ") + ")"
}

// literal writes a value of a Row as in SQL.
func literal(value any) string {
	switch v := value.(type) {
	case string:
		return "'" + strings.ReplaceAll(v, "'", "''") + "'"
	case []byte:
		return fmt.Sprintf("x'%x'", v)
	case time.Time:
		return literal(strings.TrimSuffix(v.Format(time.DateTime+".999999"), " 00:00:00"))
	}
	return sqlvalue.CellText(value)
}

// columnTypes converts cells to Go values, by the types that their tables have at some revisions.
type columnTypes struct {
	ledger    *ledger.Ledger
	revisions []string // the first one that has a column decides its type
	byTable   map[[2]string]map[string]sqlvalue.Kind
}

func newColumnTypes(l *ledger.Ledger, revisions ...string) columnTypes {
	return columnTypes{ledger: l, revisions: revisions, byTable: map[[2]string]map[string]sqlvalue.Kind{}}
}

// of returns the kinds of a table's columns, by their names.
func (t columnTypes) of(contract, table string) (map[string]sqlvalue.Kind, error) {
	name := [2]string{contract, table}
	if kinds, isKnown := t.byTable[name]; isKnown {
		return kinds, nil
	}

	kinds := map[string]sqlvalue.Kind{}
	for _, revision := range slices.Backward(t.revisions) {
		columns, err := t.columnsAt(revision, contract, table)
		if err != nil {
			return nil, err
		}
		for _, column := range columns {
			kinds[column.Name] = sqlvalue.Of(strings.ToUpper(column.Type)).Kind
		}
	}
	t.byTable[name] = kinds
	return kinds, nil
}

// columnsAt returns the typed columns of a table. There are none if the revision lacks it, or if it belongs to a plain database.
func (t columnTypes) columnsAt(revision, contract, table string) ([]sqlcontract.Column, error) {
	c, _, err := t.ledger.Contract(revision, contract)
	if fault.Is(err, fault.NotDeployed) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if c.Plain() != nil || c.Table(table) == nil {
		return nil, nil
	}
	return c.Table(table).Columns, nil
}

func (t columnTypes) change(d ledger.RowDiff) (Change, error) {
	kinds, err := t.of(d.Contract, d.Table)
	if err != nil {
		return Change{}, err
	}
	return Change{
		Table: d.Contract + "." + d.Table,
		Key:   rowOf(d.Columns, d.Key, kinds),
		Old:   rowOf(d.Columns, d.Old, kinds),
		New:   rowOf(d.Columns, d.New, kinds),
	}, nil
}

// rowOf returns the cells of the first columns as a row, or nil if there are no cells.
func rowOf(columns []string, cells []any, kinds map[string]sqlvalue.Kind) Row {
	if cells == nil {
		return nil
	}
	row := make(Row, len(cells))
	for i, cell := range cells {
		if blob, isBlob := cell.([]byte); isBlob {
			cell = slices.Clone(blob)
		}
		name := columns[i]
		if _, isTaken := row[name]; isTaken {
			name += ":1"
		}
		row[name] = sqlvalue.GoValue(cell, kinds[name])
	}
	return row
}
