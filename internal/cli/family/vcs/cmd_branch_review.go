package vcs

import (
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// protectionChanges returns the changes of aergo branch protect: the protection, unless only the review is to change, and the review.
func protectionChanges(c *ucli.Context, r *repo.Repository, b ledger.Branch, protect dd.Change, approvals int) ([]dd.Change, error) {
	if !c.IsSet("require-review") {
		return []dd.Change{protect}, nil
	}
	isRequired := c.Bool("require-review")
	if !isRequired {
		if err := mergerequest.CheckMayLiftReview(b.Name, approvals); err != nil {
			return nil, err
		}
	}
	hasOtherRule := slices.ContainsFunc([]string{"producer", "producers", "crash", "standby", "require-invariants", "merge", "approvals"}, c.IsSet)
	return mergerequest.RequireReview(r.Ledger(), b, isRequired, protect, hasOtherRule)
}

// changeProtection is app.change for the changes of a protection. A file has room for only one of them.
func changeProtection(a *command.Context, r *repo.Repository, changes []dd.Change) (done bool, err error) {
	if len(changes) > 1 && a.Request != nil && a.Request.Output != "" {
		return false, fault.New(fault.InvalidChoice,
			"Make two requests. While the branch is protected, one of them changes only the review: aergo branch protect NAME --require-review\n"+
				"For a standby, the first one names it for the directory: aergo dd producer --standby WHO",
			"a file cannot have both a change of the protection and one of the required review or of the directory's standbys")
	}
	for _, c := range changes {
		if done, err = rights.Change(a, r, c); err != nil {
			return false, err
		}
	}
	return done, nil
}
