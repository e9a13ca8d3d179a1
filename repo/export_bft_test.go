package repo

import (
	"context"
	"crypto"
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/bft/validator"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// MergeCarelessly stores the block of a requested merge by cell, as a leader would that applies choices whatever has changed since.
func (r *Repository) MergeCarelessly(key crypto.Signer, q request.Request) (objectstore.Hash, error) {
	st, err := request.Look(r.ledger, q)
	if err != nil {
		return objectstore.Hash{}, err
	}
	by, err := r.signer(key, st.Branch)
	if err != nil {
		return objectstore.Hash{}, err
	}
	o := optionsOf(st.Merging())
	if o.choicesAt, err = branch.Head(r.ledger.Store(), by.record.ID); err != nil {
		return objectstore.Hash{}, err
	}
	by.choosers, by.mergeRequest, by.round, o.Disclose = []objectstore.Account{st.Account}, &st, &validator.BlockContext{Epoch: 1, Round: 1000, Parent: o.choicesAt}, true
	res, err := r.mergePart(context.Background(), by, st.Merging().Source, "", r.ledger.Now(), o)
	return res.Block, err
}

// TakeFrom gives a seat of r the blocks of main that it lacks, up to the head at another producer: as one proposal, or as an answer.
func (r *Repository) TakeFrom(other *Repository, proposed bool) error {
	rec, err := r.ledger.Record("main")
	if err != nil {
		return err
	}
	has, err1 := branch.Head(r.ledger.Store(), rec.ID)
	last, err2 := branch.Head(other.ledger.Store(), rec.ID)
	body, err := bftAdapter{r: other, rec: rec}.Encode(context.Background(), last, has)
	if err := errors.Join(err, err1, err2); err != nil {
		return err
	}
	as := validator.Missed
	if proposed {
		as = validator.Proposal
	}
	return bftAdapter{r: r, rec: rec, lineage: new(branch.Lineage)}.Take(context.Background(), last, body, as)
}

// MayBring is what a voter checks of a stored merge block, beyond what every verifier checks.
func (r *Repository) MayBring(id objectstore.Hash) error {
	b, err := r.ledger.History().Read(id)
	if err != nil {
		return err
	}
	return bftAdapter{r: r}.CheckMerge(context.Background(), b)
}

// AdvanceSignals tells a seat of r that a block of main is final, and reports whether that has woken those who wait for a change.
func AdvanceSignals(r *Repository, id objectstore.Hash) (bool, error) {
	rec, err := r.ledger.Record("main")
	if err != nil {
		return false, err
	}
	seat := bftAdapter{r: r, rec: rec}
	changed := seat.Changed()
	err = seat.Advance(id, nil, func(objectstore.Hash) error { return nil })
	select {
	case <-changed:
		return true, err
	default:
		return false, err
	}
}
