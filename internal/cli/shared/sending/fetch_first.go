package sending

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

// A change of the directory cannot be undone. So a command that plans one from heads or rows fetches from the origin first.

// Fetches declares the rights that FetchFirst and TryFetchFirst need in a daemon.
func Fetches(*ucli.Context) forward.Rights { return forward.Rights{LogsIn: true} }

// FetchFirst fetches, and fails if it cannot. A replica that makes all blocks goes on, because its origin only has a copy.
func FetchFirst(a *command.Context, r *repo.Repository) (fetched bool, err error) {
	failed := Refresh(a)
	if failed == nil || client.IsOwnFailure(a.Ctx, failed) {
		return failed == nil, failed
	}

	current, err := client.MakesAllBlocks(r, a.Account(), a.Forwarded != nil)
	if err != nil {
		return false, err
	}
	if current {
		noteNotFetched(a, failed)
		return false, nil
	}

	cause := fault.Of(failed)
	next := cause.Next
	if cause.ID == fault.Unreachable {
		next = "Try again when the origin is reachable. If it is gone for good: aergo remote remove origin"
	}
	return false, fault.New(cause.ID, next, "nothing was changed, because this command needs the newest blocks of the origin: %w", failed)
}

// TryFetchFirst fetches for a command that must also work when the origin is lost or broken.
func TryFetchFirst(a *command.Context) (fetched bool, err error) {
	if a.Flags.Bool("read-only") {
		return false, nil
	}
	failed := Refresh(a)
	if failed == nil || client.IsOwnFailure(a.Ctx, failed) {
		return failed == nil, failed
	}
	noteNotFetched(a, failed)
	return false, nil
}

func noteNotFetched(a *command.Context, cause error) {
	a.Warn("The command uses the blocks of this replica, because the newest ones cannot be fetched: %s", human.CleanLines(cause.Error()))
}

// validatesBranch reports whether the daemon that runs the command is a validator of the branch that a revision names.
func validatesBranch(a *command.Context, r *repo.Repository, rev string) (bool, error) {
	if a.Forwarded == nil {
		return false, nil
	}
	return client.Validates(r, a.Account(), rev)
}
