package filemerge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The revert of commits of a plain database is a merge: its base is the version after the commits, and theirs is the version before them.

// Revert sets r to the revert of the changes of a plain database in the blocks after since up to last. If position is not -1, it reverts
// only that transaction of last. It returns a row for each conflict.
func (m *Merger) Revert(name string, since, last branch.Block, position int, r *plainmerge.Revert) (conflicts []tablerow.Row, err error) {
	if r.Present, err = m.versionAt(m.Past.Target, name); err != nil {
		return nil, err
	}
	if r.Before, r.After, err = m.versionsAround(name, since, last, position); err != nil {
		return nil, err
	}

	later := laterHistory{merger: m, head: m.Past.Target, base: last.ID}
	earlier := plainmerge.History(laterHistory{merger: m, head: last.ID, base: since.ID}) // a key that was reused has another row in both directions
	if position >= 0 {
		later.base, earlier = since.ID, plainmerge.NoHistory{}
		if later.seen, err = history.ReadBlock(m.Past.History, last); err != nil {
			return nil, err
		}
		later.seen = later.seen[:position+1]
	}

	r.Result, err = plainmerge.Merge(plainmerge.Input{
		Base:    r.After,
		Ours:    plainmerge.Side{Version: r.Present, History: later},
		Theirs:  plainmerge.Side{Version: r.Before, History: unrestated{earlier}},
		Compile: m.Past.Engine.CompilePlain,
	})
	if err != nil || len(r.Conflicts) == 0 {
		return nil, err
	}

	contract, err := m.Past.Engine.Compile(name, r.Source)
	if err != nil {
		return nil, err
	}
	for _, c := range r.Conflicts {
		row, conflict := ConflictOf(contract, c)
		row.Conflicts = []model.Conflict{conflict}
		conflicts = append(conflicts, row)
	}
	return conflicts, nil
}

// versionsAround returns a plain database before and after what Revert reverts.
func (m *Merger) versionsAround(name string, since, last branch.Block, position int) (before, after plaindb.Version, err error) {
	if position < 0 {
		if before, err = m.Past.Engine.Plain(since.State, name); err != nil {
			return before, after, err
		}
		after, err = m.Past.Engine.Plain(last.State, name)
		return before, after, err
	}

	f := &File{Name: name}
	if before, err = m.versionIn(f, last.ID, position); err != nil {
		return before, after, err
	}
	after, err = m.versionIn(f, last.ID, position+1)
	return before, after, err
}

// unrestated is the History of a side that lies before the base, so that no merge has renumbered its rows.
type unrestated struct{ plainmerge.History }

func (unrestated) Restated([]byte) ([][]byte, error) { return nil, nil }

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
		bringsBack := write.Inserts() && i+1 < len(writes) && bytes.Equal(write.New, writes[i+1].Old)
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
	return writes, history.Lacking(err)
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

	if _, has, err := prolly.Load(prolly.Shared(h.merger.Past.Engine), source.State).Hash(write.Key); err != nil || !has {
		return none, err
	}
	return source.ID, nil
}

// mergedWith returns the source of the merge that has made a write before head, or zero. A merge that restates commits puts them into
// blocks of their own, and only its last block names the source.
func (h laterHistory) mergedWith(write lineage.Write, head objectstore.Hash) (none objectstore.Hash, err error) {
	history := h.merger.Past.History
	last, err := history.Read(head)
	if err != nil {
		return none, err
	}
	b, err := history.Read(write.Block)
	if err != nil {
		return none, err
	}

	for len(b.Parents) < 2 {
		if continues, err := h.isRestating(b); err != nil || !continues || b.ID == last.ID {
			return none, err
		}
		next, err := history.AtNumber(head, b.Number+1)
		if err != nil {
			return none, err
		}
		if b, err = history.Read(next); err != nil {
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
