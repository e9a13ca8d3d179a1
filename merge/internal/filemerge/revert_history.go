package filemerge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A user reverts the commit that has inserted row 7. If somebody has since deleted that row and given its number to a new one, the revert
// must not delete the new row. But a merge that has only brought row 7 from a branch looks like a new insertion too. This file tells the
// two apart for Revert, by following each write of a merge back to the branch from which it came.

// A laterHistory is the plainmerge.History of a block since one of its ancestors. Unlike a merge base, that ancestor may be any block of a
// merged branch, so the history follows each row through the merges.
type laterHistory struct {
	plainmerge.NoHistory // a revert looks for a row only as its commits have left it, and its two sides share no commit

	merger     *Merger
	head, base objectstore.Hash
	seen       []history.Entry // the transactions after base that do not count as later ones
}

func (h laterHistory) Restated(key []byte) ([][]byte, error) {
	return h.merger.HistoryOf(h.head, h.base).Restated(key)
}

func (h laterHistory) HasEdited(key []byte) (bool, error) {
	return h.merger.HistoryOf(h.head, h.base).HasEdited(key)
}

// HasInserted tells whether somebody has inserted a new row under a key after the base, on the line or on a branch that it has merged.
func (h laterHistory) HasInserted(key []byte) (bool, error) {
	return h.hasInsertedOn(h.head, key, map[objectstore.Hash]bool{})
}

// hasInsertedOn is HasInserted for the first-parent history of a block. visited has the sources of merges that were searched already.
func (h laterHistory) hasInsertedOn(head objectstore.Hash, key []byte, visited map[objectstore.Hash]bool) (bool, error) {
	writes, err := h.writesOn(head, key)
	if err != nil {
		return false, err
	}

	for i, write := range writes {
		bringsBack := write.Inserts() && i+1 < len(writes) && bytes.Equal(write.New, writes[i+1].Old) // it undoes the deletion before it
		if len(write.New) == 0 || bringsBack {
			continue
		}
		source, err := h.sourceOf(write, head)
		if err != nil {
			return false, err
		}
		if source.IsZero() && write.Inserts() {
			return true, nil
		}
		if source.IsZero() || visited[source] {
			continue
		}

		visited[source] = true
		if hasInserted, err := h.hasInsertedOn(source, key, visited); err != nil || hasInserted {
			return hasInserted, err
		}
	}
	return false, nil
}

// writesOn returns the later changes of a row in the first-parent history of a block, newest first. Unlike UnseenWrites, it also returns
// those that restate a known commit, because a merge puts the changes of many commits into such a transaction.
func (h laterHistory) writesOn(head objectstore.Hash, key []byte) (writes []lineage.Write, err error) {
	line := h.merger.HistoryOf(head, h.base).Line
	err = h.merger.Past.History.Changed(h.merger.Blocks.Scan, head, key, false, func(b branch.Block) (bool, error) {
		if isEarlier, err := h.merger.Past.History.IsAncestor(b.ID, h.base); err != nil || isEarlier {
			return false, err
		}
		inBlock, err := line.WritesIn(b)
		if err != nil {
			return false, err
		}

		for _, write := range slices.Backward(inBlock[string(key)]) {
			ran, _, err := line.Past.ExecutionAt(write.Id, h.base)
			if err != nil {
				return false, err
			}
			isSeen := slices.ContainsFunc(h.seen, func(c history.Entry) bool { return c.Transaction.ID() == write.Id })
			if ran.IsZero() && !isSeen {
				writes = append(writes, write)
			}
		}
		return true, nil
	})
	if err != nil {
		return nil, history.Lacking(err)
	}
	return line.WithoutUndoneDeletions(writes)
}

// sourceOf returns the merged block from which a write before head has taken its row, or zero. A row that the merge has renumbered has
// none, because it gets a key that no side has.
func (h laterHistory) sourceOf(write lineage.Write, head objectstore.Hash) (none objectstore.Hash, err error) {
	if !write.Restores() {
		return none, nil
	}
	id, err := h.mergedWith(write, head)
	if err != nil || id.IsZero() {
		return none, err
	}
	source, err := h.merger.Past.History.Read(id)
	if err != nil {
		return none, history.Lacking(err)
	}

	state := prolly.Load(prolly.Shared(h.merger.Past.Engine), source.State)
	if _, hasRow, err := state.Hash(write.Key); err != nil || !hasRow {
		return none, err
	}
	return source.ID, nil
}

// mergedWith returns the source of the merge that has made a write before head, or zero. A merge that restates commits puts them into
// blocks of their own, and only its last block names the source.
func (h laterHistory) mergedWith(write lineage.Write, head objectstore.Hash) (none objectstore.Hash, err error) {
	graph := h.merger.Past.History
	last, err := graph.Read(head)
	if err != nil {
		return none, err
	}
	b, err := graph.Read(write.Block)
	if err != nil {
		return none, err
	}

	for len(b.Parents) < 2 { // go forward to the block that names the source
		if continues, err := h.isRestating(b); err != nil || !continues || b.ID == last.ID {
			return none, err
		}
		next, err := graph.AtNumber(head, b.Number+1)
		if err != nil {
			return none, err
		}
		if b, err = graph.Read(next); err != nil {
			return none, err
		}
	}
	if b.ID == write.Block {
		return b.Parents[1], nil
	}

	source := h.merger.Past.SeenFrom(b.Parents[1]) // the merge may only follow a cherry-pick from elsewhere
	if ran, _, err := source.Execution(write.OriginalID()); err != nil || !ran.IsZero() {
		return source.Target, err
	}
	if isRestated, err := source.HasRestated(write.OriginalID()); err != nil || !isRestated {
		return none, err
	}
	return source.Target, nil
}

// isRestating tells whether a block with one parent has picked or restated transactions.
func (h laterHistory) isRestating(b branch.Block) (bool, error) {
	if !b.MergeRecord.IsZero() {
		return true, nil
	}
	entries, err := history.ReadBlock(h.merger.Past.History, b)
	if err != nil || len(entries) == 0 {
		return false, err
	}
	header, err := sqlcontract.DecodeHeader(entries[0].Transaction.Data)
	if err != nil {
		return false, err
	}
	_, restates := header.Restates()
	return restates, nil
}
