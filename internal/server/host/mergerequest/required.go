package mergerequest

import (
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
)

// CheckMayLiftReview fails if a branch needs approvals, because these imply review.
func CheckMayLiftReview(name string, approvals int) error {
	if approvals == 0 {
		return nil
	}
	return fault.New(fault.InvalidChoice, "To drop the approvals too: aergo branch protect "+name+" --approvals 0 --require-review=false",
		"a branch that needs approvals always requires review, because a direct write would bypass them")
}

// RequireReview returns the changes of the directory after which a branch is protected, and requires review or does not. protect is
// the protection that it is to have. Unless that has a new rule, a protected branch whose review changes keeps its protection.
func RequireReview(l *ledger.Ledger, b ledger.Branch, isRequired bool, protect dd.Change, hasNewRule bool) ([]dd.Change, error) {
	review, err := ReviewChanges(l, b.Name, isRequired)
	if err != nil {
		return nil, err
	}
	if len(review) > 0 && b.Protection != nil && !hasNewRule {
		return review, nil
	}
	return append(review, protect), nil
}

// ReviewChanges returns the change after which a branch has its dd.ReviewGrant or lacks it, if that needs one.
func ReviewChanges(l *ledger.Ledger, name string, isRequired bool) ([]dd.Change, error) {
	state, err := l.DD().Head()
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
