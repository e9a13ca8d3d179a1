package cli

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

// A change of the directory cannot be undone. So a command that plans one from heads or rows fetches from the origin first.

// fetches declares the rights that fetchFirst and tryFetchFirst need in a daemon.
func fetches(*ucli.Context) forward.Rights { return forward.Rights{LogsIn: true} }

// fetchFirst fetches, and fails if it cannot. A replica that makes all blocks goes on, because its origin only has a copy.
func (a *app) fetchFirst(r *repo.Repository) (fetched bool, err error) {
	failed := a.refresh()
	if failed == nil || client.IsOwnFailure(a.ctx, failed) {
		return failed == nil, failed
	}

	current, err := client.MakesAllBlocks(r, a.account(), a.forwarded != nil)
	if err != nil {
		return false, err
	}
	if current {
		a.noteNotFetched(failed)
		return false, nil
	}

	cause := fault.Of(failed)
	next := cause.Next
	if cause.ID == fault.Unreachable {
		next = "Try again when the origin is reachable. If it is gone for good: aergo remote remove origin"
	}
	return false, fault.New(cause.ID, next, "nothing was changed, because this command needs the newest blocks of the origin: %w", failed)
}

// tryFetchFirst fetches for a command that must also work when the origin is lost or broken.
func (a *app) tryFetchFirst() (fetched bool, err error) {
	if a.cmd.Bool("read-only") {
		return false, nil
	}
	failed := a.refresh()
	if failed == nil || client.IsOwnFailure(a.ctx, failed) {
		return failed == nil, failed
	}
	a.noteNotFetched(failed)
	return false, nil
}

func (a *app) noteNotFetched(cause error) {
	a.Note("The command uses the blocks of this replica, because the newest ones cannot be fetched: %s", human.CleanLines(cause.Error()))
}

// validatesBranch reports whether the daemon that runs the command is a validator of the branch that a revision names.
func (a *app) validatesBranch(r *repo.Repository, rev string) (bool, error) {
	if a.forwarded == nil {
		return false, nil
	}
	return client.Validates(r, a.account(), rev)
}
