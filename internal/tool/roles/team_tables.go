package roles

import (
	"context"
	"crypto"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// A TeamPlan makes a ledger and its tables the team's.
type TeamPlan struct {
	Changes []dd.Change // of the directory, which come first
	Joining []ledger.Joining
	Staying []ledger.Joining // with their owners

	Revoked []ledger.CopiedRoles // of staying contracts for whose owners the account signs
	Kept    []ledger.CopiedRoles // only other owners can revoke them

	consents []string
}

// PlanTeam returns what an account can give to the team. consents names its contracts that have rules of their own.
func PlanTeam(l *ledger.Ledger, by objectstore.Account, consents []string) (plan TeamPlan, err error) {
	directory, err := l.DD().Head()
	if err != nil {
		return plan, err
	}
	if plan.Changes, err = directory.MissingForTeam(); err != nil {
		return plan, err
	}
	if len(plan.Changes) > 0 {
		if err := dd.Decide(directory, dd.Question{Account: by, Right: dd.RightAdmin, Name: "*"}); err != nil {
			return plan, err
		}
	}

	plan.consents = consents
	if plan.Joining, err = l.JoiningFor(by, consents); err != nil {
		return plan, err
	}
	state, err := l.StateOf(string(branch.Main))
	if err != nil {
		return plan, err
	}
	outside, err := l.OutsideTeam(state)
	if err != nil {
		return plan, err
	}
	joins := ContractsOf(plan.Joining)
	plan.Staying = slices.DeleteFunc(outside, func(j ledger.Joining) bool { return slices.Contains(joins, j.Contract) })

	copied, err := l.CopiedRolesIn(state)
	if err != nil {
		return plan, err
	}
	for _, c := range copied {
		signs, err := l.SignsFor(by, c.Owner)
		switch {
		case err != nil:
			return plan, err
		case slices.Contains(joins, c.Contract): // joining revokes them, and the directory replaces them
		case signs:
			plan.Revoked = append(plan.Revoked, c)
		default:
			plan.Kept = append(plan.Kept, c)
		}
	}
	return plan, nil
}

// IsEmpty reports whether the account has nothing to do.
func (p TeamPlan) IsEmpty() bool { return len(p.Changes)+len(p.Joining)+len(p.Revoked) == 0 }

// MoveTables gives the joining contracts to the team, and revokes copied roles. It first makes those changes that the directory still lacks.
func (p TeamPlan) MoveTables(ctx context.Context, r *repo.Repository, key crypto.Signer) (repo.TeamUpdate, error) {
	return r.UpdateTeam(ctx, key, repo.TeamOptions{ShareAll: true, Consents: p.consents})
}

// FollowDirectory renews the keys of the team's accounts, and gives the team the tables that have come to main. Unlike a TeamPlan, it does
// nothing that needs consent.
func FollowDirectory(ctx context.Context, r *repo.Repository, key crypto.Signer) (repo.TeamUpdate, error) {
	return r.UpdateTeam(ctx, key, repo.TeamOptions{})
}

// ContractsOf returns the names of joining contracts.
func ContractsOf(list []ledger.Joining) []string {
	return slicesx.Map(list, func(j ledger.Joining) string { return j.Contract })
}
