package repo

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/rewind"
)

// ChangeAround returns the adjacent blocks that make one change together with a block: all blocks with the rows of an import, or all blocks
// of a merge. For any other block it returns only that one. since is the block before them, so "since..last" is a range for Revert. The
// block must have a parent, and head is a later block of its branch.
//
// Blocks do not record which of them belong together, so this follows from their calls, times and messages. A reader from whom read
// rules hide something, or who lacks the calls, always gets the single block.
func (r *Repository) ChangeAround(block, head objectstore.Hash) (since, last objectstore.Hash, err error) {
	l := r.ledger
	b, err := l.History().Read(block)
	if err != nil {
		return since, last, err
	}
	if len(b.Parents) == 0 {
		return since, last, ledger.BadRevision(block.Short(), "the first block changes nothing")
	}
	access, err := l.Access()
	if err != nil {
		return since, last, err
	}
	isShallow, err := l.History().Shallow(b.Parents[0])
	if err != nil || isShallow || access != nil {
		return b.Parents[0], block, err
	}

	newest := b
	if isOnBranch, err := l.History().OnLine(block, head); err != nil {
		return since, last, err
	} else if isOnBranch {
		if newest, err = l.History().Read(head); err != nil {
			return since, last, err
		}
	}

	isPart, err := mayBePartOfMerge(l, b)
	if err != nil {
		return since, last, err
	}
	if isPart {
		return mergeAround(l, b, newest)
	}
	return importAround(l, b, newest)
}

// importAround also joins calls that have only similar times, unless their messages tell that they are of two imports.
func importAround(l *ledger.Ledger, b, head branch.Block) (since, last objectstore.Hash, err error) {
	since, end, err := rewind.ImportAround(l, b, head, true)
	if err != nil {
		return since, last, err
	}
	blocks, err := l.History().Only(end.ID, since)
	if err != nil {
		return since, last, err
	}

	messages := map[string]bool{}
	for _, id := range blocks {
		part, err := l.History().Read(id)
		if err != nil {
			return since, last, err
		}
		message, err := l.Message(part)
		if err != nil {
			return since, last, err
		}
		messages[message] = true
	}
	if len(messages) > 1 {
		since, end, err = rewind.ImportAround(l, b, head, false)
	}
	return since, end.ID, err
}

// mergeAround knows that all blocks of a merge have the same time, and that the last one has two parents.
func mergeAround(l *ledger.Ledger, b, head branch.Block) (since, last objectstore.Hash, err error) {
	end := b
	for number := b.Number + 1; number <= head.Number; number++ {
		id, err := l.History().AtNumber(head.ID, number)
		if err != nil {
			return since, last, err
		}
		next, isPart, err := partOfMergeAt(l, id, b.Time)
		if err != nil {
			return since, last, err
		}
		if !isPart {
			break
		}
		if len(next.Parents) == 2 {
			end = next
		}
	}
	if len(end.Parents) != 2 { // a cherry-pick or a rebase
		return b.Parents[0], b.ID, nil
	}

	for since = b.Parents[0]; ; {
		earlier, isPart, err := partOfMergeAt(l, since, b.Time)
		if err != nil || !isPart {
			return since, end.ID, err
		}
		since = earlier.Parents[0]
	}
}

// partOfMergeAt reads a block, and tells whether a merge with a time can have made it.
func partOfMergeAt(l *ledger.Ledger, id objectstore.Hash, time int64) (branch.Block, bool, error) {
	b, err := l.History().Read(id)
	if err != nil || b.Time != time || len(b.Parents) == 0 {
		return b, false, err
	}
	isPart, err := mayBePartOfMerge(l, b)
	return b, isPart, err
}

// mayBePartOfMerge tells whether a block merges or picks transactions, or restates one.
func mayBePartOfMerge(l *ledger.Ledger, b branch.Block) (bool, error) {
	if isShallow, err := l.History().Shallow(b.ID); isShallow || err != nil {
		return false, err
	}
	if !b.MergeRecord.IsZero() {
		return true, nil
	}
	bodies, _, err := l.Bodies(b)
	restates := func(t ledger.Body) bool {
		_, restates := t.Header.Restates()
		return restates
	}
	return slices.ContainsFunc(bodies, restates), err
}
