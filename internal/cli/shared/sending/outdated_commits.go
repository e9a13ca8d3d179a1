package sending

import (
	"cmp"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/repo"
)

// A program that embeds the ledger writes plain databases without working copies. After a fetch, the numbers in its waiting commits may
// mean other rows. Working copies merge their commits by themselves, and this file does it in a folder that has none.

// mergeOutdatedCommits merges the waiting commits of a branch with the fetched rows, or warns if that needs a decision.
func mergeOutdatedCommits(a *command.Context, r *repo.Repository, branch string) error {
	copies, err := WorkingCopyPaths(a)
	if err != nil || len(copies) > 0 {
		return err
	}
	isOutdated, err := workingcopy.HasOutdatedCommits(a.Ctx, r, branch, a.Account())
	if err != nil || !isOutdated {
		return err
	}

	isMerged, err := mergeWaiting(a, r, branch)
	switch {
	case err != nil:
		return err
	case isMerged:
		a.Note("Your waiting changes are merged with the new rows of %s.", human.Clean(branch))
	default:
		a.Warn("Warning: your waiting changes collide with the new rows of %s, so reads may omit them or show them on other rows. "+
			"Decide that before you write again: aergo push", human.Clean(branch))
	}
	return nil
}

// ledgerFolder is RepoDir, also for a daemon, which has another current folder.
func ledgerFolder(a *command.Context) string {
	return a.AbsolutePath(cmp.Or(a.Flags.String("repo"), "."))
}

// WorkingCopyPaths returns the working copies without opening the repository.
func WorkingCopyPaths(a *command.Context) ([]string, error) {
	dir, err := repo.Find(ledgerFolder(a))
	if err != nil {
		return nil, nil //nolint:nilerr // outside a ledger there are none
	}
	return workingcopy.Paths(dir)
}
