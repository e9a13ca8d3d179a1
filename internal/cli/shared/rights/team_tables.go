package rights

import (
	"fmt"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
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
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The roles of the team's tables follow the directory only when somebody signs for their owners. This file does that after a command, and
// tells people what still waits.

// UpdateTeamAfter runs roles.Follow after a command that has succeeded. A failure is only a warning, because the command
// has done what was asked, and the next one tries again.
func UpdateTeamAfter(a *command.Context, command *cmdline.Command) {
	mergesOnHost := command.Name == "merge" && AsksHost(a) // its source may bring a role that has been revoked since
	changesNothing := IsPreview(a.Flags) || a.Flags.Bool("read-only") || a.Request != nil && !mergesOnHost
	if !command.UpdatesTeam || changesNothing || a.TeamUpdated {
		return
	}
	a.TeamUpdated = true
	if err := updateTeam(a); err != nil {
		fmt.Fprintf(a.Err, "Warning: the roles of the team's tables were not updated: %s\n  To try again, run in a clone: aergo pull\n", human.Clean(err.Error()))
	}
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

	command := a.Invocation.Name()
	a.AtOnce = a.AtOnce || command == "push"
	done, err := roles.Follow(a.Ctx, sending.Sending(a, r), key, a.Invitee)
	if err != nil {
		return err
	}
	SayTeamUpdate(a, done, a.Note)
	if NamesEditors(a) || a.Invitee.BecomesEditor(r.Ledger()) || command == "remove" {
		SayLeftToOwners(a, done)
	}
	return nil
}

// NamesEditors reports whether the command line gives or takes the role editor.
func NamesEditors(a *command.Context) bool {
	words := append(a.Flags.Args().Slice(), a.Flags.String("role"))
	return slices.Contains(words, string(dd.Editor)) && !a.Flags.IsSet("contract")
}

// teamRepository returns the repository of the command, or nil if it has none with a team.
func teamRepository(a *command.Context) (*repo.Repository, error) {
	if a.OnlyAskedHost {
		if isCurrent, err := refreshForTeam(a); err != nil || !isCurrent {
			return nil, err
		}
	}
	if a.Repo == nil {
		return nil, nil
	}

	hasTeam, err := roles.HasTeam(a.Repo.Ledger(), a.Account())
	if err != nil || !hasTeam {
		return nil, err
	}
	return a.Repo, nil
}

// refreshForTeam fetches what a command has changed on a host, if it ran in a clone that has a team, or may just have got one.
func refreshForTeam(a *command.Context) (isCurrent bool, err error) {
	if a.Repo == nil {
		if NamesEditors(a) {
			a.Note("Unless the ledger is a team's, the roles of its tables follow when an admin next runs aergo pull or aergo push in a clone.")
		}
		return false, nil
	}
	hasTeam, err := roles.HasTeam(a.Repo.Ledger(), a.Account())
	if err != nil || !hasTeam && !NamesEditors(a) {
		return false, err
	}

	err = sending.RefreshIfHosted(a)
	if hasLeft := fault.Of(err) != nil && fault.Of(err).Class() == fault.ClassDenied; hasLeft {
		return false, nil
	}
	return err == nil, err
}

// RefreshForWrite fetches from a host before a change is planned.
func RefreshForWrite(a *command.Context) error {
	failed := sending.RefreshIfHosted(a)
	if failed == nil || client.IsOwnFailure(a.Ctx, failed) {
		return failed
	}
	return nil // a change of the user's own branch needs no host, and any other meets this error again when it is sent
}

// SayTeamUpdate prints what an update has changed.
func SayTeamUpdate(a *command.Context, done repo.TeamUpdate, say func(format string, args ...any)) {
	if len(done.Rekeyed) > 0 {
		say("The present admins now sign for %s.", a.WhoAll(done.Rekeyed))
	}
	if len(done.Shared) > 0 {
		say("Shared with the team's editors: %s.", strings.Join(done.Shared, ", "))
	}
	if len(done.Updated) > 0 {
		say("Updated who edits %s.", strings.Join(done.Updated, ", "))
	}
	if done.Queued {
		a.Note("This takes effect with your next push.")
	}
}

// SayLeftToOwners prints the tables that an update has left as they are.
func SayLeftToOwners(a *command.Context, done repo.TeamUpdate) {
	for _, t := range done.Waiting {
		if t.AwaitsGrants() {
			a.Note("Who edits %s changes only at the next pull or push of %s.", t.Name, a.Repo.Ledger().Approver(t.Owner))
		}
	}
	for _, t := range done.Unshared {
		a.Note("%s is not shared with the editors. To share it, %s runs: aergo share %[1]s", t.Name, a.Repo.Ledger().Approver(t.Owner))
	}
}

// WaitingRoleLines returns the lines of status about the team's tables that an editor cannot write yet.
func WaitingRoleLines(a *command.Context, r *repo.Repository, account objectstore.Account) (lines [][]string, err error) {
	tables, err := roles.AwaitedTables(r.Ledger(), account)
	for _, t := range tables {
		lines = append(lines, []string{"  waiting", "you can edit " + t.Name + " after the next pull or push of " + r.Ledger().Approver(t.Owner)})
	}
	return lines, err
}

// NoteOwnTables says that the tables of a new contract stay the user's, if the ledger has a team for which the user does not sign.
func NoteOwnTables(a *command.Context, l *ledger.Ledger, contract string) error {
	standing, err := l.Standing(contract, a.Account())
	if standing == sqlcontract.Outsider {
		a.Note("You are no editor, so the tables of %s stay yours until an admin gives them to the team.", contract)
	}
	if err != nil || standing != sqlcontract.NoTeam {
		return err
	}
	team, err := l.TeamAccount()
	if err != nil || team == "" {
		return err
	}
	signsForTeam, err := l.SignsFor(a.Account(), team)
	if err != nil || signsForTeam {
		return err
	}
	a.Note("The tables of %s stay yours, so only you can change their schema. The team owns the tables that an admin makes.", contract)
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
