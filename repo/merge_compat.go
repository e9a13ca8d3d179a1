package repo

import (
	"context"
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/compatmode"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// mergesLikeSecondRelease tells whether the caller expects the result that release 1.1 gave a merge. That release had no careful merges.
// A push is exempt too, because its producer would refuse an outdated import.
func (r *Repository) mergesLikeSecondRelease(ctx context.Context, o runningMerge) (bool, error) {
	if o.Careful || o.pushes {
		return false, nil
	}
	applies, err := compatmode.SecondApplies(ctx, r.ledger)
	if err != nil || !applies {
		return false, err
	}
	isAlwaysCareful, err := r.MergesCarefully()
	return !isAlwaysCareful, err
}

// reportStop returns the result of a merge that has stopped at conflicts. Release 1.1 reported the colliding rows of plain databases
// as a consistent merge does, without an error.
func (r *Repository) reportStop(ctx context.Context, res MergeResult, o runningMerge, stop error) (MergeResult, error) {
	secondRelease, err := r.mergesLikeSecondRelease(ctx, o)
	if err != nil {
		return res, errors.Join(stop, err)
	}
	if !secondRelease {
		return res, stop
	}

	for _, c := range res.Conflicts {
		if len(c.Unit) > 0 || c.Table == "" {
			return res, stop
		}
		contract, _, err := r.ledger.Contract(res.Target.String(), c.Contract)
		if err != nil && !fault.Is(err, fault.NotDeployed) {
			return res, errors.Join(stop, err)
		}
		if contract == nil || contract.Plain() == nil {
			return res, stop
		}
	}
	res.Kind = branch.Consistent.String()
	return res, nil
}
