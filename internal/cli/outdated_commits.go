package cli

import (
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/repo"
)

// A program that embeds the ledger writes plain databases without working copies. After a fetch, the numbers in its waiting commits may
// mean other rows. Working copies merge their commits by themselves, and this file does it in a folder that has none.

// mergeOutdatedCommits merges the waiting commits of a branch with the fetched rows, or warns if that needs a decision.
func (a *app) mergeOutdatedCommits(r *repo.Repository, branch string) error {
	copies, err := a.workingCopyPaths()
	if err != nil || len(copies) > 0 {
		return err
	}
	isOutdated, err := workingcopy.HasOutdatedCommits(a.ctx, r, branch, a.account())
	if err != nil || !isOutdated {
		return err
	}

	isMerged, err := a.mergeWaiting(r, branch)
	switch {
	case err != nil:
		return err
	case isMerged:
		a.Note("Your waiting changes are merged with the new rows of %s.", human.Clean(branch))
	default:
		a.Note("Warning: your waiting changes collide with the new rows of %s, so reads may omit them or show them on other rows. "+
			"Decide that before you write again: aergo push --careful", human.Clean(branch))
	}
	return nil
}
