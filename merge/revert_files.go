package merge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The revert of commits of a plain database is a merge: its base is the version after the commits, and theirs is the version before them.

// RevertFile reverts the changes of a plain database in the blocks after since up to last, on the guard's target. If position is not -1, it
// reverts only that transaction of last. It returns a row for each conflict.
//
// It is a step of repo.Repository.Revert, which programs call instead. As with errors.As, result must point to a variable for the result,
// whose type is not public.
func (g *Guard) RevertFile(name string, since, last branch.Block, position int, result any) (conflicts []Row, err error) {
	r, isRevert := result.(*plainmerge.Revert)
	if !isRevert {
		return nil, fault.New(fault.InvalidValue, "Call Repository.Revert.", "a %T cannot take the revert of a plain database", result)
	}

	j := newJudge(g.past, g, Terms{})
	if r.Present, err = j.versionAt(j.Target, name); err != nil {
		return nil, err
	}
	if r.Before, r.After, err = j.versionsAround(name, since, last, position); err != nil {
		return nil, err
	}

	later := laterHistory{judge: &j, head: j.Target, base: last.ID}
	earlier := plainmerge.History(laterHistory{judge: &j, head: last.ID, base: since.ID}) // a key that was reused has another row in both directions
	if position >= 0 {
		later.base, earlier = since.ID, plainmerge.NoHistory{}
		if later.seen, err = readBlock(j.History, last); err != nil {
			return nil, err
		}
		later.seen = later.seen[:position+1]
	}

	r.Result, err = plainmerge.Merge(plainmerge.Input{
		Base:    r.After,
		Ours:    plainmerge.Side{Version: r.Present, History: later},
		Theirs:  plainmerge.Side{Version: r.Before, History: unrestated{earlier}},
		Compile: j.Engine.CompilePlain,
	})
	if err != nil || len(r.Conflicts) == 0 {
		return nil, err
	}

	contract, err := j.Engine.Compile(name, r.Source)
	if err != nil {
		return nil, err
	}
	for _, c := range r.Conflicts {
		row, conflict := fileConflict(contract, c)
		row.Conflicts = []Conflict{conflict}
		conflicts = append(conflicts, row)
	}
	return conflicts, nil
}

// versionsAround returns a plain database before and after what RevertFile reverts.
func (j *judge) versionsAround(name string, since, last branch.Block, position int) (before, after plaindb.Version, err error) {
	if position < 0 {
		if before, err = j.Engine.Plain(since.State, name); err != nil {
			return before, after, err
		}
		after, err = j.Engine.Plain(last.State, name)
		return before, after, err
	}

	f := &file{name: name}
	if before, err = j.versionIn(f, last.ID, position); err != nil {
		return before, after, err
	}
	after, err = j.versionIn(f, last.ID, position+1)
	return before, after, err
}

// RestatedFile returns the name of a plain database if a transaction is one of its commits, and the target has the change only through
// another commit that a merge has made. Otherwise it returns "".
func (p *Past) RestatedFile(tx objectstore.Hash, h sqlcontract.Header) (string, error) {
	if isRestated, err := p.HasRestated(tx); err != nil || !isRestated {
		return "", err
	}
	if ran, _, err := p.Execution(tx); err != nil || !ran.IsZero() {
		return "", err
	}

	head, err := p.History.Read(p.Target)
	if err != nil {
		return "", err
	}
	c, err := p.Engine.ContractAt(head.State, h.Contract)
	if fault.Is(err, fault.NotDeployed) {
		return "", nil
	}
	if err != nil || c.Plain() == nil {
		return "", err
	}
	return c.Name, nil
}

// unrestated is the History of a side that lies before the base, so that no merge has renumbered its rows.
type unrestated struct{ plainmerge.History }

func (unrestated) Restated([]byte) ([][]byte, error) { return nil, nil }

