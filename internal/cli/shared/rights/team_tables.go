package rights

import (
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// UpdateTeamAfter runs roles.FollowDirectory after a command of an admin that has succeeded. After a failure, the next such command
// tries again.
func UpdateTeamAfter(a *command.Context, command *cmdline.Command) {
	mergesOnHost := command.Name == "merge" && AsksHost(a) // its source may bring the tables of a writer
	changesNothing := IsPreview(a.Flags) || a.Flags.Bool("read-only") || a.Request != nil && !mergesOnHost
	if !command.UpdatesTeam || changesNothing || a.TeamUpdated {
		return
	}
	a.TeamUpdated = true
	err := updateTeam(a)
	if err == nil {
		return
	}

	tell := a.LeftUndone
	if fault.Is(err, fault.RestoredFolder) || fault.Is(err, branch.ShallowCode) { // it is the work of the replica that this one was copied from
		tell = a.Warn
	}
	tell("The team's keys and tables were not updated: %s\n  To try again, run in a clone: aergo pull", human.Clean(err.Error()))
}

func updateTeam(a *command.Context) error {
	r, err := teamRepository(a)
	if err != nil || r == nil {
		return err
	}
	key, err := a.Key()
	if err != nil {
		return err
	}

	a.AtOnce = a.AtOnce || a.Invocation.Name() == "push"
	done, err := roles.FollowDirectory(a.Ctx, sending.Sending(a, r), key)
	if err != nil {
		return err
	}

	if len(done.Rekeyed) > 0 {
		a.Note("The present admins now sign for %s.", a.WhoAll(done.Rekeyed))
	}
	if len(done.Shared) > 0 {
		a.Note("Shared with the team's editors: %s.", strings.Join(done.Shared, ", "))
	}
	if done.Queued {
		a.Note("This takes effect with your next push.")
	}
	return nil
}

// teamRepository returns the repository of the command, with what the command has changed on a host. It is nil unless the user is
// one of its admins.
func teamRepository(a *command.Context) (*repo.Repository, error) {
	if a.Repo == nil {
		return nil, nil
	}
	if a.OnlyAskedHost {
		err := sending.RefreshIfHosted(a)
		if hasLeft := fault.Of(err) != nil && fault.Of(err).Class() == fault.ClassDenied; hasLeft {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
	}

	directory, err := a.Repo.Ledger().DD().Head()
	if err != nil {
		return nil, err
	}
	admins, err := directory.Admins()
	if err != nil || !slices.Contains(admins, a.Account()) {
		return nil, err
	}
	return a.Repo, nil
}

// RefreshForWrite fetches from a host before a change is planned.
func RefreshForWrite(a *command.Context) error {
	failed := sending.RefreshIfHosted(a)
	if failed == nil || client.IsOwnFailure(a.Ctx, failed) {
		return failed
	}
	return nil // a change of the user's own branch needs no host, and any other meets this error again when it is sent
}

// NoteOwnTables says that the tables of a new contract stay the user's, if the user is no editor.
func NoteOwnTables(a *command.Context, l *ledger.Ledger, contract string) error {
	standing, err := l.Standing(contract, a.Account())
	if err != nil {
		return err
	}
	if standing == sqlcontract.Outsider {
		a.Note("You are no editor, so the tables of %s stay yours until an admin gives them to the team.", contract)
	}
	return nil
}

// WithEditAdvice adds EditAdvice to an error, if that refuses the user's write to a contract.
func WithEditAdvice(a *command.Context, err error, contract string) error {
	if !fault.Is(err, fault.CallerNotAllowed) {
		return err
	}
	advice := signing.EditAdvice(a, contract, a.Account())
	if advice == "" {
		return err
	}
	return fault.New(fault.CallerNotAllowed, advice, "nothing was written, because you may not write %s", contract)
}

// AsksHost reports whether a command after aergo request is for the host, and not for a file or other signers.
func AsksHost(a *command.Context) bool {
	return a.Request != nil && a.Request.IsEmpty() && places.Hosted(a)
}

// IsPreview reports whether the command only shows what it would do.
func IsPreview(c *ucli.Context) bool { return c.Bool("preview") || c.Bool("dry-run") }
