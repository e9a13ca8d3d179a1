package hosts

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/client/rejoin"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

// IsOrigin reports whether an address is that of the origin. No other server gets blocks that the user has not pushed to it.
func IsOrigin(a *command.Context, address string) bool {
	origin, err := places.RemoteOr(a, "")
	return err == nil && tracking.SourceOf(origin) == tracking.SourceOf(address)
}

// WarnOfHost warns with a text about a restored host, which may have words of that host.
func WarnOfHost(a *command.Context, format string, args ...any) {
	a.Warn("%s", human.CleanLines(fmt.Sprintf(format, args...)))
}

// SayGivenBack prints what a fetch has returned to the host.
func SayGivenBack(a *command.Context, did repo.Fetched) {
	given := did.GivenBack
	if given == nil {
		return
	}
	if given.Err != nil {
		WarnOfHost(a, "! The host lacks blocks that it has signed, and this replica cannot give them back: %v", given.Err)
		WarnOfHost(a, "  Ask a member with a complete clone to run: aergo pull")
		return
	}

	WarnOfHost(a, "The host has lost blocks that it had signed, as after a restore from a backup. This replica gives them back:")
	for _, e := range given.Directory {
		WarnOfHost(a, "  %s", e.Text(a.Who))
	}
	for _, b := range given.Branches {
		if b.Err == nil {
			WarnOfHost(a, "  branch %s up to block %s", b.Name, b.Head.Short())
		} else {
			WarnOfHost(a, "! Branch %s was not taken: %v", b.Name, b.Err)
		}
	}
	if slices.ContainsFunc(given.Branches, func(b repo.SentBranch) bool { return b.Err != nil }) {
		WarnOfHost(a, "  To give back a branch that was not taken, its author runs aergo rejoin, and then: aergo push origin BRANCH")
	}
}

// RecoverHost follows a pull or push. The host gets the user's approvals that it has lost, and after a loss of blocks also the
// directories of the user's other ledgers and organisations.
func RecoverHost(a *command.Context, did repo.Fetched) {
	if !Direct(a) || did.HostWentBack {
		return
	}
	if err := ResendApprovals(a); err != nil {
		a.LeftUndone("Your approvals could not be compared with the host's: %v", err)
	}
	if did.GivenBack == nil {
		a.Recovery.NoteRights(did)
		return
	}
	if did.GivenBack.Err != nil {
		return
	}
	if err := WithOwnHost(a, func(s HostSession) error { return compareAll(a, s) }); err != nil {
		a.LeftUndone("The host may lack more: %v\n  To find out: aergo rejoin", err)
	}
}

// CopyOrganisation updates the user's copy of the organisation after a fetch that has brought changes of rights. Otherwise only a leaver
// would know that they have left it, and a restored host would take them back.
func CopyOrganisation(a *command.Context) {
	if !a.Recovery.HasNewRights || !Direct(a) {
		return
	}
	a.Recovery.HasNewRights = false
	err := WithOwnHost(a, func(s HostSession) error { return s.CopyOrg(a.Ctx, s.Owner) })
	if err != nil && !fault.Is(err, fault.NotHosted) { // somebody who has joined no host is in no organisation
		a.LeftUndone("Your copy of the organisation could not be updated: %v", err)
	}
}

// finishRecovery prints what a session has given back. A host that has lost one thing has probably lost others too.
func finishRecovery(a *command.Context, s HostSession) {
	var err error
	if len(s.Recovered) > 0 {
		err = compareAll(a, s)
	}
	for _, line := range s.Recovered {
		WarnOfHost(a, "%s", line)
	}
	if err != nil {
		a.LeftUndone("The host may lack more: %v\n  To find out: aergo rejoin", err)
	}
}

// compareAll gives the host what it can take of all directories that the user has seen, and names the others.
func compareAll(a *command.Context, s HostSession) error {
	if a.Recovery.HasComparedAll {
		return nil
	}
	a.Recovery.HasComparedAll = true
	losses, _, err := s.Losses(a.Ctx, nil)
	for _, loss := range losses {
		s.Recovered = append(s.Recovered, fmt.Sprintf("! The host lacks changes of %s that you have seen. To list and repeat them: aergo rejoin --on %s", loss.Name(), s.Host.URL))
	}
	return err
}

// GiveBackMembership calls rejoin.GiveBackMembership for the open ledger, once in a command.
func GiveBackMembership(a *command.Context) (isTaken bool) {
	if a.Recovery.HasTriedMembership || a.Forwarded != nil {
		return false
	}
	a.Recovery.HasTriedMembership = true
	err := WithOwnHost(a, func(s HostSession) error {
		isTaken = rejoin.GiveBackMembership(a.Ctx, s.Client, s.Path(), a.Repo.Ledger())
		return nil
	})
	return isTaken && err == nil
}
