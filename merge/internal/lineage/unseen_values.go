package lineage

import (
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A seenColumn is a column in a state that an author on the source has seen.
type seenColumn struct {
	state objectstore.Hash
	tablerow.StoredColumn
}

// HasUnseenValues tells whether one of some columns has a value that the author of a block has not seen. A new row has one in each.
func (w *Side) HasUnseenValues(block objectstore.Hash, contract, table string, columns []sqlcontract.Column) (bool, error) {
	seen, _, err := w.States(block)
	if err != nil {
		return false, err
	}

	for _, column := range columns {
		key := seenColumn{seen.Root(), tablerow.StoredColumn{Contract: contract, Table: table, Column: column.StoredAs()}}
		has, isKnown := w.hasUnseen[key]
		if !isKnown {
			err := w.EachUnseenRow(block, contract, table, func(row tablerow.Row) error {
				has = has || row.Ours != nil && row.IsNewIn(column)
				return nil
			})
			if err != nil {
				return false, err
			}
			w.hasUnseen[key] = has
		}
		if has {
			return true, nil
		}
	}
	return false, nil
}

// HasEditedTable tells whether IsEdited holds for any row of a table.
func (w *Side) HasEditedTable(block objectstore.Hash, contract, table string) (bool, error) {
	seen, _, err := w.States(block)
	if err != nil {
		return false, err
	}
	key := seenColumn{seen.Root(), tablerow.StoredColumn{Contract: contract, Table: table}}
	if has, isKnown := w.hasUnseen[key]; isKnown {
		return has, nil
	}

	has := false
	err = w.EachUnseenRow(block, contract, table, func(row tablerow.Row) (err error) {
		if !has {
			has, err = w.IsEdited(block, false, row.Key)
		}
		return err
	})
	if err != nil {
		return false, err
	}
	w.hasUnseen[key] = has
	return has, nil
}
