package repo

import (
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A waiting edit was made on the older waiting transactions. These can reach a block without it: it is refused and stays in the clone, or they
// were sent before it was made, and the answer was lost or they went in a file. Its plan then needs them in its source all the same. The clone
// notes their salts, which stay when they are signed again, and reads them from the blocks. Newer transactions count too, so that the edit does not
// undo them.

func waitedRefs(id branch.ID) string { return "waited/" + id.String() + "/" }

// noteWaited notes that the transactions of some steps have waited here.
func noteWaited(l *ledger.Ledger, b objectstore.Batch, id branch.ID, steps []request.Step) error {
	for _, step := range steps {
		for _, t := range step.Transactions {
			h, err := sqlcontract.DecodeHeader(t.Data)
			if err != nil {
				return err
			}
			if err := objectstore.ReplaceRef(b, l.Store(), waitedRefs(id)+h.Salt.String(), []byte(h.Account)); err != nil {
				return err
			}
		}
	}
	return nil
}

// hasWaited reports whether noteWaited has noted a transaction.
func hasWaited(l *ledger.Ledger, id branch.ID, h sqlcontract.Header) (bool, error) {
	account, err := l.Store().Ref(waitedRefs(id) + h.Salt.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		return false, nil
	}
	return objectstore.Account(account) == h.Account, err
}

// notePredecessor notes the last waiting step of a branch, before another one is stored. Each older one was noted in its turn. If
// nothing waits, it deletes the notes.
func (r *Repository) notePredecessor(b objectstore.Batch, id branch.ID) error {
	queued, err := r.queued(id)
	if err != nil {
		return err
	}
	if n := len(queued.Steps); n > 0 {
		return noteWaited(r.ledger, b, id, queued.Steps[n-1:])
	}
	return r.ledger.Store().Refs(waitedRefs(id), func(name string, account []byte) error {
		return b.SetRef(name, slices.Clone(account), nil)
	})
}

// noteOvertakers notes the signer's waiting transactions before a push that may leave some of them here. Its plan may have made new ones.
func (r *Repository) noteOvertakers(by signer) error {
	steps, err := r.unsentSteps(by)
	if err != nil || len(steps) < 2 {
		return err
	}
	return r.pipeline.Update(func(b objectstore.Batch) error { return noteWaited(r.ledger, b, by.record.ID, steps) })
}

// olderWorkLandedLater returns draftedWork.landedLater for a stage. It returns nothing unless all of that work runs on the stage's target.
func (r *Repository) olderWorkLandedLater(ctx context.Context, rec branch.Record, work draftedWork, head objectstore.Hash) ([]waiting.DatedStep, error) {
	if work.onto == head {
		return nil, nil
	}
	landed, err := overtakersOf(r.ledger, rec.ID, draftedWork{base: work.onto, onto: head})
	if err != nil {
		return nil, err
	}
	last, err := sqlcontract.DecodeHeader(work.steps[len(work.steps)-1].Transactions[0].Data)
	if err != nil {
		return nil, err
	}

	older := slices.DeleteFunc(landed, func(s waiting.DatedStep) bool { return s.Created > last.Created })
	if len(older) == 0 {
		return nil, nil
	}
	_, runs, err := r.changesAfter(ctx, rec, work.onto, nil, waiting.StepsOf(older))
	if err != nil || !runs {
		return nil, err
	}
	return older, nil
}

// withOvertakers returns the steps of some work, and in their order the transactions that have reached a block without them.
func (r *Repository) withOvertakers(ctx context.Context, rec branch.Record, work draftedWork) ([]request.Step, error) {
	if len(work.steps) == 0 {
		return nil, nil
	}
	overtakers, err := overtakersOf(r.ledger, rec.ID, work)
	if err != nil {
		return nil, err
	}
	overtakers = append(overtakers, work.landedLater...)
	if len(overtakers) == 0 {
		return work.steps, nil
	}
	steps, err := waiting.InOrderOfCreation(overtakers, work.steps)
	if err != nil {
		return nil, err
	}

	// A fetch can make older work fail in the clone, until a push restates it. What was made in that time has not seen it.
	isWaiting := slicesx.Set(slicesx.Map(work.steps, func(s request.Step) objectstore.Hash { return s.ID }))
	first := slices.IndexFunc(steps, func(s request.Step) bool { return isWaiting[s.ID] })
	needed, err := waiting.NeededSteps(steps[:first], work.steps)
	if err != nil {
		return nil, err
	}
	for _, seen := range [][]request.Step{steps[:first], needed, nil} {
		_, runs, err := r.changesAfter(ctx, rec, work.base, seen, work.steps)
		if err != nil {
			return nil, err
		}
		if runs {
			return slices.Concat(seen, steps[first:]), nil
		}
	}
	return steps, nil
}

// overtakersOf returns the transactions that have waited here, and that the blocks after the base of some work have.
func overtakersOf(l *ledger.Ledger, id branch.ID, work draftedWork) (steps []waiting.DatedStep, err error) {
	hasNotes := false
	err = l.Store().Refs(waitedRefs(id), func(string, []byte) error {
		hasNotes = true
		return nil
	})
	if err != nil || !hasNotes {
		return nil, err
	}
	return landedSteps(l, work, func(h sqlcontract.Header) (bool, error) { return hasWaited(l, id, h) })
}

// landedSteps returns the selected transactions of the blocks after the base of some work.
func landedSteps(l *ledger.Ledger, work draftedWork, selects func(sqlcontract.Header) (bool, error)) (steps []waiting.DatedStep, err error) {
	landed, err := merge.Candidates(l.History(), work.onto, work.base)
	if err != nil {
		return nil, err
	}

	for _, c := range landed {
		t := c.Transaction
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			return nil, err
		}
		isSelected, err := selects(h)
		if err != nil {
			return nil, err
		}
		if isSelected {
			alone := request.Step{ID: t.ID(), Transactions: []sqlcontract.Transaction{t}, IsUnit: true} // it shares no block with waiting work
			steps = append(steps, waiting.DatedStep{Step: alone, Created: h.Created})
		}
	}
	return steps, nil
}
