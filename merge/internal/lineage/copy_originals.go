package lineage

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A merge restates several commits of a plain database as one copy, which names only the last of them. The block before the copy has
// excluded them all, so this file finds the others there.

// WritesOfOriginals returns what the commits for which a copy stands have changed when they first ran, by state key and in their order.
// It lacks the commits whose blocks this replica does not have.
func (w *Side) WritesOfOriginals(copied Write) (map[string][]Write, error) {
	if writes, isKnown := w.originals[copied.Id]; isKnown {
		return writes, nil
	}
	originals, err := w.originalsOf(copied)
	if err != nil {
		return nil, err
	}

	writes := map[string][]Write{}
	for _, tx := range originals {
		block, position, err := w.Past.FirstExecution(tx)
		if err != nil {
			return nil, err
		}
		if block.IsZero() {
			continue
		}
		changes, err := w.Blocks.Changes(block, position)
		if err != nil {
			return nil, err
		}
		by := &Writer{Id: tx, Block: block, Position: position}
		for _, c := range changes {
			writes[string(c.Key)] = append(writes[string(c.Key)], Write{RowChange: c, Writer: by})
		}
	}

	if w.originals == nil {
		w.originals = map[objectstore.Hash]map[string][]Write{}
	}
	w.originals[copied.Id] = writes
	return writes, nil
}

// originalsOf returns the commits for which a copy stands, in their order.
func (w *Side) originalsOf(copied Write) ([]objectstore.Hash, error) {
	named := copied.OriginalID()
	block, err := w.Past.History.Read(copied.Block)
	if err != nil {
		return nil, err
	}
	restated, err := w.Past.RestatedInOrder(block.Parents[0])
	if err != nil {
		return nil, history.Lacking(err)
	}
	if last := slices.Index(restated, named); last >= 0 {
		return restated[:last+1], nil
	}
	return []objectstore.Hash{named}, nil
}

// blockOfOriginalRow returns the last block in which an original of a copy has written the row that the copy inserts, or zero.
func (w *Side) blockOfOriginalRow(insert Write) (objectstore.Hash, error) {
	original, err := w.originalWrite(insert.Header, insert.Key)
	if err != nil {
		return objectstore.Hash{}, err
	}
	if original != nil {
		return original.Block, nil
	}

	all, err := w.WritesOfOriginals(insert)
	if err != nil {
		return objectstore.Hash{}, err
	}
	writes := all[string(insert.Key)]
	if n := len(writes); n > 0 && len(writes[n-1].New) > 0 {
		return writes[n-1].Block, nil
	}
	return objectstore.Hash{}, nil
}
