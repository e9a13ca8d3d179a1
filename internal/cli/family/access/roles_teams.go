package access

import (
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
)

// detachFromTeams makes a role that a team has given a direct one, which stays when the team's ends. It returns the changes that are still needed.
func detachFromTeams(a *command.Context, state dd.State, role dd.Grant, changes []dd.Change) ([]dd.Change, error) {
	if a.Request != nil {
		return changes, nil
	}
	isDetached := false
	err := hosts.WithOwnHost(a, func(s hosts.HostSession) error {
		d, err := s.OwnDirectory(a.Ctx)
		if err != nil {
			return err
		}
		isDetached, err = d.DetachFromTeams(a.Ctx, a.Message, roles.DirectGrants(role)...)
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
	return slices.DeleteFunc(changes, isMade), sending.Refresh(a)
}