// A laterHistory is the plainmerge.History of a block since one of its ancestors. Unlike a merge base, that ancestor may be any block of a
// merged branch, so the history follows each row through the merges.
type laterHistory struct {
	plainmerge.NoHistory // a revert looks for a row only as its commits have left it, and its two sides share no commit

	judge      *judge
	head, base objectstore.Hash
	seen       []Candidate // the transactions after base that do not count as later ones
}

func (h laterHistory) Restated(key []byte) ([][]byte, error) {
	return h.judge.historyOf(h.head, h.base).Restated(key)
}

func (h laterHistory) HasEdited(key []byte) (bool, error) {
	return h.judge.historyOf(h.head, h.base).HasEdited(key)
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
		bringsBack := write.inserts() && i+1 < len(writes) && bytes.Equal(write.New, writes[i+1].Old)
		if len(write.New) == 0 || bringsBack {
			continue
		}
		source, err := h.sourceOf(write, head)
		if err != nil {
			return false, err
		}
		if source.IsZero() && write.inserts() {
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

// writesOn returns the later changes of a row in the first-parent history of a block, newest first. Unlike unseenWrites, it also returns
// those that restate a known commit, because a merge puts the changes of many commits into such a transaction.
func (h laterHistory) writesOn(head objectstore.Hash, key []byte) (writes []rowWrite, err error) {
	line := h.judge.historyOf(head, h.base).line
	err = h.judge.History.Changed(h.judge.guard.sources.Scan, head, key, false, func(b branch.Block) (bool, error) {
		if isEarlier, err := h.judge.History.IsAncestor(b.ID, h.base); err != nil || isEarlier {
			return false, err
		}
		inBlock, err := line.writesIn(b)
		if err != nil {
			return false, err
		}

		for _, write := range slices.Backward(inBlock[string(key)]) {
			ran, _, err := line.past.executionAt(write.id, h.base)
			if err != nil {
				return false, err
			}
			isSeen := slices.ContainsFunc(h.seen, func(c Candidate) bool { return c.Transaction.ID() == write.id })
			if ran.IsZero() && !isSeen {
				writes = append(writes, write)
			}
		}
		return true, nil
	})
	return writes, lacking(err)
}

// sourceOf returns the merged block from which a write before head has taken its row, or zero. A row that the merge has renumbered has
// none, because it gets a key that no side has.
func (h laterHistory) sourceOf(write rowWrite, head objectstore.Hash) (none objectstore.Hash, err error) {
	if !write.restores() {
		return none, nil
	}
	id, err := h.mergedWith(write, head)
	if err != nil || id.IsZero() {
		return none, err
	}
	source, err := h.judge.History.Read(id)
	if err != nil {
		return none, lacking(err)
	}

	if _, has, err := prolly.Load(prolly.Shared(h.judge.Engine), source.State).Hash(write.Key); err != nil || !has {
		return none, err
	}
	return source.ID, nil
}

// mergedWith returns the source of the merge that has made a write before head, or zero. A merge that restates commits puts them into
// blocks of their own, and only its last block names the source.
func (h laterHistory) mergedWith(write rowWrite, head objectstore.Hash) (none objectstore.Hash, err error) {
	history := h.judge.History
	last, err := history.Read(head)
	if err != nil {
		return none, err
	}
	b, err := history.Read(write.block)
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
	if b.ID == write.block {
		return b.Parents[1], nil
	}

	source := h.judge.seenFrom(b.Parents[1]) // the merge may only follow a cherry-pick from elsewhere
	if ran, _, err := source.Execution(write.originalID()); err != nil || !ran.IsZero() {
		return source.Target, err
	}
	if isRestated, err := source.HasRestated(write.originalID()); err != nil || !isRestated {
		return none, err
	}
	return source.Target, nil
}

// isRestating tells whether a block with one parent has picked or restated transactions.
func (h laterHistory) isRestating(b branch.Block) (bool, error) {
	if !b.MergeRecord.IsZero() {
		return true, nil
	}
	entries, err := readBlock(h.judge.History, b)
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
