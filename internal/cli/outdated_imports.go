package cli

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

// A waiting import would hide the cells of its rows that a fetch has brought. So it is merged after the fetch, or else each read warns.

// mergeOutdatedWork merges the user's waiting imports and commits with the fetched rows, unless that needs a decision.
func (a *app) mergeOutdatedWork() error {
	if a.sends() { // a follower plans the work by itself
		return nil
	}
	r := a.repo.Via(repo.Origin{})
	branches, err := a.branchesToPlan(r)
	if err != nil {
		return localFailure(err)
	}
	for _, name := range branches {
		if err := a.mergeOutdatedImportsOf(r, name); err != nil {
			return err
		}
		if err := a.mergeOutdatedCommits(r, name); localFailure(err) != nil {
			return err
		}
	}
	return nil
}

func (a *app) mergeOutdatedImportsOf(r *repo.Repository, branch string) error {
	why := r.CheckWaitingImports(a.ctx, branch, "")
	if !repo.MeaningChanged(why) {
		return localFailure(why)
	}
	isMerged, err := a.mergeWaiting(r, branch)
	if isMerged {
		a.Note("Your waiting import is merged with the new rows of %s.", human.Clean(branch))
	}
	return localFailure(err)
}

// mergeWaiting restates the user's waiting work on a branch, unless that needs a decision or a key that is not at hand.
func (a *app) mergeWaiting(r *repo.Repository, branch string) (isMerged bool, err error) {
	key, err := a.reader()
	if err != nil || key == nil {
		return false, err
	}
	return r.MergeWaitingImports(a.ctx, key, branch)
}

// localFailure returns nil for a refusal of the waiting work, such as its expiry. That must not fail a fetch or a read, and the push reports it.
func localFailure(err error) error {
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		return nil
	}
	return err
}

// warnOfOutdatedImports warns if the present of a revision has an import that is not merged with the fetched rows.
func (a *app) warnOfOutdatedImports(present *repo.Repository, rev string) error {
	why := present.CheckWaitingImports(a.ctx, rev, "")
	if !repo.MeaningChanged(why) {
		return localFailure(why)
	}
	a.Note("Warning: %s. %s", human.Clean(fault.Of(why).What), fault.Of(why).Next)
	return nil
}
