package cli

import (
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// protectionChanges returns the changes of aergo branch protect: the protection, unless only the review is to change, and the review.
func protectionChanges(c *ucli.Context, r *repo.Repository, b ledger.Branch, protect dd.Change) ([]dd.Change, error) {
	isRequired := b.RequiresReview
	if c.IsSet("require-review") {
		isRequired = c.Bool("require-review")
	}
	review, err := reviewChanges(r, b.Name, isRequired)
	if err != nil {
		return nil, err
	}

	hasOtherRule := slices.ContainsFunc([]string{"producer", "producers", "crash", "standby", "require-invariants", "merge", "approvals"}, c.IsSet)
	if len(review) > 0 && b.Protection != nil && !hasOtherRule {
		return review, nil
	}
	return append(review, protect), nil
}

// reviewChanges returns the change after which a branch has its dd.ReviewGrant or lacks it, if that needs one.
func reviewChanges(r *repo.Repository, name string, isRequired bool) ([]dd.Change, error) {
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return nil, err
	}
	hasGrant, err := state.HasReviewGrant(name)
	switch {
	case err != nil || hasGrant == isRequired:
		return nil, err
	case isRequired:
		return []dd.Change{dd.ReviewGrant(name)}, nil
	}
	return []dd.Change{dd.Revoke(dd.ReviewGrant(name))}, nil
}

// changeProtection is app.change for the changes of a protection. A file has room for only one of them.
func (a *app) changeProtection(r *repo.Repository, changes []dd.Change) (done bool, err error) {
	if len(changes) > 1 && a.request != nil && a.request.Output != "" {
		return false, fault.New(fault.InvalidChoice,
			"Make two requests. While the branch is protected, one of them changes only the review: aergo branch protect NAME --require-review",
			"a file cannot have both a change of the protection and one of the required review")
	}
	for _, c := range changes {
		if done, err = a.change(r, c); err != nil {
			return false, err
		}
	}
	return done, nil
}
