package remote

import (
	"crypto"
	"errors"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/merging"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/client/rejoin"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func RejoinCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "rejoin", Usage: "follow a host that was restored from a backup", Category: "trust",
		Flags: []ucli.Flag{hosts.OnFlag("HOST")}, Action: a.Action(runRejoin),
		RunsLocally: cmdline.Always, Copies: cmdline.Follow,
		Description: `Compares the host with this clone, and with the people and rights that you have seen there.
The host gets back what it can still take. If it has continued without something, aergo rejoin lists
that and asks. Ask the operator first: a host that was not restored must not go back.

If you are an admin, it then signs the lost removals, members and devices again. The clone drops the
blocks that the host has lost, and sends their transactions again, whoever signed them. These run
after the host's newer ones. If they conflict with those or would overwrite their values, or if one
is refused, the rest stays on a new branch for you to merge.

The command fails if something could not be repeated, and names it. That includes your changes of
archiving and of tokens. Run it in each of your clones.`,
	}
}

type rejoinedJSON struct {
	Directories []*hosting.Loss `json:"directories"`
	Resent      int             `json:"resent"`
	Lost        []string        `json:"lost"`
}

// A rejoinView presents one run of aergo rejoin.
type rejoinView struct {
	a      *command.Context
	host   hosts.HostSession
	report rejoin.Report
}

func runRejoin(a *command.Context, c *ucli.Context) error {
	a.Recovery.HasComparedAll, a.Recovery.HasTriedMembership = true, true
	at, err := hosts.LocateOnHost(a, c.String("on"))
	if err != nil {
		return err
	}
	origin, isClone, err := cloneOn(a, at)
	if err != nil {
		return err
	}

	v := &rejoinView{a: a}
	if isClone {
		err = hosts.WithHost(a, origin, v.runInClone)
	} else {
		err = hosts.WithHost(a, at, func(s hosts.HostSession) error { return v.run(s, nil) })
	}
	if err != nil {
		return err
	}
	if !isClone || v.report.Denial != nil {
		return errors.Join(v.report.Denial, v.finish())
	}

	if err := hosts.ResendApprovals(a); err != nil {
		return err
	}
	reviews, err := merging.Reviews(a)
	if err != nil {
		return err
	}
	if err := reviews.CatchUp(); err != nil { // a branch may have got blocks while the host was down
		return err
	}
	return v.finish()
}

// cloneOn returns the place of the current folder's ledger, if that is a clone of a ledger whose blocks a host makes.
func cloneOn(a *command.Context, at places.HostPlace) (origin places.HostPlace, isClone bool, err error) {
	address, _, err := hosts.OriginAddress(a)
	if err != nil || !strings.HasPrefix(address, at.Host.URL+"/") {
		return origin, false, err
	}
	if forward.IsServed(a.RepoDir()) {
		return origin, false, fault.New(fault.LedgerLocked, "Stop it, and run the command again.", "aergo serve has this ledger open, and its history cannot change meanwhile")
	}
	origin, err = hosts.LocateOnHost(a, "")
	if err != nil {
		return origin, false, err
	}
	return origin, places.Hosted(a), nil
}

func (v *rejoinView) runInClone(s hosts.HostSession) error {
	address, err := places.RemoteOr(v.a, "")
	if err != nil {
		return err
	}
	return hosts.WithOrigin(v.a, func(_ crypto.Signer, to repo.Target, o repo.FetchOptions) error {
		return v.run(s, &rejoin.Clone{Repository: v.a.Repo, Remote: to, Options: o, Address: address, Place: s.Path()})
	})
}

func (v *rejoinView) run(s hosts.HostSession, clone *rejoin.Clone) error {
	v.host = s
	plan, err := rejoin.Prepare(v.a.Ctx, s.Client, clone, v)
	if err != nil {
		return err
	}
	if plan.NeedsConfirmation() {
		v.a.Say("%s", plan.Text())
		if err := v.a.Confirm("Was the host restored from a backup, and do you want to follow it?", "aergo rejoin --on "+s.Host.URL+" --yes"); err != nil {
			return err
		}
	}

	v.a.Names = nil // the host's directory may have other ones
	v.report, err = plan.Run(v.a.Ctx)
	return err
}

// Tell prints a line of the progress.
func (v *rejoinView) Tell(kind rejoin.Kind, line string) {
	switch kind {
	case rejoin.Outcome:
		v.a.Say("%s", line)
	case rejoin.Warning:
		v.a.Warn("%s", line)
	case rejoin.Recovery:
		hosts.WarnOfHost(v.a, "%s", line)
	}
}

// Fetched prints the result of a fetch.
func (v *rejoinView) Fetched(did repo.Fetched) { sayFetched(v.a, did) }

// finish prints the report. It adds the settings only now, because no later run names them again.
func (v *rejoinView) finish() error {
	report := &v.report
	err := hosts.WithHost(v.a, places.HostPlace{Host: v.host.Host}, func(s hosts.HostSession) error {
		if err := report.AddUndoneSettings(v.a.Ctx, s.Client); err != nil {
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
	if err := v.a.Document(result); err != nil {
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
		v.a.Done("You follow the host again.")
	case report.HasNamedGaps:
		v.a.Done("The host has everything else that could be compared here. Run aergo rejoin in your other clones too.")
	default:
		v.a.Done("The host has everything that could be compared here. Run aergo rejoin in your other clones too.")
	}
	v.a.SayNote("  Renames and deletions of ledgers, invitations and hooks were not compared. A restored host has those of its backup.")
	return nil
}

// Who returns the name by which the user knows an account.
func (v *rejoinView) Who(account objectstore.Account) string { return v.a.Who(account) }
