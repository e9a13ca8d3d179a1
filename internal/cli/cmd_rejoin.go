package cli

import (
	"crypto"
	"errors"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/client/rejoin"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/repo"
)

func rejoinCommand(a *app) *cmdline.Command {
	return &cmdline.Command{
		Name: "rejoin", Usage: "follow a host that was restored from a backup", Category: "trust",
		Flags: []ucli.Flag{onFlag("HOST")}, Action: a.action(runRejoin),
		RunsLocally: cmdline.Always, Copies: cmdline.Follow,
		Description: `Compares the host with this clone, and with the people and rights that you have seen there.
The host gets back what it can still take. If it has continued without something, aergo rejoin lists
that and asks. Ask the operator first: a host that was not restored must not go back.

If you are an admin, it then signs the lost removals, members and devices again. The clone drops the
blocks that the host has lost, and sends their transactions again, whoever signed them. These run
after the host's newer ones. If they conflict with those or would overwrite their values, or if one
is refused, the rest stays on a new branch for you to merge.

The command fails if something could not be repeated, and names it. That includes your changes of
host.merge.careful, of archiving and of tokens. Run it in each of your clones.`,
	}
}

type rejoinedJSON struct {
	Directories []*hosting.Loss `json:"directories"`
	Resent      int             `json:"resent"`
	Lost        []string        `json:"lost"`
}

// A rejoinView presents one run of aergo rejoin.
type rejoinView struct {
	*app
	host   hostSession
	report rejoin.Report
}

func runRejoin(a *app, c *ucli.Context) error {
	a.recovery.hasComparedAll, a.recovery.hasTriedMembership = true, true
	at, err := a.locateOnHost(c.String("on"))
	if err != nil {
		return err
	}
	origin, isClone, err := a.cloneOn(at)
	if err != nil {
		return err
	}

	v := &rejoinView{app: a}
	if isClone {
		err = a.withHost(origin, v.runInClone)
	} else {
		err = a.withHost(at, func(s hostSession) error { return v.run(s, nil) })
	}
	if err != nil {
		return err
	}
	if !isClone || v.report.Denial != nil {
		return errors.Join(v.report.Denial, v.finish())
	}

	if err := a.resendApprovals(); err != nil {
		return err
	}
	reviews, err := a.reviews()
	if err != nil {
		return err
	}
	if err := reviews.CatchUp(); err != nil { // a branch may have got blocks while the host was down
		return err
	}
	return v.finish()
}

// cloneOn returns the place of the current folder's ledger, if that is a clone of a ledger whose blocks a host makes.
func (a *app) cloneOn(at hostPlace) (origin hostPlace, isClone bool, err error) {
	address, _, err := a.originAddress()
	if err != nil || !strings.HasPrefix(address, at.Host.URL+"/") {
		return origin, false, err
	}
	if forward.IsServed(a.repoDir()) {
		return origin, false, fault.New(fault.LedgerLocked, "Stop it, and run the command again.", "aergo serve has this ledger open, and its history cannot change meanwhile")
	}
	origin, err = a.locateOnHost("")
	if err != nil {
		return origin, false, err
	}
	return origin, a.hosted(), nil
}

func (v *rejoinView) runInClone(s hostSession) error {
	address, err := v.remoteOr("")
	if err != nil {
		return err
	}
	return v.withOrigin(func(_ crypto.Signer, to repo.Target, o repo.FetchOptions) error {
		return v.run(s, &rejoin.Clone{Repository: v.repo, Remote: to, Options: o, Address: address, Place: s.Path()})
	})
}

func (v *rejoinView) run(s hostSession, clone *rejoin.Clone) error {
	v.host = s
	plan, err := rejoin.Prepare(v.ctx, s.Client, clone, v)
	if err != nil {
		return err
	}
	if plan.NeedsConfirmation() {
		v.Say("%s", plan.Text())
		if err := v.confirm("Was the host restored from a backup, and do you want to follow it?", "aergo rejoin --on "+s.Host.URL+" --yes"); err != nil {
			return err
		}
	}

	v.names = nil // the host's directory may have other ones
	v.report, err = plan.Run(v.ctx)
	return err
}

// Tell prints a line of the progress.
func (v *rejoinView) Tell(kind rejoin.Kind, line string) {
	switch kind {
	case rejoin.Outcome:
		v.Say("%s", line)
	case rejoin.Warning:
		v.Note("%s", line)
	case rejoin.Recovery:
		v.warnOfHost("%s", line)
	}
}

// Fetched prints the result of a fetch.
func (v *rejoinView) Fetched(did repo.Fetched) { v.sayFetched(did) }

// finish prints the report. It adds the settings only now, because no later run names them again.
func (v *rejoinView) finish() error {
	report := &v.report
	err := v.withHost(hostPlace{Host: v.host.Host}, func(s hostSession) error {
		if err := report.AddUndoneSettings(v.ctx, s.Client); err != nil {
			return err
		}
		v.host.Skipped = append(v.host.Skipped, s.Skipped...)
		return nil
	})
	if err != nil {
		return err
	}

	result := rejoinedJSON{
		Directories: append([]*hosting.Loss{}, report.Directories...),
		Resent:      report.Resent,
		Lost:        append([]string{}, report.Lost...),
	}
	if err := v.document(result); err != nil {
		return err
	}
	if err := report.LostError(); err != nil {
		return err
	}
	if err := v.host.SkippedError(); err != nil || report.Denial != nil {
		return err
	}

	switch {
	case report.HasFollowed:
		v.Done("You follow the host again.")
	case report.HasNamedGaps:
		v.Done("The host has everything else that could be compared here. Run aergo rejoin in your other clones too.")
	default:
		v.Done("The host has everything that could be compared here. Run aergo rejoin in your other clones too.")
	}
	v.Say("  Renames and deletions of ledgers, invitations and hooks were not compared. A restored host has those of its backup.")
	return nil
}
