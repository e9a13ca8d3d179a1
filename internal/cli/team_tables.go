package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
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

// updateTeamAfter runs roles.Follow after a command that has succeeded. A failure is only a warning, because the command
// has done what was asked, and the next one tries again.
func (a *app) updateTeamAfter(command *cmdline.Command) {
	mergesOnHost := command.Name == "merge" && asksHost(a) // its source may bring a role that has been revoked since
	changesNothing := isPreview(a.cmd) || a.cmd.Bool("read-only") || a.request != nil && !mergesOnHost
	if !command.UpdatesTeam || changesNothing || a.teamUpdated {
		return
	}
	a.teamUpdated = true
	if err := a.updateTeam(); err != nil {
		fmt.Fprintf(a.Err, "Warning: the roles of the team's tables were not updated: %s\n  To try again, run in a clone: aergo pull\n", human.Clean(err.Error()))
	}
}

func (a *app) updateTeam() error {
	r, err := a.teamRepository()
	if err != nil || r == nil {
		return err
	}
	key, err := a.key()
	if err != nil {
		return err
	}

	command := a.invocation.Name()
	a.atOnce = a.atOnce || command == "push"
	done, err := roles.Follow(a.ctx, a.sending(r), key, a.invitee)
	if err != nil {
		return err
	}
	a.sayTeamUpdate(done, a.Note)
	if a.namesEditors() || a.invitee.BecomesEditor(r.Ledger()) || command == "remove" {
		a.sayLeftToOwners(done)
	}
	return nil
}

// namesEditors reports whether the command line gives or takes the role editor.
func (a *app) namesEditors() bool {
	words := append(a.cmd.Args().Slice(), a.cmd.String("role"))
	return slices.Contains(words, string(dd.Editor)) && !a.cmd.IsSet("contract")
}

// teamRepository returns the repository of the command, or nil if it has none with a team.
func (a *app) teamRepository() (*repo.Repository, error) {
	if a.onlyAskedHost {
		if isCurrent, err := a.refreshForTeam(); err != nil || !isCurrent {
			return nil, err
		}
	}
	if a.repo == nil {
		return nil, nil
	}

	hasTeam, err := roles.HasTeam(a.repo.Ledger(), a.account())
	if err != nil || !hasTeam {
		return nil, err
	}
	return a.repo, nil
}

// refreshForTeam fetches what a command has changed on a host, if it ran in a clone that has a team, or may just have got one.
func (a *app) refreshForTeam() (isCurrent bool, err error) {
	if a.repo == nil {
		if a.namesEditors() {
			a.Note("Unless the ledger is a team's, the roles of its tables follow when an admin next runs aergo pull or aergo push in a clone.")
		}
		return false, nil
	}
	hasTeam, err := roles.HasTeam(a.repo.Ledger(), a.account())
	if err != nil || !hasTeam && !a.namesEditors() {
		return false, err
	}

	err = a.refreshIfHosted()
	if hasLeft := fault.Of(err) != nil && fault.Of(err).Class() == fault.ClassDenied; hasLeft {
		return false, nil
	}
	return err == nil, err
}

// refreshForWrite fetches from a host before a change is planned.
func (a *app) refreshForWrite() error {
	failed := a.refreshIfHosted()
	if failed == nil || client.IsOwnFailure(a.ctx, failed) {
		return failed
	}
	return nil // a change of the user's own branch needs no host, and any other meets this error again when it is sent
}

// sayTeamUpdate prints what an update has changed.
func (a *app) sayTeamUpdate(done repo.TeamUpdate, say func(format string, args ...any)) {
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

// sayLeftToOwners prints the tables that an update has left as they are.
func (a *app) sayLeftToOwners(done repo.TeamUpdate) {
	for _, t := range done.Waiting {
		if t.AwaitsGrants() {
			a.Note("Who edits %s changes only at the next pull or push of %s.", t.Name, a.repo.Ledger().Approver(t.Owner))
		}
	}
	for _, t := range done.Unshared {
		a.Note("%s is not shared with the editors. To share it, %s runs: aergo share %[1]s", t.Name, a.repo.Ledger().Approver(t.Owner))
	}
}

// waitingRoleLines returns the lines of status about the team's tables that an editor cannot write yet.
func (a *app) waitingRoleLines(r *repo.Repository, account objectstore.Account) (lines [][]string, err error) {
	tables, err := roles.AwaitedTables(r.Ledger(), account)
	for _, t := range tables {
		lines = append(lines, []string{"  waiting", "you can edit " + t.Name + " after the next pull or push of " + r.Ledger().Approver(t.Owner)})
	}
	return lines, err
}

// noteOwnTables says that the tables of a new contract stay the user's, if the ledger has a team for which the user does not sign.
func (a *app) noteOwnTables(l *ledger.Ledger, contract string) error {
	standing, err := l.Standing(contract, a.account())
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
	signsForTeam, err := l.SignsFor(a.account(), team)
	if err != nil || signsForTeam {
		return err
	}
	a.Note("The tables of %s stay yours, so only you can change their schema. The team owns the tables that an admin makes.", contract)
	return nil
}

// editAdvice says how an account can get the right to write a contract that has no rules of its own, or returns "". After an error a
// refusal keeps its general advice.
func (a *app) editAdvice(contract string, account objectstore.Account) string {
	if a.repo == nil {
		return ""
	}
	l := a.repo.Ledger()
	state, err := l.StateOf(string(branch.Main))
	if err != nil {
		return ""
	}
	if account == a.keyring.Known(a.chosenKey()).Account { // the key may have been added to an older account
		account = a.account()
	}
	advice, _ := l.EditAdvice(state, contract, account)
	return advice
}

// withEditAdvice adds editAdvice to an error, if that refuses the user's write to a contract.
func (a *app) withEditAdvice(err error, contract string) error {
	if !fault.Is(err, fault.CallerNotAllowed) {
		return err
	}
	advice := a.editAdvice(contract, a.account())
	if advice == "" {
		return err
	}
	return fault.New(fault.CallerNotAllowed, advice, "nothing was written, because you may not write %s", contract)
}
