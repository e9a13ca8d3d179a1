package cli

import (
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/repo"
)

// directGrants returns the grants of the directory that a role means in grant and revoke.
func directGrants(g dd.Grant) []dd.Grant {
	if g.Role != dd.Editor {
		return []dd.Grant{g}
	}
	return []dd.Grant{dd.EditorGrant(g.Account), {Role: dd.Writer, Pattern: "*", Account: g.Account}}
}

// teamsBehind returns the teams through which an account has a role in a hosted ledger, or "".
func (a *app) teamsBehind(r *repo.Repository, role dd.Grant) (string, error) {
	if !a.direct() {
		return "", nil
	}
	present, err := grantsOf(r, role.Account)
	if err != nil {
		return "", err
	}
	held := slices.DeleteFunc(directGrants(role), func(g dd.Grant) bool { return !roles.HasGrant(present, g) })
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

// detachFromTeams makes a role that a team has given a direct one, which stays when the team's ends. It returns the changes that are still needed.
func (a *app) detachFromTeams(state dd.State, role dd.Grant, changes []dd.Change) ([]dd.Change, error) {
	if a.request != nil {
		return changes, nil
	}
	isDetached := false
	err := a.withOwnHost(func(s hostSession) error {
		d, err := s.directory(a.ctx)
		if err != nil {
			return err
		}
		isDetached, err = d.DetachFromTeams(a.ctx, a.message, directGrants(role)...)
		return err
	})
	if err != nil || !isDetached {
		return changes, err
	}

	present, err := state.RolesOf(role.Account)
	if err != nil {
		return nil, err
	}
	isMade := func(c dd.Change) bool {
		g, isGrant := c.(dd.Grant)
		return isGrant && roles.HasGrant(present, g)
	}
	return slices.DeleteFunc(changes, isMade), a.refresh()
}
