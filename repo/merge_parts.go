package repo

import (
	"context"
	"errors"
	"fmt"
	"sort"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// If an automatic merge does not fit one block, it is made in parts, along the first parents of its
// source. Each merge block merges the source up to one of these parents, and its record names the
// block that the user wanted to merge. If the merge stops in between, the same merge later finds
// the rest.

// MaxVerdicts must be large enough for all transactions of a block.
const _ = uint(branch.MaxVerdicts - sqlcontract.MaxTransactions)

// replayFitting runs as much of the source again as fits the block, and writes the merge record. If a
// single source block does not fit, it merges it all the same, and excludes the transactions for
// which there is no room (AG0423). The planner is nil if a plan has decided already.
func (d *draft) replayFitting(ctx context.Context, source objectstore.Hash, o runningMerge) (record branch.MergeRecord, outcomes []merge.Outcome, _ *merge.Planner, err error) {
	limits := partLimits{transactions: d.maxTransactions(), small: o.inParts}
	part, steps, err := largestFittingPart(d.r.ledger, source, d.Parent().ID, limits)
	if err == nil && !limits.small && part.ID != source {
		limits.small = true
		part, steps, err = largestFittingPart(d.r.ledger, source, d.Parent().ID, limits)
	}
	if err != nil {
		return record, nil, nil, err
	}
	for {
		if err := d.checkPart(part.ID, source, o); err != nil {
			return record, nil, nil, err
		}
		past, planner, err := d.plannedPast(source, o)
		if err != nil {
			return record, nil, nil, err
		}

		back := 0 // the number of blocks to leave for a later part
		record, outcomes, err = d.replay(ctx, past, part.ID, merge.Options{Strict: o.Strict, Compare: true, Parted: steps > 1})
		if errors.Is(err, sqlcontract.ErrFull) { // the transactions need more room here than on the source
			back, err = steps/2, nil
		} else if err == nil && part.ID != source {
			record.Asked = source
			back, err = d.blocksOfCutUnit(planner, part, steps)
		}
		if err != nil || back == 0 {
			return record, outcomes, planner, err
		}

		steps -= back
		if part, err = ancestorAt(d.r.ledger, part, back); err != nil {
			return record, nil, nil, err
		}
		if err := d.Restart(nil); err != nil {
			return record, nil, nil, err
		}
	}
}

// checkPart fails if a merge may not simply begin with a part of its source.
func (d *draft) checkPart(part, source objectstore.Hash, o runningMerge) error {
	switch {
	case part == source:
		return nil
	case o.restarts:
		return fault.New(fault.NotRebasable, "Merge the upstream into the branch instead.", "the calls of the branch do not fit one block")
	case o.holdsHead:
		return nil
	case o.AllOrNothing && o.planned.IsZero() && d.round == nil:
		return errNeedsWholePlan
	case o.AllOrNothing:
		return fault.New(fault.MergeTooLarge, "Merge a part first: aergo merge "+part.Short()+" --all-or-nothing", "the merge needs several blocks, so it cannot be all or nothing")
	case !o.planned.IsZero() || o.inParts || d.round != nil || d.r.allowChanged:
		return nil
	}
	hasEdits, err := merge.HasEdits(d.r.ledger.History(), source, d.Parent().ID)
	if err == nil && hasEdits {
		return errNeedsWholePlan
	}
	return err
}

// blocksOfCutUnit returns how many of the last blocks of a part belong to a SQL transaction or an import that goes on after it. The parts of
// a validator set become final one by one, so each must have whole units. steps is the number of blocks of the part.
func (d *draft) blocksOfCutUnit(planner *merge.Planner, part branch.Block, steps int) (int, error) {
	if planner == nil || d.round == nil {
		return 0, nil
	}
	id, isCut, err := planner.CutUnit()
	if err != nil || !isCut {
		return 0, err
	}
	first, err := d.r.ledger.History().Read(id)
	if err != nil {
		return 0, err
	}
	if blocks := int(part.Number-first.Number) + 1; first.Number <= part.Number && blocks < steps {
		return blocks, nil
	}
	return 0, fault.New(fault.MergeTooLarge, "To bring the rows of imports in one block, merge with --consistent. To bring it in parts all the same, begin with: aergo merge "+part.ID.Short(),
		"the transaction or import that begins in block %s does not fit one block, and the blocks of a validator set become final one by one", id.Short())
}

// partLeaves is the number of full leaves in the change lists of one part: some 80,000 small rows. A merge that needs several blocks
// anyway does not fill them, because that takes five times as much memory.
const partLeaves = 150

// partLimits bound a part, except for its first block.
type partLimits struct {
	cells        bool // it has the room of a merge by cell
	transactions int  // 0: as many as fit; an empty block counts as one
	small        bool // at most partLeaves
}

// maxTransactions is how many transactions a merge should bring at once; 0: as many as fit.
func (s signer) maxTransactions() int {
	if s.round == nil {
		return 0
	}
	return s.round.MaxTransactions
}

// ancestorAt returns the block that is some steps before another one in its first-parent history.
func ancestorAt(l *ledger.Ledger, b branch.Block, steps int) (branch.Block, error) {
	id, err := l.History().AtNumber(b.ID, b.Number-branch.Number(steps))
	if err != nil {
		return b, err
	}
	return l.History().Read(id)
}

// largestFittingPart returns the last block of the source's first-parent history up to which a merge fits one block on the target.
// steps is the number of these blocks, at least one. It assumes that transactions need the same room as on the source.
func largestFittingPart(l *ledger.Ledger, source, target objectstore.Hash, most partLimits) (last branch.Block, steps int, err error) {
	head, err := l.History().Read(source)
	if err != nil {
		return head, 0, err
	}
	// The ancestors of the target are at the beginning of the first-parent history.
	first := sort.Search(int(head.Number), func(n int) bool {
		id, e := l.History().AtNumber(source, branch.Number(n))
		known := false
		if e == nil {
			known, e = l.History().IsAncestor(id, target)
		}
		err = errors.Join(err, e)
		return !known
	})
	room, calls, leaves := l.Engine().Room(most.cells), 0, uint64(0)
	for n := branch.Number(first); err == nil && n <= head.Number; n++ {
		var id objectstore.Hash
		if id, err = l.History().AtNumber(source, n); err != nil {
			break
		}
		var b branch.Block
		if b, err = l.History().Read(id); err != nil {
			break
		}
		calls += max(1, int(b.Transactions.Count))
		leaves += b.Changes.Count - min(b.Changes.Count, b.Transactions.Count)
		if steps > 0 && (most.transactions > 0 && calls > most.transactions || most.small && leaves > partLeaves) {
			break
		}
		var fits bool
		if fits, err = addIfFits(l, room, b); !fits && steps > 0 {
			break
		}
		last, steps = b, steps+1
	}
	return last, steps, err
}

// addIfFits adds the transactions of a block to room, and reports whether they fit. It assumes that they
// need the same room as in that block.
func addIfFits(l *ledger.Ledger, room *sqlcontract.Room, b branch.Block) (bool, error) {
	var lists [3][]objectstore.Leaf
	for i, kind := range []objectstore.Kind{objectstore.KindTransactionList, objectstore.KindReceiptList, objectstore.KindChangeList} {
		var err error
		if lists[i], err = l.History().Leaves(b, kind); err != nil {
			return false, fmt.Errorf("block %s: %w", b.ID.Short(), err)
		}
	}
	return room.Take(lists[0], lists[1], lists[2])
}

// tooLargeError returns the error for a merge by cell that does not fit one block. It names a smaller
// part if one fits.
func (d *draft) tooLargeError(source objectstore.Hash) error {
	part, steps, err := largestFittingPart(d.r.ledger, source, d.Parent().ID, partLimits{cells: true})
	if err != nil {
		return err
	}
	next := "Run the calls again, in as many blocks as needed: aergo merge SRC --automatic"
	if part.ID != source && steps > 0 {
		next = fmt.Sprintf("Merge a part first: aergo merge %s --consistent", part.ID.Short())
	}
	return fault.New(fault.MergeTooLarge, next, "this consistent merge changes more rows than one block can hold")
}
