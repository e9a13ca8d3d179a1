package cli

import (
	"errors"
	"io/fs"
	"os"
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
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

	current, err := a.makesAllBlocks(r)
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

// pinRevision returns the block that a revision names before a fetch, so that main~1 stays the block that the user has seen. A
// revision that names nothing yet is returned unchanged, because the fetch may bring its block.
func pinRevision(r *repo.Repository, rev string) (string, error) {
	if rev == "" {
		return "", nil
	}
	block, err := r.Ledger().Resolve(rev)
	if fault.Of(err).Class() == fault.ClassNotFound {
		return rev, nil
	}
	return block.String(), err
}

// pinInPresent is pinRevision for a revision that counts the waiting changes of a branch. isWaiting tells that it names one of them.
func (a *app) pinInPresent(r *repo.Repository, rev, branch string) (pinned string, isWaiting bool, err error) {
	present, err := r.Present(a.ctx, branch)
	if err != nil {
		return "", false, err
	}
	pinned, err = pinRevision(present, rev)
	if err != nil || pinned == rev {
		return pinned, false, err
	}

	_, err = r.Ledger().Resolve(pinned)
	if fault.Of(err).Class() == fault.ClassNotFound {
		return pinned, true, nil
	}
	return pinned, false, err
}

func (a *app) noteNotFetched(cause error) {
	a.Note("The command uses the blocks of this replica, because the newest ones cannot be fetched: %s", human.CleanLines(cause.Error()))
}

// makesAllBlocks reports whether the user or the server key of this folder produces every registered branch. A validator is current
// only while its daemon runs.
func (a *app) makesAllBlocks(r *repo.Repository) (bool, error) {
	own, others, err := a.registeredBranches(r)
	if err != nil {
		return false, err
	}
	isOutdated := func(b dd.Branch) bool { return b.Together() && a.forwarded == nil }
	return len(others) == 0 && !slices.ContainsFunc(own, isOutdated), nil
}

// validatesBranch reports whether the daemon that runs the command is a validator of the branch that a revision names.
func (a *app) validatesBranch(r *repo.Repository, rev string) (bool, error) {
	if a.forwarded == nil {
		return false, nil
	}
	if rev == "" || ledger.CountsFromHead(rev) {
		rev = r.Ledger().Current()
	}
	own, _, err := a.registeredBranches(r)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(own, func(b dd.Branch) bool { return b.Together() && string(b.Name) == rev }), nil
}

// registeredBranches returns the branches whose blocks the user or the server key of this folder makes, and the others.
func (a *app) registeredBranches(r *repo.Repository) (own, others []dd.Branch, err error) {
	accounts := []objectstore.Account{a.account()}
	_, err = os.Stat(metadir.Path(r.Dir(), "machine"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, err
	}
	if err == nil {
		machine, err := repo.MachineKey(r.Dir())
		if err != nil {
			return nil, nil, err
		}
		accounts = append(accounts, keys.Account(machine))
	}

	state, err := r.Ledger().DD().Head()
	if err != nil {
		return nil, nil, err
	}
	registered, err := state.Branches()
	if err != nil {
		return nil, nil, err
	}
	for _, b := range registered {
		if b.MadeBy(accounts...) {
			own = append(own, b)
		} else {
			others = append(others, b)
		}
	}
	return own, others, nil
}
