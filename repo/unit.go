package repo

import (
	"context"
	"crypto"
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A unit is a request with several signed transactions, of which all take effect or none. This file runs it at a single producer, which
// makes as many blocks as the members need and moves the head once. For a validator set, see bft_unit.go.

// runUnit runs a unit that is ready. If a member fails or is not admitted, the answer says why, and the branch stays as it was.
// Otherwise the answer has the result of the last member. The errors stop Run, as those of a transaction do.
func (r *Repository) runUnit(ctx context.Context, producer crypto.Signer, st request.Status) (Answer, error) {
	a := Answer{Summary: ledger.CallSummary{Transaction: st.ID, Account: st.Account, Text: st.Text(r.ledger.Called), Message: st.Message}}
	a.IsUnit = true
	rec, err := r.ledger.Record(st.Branch)
	if err != nil {
		return a, err
	}
	by, err := r.signerOn(producer, rec)
	if err != nil {
		return a, err
	}
	members, err := verifyMembers(r.ledger, st.Request.Members())
	if err != nil {
		a.Err = err
		return a, nil
	}

	release, err := by.awaitTurnOfUnit(ctx, members)
	if err != nil {
		return a, err
	}
	defer release()
	out, err := by.commitUnit(ctx, members)
	if err != nil {
		return a, err
	}
	out.copyTo(&a)
	return a, nil
}

// verifyMembers verifies the members of a unit. Its error is that of the first invalid one.
func verifyMembers(l *ledger.Ledger, members []sqlcontract.Transaction) ([]sqlcontract.VerifiedTransaction, error) {
	verified, errs := l.Verifier().VerifyAll(members)
	for _, err := range errs {
		if err != nil {
			return nil, err
		}
	}
	return verified, nil
}

// awaitTurnOfUnit waits for the open transactions on the contracts of a unit, except one that the unit commits. Then it locks the branch.
func (s signer) awaitTurnOfUnit(ctx context.Context, members []sqlcontract.VerifiedTransaction) (release func(), err error) {
	defer func() { err = busyAfterTimeout(err) }()

	var keys []txlock.Key
	seen := map[string]bool{}
	for _, t := range members {
		if contract := t.Header().Contract; !seen[contract] {
			seen[contract] = true
			keys = append(keys, txlock.Key{Branch: s.record.ID, Contract: contract})
		}
	}
	releaseContracts, err := s.r.locks.Share(ctx, members[len(members)-1].ID(), keys...)
	if err != nil {
		return nil, err
	}
	releaseBranch, err := s.lockBranch(ctx, nil)
	if err != nil {
		releaseContracts()
		return nil, err
	}
	return func() {
		releaseBranch()
		releaseContracts()
	}, nil
}

// commitUnit makes the blocks of a unit, and returns the outcome of its last member. The caller has locked the branch.
func (s signer) commitUnit(ctx context.Context, members []sqlcontract.VerifiedTransaction) (out outcome, err error) {
	d, err := s.r.begin(s, s.r.ledger.Now(), commit.Ordinary)
	if err != nil {
		return out, err
	}
	u := &runningUnit{draft: d}
	defer func() { u.Abort() }()

	for _, t := range members {
		if out, err = u.add(ctx, t); err != nil {
			return outcome{}, err
		}
		if out.state == txRefused {
			return notAdmitted(unitRefusal(t.ID(), out.why)), nil
		}
	}
	if err := u.addChanges(&out, members[0].Header().Account, briefRows); err != nil {
		return outcome{}, err
	}

	block, err := u.finish(ctx, nil)
	if err != nil {
		return outcome{}, err
	}
	out.setBlock(block.ID)
	return out, out.deferred.addTo(&out.result)
}

// A runningUnit has the present block of a unit.
type runningUnit struct {
	*draft
	rows uint64 // that the block has changed
}

// add runs a member in the present block, or in the next one if that is full.
func (u *runningUnit) add(ctx context.Context, t sqlcontract.VerifiedTransaction) (outcome, error) {
	if err := ctx.Err(); err != nil {
		return outcome{}, err
	}
	if u.rows < blockRows && u.Session().Len() < maxBlockSize {
		out, err := u.run(t)
		if !errors.Is(err, sqlcontract.ErrFull) {
			return out, err
		}
	}

	next, err := u.finishPart(ctx, nil)
	if err != nil {
		return outcome{}, err
	}
	u.draft, u.rows = next, 0
	return u.run(t)
}

func (u *runningUnit) run(t sqlcontract.VerifiedTransaction) (outcome, error) {
	out, err := u.runTransaction(t, u.r.timeout)
	u.rows += out.result.Receipt.Changed
	return out, err
}

// unitRefusal returns the error of a unit whose member has failed or was not admitted. It has the code and the text of that member.
func unitRefusal(member objectstore.Hash, why error) error {
	cause := fault.Of(why)
	if cause == nil {
		return why
	}
	next := "Nothing of the unit was written, because its transaction " + member.Short() + " was refused."
	if cause.Next != "" {
		next += "\n" + cause.Next
	}
	return fault.New(cause.ID, next, "%w", why)
}
