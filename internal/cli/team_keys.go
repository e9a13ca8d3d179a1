package cli

import (
	"crypto"
	"errors"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// The admins' keys sign for the accounts that the team holds. This file keeps that true for the commands that change the directory of a clone.

// runChangeOfAdmins is runChange with the changes of the team's keys.
func (a *app) runChangeOfAdmins(r *repo.Repository, key crypto.Signer, st request.Status, change dd.Change) (done bool, err error) {
	plan, concernsTeam, err := roles.PlanAdminChange(r.Ledger(), st)
	if err != nil {
		return false, err
	}
	if !concernsTeam {
		return a.runChange(r, key, st, change)
	}

	if plan.EndsKey {
		err := a.setTeamKeys(r, key, plan.Before, plan.After)
		if _, isStolen := change.(dd.RevokeKey); err != nil && !isStolen {
			return false, err
		}
		a.warnOfTeamKeys(err) // a stolen key must be revocable in any case
	}
	done, err = a.runChange(r, key, st, change)
	if needsFollowing := !done && (err != nil || !plan.EndsKey); !needsFollowing {
		return done, err
	}

	unfollowed := a.followAdmins(r, key)
	if hasReplacedOwnKey := plan.EndsKey && fault.Is(unfollowed, fault.PermissionDenied); !hasReplacedOwnKey {
		a.warnOfTeamKeys(unfollowed)
	}
	return done, err
}

// followAdmins lets exactly the present admins sign for the team.
func (a *app) followAdmins(r *repo.Repository, key crypto.Signer) error {
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	return a.setTeamKeys(r, key, state, state)
}

// setTeamKeys gives the team's accounts the keys of the admins of the directory target.
func (a *app) setTeamKeys(r *repo.Repository, key crypto.Signer, now, target dd.State) error {
	if a.direct() {
		return a.setTeamKeysOnHost(now, target)
	}
	if a.pushes() {
		r = r.Via(a.watchedOrigin(a.allowedOrigin()))
	}
	return roles.SetTeamKeys(a.ctx, r, key, now, target)
}

func (a *app) setTeamKeysOnHost(now, target dd.State) error {
	return a.withOwnHost(func(s hostSession) error {
		ops, err := s.SignTeamChanges(now, target)
		if err != nil || len(ops) == 0 {
			return err
		}
		if _, err := hosting.OpApply.Do(a.ctx, s.Client, hosting.Changes{Place: s.Path(), Operations: ops}); err != nil {
			return err
		}
		return a.refresh()
	})
}

// joinTeamAccounts lets the key that has just joined sign for the team, wherever it is an admin's.
func (a *app) joinTeamAccounts(s hostSession, i hosting.Invitation) {
	var failed error
	for _, place := range i.AdminPlaces() {
		failed = errors.Join(failed, s.FollowAdmins(a.ctx, place))
	}
	a.warnOfTeamKeys(failed)
}

// warnOfTeamKeys reports an error that must not fail a command whose own change is made.
func (a *app) warnOfTeamKeys(err error) {
	if err != nil {
		a.Note("Warning: the keys that sign for the team are not those of the admins yet: %s", human.CleanLines(err.Error()))
	}
}
