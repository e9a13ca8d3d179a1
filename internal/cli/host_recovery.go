package cli

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/client/rejoin"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

// A host that was restored from a backup gets back what it lacks in the course of ordinary commands. What it cannot take is left for
// aergo rejoin.

// hostRecovery is what a command has done about a host that was restored, or on which its ledger has another place.
type hostRecovery struct {
	hasComparedAll     bool // the directories that the user has seen were compared with the host's
	hasTriedMembership bool // see giveBackMembership
	hasNotedLocation   bool
	hasNewRights       bool // see copyOrganisation
}

// noteRights notes whether a fetch has brought changes of rights.
func (h *hostRecovery) noteRights(did repo.Fetched) {
	h.hasNewRights = h.hasNewRights || did.Directory.Block != did.Directory.Before
}

// isOrigin reports whether an address is that of the origin. No other server gets blocks that the user has not pushed to it.
func (a *app) isOrigin(address string) bool {
	origin, err := a.remoteOr("")
	return err == nil && tracking.SourceOf(origin) == tracking.SourceOf(address)
}

// warnOfHost prints a line about a restored host, also with --quiet.
func (a *app) warnOfHost(format string, args ...any) {
	if !a.JSON {
		fmt.Fprintln(a.Err, human.CleanLines(fmt.Sprintf(format, args...)))
	}
}

// sayGivenBack prints what a fetch has returned to the host.
func (a *app) sayGivenBack(did repo.Fetched) {
	given := did.GivenBack
	if given == nil {
		return
	}
	if given.Err != nil {
		a.warnOfHost("! The host lacks blocks that it has signed, and this replica cannot give them back: %v", given.Err)
		a.warnOfHost("  Ask a member with a complete clone to run: aergo pull")
		return
	}

	a.warnOfHost("The host has lost blocks that it had signed, as after a restore from a backup. This replica gives them back:")
	for _, e := range given.Directory {
		a.warnOfHost("  %s", e.Text(a.Who))
	}
	for _, b := range given.Branches {
		if b.Err == nil {
			a.warnOfHost("  branch %s up to block %s", b.Name, b.Head.Short())
		} else {
			a.warnOfHost("! Branch %s was not taken: %v", b.Name, b.Err)
		}
	}
	if slices.ContainsFunc(given.Branches, func(b repo.SentBranch) bool { return b.Err != nil }) {
		a.warnOfHost("  To give back a branch that was not taken, its author runs aergo rejoin, and then: aergo push origin BRANCH")
	}
}

// recoverHost follows a pull or push. The host gets the user's approvals that it has lost, and after a loss of blocks also the
// directories of the user's other ledgers and organisations.
func (a *app) recoverHost(did repo.Fetched) {
	if !a.direct() || did.HostWentBack {
		return
	}
	if err := a.resendApprovals(); err != nil {
		a.warnOfHost("! Your approvals could not be compared with the host's: %v", err)
	}
	if did.GivenBack == nil {
		a.recovery.noteRights(did)
		return
	}
	if did.GivenBack.Err != nil {
		return
	}
	if err := a.withOwnHost(a.compareAll); err != nil {
		a.warnOfHost("! The host may lack more: %v\n  To find out: aergo rejoin", err)
	}
}

// copyOrganisation updates the user's copy of the organisation after a fetch that has brought changes of rights. Otherwise only a leaver
// would know that they have left it, and a restored host would take them back.
func (a *app) copyOrganisation() {
	if !a.recovery.hasNewRights || !a.direct() {
		return
	}
	a.recovery.hasNewRights = false
	err := a.withOwnHost(func(s hostSession) error { return s.CopyOrg(a.ctx, s.Owner) })
	if err != nil && !fault.Is(err, fault.NotHosted) { // somebody who has joined no host is in no organisation
		a.warnOfHost("! Your copy of the organisation could not be updated: %v", err)
	}
}

// finishRecovery prints what a session has given back. A host that has lost one thing has probably lost others too.
func (a *app) finishRecovery(s hostSession) {
	var err error
	if len(s.Recovered) > 0 {
		err = a.compareAll(s)
	}
	for _, line := range s.Recovered {
		a.warnOfHost("%s", line)
	}
	if err != nil {
		a.warnOfHost("! The host may lack more: %v\n  To find out: aergo rejoin", err)
	}
}

// compareAll gives the host what it can take of all directories that the user has seen, and names the others.
func (a *app) compareAll(s hostSession) error {
	if a.recovery.hasComparedAll {
		return nil
	}
	a.recovery.hasComparedAll = true
	losses, _, err := s.Losses(a.ctx, nil)
	for _, loss := range losses {
		s.Recovered = append(s.Recovered, fmt.Sprintf("! The host lacks changes of %s that you have seen. To list and repeat them: aergo rejoin --on %s", loss.Name(), s.Host.URL))
	}
	return err
}

// giveBackMembership calls rejoin.GiveBackMembership for the open ledger, once in a command.
func (a *app) giveBackMembership() (isTaken bool) {
	if a.recovery.hasTriedMembership || a.forwarded != nil {
		return false
	}
	a.recovery.hasTriedMembership = true
	err := a.withOwnHost(func(s hostSession) error {
		isTaken = rejoin.GiveBackMembership(a.ctx, s.Client, s.Path(), a.repo.Ledger())
		return nil
	})
	return isTaken && err == nil
}
