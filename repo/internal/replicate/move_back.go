package replicate

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// moveBack moves a branch back to its newest valid block, and returns the blocks that it leaves, newest first.
//
// A rebase puts the upstream's blocks into the first-parent history, in place of the branch's own. So where a rebase is among
// the invalid blocks, the way back leads to the head before that rebase, which has the branch's calls.
func (in *receiver) moveBack(state dd.State, rec branch.Record) ([]branch.Block, error) {
	moves, err := in.ledger.MovesOf(rec.ID)
	if err != nil {
		return nil, err
	}

	var left []branch.Block
	for {
		head, err := branch.Head(in.db, rec.ID)
		if err != nil {
			return nil, err
		}
		valid, err := newestValid(in.ledger, state, rec)
		if err != nil || valid.ID == head {
			return left, err
		}

		to := position{head: valid.ID, begin: rec.From}
		for at := head; at != valid.ID; {
			b, err := in.ledger.History().Read(at)
			if err != nil {
				return nil, err
			}
			left = append(left, b)

			if i := rebaseTo(b, rec, moves); i >= 0 {
				to, moves = position{head: moves[i].Was, begin: moves[i].Begin}, moves[i+1:]
				break
			}
			before, restarted, err := in.beforeRestart(b, rec)
			if err != nil {
				return nil, err
			}
			if restarted {
				to = before
				break
			}

			if b.ID == rec.From {
				to.begin = valid.ID
			}
			at = b.Parents[0]
		}

		if err := in.moveTo(rec, head, to); err != nil {
			return nil, err
		}
		rec.From = to.begin
	}
}

// position has the head of a branch, and the block at which the branch begins.
type position struct{ head, begin objectstore.Hash }

func (in *receiver) moveTo(rec branch.Record, head objectstore.Hash, to position) error {
	return in.db.Update(func(batch objectstore.Batch) error {
		if err := branch.SetFrom(batch, in.db, rec.Name, to.begin); err != nil {
			return err
		}
		return branch.Advance(batch, rec.ID, head, to.head)
	})
}

// rebaseTo returns the index of the rebase that has made b, or has made the branch begin at b, or -1.
func rebaseTo(b branch.Block, rec branch.Record, moves []ledger.Move) int {
	return slices.IndexFunc(moves, func(m ledger.Move) bool {
		if m.Kind != ledger.MoveRebase || m.Other != rec.From {
			return false
		}
		return b.ID == m.Other || slices.Equal(b.Parents, []objectstore.Hash{m.Other, m.Was})
	})
}

// beforeRestart recognises a block that has restarted the branch in another replica, whose reflog is not here.
func (in *receiver) beforeRestart(b branch.Block, rec branch.Record) (before position, restarted bool, err error) {
	if len(b.Parents) != 2 || b.Parents[0] != rec.From || rec.Name == branch.Main {
		return before, false, nil
	}

	before.head = b.Parents[1]
	for earlier, err := range in.ledger.History().Walk(true, before.head) {
		if err != nil {
			return before, false, err
		}
		before.begin = earlier.ID
		if earlier.Branch != rec.ID {
			break
		}
	}
	return before, before.begin != before.head, nil
}
