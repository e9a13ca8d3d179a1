package repo

import (
	"cmp"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// When a refused edit stays in a clone, the other waiting transactions overtake it. Its author has seen the older ones, so a later plan needs
// them in its source. The clone notes their ids, and reads them from the blocks.

func overtakersRef(id branch.ID) string { return "overtakers/" + id.String() }

func (r *Repository) overtakersOf(id branch.ID) (ids []objectstore.Hash, err error) {
	data, err := r.ledger.Store().Ref(overtakersRef(id))
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return ids, wire.Unmarshal(data, &ids)
}

// noteOvertakers notes the signer's waiting transactions before a push that may leave some of them here.
func (r *Repository) noteOvertakers(by signer) error {
	steps, err := r.unsentSteps(by)
	if err != nil {
		return err
	}
	ids, err := r.overtakersOf(by.record.ID)
	if err != nil {
		return err
	}

	isNoted := slicesx.Set(ids)
	continuesNote := slices.ContainsFunc(steps, func(s request.Step) bool { return isNoted[s.ID] })
	if !continuesNote {
		ids = nil
	}
	for _, step := range steps {
		for _, t := range step.Transactions {
			if !isNoted[t.ID()] {
				ids = append(ids, t.ID())
			}
		}
	}

	note, err := wire.Marshal(ids)
	if err != nil {
		return err
	}
	return r.replaceRef(overtakersRef(by.record.ID), note)
}

// renameOvertakers notes the new ids of waiting transactions that were signed again, in place of their old ones.
func (r *Repository) renameOvertakers(id branch.ID, newIDs map[objectstore.Hash]objectstore.Hash) error {
	ids, err := r.overtakersOf(id)
	if err != nil {
		return err
	}
	for i, old := range ids {
		ids[i] = cmp.Or(newIDs[old], old)
	}
	note, err := wire.Marshal(ids)
	if err != nil {
		return err
	}
	return r.replaceRef(overtakersRef(id), note)
}

// withOvertakers returns the steps of some work, and between them the older transactions that have overtaken them.
func (r *Repository) withOvertakers(id branch.ID, work draftedWork) ([]request.Step, error) {
	ids, err := r.overtakersOf(id)
	if err != nil {
		return nil, err
	}
	positions := map[objectstore.Hash]int{}
	for i, id := range ids {
		positions[id] = i - len(ids) // a step that is not noted has the position 0, after all others
	}
	wasOvertaken := slices.ContainsFunc(work.steps, func(s request.Step) bool { return positions[s.ID] < 0 })
	if !wasOvertaken {
		return work.steps, nil
	}

	landed, err := merge.Candidates(r.ledger.History(), work.onto, work.base)
	if err != nil {
		return nil, err
	}
	steps := slices.Clone(work.steps)
	newest := positions[steps[len(steps)-1].ID]
	for _, c := range landed {
		if t := c.Transaction; positions[t.ID()] < newest {
			steps = append(steps, request.Step{ID: t.ID(), Transactions: []sqlcontract.Transaction{t}})
		}
	}
	slices.SortStableFunc(steps, func(a, b request.Step) int { return cmp.Compare(positions[a.ID], positions[b.ID]) })
	return steps, nil
}
