package cli

import (
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
)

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
		isDetached, err = d.DetachFromTeams(a.ctx, a.message, roles.DirectGrants(role)...)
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
