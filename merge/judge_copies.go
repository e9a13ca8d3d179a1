package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A table without a key can have a row twice. If each side removes another one of the two copies, no number collides, and a merge would
// leave none.

// A copiedTable is a table without a key, together with the block that shows which rows the source has kept.
type copiedTable struct {
	numberedTable
	source objectstore.Hash
}

// judgeCopies adds a finding if a step deletes a row of which the merge would leave no copy, although each side has one.
func (j *judge) judgeCopies(s *sqlcontract.Session, e *step, here []sqlcontract.RowChange) error {
	if !e.editsRows() {
		return nil
	}
	for _, change := range here {
		if len(change.New) > 0 || !isData(change.Key) {
			continue
		}
		table, cells, _, err := decodeChange(s, change)
		if err != nil {
			return ignoreUnreadable(err)
		}
		if table == nil || !isNumbered(table) {
			continue
		}
		last, err := j.target.lastCopies(e.Block, e.contract(), table.StoredAs())
		if err != nil {
			return err
		}
		if len(last) > 0 && cells != nil && last[valuesDigest(table, cells)] > 0 {
			j.add(e, j.lastCopyFinding("would delete a row"))
			return nil
		}
	}
	return nil
}

func (j *judge) lastCopyFinding(deletion string) Finding {
	return Finding{Kind: Dropped, Text: deletion + " of which " + j.terms.Target + " has deleted another copy, although each side has kept one"}
}

// noteShortened remembers the table of a row that a merge by cell deletes, if it has no key.
func (p *Plan) noteShortened(r Row) {
	if r.isPlain || r.Ours == nil || r.Merged != nil || !isNumbered(r.Table) {
		return
	}
	name := storedColumn{contract: r.Contract, table: r.Table.StoredAs()}
	if !slices.Contains(p.shortened, name) {
		p.shortened = append(p.shortened, name)
	}
}

// copiesByCell is judgeCopies for a merge by cell that deletes rows of some tables.
func (j *judge) copiesByCell(tables []storedColumn) ([]Finding, error) {
	for _, t := range tables {
		last, err := j.target.lastCopies(j.terms.Source, t.contract, t.table)
		if err != nil {
			return nil, err
		}
		if len(last) > 0 {
			return []Finding{j.lastCopyFinding("the merge would delete a row")}, nil
		}
	}
	return nil, nil
}

// lastCopies counts the rows of the target of which the source has deleted all copies, and has kept one that the target has deleted
// since the author of a block has seen it.
func (w *ownWork) lastCopies(block objectstore.Hash, contract, table string) (rowCounts, error) {
	seen, _, err := w.states(block)
	if err != nil {
		return nil, err
	}
	name := copiedTable{numberedTable{contract, table, seen.Root()}, w.source}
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
		w.otherCopies = map[copiedTable]rowCounts{}
	}
	w.otherCopies[name] = counts
	return counts, nil
}

// deletedCopies counts the rows that the target has deleted since the author of a block has seen them, and that the source still has.
// It omits those of which the target has got a new copy.
func (w *ownWork) deletedCopies(block objectstore.Hash, name copiedTable) (rowCounts, error) {
	deleted, inserted := rowCounts{}, rowCounts{}
	err := w.eachUnseenRow(block, name.contract, name.table, func(row Row) error {
		if row.Base == nil && row.Ours != nil {
			inserted[valuesDigest(row.Table, row.Ours)]++
		}
		if row.Base == nil || row.Ours != nil {
			return nil
		}
		kept, err := w.rowAt(name.source, row)
		if kept != nil {
			deleted[valuesDigest(row.Table, row.Base)]++
		}
		return ignoreUnreadable(err)
	})
	for digest := range inserted {
		delete(deleted, digest)
	}
	return deleted, err
}

// withoutSurvivor counts the target's copies of some rows, unless the source has one of these copies too. It reads the whole table.
func (w *ownWork) withoutSurvivor(block objectstore.Hash, name copiedTable, rows rowCounts) (rowCounts, error) {
	_, head, err := w.states(block)
	if err != nil {
		return nil, err
	}
	table, err := w.tableAtHead(name.contract, name.table)
	if err != nil {
		return nil, err
	}
	prefix, err := tablePrefix(name.contract, table)
	if err != nil {
		return nil, err
	}

	copies, survivors := rowCounts{}, rowCounts{}
	err = head.Scan(prefix, wire.KeyPrefixEnd(prefix), func(key, value []byte) error {
		cells, err := decodeCells(table, value)
		if cells == nil || err != nil {
			return ignoreUnreadable(err)
		}
		digest := valuesDigest(table, cells)
		if rows[digest] == 0 || survivors[digest] > 0 {
			return nil
		}
		kept, err := w.rowAt(name.source, Row{Key: key, Contract: name.contract, Table: table})
		if err != nil {
			return ignoreUnreadable(err)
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
