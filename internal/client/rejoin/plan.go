package rejoin

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// A Plan says what a host has lost and cannot take back.
type Plan struct {
	Directories []*hosting.Loss
	CloneIsLost bool // the host contradicts the clone

	run     *rejoining
	earlier []lossNote // of earlier runs
}

// Prepare compares a host with the directories that a member has seen, and with a clone, which may be nil. It drops no block.
func Prepare(ctx context.Context, host *hosting.Client, clone *Clone, progress Progress) (*Plan, error) {
	j := &rejoining{ctx: ctx, host: host, clone: clone, progress: progress}
	p := &Plan{run: j}
	if clone != nil {
		j.repo = clone.Repository
		if err := p.compareClone(); err != nil {
			return nil, err
		}
	}
	if err := p.compareDirectories(); err != nil {
		return nil, err
	}
	return p, nil
}

// compareClone fetches, which gives the host back what it can take, and notes whether the host has another history.
func (p *Plan) compareClone() (err error) {
	j := p.run
	if p.earlier, err = lossNotes(j.repo.Ledger()); err != nil {
		return err
	}
	did, err := j.fetchOrigin(false)
	if fault.IsNoSuchLedger(err) && GiveBackMembership(j.ctx, j.host, j.clone.Place, j.repo.Ledger()) {
		j.tellRecovered()
		did, err = j.fetchOrigin(false)
	}
	if did.HostWentBack {
		p.CloneIsLost = true
		return nil
	}

	j.progress.Fetched(did)
	failure := cmp.Or(err, did.Err())
	if fault.IsNoSuchLedger(failure) {
		j.result.Denial = failure
		return nil
	}
	return failure
}

func (p *Plan) compareDirectories() error {
	j := p.run
	clones := map[string][]byte{}
	if p.CloneIsLost {
		file, err := j.repo.Ledger().ExportDirectory(j.account)
		if err != nil {
			return err
		}
		clones[j.clone.Place] = file
	}
	losses, absent, err := j.host.Losses(j.ctx, clones)
	if err != nil {
		return err
	}
	p.Directories = losses
	j.noteAbsent(absent)
	return nil
}

// noteAbsent says how to get back the ledgers that the host does not show under their known names.
func (j *rejoining) noteAbsent(absent []hosting.AbsentLedger) {
	var missing []string
	for _, l := range absent {
		j.result.HasNamedGaps = true
		if l.ShownAs == "" {
			missing = append(missing, human.Clean(l.Name))
			continue
		}
		j.warn("The host has %s under the name %s. To repeat the rename, an admin runs: aergo db rename %[2]s %[1]s",
			human.Clean(l.Name), human.Clean(l.ShownAs))
	}
	if len(missing) > 0 {
		j.warn("The host does not show you %s. To bring back a ledger, its owner runs in a clone: aergo publish origin", strings.Join(missing, ", "))
		j.warn("  %s", olderMemberAdvice)
	}
}

// NeedsConfirmation reports whether Run gives up a history that the host has signed.
func (p *Plan) NeedsConfirmation() bool { return len(p.Directories) > 0 || p.CloneIsLost }

// Text describes the plan for the person who confirms it.
func (p *Plan) Text() string {
	var lines []string
	for _, loss := range p.Directories {
		lines = append(lines, describeLoss(loss)...)
	}
	if p.CloneIsLost {
		lines = append(lines, "The host has continued "+p.run.clone.Place+" without blocks or heads that it had signed, and that this clone has.")
	}
	return strings.Join(lines, "\n")
}

func describeLoss(loss *hosting.Loss) (lines []string) {
	addList := func(heading string, changes []string) {
		if len(changes) > 0 {
			lines = append(lines, heading)
		}
		for _, change := range changes {
			lines = append(lines, "  "+human.Clean(change))
		}
	}

	name := human.Clean(loss.Name())
	if loss.IsUnknown {
		lines = append(lines, "The host lacks changes of "+name+", of which you have no copy. Check its people afterwards: aergo team")
	}
	addList("These lost changes of "+name+" will be signed again:", loss.Repeatable)
	addList("These lost changes of "+name+" must be repeated in a clone:", loss.Manual)
	addList("Only an admin can repeat these lost changes of "+name+", so tell one:", loss.NeedsAdmin)
	if len(lines) == 0 {
		return []string{"The host has another history of " + name + " than you have seen, but no change of rights needs to be repeated."}
	}
	return lines
}

// Run carries out the plan. Call it once, also if the plan needs no confirmation, because it reports what earlier runs have left.
func (p *Plan) Run(ctx context.Context) (Report, error) {
	p.run.ctx = ctx
	err := p.follow()
	return p.run.result, err
}

// follow repeats the changes of rights before the clone forgets them, and before their holders' transactions are sent again.
func (p *Plan) follow() error {
	j := p.run
	j.result.Directories = p.Directories
	for _, loss := range p.Directories {
		if err := j.repeat(loss); err != nil {
			return err
		}
	}
	if p.CloneIsLost {
		if err := j.followInClone(); err != nil {
			return err
		}
	}
	j.result.HasFollowed = p.NeedsConfirmation()
	j.tellRecovered()
	if j.clone == nil || j.result.Denial != nil {
		return nil
	}

	if err := j.reportEarlierLosses(p.earlier); err != nil {
		return err
	}
	return j.restoreSources()
}

func (j *rejoining) repeat(loss *hosting.Loss) error {
	failed, err := j.host.Rejoin(j.ctx, loss)
	for _, text := range slices.Concat(failed, loss.Manual) {
		j.result.Lost = append(j.result.Lost, loss.Name()+": "+text)
	}
	return err
}
