package repo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A restatedSeries stores the blocks of a restated merge one after another. The head of the branch stays where it is until the caller moves it.
type restatedSeries struct {
	signer
	merge runningMerge
	head  objectstore.Hash // of the branch
	at    time.Time        // of all blocks
}

// store stores the blocks of a script on res.Target, and returns the last one.
func (s restatedSeries) store(ctx context.Context, script merge.Script, res *MergeResult) (last objectstore.Hash, err error) {
	last, steps := res.Target, script.Steps
	for len(steps) > 0 {
		// A restated edit must be in effect before the next transaction runs.
		end := slices.IndexFunc(steps, func(step merge.ScriptStep) bool { return len(step.Requests) > 0 })
		if end < 0 {
			end = len(steps) - 1
		}
		requests := slices.Clone(steps[end].Requests)
		for end++; end < len(steps) && steps[end].IsExcluded(); end++ {
			requests = append(requests, steps[end].Requests...)
		}

		for picks := s.merge.recordable(steps[:end]); len(picks) > 0; res.Blocks++ {
			var done int
			if last, done, err = s.storePicks(ctx, last, picks, res); err != nil {
				return last, err
			}
			picks = picks[done:]
		}
		for ; len(requests) > 0; res.Blocks++ {
			var done int
			if last, done, err = s.storeRestated(ctx, last, requests); err != nil {
				return last, err
			}
			requests = requests[done:]
		}
		steps = steps[end:]
	}
	return last, nil
}

// begin starts the block that follows parent.
func (s restatedSeries) begin(kind commit.Kind, parent objectstore.Hash) (*draft, error) {
	spec := s.spec(kind)
	spec.Time, spec.Onto = s.at, parent
	if s.merge.restarts { // it is the old head that must have the published blocks
		old, err := s.r.ledger.History().Read(s.head)
		if err != nil {
			return nil, err
		}
		spec.Authorize = func(state dd.State, _ branch.Block) error { return s.authorize(state, old, kind) }
	}
	d, err := s.r.beginSpec(s.signer, spec)
	if err != nil {
		return nil, err
	}
	if d.Head() != s.head {
		d.Abort()
		return nil, changedMeanwhile(s.signer)
	}
	return d, nil
}

// storePicks stores a picked block with as many steps as fit, and returns their number.
func (s restatedSeries) storePicks(ctx context.Context, parent objectstore.Hash, steps []merge.ScriptStep, res *MergeResult) (block objectstore.Hash, done int, err error) {
	d, err := s.begin(commit.Pick, parent)
	if err != nil {
		return block, 0, err
	}
	defer d.Abort()
	directory, err := s.r.ledger.DD().At(d.Directory())
	if err != nil {
		return block, 0, err
	}

	picks := slicesx.Map(steps, func(step merge.ScriptStep) merge.Pick { return step.Pick })
	outcomes, err := merge.Picks(ctx, s.r.ledger.PastFor(directory, parent), d.Session(), s.record.ID, picks)
	if isFull := errors.Is(err, sqlcontract.ErrFull) && len(outcomes) > 0; err != nil && !isFull {
		return block, 0, err
	}
	record := branch.MergeRecord{Version: 1, Kind: branch.Picked}
	for i, o := range outcomes {
		if included := o.Code != branch.Excluded; included != steps[i].Included {
			return block, 0, unplannedError(d.summary(o.Transaction, o.Receipt))
		}
		record.Verdicts = append(record.Verdicts, o.Verdict)
	}

	if err := merge.RecordChoices(&record, steps[:len(outcomes)]); err != nil {
		return block, 0, err
	}
	if err := merge.RecordAdoptions(&record, steps[:len(outcomes)]); err != nil {
		return block, 0, err
	}
	if err := d.acceptProposals(&record, res, false); err != nil {
		return block, 0, err
	}
	stored, err := d.hold(ctx, &record)
	return stored.ID, len(outcomes), err
}

// storeRestated signs as many requests as fit an ordinary block, stores that, and returns their number.
func (s restatedSeries) storeRestated(ctx context.Context, parent objectstore.Hash, requests []sqlcontract.Request) (block objectstore.Hash, done int, err error) {
	d, err := s.begin(commit.Ordinary, parent)
	if err != nil {
		return block, 0, err
	}
	defer d.Abort()

	for _, q := range requests {
		err := d.runRestated(q)
		if errors.Is(err, sqlcontract.ErrFull) && done > 0 {
			break
		}
		if err != nil {
			return block, 0, err
		}
		if done++; q.Kind == sqlcontract.KindDeploy { // the next one is completed for the new version
			break
		}
	}
	stored, err := d.hold(ctx, nil)
	return stored.ID, done, err
}

// runRestated signs and runs a restated edit.
func (d *draft) runRestated(q sqlcontract.Request) error {
	t, err := d.sign(q)
	if err != nil {
		return err
	}
	receipt, err := d.runSigned(t)
	if err == nil && receipt.Status != sqlcontract.StatusOK {
		return unplannedError(d.summary(t, receipt))
	}
	return err
}

// unplannedError is the error for a transaction that gets another verdict than in the plan, as when a fee or a right has changed since.
func unplannedError(call ledger.CallSummary) error {
	outcome := "succeeds"
	if call.Code != "" {
		outcome = fmt.Sprintf("fails: %s [%s]", call.Reason, call.Code)
	}
	return fault.New(fault.ReplayDiffers, "Run the command again.", "nothing was merged: unlike in the plan, %s %s", call.Text, outcome)
}
