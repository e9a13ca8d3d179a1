package lineage

import (
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A NumberedTable is a table without a key, together with the last state of the target that the author of a step has seen.
type NumberedTable struct {
	Contract, Table string
	Seen            objectstore.Hash
}

// A copiedTable is a table without a key, together with the block that shows which rows the source has kept.
type copiedTable struct {
	NumberedTable
	source objectstore.Hash
}

// LastCopies counts the rows of the target of which the source has deleted all copies, and has kept one that the target has deleted
// since the author of a block has seen it.
func (w *Side) LastCopies(block objectstore.Hash, contract, table string) (tablerow.Counts, error) {
	seen, _, err := w.States(block)
	if err != nil {
		return nil, err
	}
	name := copiedTable{NumberedTable{contract, table, seen.Root()}, w.Source}
	if w.isPick {
		name.source = block
	}
	if counts, isKnown := w.otherCopies[name]; isKnown {
		return counts, nil
	}

	counts, err := w.deletedCopies(block, name)
	if err != nil {
		return nil, err
	}
	if len(counts) > 0 {
		if counts, err = w.withoutSurvivor(block, name, counts); err != nil {
			return nil, err
		}
	}
	if w.otherCopies == nil {
		w.otherCopies = map[copiedTable]tablerow.Counts{}
	}
	w.otherCopies[name] = counts
	return counts, nil
}

// deletedCopies counts the rows that the target has deleted since the author of a block has seen them, and that the source still has.
// It omits those of which the target has got a new copy.
func (w *Side) deletedCopies(block objectstore.Hash, name copiedTable) (tablerow.Counts, error) {
	deleted, inserted := tablerow.Counts{}, tablerow.Counts{}
	err := w.EachUnseenRow(block, name.Contract, name.Table, func(row tablerow.Row) error {
		if row.Base == nil && row.Ours != nil {
			inserted[tablerow.Digest(row.Table, row.Ours)]++
		}
		if row.Base == nil || row.Ours != nil {
			return nil
		}
		kept, err := w.rowAt(name.source, row)
		if kept != nil {
			deleted[tablerow.Digest(row.Table, row.Base)]++
		}
		return tablerow.IgnoreUnreadable(err)
	})
	for digest := range inserted {
		delete(deleted, digest)
	}
	return deleted, err
}

// withoutSurvivor counts the target's copies of some rows, unless the source has one of these copies too. It reads the whole table.
func (w *Side) withoutSurvivor(block objectstore.Hash, name copiedTable, rows tablerow.Counts) (tablerow.Counts, error) {
	_, head, err := w.States(block)
	if err != nil {
		return nil, err
	}
	table, err := w.TableAtHead(name.Contract, name.Table)
	if err != nil {
		return nil, err
	}
	prefix, err := tablerow.Prefix(name.Contract, table)
	if err != nil {
		return nil, err
	}

	copies, survivors := tablerow.Counts{}, tablerow.Counts{}
	err = head.Scan(prefix, wire.KeyPrefixEnd(prefix), func(key, value []byte) error {
		cells, err := tablerow.Decode(table, value)
		if cells == nil || err != nil {
			return tablerow.IgnoreUnreadable(err)
		}
		digest := tablerow.Digest(table, cells)
		if rows[digest] == 0 || survivors[digest] > 0 {
			return nil
		}
		kept, err := w.rowAt(name.source, tablerow.Row{Key: key, Contract: name.Contract, Table: table})
		if err != nil {
			return tablerow.IgnoreUnreadable(err)
		}
		if kept == nil {
			copies[digest]++
			return nil
		}
		survivors[digest]++
		delete(copies, digest)
		return nil
	})
	return copies, err
}
