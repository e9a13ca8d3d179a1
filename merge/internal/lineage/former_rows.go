package lineage

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file reads one row in another state: at the merge base, or at the head of either side. The row need not have the same state key or
// columns there. For example, the branch creates item_new, copies all rows of item into it, drops item and renames the new table. The
// target still has the row in the old table, which is found by its name, or by the statements that have copied it.

// RowIn returns the cells that a row has in a state, arranged in the columns of row.Table. It returns nil if the state lacks the row.
func (s *Side) RowIn(state *prolly.Map, row tablerow.Row) ([]any, error) {
	place, err := s.rowPlaceIn(state.Root(), row)
	if place.table == nil || err != nil {
		return nil, err
	}
	value, _, err := state.Get(place.key)
	if err != nil {
		return nil, tablerow.AsUnreadable(err)
	}
	return tablerow.ArrangeCells(row.Table, place.table, place.cells, value)
}

// SeenRow returns a row as the target had it when the author of a block last saw the target, in the columns of row.Table, or nil.
func (s *Side) SeenRow(block objectstore.Hash, row tablerow.Row) ([]any, error) {
	seen, _, err := s.States(block)
	if err != nil {
		return nil, err
	}
	cells, err := s.RowIn(seen, row)
	return cells, tablerow.IgnoreUnreadable(err)
}

// RowOnSource returns a row of the source's head in the columns of row.Table, or nil.
func (s *Side) RowOnSource(row tablerow.Row) ([]any, error) { return s.rowAt(s.Source, row) }

// rowAt is RowOnSource for any block.
func (s *Side) rowAt(block objectstore.Hash, row tablerow.Row) ([]any, error) {
	source, err := s.Past.History.Read(block)
	if err != nil {
		return nil, err
	}
	table, key, err := s.placeIn(source.State, row)
	if table == nil {
		return nil, err
	}
	value, _, err := prolly.Load(prolly.Shared(s.Past.Engine), source.State).Get(key)
	if err != nil {
		return nil, tablerow.AsUnreadable(err)
	}

	cells, err := tablerow.CellsIn(row.Table, table, value)
	if err != nil {
		return nil, err
	}
	return cells, s.addMovedCells(cells, row, table, value)
}

// A rowPlace is where a state has a row.
type rowPlace struct {
	table *sqlcontract.Table // nil if the state has no such table
	key   []byte
	cells []int // for each value of the row, the index into table.Values, or -1
}

// rowPlaceIn finds a row in a state. If the state lacks its table, the table from which the source has copied the row comes before one that
// only has the same name.
func (s *Side) rowPlaceIn(state objectstore.Hash, row tablerow.Row) (place rowPlace, err error) {
	c, err := s.Past.Engine.ContractAt(state, row.Contract)
	if fault.Is(err, fault.NotDeployed) {
		return place, nil
	}
	if err != nil {
		return place, err
	}
	if c.TableStoredAs(row.Table.StoredAs()) == nil {
		if place, err = s.copiedFrom(c, row); place.table != nil || err != nil {
			return place, err
		}
	}

	if place.table, place.key, err = s.placeIn(state, row); place.table == nil || err != nil {
		return place, err
	}
	place.cells = tablerow.MatchCells(row.Table, place.table)
	return place, nil
}

// copiedFrom returns the place in the contract c from which the source has copied a row. It finds none unless all key columns come from the
// key of one table, and the source has dropped that table since.
func (s *Side) copiedFrom(c *sqlcontract.Contract, row tablerow.Row) (place rowPlace, err error) {
	origins, err := s.originsOnSource()
	if err != nil || len(origins) == 0 {
		return place, err
	}
	originOf := func(at int) (*sqlcontract.Table, int) {
		return origins.follow(c, tablerow.StoredColumn{Contract: row.Contract, Table: row.Table.StoredAs(), Column: row.Table.Columns[at].StoredAs()})
	}

	for i, at := range row.Table.Key {
		table, column := originOf(at)
		if table == nil || i > 0 && table != place.table || !tablerow.SameKeyColumn(row.Table, table, i, column) {
			return rowPlace{}, nil
		}
		place.table = table
	}
	if place.table == nil {
		return place, nil
	}
	if kept, err := s.TableOnSource(tablerow.Row{Contract: row.Contract, Table: place.table}); kept != nil || err != nil {
		return rowPlace{}, err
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
func (s *Side) originsOnSource() (columnLinks, error) {
	if s.origins != nil || s.Source.IsZero() {
		return s.origins, nil
	}
	source := s.otherSide()
	if err := source.readStatements(); err != nil {
		return nil, err
	}

	s.origins = columnLinks{}
	for from, copies := range source.copies {
		for _, to := range copies {
			s.origins[to] = append(s.origins[to], from)
		}
	}
	return s.origins, nil
}

// placeIn returns the table and the state key that a row has in a state. If a rebuild lies between the two, that is the table with the same
// name and key. The table is nil if there is none.
func (s *Side) placeIn(state objectstore.Hash, row tablerow.Row) (table *sqlcontract.Table, key []byte, err error) {
	c, err := s.Past.Engine.ContractAt(state, row.Contract)
	if fault.Is(err, fault.NotDeployed) {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	if table = c.TableStoredAs(row.Table.StoredAs()); table != nil {
		return table, row.Key, nil
	}

	table = c.Table(row.Table.Name)
	if table == nil || !slices.Equal(table.KeyNames(), row.Table.KeyNames()) {
		return nil, nil, nil
	}
	key, err = tablerow.KeyIn(row.Contract, row.Table, table, row.Key)
	return table, key, err
}

// KeyAtHead returns the state key that a row has at the head of the target. It differs from row.Key if the source has rebuilt the table.
func (s *Side) KeyAtHead(row tablerow.Row) ([]byte, error) {
	target, err := s.Past.History.Read(s.Past.Target)
	if err != nil {
		return nil, err
	}
	table, key, err := s.placeIn(target.State, row)
	if table == nil {
		return row.Key, err
	}
	return key, err
}
