package lineage

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The source may have rebuilt a table, and may have given it or its columns other names. This file finds a row of such a table in a
// state of the target, by following the statements that have copied it.

// A formerPlace is where a state has a row.
type formerPlace struct {
	table *sqlcontract.Table // nil if the state has no such table
	key   []byte
	cells []int // for each value of the row, the index into table.Values, or -1
}

// RowIn returns a row of a state in the columns of row.Table, or nil.
func (w *Side) RowIn(state *prolly.Map, row tablerow.Row) ([]any, error) {
	place, err := w.formerPlaceIn(state.Root(), row)
	if place.table == nil || err != nil {
		return nil, err
	}
	value, _, err := state.Get(place.key)
	if err != nil {
		return nil, tablerow.AsUnreadable(err)
	}
	return tablerow.ArrangeCells(row.Table, place.table, place.cells, value)
}

func (w *Side) formerPlaceIn(state objectstore.Hash, row tablerow.Row) (place formerPlace, err error) {
	c, err := w.Past.Engine.ContractAt(state, row.Contract)
	if fault.Is(err, fault.NotDeployed) {
		return place, nil
	}
	if err != nil {
		return place, err
	}
	if c.TableStoredAs(row.Table.StoredAs()) == nil {
		if place, err = w.copiedFrom(c, row); place.table != nil || err != nil {
			return place, err
		}
	}

	if place.table, place.key, err = w.placeIn(state, row); place.table == nil || err != nil {
		return place, err
	}
	place.cells = tablerow.MatchCells(row.Table, place.table)
	return place, nil
}

// copiedFrom returns the place in a contract from which the source has copied a row with its key, before it has dropped that table.
func (w *Side) copiedFrom(c *sqlcontract.Contract, row tablerow.Row) (place formerPlace, err error) {
	origins, err := w.originsOnSource()
	if err != nil || len(origins) == 0 {
		return place, err
	}
	originOf := func(at int) (*sqlcontract.Table, int) {
		return origins.follow(c, tablerow.StoredColumn{Contract: row.Contract, Table: row.Table.StoredAs(), Column: row.Table.Columns[at].StoredAs()})
	}

	for i, at := range row.Table.Key {
		table, column := originOf(at)
		if table == nil || i > 0 && table != place.table || !tablerow.SameKeyColumn(row.Table, table, i, column) {
			return formerPlace{}, nil
		}
		place.table = table
	}
	if place.table == nil {
		return place, nil
	}
	if kept, err := w.TableOnSource(tablerow.Row{Contract: row.Contract, Table: place.table}); kept != nil || err != nil {
		return formerPlace{}, err
	}

	place.cells = tablerow.MatchCells(row.Table, place.table)
	for i, at := range row.Table.Values {
		if table, column := originOf(at); table == place.table {
			place.cells[i] = slices.Index(table.Values, column)
		}
	}
	place.key, err = tablerow.KeyIn(row.Contract, row.Table, place.table, row.Key)
	return place, err
}

// originsOnSource returns the columns from which the source has filled others.
func (w *Side) originsOnSource() (columnLinks, error) {
	if w.origins != nil || w.Source.IsZero() {
		return w.origins, nil
	}
	source := w.otherSide()
	if err := source.readStatements(); err != nil {
		return nil, err
	}

	w.origins = columnLinks{}
	for from, copies := range source.copies {
		for _, to := range copies {
			w.origins[to] = append(w.origins[to], from)
		}
	}
	return w.origins, nil
}
