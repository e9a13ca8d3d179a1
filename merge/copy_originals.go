package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A merge restates several commits of a plain database as one copy, which names only the last of them. The block before the copy has
// excluded them all, so this file finds the others there.

// writesOfOriginals returns what the commits for which a copy stands have changed when they first ran, by state key and in their order.
// It lacks the commits whose blocks this replica does not have.
func (w *ownWork) writesOfOriginals(copied rowWrite) (map[string][]rowWrite, error) {
	if writes, isKnown := w.originals[copied.id]; isKnown {
		return writes, nil
	}
	originals, err := w.originalsOf(copied)
	if err != nil {
		return nil, err
	}

	writes := map[string][]rowWrite{}
	for _, tx := range originals {
		block, position, err := w.past.firstExecution(tx)
		if err != nil {
			return nil, err
		}
		if block.IsZero() {
			continue
		}
		changes, err := w.guard.rows.of(block, position)
		if err != nil {
			return nil, err
		}
		by := &rowWriter{id: tx, block: block, position: position}
		for _, c := range changes {
			writes[string(c.Key)] = append(writes[string(c.Key)], rowWrite{RowChange: c, rowWriter: by})
		}
	}

	if w.originals == nil {
		w.originals = map[objectstore.Hash]map[string][]rowWrite{}
	}
	w.originals[copied.id] = writes
	return writes, nil
}

// originalsOf returns the commits for which a copy stands, in their order.
func (w *ownWork) originalsOf(copied rowWrite) ([]objectstore.Hash, error) {
	named := copied.originalID()
	block, err := w.past.History.Read(copied.block)
	if err != nil {
		return nil, err
	}
	restated, err := w.past.restatedInOrder(block.Parents[0])
	if err != nil {
		return nil, lacking(err)
	}
	if last := slices.Index(restated, named); last >= 0 {
		return restated[:last+1], nil
	}
	return []objectstore.Hash{named}, nil
}

// restatedInOrder returns the edits that a block has restated.
func (p *Past) restatedInOrder(block objectstore.Hash) (list []objectstore.Hash, err error) {
	b, err := p.History.Read(block)
	if err != nil || b.MergeRecord.IsZero() {
		return nil, err
	}
	record, err := branch.ReadMergeRecord(p.Store, b.MergeRecord)
	if err != nil {
		return nil, err
	}
	texts, err := p.restatedIn(b, record)
	if err != nil {
		return nil, err
	}
	for _, v := range record.Verdicts {
		if _, isRestated := texts[v.Transaction]; isRestated {
			list = append(list, v.Transaction)
		}
	}
	return list, nil
}

// blockOfOriginalRow returns the last block in which an original of a copy has written the row that the copy inserts, or zero.
func (w *ownWork) blockOfOriginalRow(insert rowWrite) (objectstore.Hash, error) {
	original, err := w.originalWrite(insert.header, insert.Key)
	if err != nil {
		return objectstore.Hash{}, err
	}
	if original != nil {
		return original.block, nil
	}

	all, err := w.writesOfOriginals(insert)
	if err != nil {
		return objectstore.Hash{}, err
	}
	writes := all[string(insert.Key)]
	if n := len(writes); n > 0 && len(writes[n-1].New) > 0 {
		return writes[n-1].block, nil
	}
	return objectstore.Hash{}, nil
}
