package cli

import (
	"crypto"
	"errors"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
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

// A rejoining is one run of aergo rejoin.
type rejoining struct {
	*app
	host         hostSession
	cloneIsLost  bool     // the host contradicts the clone of the current folder
	hasNamedGaps bool     // a note has named something that the user has seen, and that the host lacks
	waysOut      []string // the advice for changes that are not restored
	result       rejoinedJSON
}

func runRejoin(a *app, c *ucli.Context) error {
	a.recovery.hasComparedAll = true
	at, err := a.locateOnHost(c.String("on"))
	if err != nil {
		return err
	}
	origin, isClone, err := a.cloneOn(at)
	if err != nil {
		return err
	}

	j := &rejoining{app: a, result: rejoinedJSON{Lost: []string{}}}
	var denial error
	if isClone {
		at = origin
		j.cloneIsLost, denial = a.compareClone()
	}
	if denial != nil && !a.isDeniedByHost(denial) {
		return denial
	}
	var earlier []lossNote
	if isClone {
		if earlier, err = lossNotes(a.repo.Ledger()); err != nil {
			return err
		}
	}
	err = a.withHost(at, func(s hostSession) error {
		j.host = s
		return j.run()
	})
	if err != nil {
		return err
	}
	if !isClone || denial != nil {
		return errors.Join(denial, j.finish(denial == nil))
	}

	if err := j.reportEarlierLosses(earlier); err != nil {
		return err
	}
	if err := j.restoreSources(); err != nil {
		return err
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
	return j.finish(true)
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

// compareClone fetches, which gives the host back what it can take, and reports whether the host has another history.
func (a *app) compareClone() (isLost bool, err error) {
	did, err := a.fetchOrigin(false)
	if a.isDeniedByHost(err) && a.giveBackMembership() {
		did, err = a.fetchOrigin(false)
	}
	if did.HostWentBack {
		return true, nil
	}
	a.sayFetched(did)
	if err != nil {
		return false, err
	}
	return false, did.Err()
}

func (a *app) fetchOrigin(followsHost bool) (did repo.Fetched, err error) {
	err = a.withOrigin(func(_ crypto.Signer, from repo.Target, o repo.FetchOptions) (err error) {
		o.GiveBack, o.FollowHost = !followsHost, followsHost
		did, err = a.repo.Fetch(a.ctx, from, o)
		return err
	})
	return did, err
}

// run repeats the changes of rights before the clone forgets them, and before their holders' transactions are sent again.
func (j *rejoining) run() error {
	losses, err := j.findLosses()
	if err != nil {
		return err
	}
	j.result.Directories = append([]*hosting.Loss{}, losses...)
	if len(losses) == 0 && !j.cloneIsLost {
		return nil
	}

	for _, loss := range losses {
		j.sayLoss(loss)
	}
	if j.cloneIsLost {
		j.Say("The host has continued %s without blocks or heads that it had signed, and that this clone has.", j.host.Path())
	}
	if err := j.confirm("Was the host restored from a backup, and do you want to follow it?", "aergo rejoin --on "+j.host.Host.URL+" --yes"); err != nil {
		return err
	}

	for _, loss := range losses {
		if err := j.repeat(loss); err != nil {
			return err
		}
	}
	if !j.cloneIsLost {
		return nil
	}
	return j.followInClone()
}

func (j *rejoining) findLosses() ([]*hosting.Loss, error) {
	clones := map[string][]byte{}
	if j.cloneIsLost {
		file, err := j.repo.Ledger().ExportDirectory(j.account())
		if err != nil {
			return nil, err
		}
		clones[j.host.Path()] = file
	}
	losses, absent, err := j.host.Losses(j.ctx, clones)
	j.noteAbsent(absent)
	return losses, err
}

// noteAbsent says how to get back the ledgers that the host does not show under their known names.
func (j *rejoining) noteAbsent(absent []hosting.AbsentLedger) {
	var missing []string
	for _, l := range absent {
		j.hasNamedGaps = true
		if l.ShownAs == "" {
			missing = append(missing, human.Clean(l.Name))
			continue
		}
		j.Note("The host has %s under the name %s. To repeat the rename, an admin runs: aergo db rename %[2]s %[1]s",
			human.Clean(l.Name), human.Clean(l.ShownAs))
	}
	if len(missing) > 0 {
		j.Note("The host does not show you %s. To bring back a ledger, its owner runs in a clone: aergo publish origin", strings.Join(missing, ", "))
		j.Note("  %s", olderMemberAdvice)
	}
}

// reportSettings names each setting of the user that the host no longer has. It does so once, because the other value may be intended.
func (j *rejoining) reportSettings(s hostSession) error {
	undone, err := s.UndoneSettings(j.ctx)
	if err != nil {
		return err
	}
	j.host.Skipped = append(j.host.Skipped, s.Skipped...)
	for _, setting := range undone {
		j.result.Lost = append(j.result.Lost, setting.UndoneText())
		s.ForgetSetting(setting)
	}
	return nil
}

func (j *rejoining) sayLoss(loss *hosting.Loss) {
	name := human.Clean(loss.Name())
	if loss.IsUnknown {
		j.Say("The host lacks changes of %s, of which you have no copy. Check its people afterwards: aergo team", name)
	}
	j.sayList("These lost changes of "+name+" will be signed again:", loss.Repeatable)
	j.sayList("These lost changes of "+name+" must be repeated in a clone:", loss.Manual)
	j.sayList("Only an admin can repeat these lost changes of "+name+", so tell one:", loss.NeedsAdmin)
	if !loss.IsUnknown && len(loss.Repeatable)+len(loss.Manual)+len(loss.NeedsAdmin) == 0 {
		j.Say("The host has another history of %s than you have seen, but no change of rights needs to be repeated.", name)
	}
}

func (j *rejoining) sayList(heading string, lines []string) {
	if len(lines) > 0 {
		j.Say("%s", heading)
	}
	for _, line := range lines {
		j.Say("  %s", human.Clean(line))
	}
}

func (j *rejoining) repeat(loss *hosting.Loss) error {
	failed, err := j.host.Rejoin(j.ctx, loss)
	for _, text := range slices.Concat(failed, loss.Manual) {
		j.result.Lost = append(j.result.Lost, loss.Name()+": "+text)
	}
	return err
}

// finish prints the result. isComplete is false if the host has denied access to the clone's ledger.
func (j *rejoining) finish(isComplete bool) error {
	at := hostPlace{Host: j.host.Host}
	if err := j.withHost(at, j.reportSettings); err != nil {
		return err
	}
	if err := j.document(j.result); err != nil {
		return err
	}
	if len(j.result.Lost) > 0 {
		next := "Make these changes again if they are still needed."
		if len(j.waysOut) > 0 {
			next = strings.Join(j.waysOut, "\n") + "\nMake any other change again if it is still needed."
		}
		return fault.New(fault.StateConflict, next,
			"you follow the host again, but not everything is restored:\n  %s", strings.Join(j.result.Lost, "\n  "))
	}
	if err := j.host.SkippedError(); err != nil || !isComplete {
		return err
	}

	switch {
	case len(j.result.Directories) > 0 || j.cloneIsLost:
		j.Done("You follow the host again.")
	case j.hasNamedGaps:
		j.Done("The host has everything else that could be compared here. Run aergo rejoin in your other clones too.")
	default:
		j.Done("The host has everything that could be compared here. Run aergo rejoin in your other clones too.")
	}
	j.Say("  Renames and deletions of ledgers, invitations and hooks were not compared. A restored host has those of its backup.")
	return nil
}
