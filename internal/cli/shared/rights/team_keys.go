package rights

import (
	"crypto"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// The admins' keys sign for the accounts that the team holds. This file keeps that true for the commands that change the directory of a clone.

// runChangeOfAdmins is runChange with the changes of the team's keys.
func runChangeOfAdmins(a *command.Context, r *repo.Repository, key crypto.Signer, st request.Status, change dd.Change) (done bool, err error) {
	plan, concernsTeam, err := roles.PlanAdminChange(r.Ledger(), st)
	if err != nil {
		return false, err
	}
	if !concernsTeam {
		return runChange(a, r, key, st, change)
	}

	if plan.EndsKey {
		err := setTeamKeys(a, r, key, plan.Before, plan.After)
		if _, isStolen := change.(dd.RevokeKey); err != nil && !isStolen {
			return false, err
		}
		hosts.WarnOfTeamKeys(a, err) // a stolen key must be revocable in any case
	}
	done, err = runChange(a, r, key, st, change)
	if needsFollowing := !done && (err != nil || !plan.EndsKey); !needsFollowing {
		return done, err
	}

	unfollowed := followAdmins(a, r, key)
	if hasReplacedOwnKey := plan.EndsKey && fault.Is(unfollowed, fault.PermissionDenied); !hasReplacedOwnKey {
		hosts.WarnOfTeamKeys(a, unfollowed)
	}
	return done, err
}

// followAdmins lets exactly the present admins sign for the team.
func followAdmins(a *command.Context, r *repo.Repository, key crypto.Signer) error {
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	return setTeamKeys(a, r, key, state, state)
}

// setTeamKeys gives the team's accounts the keys of the admins of the directory target.
func setTeamKeys(a *command.Context, r *repo.Repository, key crypto.Signer, now, target dd.State) error {
	if hosts.Direct(a) {
		return setTeamKeysOnHost(a, now, target)
	}
	if sending.Pushes(a) {
		r = r.Via(hosts.WatchedOrigin(a, sending.AllowedOrigin(a)))
	}
	return roles.SetTeamKeys(a.Ctx, r, key, now, target)
}

func setTeamKeysOnHost(a *command.Context, now, target dd.State) error {
	return hosts.WithOwnHost(a, func(s hosts.HostSession) error {
		ops, err := s.SignTeamChanges(now, target)
		if err != nil || len(ops) == 0 {
			return err
		}
		if _, err := hosting.OpApply.Do(a.Ctx, s.Client, hosting.Changes{Place: s.Path(), Operations: ops}); err != nil {
			return err
		}
		return sending.Refresh(a)
	})
}
