package repo

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Waiting work names the block on which it was made by its number. If the branch has dropped that block, as after the
// restore of a server, the number means a block that the author has never seen. This file finds the right one.

// earlierHeadsOfWork returns the head below which such steps count as made, by their ids.
func earlierHeadsOfWork(l *ledger.Ledger, id branch.ID, head objectstore.Hash) (map[objectstore.Hash]objectstore.Hash, error) {
	dropped, err := marks.DroppedHeadOf(l.Store(), id)
	if err != nil || len(dropped.Waiting) == 0 {
		return nil, err
	}
	earlier, err := lastKeptBlock(l, dropped.Head, head)
	if errors.Is(err, objectstore.ErrNotFound) { // none of the steps waits any more, so garbage collection has removed the blocks
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	heads := map[objectstore.Hash]objectstore.Hash{}
	for _, step := range dropped.Waiting {
		heads[step] = earlier
	}
	return heads, nil
}

// lastKeptBlock returns a dropped head if the present one has all of its changes again. Otherwise it returns the last block
// that both have, because a plan must not bring the lost changes with the waiting ones.
func lastKeptBlock(l *ledger.Ledger, dropped, head objectstore.Hash) (objectstore.Hash, error) {
	bases, err := l.History().MergeBases(dropped, head)
	if err != nil || len(bases) == 0 {
		return head, err
	}
	fork := bases[0]
	if fork == dropped {
		return fork, nil
	}

	err = l.MayMerge(dropped)
	if fault.Is(err, fault.DirectoryBlockDropped) {
		return fork, nil
	}
	if err != nil {
		return fork, err
	}
	lost, err := merge.Candidates(l.History(), dropped, head)
	if err != nil {
		return fork, err
	}
	present := l.PastOf(head)
	for _, c := range lost {
		if isBack, err := present.Counts(c.Transaction.ID()); err != nil || !isBack {
			return fork, err
		}
	}
	return dropped, nil
}

// checkNeedsNoLostChange fails if a waiting edit would miss one of its rows, because the branch has lost the change that it was made after.
// No plan finds that, since the edit misses the row on the last kept block too.
func (r *Repository) checkNeedsNoLostChange(ctx context.Context, by signer, head objectstore.Hash) error {
	dropped, err := marks.DroppedHeadOf(r.ledger.Store(), by.record.ID)
	if err != nil || len(dropped.Waiting) == 0 {
		return err
	}
	own, err := r.unsentSteps(by)
	if err != nil {
		return err
	}
	wasWaiting := slicesx.Set(dropped.Waiting)
	own = slices.DeleteFunc(own, func(s request.Step) bool { return !wasWaiting[s.ID] })
	if len(own) == 0 {
		return nil
	}
	kept, err := lastKeptBlock(r.ledger, dropped.Head, head)
	if err != nil || kept == dropped.Head {
		return err
	}

	missed, err := r.rowsEditedOn(ctx, by.record, dropped.Head, own)
	if err != nil {
		return err
	}
	all, err := request.WaitingSteps(r.ledger, by.record.ID) // with the lost changes that are sent again
	if err != nil {
		return err
	}
	lost := lostBase{on: by.record, dropped: dropped.Head, kept: kept, head: head, own: own, all: all}
	if err := r.checkHasSameEffect(ctx, lost); err != nil {
		return err
	}
	isLost, err := lostInserts(r.ledger, dropped.Head, head)
	if err != nil {
		return err
	}
	for _, base := range []objectstore.Hash{kept, head} {
		reached, err := r.rowsEditedOn(ctx, by.record, base, all)
		if err != nil {
			return err
		}
		found := map[editedKey][]byte{}
		for _, row := range reached {
			found[row.editedKey] = row.old
		}
		missed = slices.DeleteFunc(missed, func(row editedRow) bool {
			old, isReached := found[row.editedKey]
			isOtherRow := base != kept && isLost[row.key] && !bytes.Equal(old, row.old) // the branch has used its key again
			return isReached && !isOtherRow
		})
	}
	if len(missed) > 0 {
		return lostChangeError(by.record.Name, missed[0].step)
	}

	retaken, err := retakenKeys(r.ledger, isLost, dropped.Head, head)
	if err != nil {
		return err
	}
	return r.checkRefersToNone(ctx, by.record, dropped.Head, own, retaken)
}

// A lostNeed is the error of a waiting step that depends on lost changes.
type lostNeed struct{ step objectstore.Hash }

func (n lostNeed) Error() string {
	return "request " + n.step.Short() + " depends on changes that the branch has lost"
}

func lostChangeError(on branch.Name, step objectstore.Hash) error {
	id := step.Short()
	return fault.New(fault.NeededChangeMissing,
		"Have the lost changes merged as aergo rejoin says, and push again.\n"+
			"If that merge has left them out or kept another row, give the edit up: aergo request drop "+id,
		"your changes of %s stay in this clone, because %w", on, lostNeed{step})
}

// lostInserts returns the state keys of the rows that were inserted up to a dropped head, by transactions whose change the present one lacks.
func lostInserts(l *ledger.Ledger, dropped, head objectstore.Hash) (map[string]bool, error) {
	lost, err := merge.Candidates(l.History(), dropped, head)
	if err != nil {
		return nil, err
	}
	present := l.PastOf(head)
	positions := map[objectstore.Hash][]int{} // by block
	for _, c := range lost {
		hasRun, err := present.Counts(c.Transaction.ID())
		if err != nil {
			return nil, err
		}
		isRestated, err := present.HasRestatementOf(c.Transaction.ID())
		if err != nil {
			return nil, err
		}
		if !hasRun && !isRestated {
			positions[c.Block] = append(positions[c.Block], c.Position)
		}
	}

	isInserted := map[string]bool{}
	for id, inBlock := range positions {
		b, err := l.History().Read(id)
		if err != nil {
			return nil, err
		}
		changes, err := l.Changes(b)
		if err != nil {
			return nil, err
		}
		for _, position := range inBlock {
			for _, c := range changes[position] {
				isInserted[string(c.Key)] = isInserted[string(c.Key)] || len(c.Old) == 0
			}
		}
	}
	return isInserted, nil
}

// An editedRow is an existing row that a step updates or deletes.
type editedRow struct {
	editedKey
	old, new []byte
}

type editedKey struct {
	step objectstore.Hash
	key  string
}

// rowsEditedOn runs steps on a base, and returns the rows of the edits among them.
func (r *Repository) rowsEditedOn(ctx context.Context, rec branch.Record, base objectstore.Hash, steps []request.Step) ([]editedRow, error) {
	blocks := r.newProvisionalBlocks()
	defer blocks.release()
	return blocks.editedRows(ctx, rec, base, steps)
}

func (p *provisionalBlocks) editedRows(ctx context.Context, rec branch.Record, base objectstore.Hash, steps []request.Step) ([]editedRow, error) {
	var rows []editedRow
	err := p.eachStep(ctx, rec, base, steps, func(step request.Step, _ branch.Block, changes []sqlcontract.RowChange) error {
		isEdit := isEditStep(step)
		for _, c := range changes {
			if isEdit && len(c.Old) > 0 {
				rows = append(rows, editedRow{editedKey{step.ID, string(c.Key)}, bytes.Clone(c.Old), bytes.Clone(c.New)})
			}
		}
		return nil
	})
	return rows, err
}

// eachStep runs steps on a base, and calls fn with the last block and the changes of each.
func (p *provisionalBlocks) eachStep(
	ctx context.Context, rec branch.Record, base objectstore.Hash, steps []request.Step,
	fn func(request.Step, branch.Block, []sqlcontract.RowChange) error,
) error {
	for _, step := range steps {
		last, err := p.run(ctx, rec, base, []request.Step{step})
		if err != nil {
			return err
		}
		changes, err := p.changesSince(base, last)
		if err != nil {
			return err
		}
		if err := fn(step, last, changes); err != nil {
			return err
		}
		base = last.ID
	}
	return nil
}
