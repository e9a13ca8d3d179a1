package lineage

import (
	"bytes"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A statement such as UPDATE item SET price = 0 WHERE stock = 0 can reach other rows on the target, if the target has changed stock or
// added rows. This file answers such questions about a whole table, by comparing the state that an author has seen with the target's head.

// EachUnseenRow calls fn for each row of a table that the target has inserted, changed or deleted since the author of a block has seen it.
// In the row, Base is that earlier version in the columns of the head, and Ours the present one.
func (s *Side) EachUnseenRow(block objectstore.Hash, contract, table string, fn func(tablerow.Row) error) error {
	here, err := s.TableAtHead(contract, table)
	if here == nil {
		return err
	}
	seen, head, err := s.States(block)
	if err != nil {
		return err
	}
	before, err := s.Past.TableIn(seen.Root(), contract, table)
	if err != nil {
		return err
	}
	prefix, err := tablerow.Prefix(contract, here)
	if err != nil {
		return err
	}

	return prolly.Diff(seen, head, prefix, wire.KeyPrefixEnd(prefix), func(key, old, new []byte) error {
		row := tablerow.Row{Key: bytes.Clone(key), Contract: contract, Table: here}
		var err error
		if row.Ours, err = tablerow.Decode(here, new); err != nil {
			return tablerow.IgnoreUnreadable(err)
		}
		if before != nil {
			if row.Base, err = tablerow.CellsIn(here, before, old); tablerow.IgnoreUnreadable(err) != nil {
				return err
			}
		}
		return fn(row)
	})
}

// A seenColumn is a column in a state that an author on the source has seen.
type seenColumn struct {
	state objectstore.Hash
	tablerow.StoredColumn
}

// HasUnseenValues tells whether one of some columns has a value that the author of a block has not seen. A new row has one in each.
func (s *Side) HasUnseenValues(block objectstore.Hash, contract, table string, columns []sqlcontract.Column) (bool, error) {
	seen, _, err := s.States(block)
	if err != nil {
		return false, err
	}

	for _, column := range columns {
		key := seenColumn{seen.Root(), tablerow.StoredColumn{Contract: contract, Table: table, Column: column.StoredAs()}}
		has, isKnown := s.hasUnseen[key]
		if !isKnown {
			err := s.EachUnseenRow(block, contract, table, func(row tablerow.Row) error {
				has = has || row.Ours != nil && row.IsNewIn(column)
				return nil
			})
			if err != nil {
				return false, err
			}
			s.hasUnseen[key] = has
		}
		if has {
			return true, nil
		}
	}
	return false, nil
}

// HasEditedTable tells whether IsEdited holds for any row of a table.
func (s *Side) HasEditedTable(block objectstore.Hash, contract, table string) (bool, error) {
	seen, _, err := s.States(block)
	if err != nil {
		return false, err
	}
	key := seenColumn{seen.Root(), tablerow.StoredColumn{Contract: contract, Table: table}}
	if has, isKnown := s.hasUnseen[key]; isKnown {
		return has, nil
	}

	has := false
	err = s.EachUnseenRow(block, contract, table, func(row tablerow.Row) (err error) {
		if !has {
			has, err = s.IsEdited(block, false, row.Key)
		}
		return err
	})
	if err != nil {
		return false, err
	}
	s.hasUnseen[key] = has
	return has, nil
}
