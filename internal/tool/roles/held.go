package roles

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// GrantsOf returns the roles of an account on branches.
func GrantsOf(r *repo.Repository, account objectstore.Account) ([]dd.RoleRecord, error) {
	list, err := r.Ledger().Grants()
	return slices.DeleteFunc(list, func(g dd.RoleRecord) bool { return g.Account != account }), err
}

// AccessOf reads the roles of an account from the directory, and its holdings from the heads of all branches. An account that the team holds has
// neither: what is left to it is the admins'.
func AccessOf(ctx context.Context, r *repo.Repository, account objectstore.Account) (is jsonview.Access, held hosting.Holdings, err error) {
	is = jsonview.Access{Roles: []jsonview.BranchRole{}, ContractRoles: []jsonview.ContractRole{}}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return is, held, err
	}
	is.Public = state.Public()
	isHeld, err := state.IsHeldByTeam(account)
	if err != nil || isHeld {
		return is, held, err
	}

	is.Owner = account == state.Owner()
	if _, is.Revoked, err = state.Revoked(account, nil); err != nil {
		return is, held, err
	}
	grants, err := GrantsOf(r, account)
	if err != nil {
		return is, held, err
	}
	for _, g := range grants {
		is.Roles = append(is.Roles, jsonview.BranchRole{Role: string(g.Shown().Role), Branches: g.Shown().Pattern})
	}

	held, err = hosting.HoldingsIn(ctx, r, account)
	is.ContractRoles, is.Unchecked = append(is.ContractRoles, held.ContractRoles...), held.Unchecked
	return is, held, err
}

// DirectGrants returns the grants of the directory that a role means in grant and revoke.
func DirectGrants(g dd.Grant) []dd.Grant {
	if g.Role != dd.Editor {
		return []dd.Grant{g}
	}
	return []dd.Grant{dd.EditorGrant(g.Account), {Role: dd.Writer, Pattern: "*", Account: g.Account}}
}

// TeamsBehind returns the teams through which an account has a role in a hosted ledger, or "".
func TeamsBehind(r *repo.Repository, role dd.Grant) (string, error) {
	present, err := GrantsOf(r, role.Account)
	if err != nil {
		return "", err
	}
	held := slices.DeleteFunc(DirectGrants(role), func(g dd.Grant) bool { return !HasGrant(present, g) })
	if len(held) == 0 {
		return "", nil
	}

	messages, err := dd.GrantMessages(r.Ledger().DD().Log())
	if err != nil {
		return "", err
	}
	for _, g := range held {
		if teams := hosting.TeamsOfGrant(messages[g]); teams != "" {
			return teams, nil
		}
	}
	return "", nil
}
