package sending

import (
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

// A waiting import would hide the cells of its rows that a fetch has brought. So it is merged after the fetch, or else each read warns.

// MergeOutdatedWork merges the user's waiting imports and commits with the fetched rows, unless that needs a decision.
func MergeOutdatedWork(a *command.Context) error {
	if a.Sends() { // a follower plans the work by itself
		return nil
	}
	r := a.Repo.Via(repo.Origin{})
	branches, err := BranchesToPlan(a, r)
	if err != nil {
		return command.LocalFailure(err)
	}
	for _, name := range branches {
		if err := mergeOutdatedImportsOf(a, r, name); err != nil {
			return err
		}
		if err := mergeOutdatedCommits(a, r, name); command.LocalFailure(err) != nil {
			return err
		}
	}
	return nil
}

func mergeOutdatedImportsOf(a *command.Context, r *repo.Repository, branch string) error {
	why := r.CheckWaitingImports(a.Ctx, branch, "")
	if !repo.MeaningChanged(why) {
		return command.LocalFailure(why)
	}
	isMerged, err := mergeWaiting(a, r, branch)
	if isMerged {
		a.Note("Your waiting import is merged with the new rows of %s.", human.Clean(branch))
	}
	return command.LocalFailure(err)
}

// mergeWaiting restates the user's waiting work on a branch, unless that needs a decision or a key that is not at hand.
func mergeWaiting(a *command.Context, r *repo.Repository, branch string) (isMerged bool, err error) {
	key, err := a.Reader()
	if err != nil || key == nil {
		return false, err
	}
	return r.MergeWaitingImports(a.Ctx, key, branch)
}
