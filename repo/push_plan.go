package repo

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Waiting work was made on an earlier head of its branch, so a push is a merge. This file gives it the plan of a merge: the source is the
// provisional blocks of the work on the head that its author saw, and the target is the present head. Where that plan restates edits, they
// replace the waiting ones. Its conflicts stay open like those of a merge.
//
// If the author has fetched between two steps, the work is planned in stages: the older steps onto the head that the next step has seen, and
// then all of them onward from there. push_stages.go joins the stages where it can.

// A draftedWork is one stage of a plan: the waiting work of a branch up to the last step that was made on one head.
type draftedWork struct {
	base  objectstore.Hash // that head
	onto  objectstore.Hash // the head on which the next step was made, or else the present one
	steps []request.Step
	later []sqlcontract.Transaction // of the steps that follow

	// landedLater has older work that has reached a block only after onto. The author saw it on top of onto, so the plan does too.
	landedLater []waiting.DatedStep
}

// planPush plans the push of the signer's waiting work on its branch. Unless o.DryRun is set, it replaces the edits that must be restated.
// The result has the findings about all of the work, or the first conflicts. Their Source is the base of their stage.
func (r *Repository) planPush(ctx context.Context, by signer, o runningMerge) (total MergeResult, err error) {
	if total.Target, err = branch.Head(r.ledger.Store(), by.record.ID); err != nil {
		return total, err
	}
	total.Kind = branch.Automatic.String()
	if by.preview && !o.DryRun {
		return total, errors.New("only the author of waiting work can replace it")
	}
	by.account = by.choosers[0]

	endStep, err := r.locks.Pause(ctx, by.record.ID) // a new write must not build on rows that this plan renumbers
	if err != nil {
		return total, err
	}
	defer endStep()

	if err := r.checkNeedsNoLostChange(ctx, by, total.Target); err != nil {
		return total, err
	}
	open, _, _, err := r.ledger.Opened(by.record.ID)
	if err != nil {
		return total, err
	}

	for done := 0; ; {
		work, found, err := r.nextStage(ctx, by, total.Target, done)
		if err != nil {
			return total, err
		}
		work.landedLater, err = r.olderWorkLandedLater(ctx, by.record, work, total.Target)
		if err != nil {
			return total, err
		}
		stage := o
		if work.base != open.Source { // the choices were made for another stage
			stage.resolved = resolutions{}
		}

		stuck, err := r.findStuckCommit(ctx, by.record, work, total.Verdicts)
		if err != nil {
			return total, err
		}
		if choice, isChosen := stuck.choiceAmong(stage.resolved.units); isChosen && !o.DryRun {
			if err := r.settleStuckCommit(by, work.base, stuck, choice); err != nil {
				return total, err
			}
			done, total.restates = min(done, stuck.position), true
			continue
		}

		var res MergeResult
		var script merge.Script
		switch {
		case stuck != nil:
			res, err = r.stopAtStuckCommit(by.record, work.base, stuck)
		case found:
			res, script, err = r.planAccepted(ctx, by, work, stage)
		default:
			return total, nil
		}
		if err != nil || len(res.Conflicts) > 0 {
			res.Source, res.Target = work.base, total.Target
			work.noteEarlierStage(res)
			if total.restates { // a choice also replaces the work of the earlier stages
				res.forgetIndependence()
			}
			return res, err
		}
		total.addStage(res)

		done = len(work.steps)
		if res.restates && !o.DryRun {
			if done, err = r.replaceWork(ctx, by, work, script, stage.resolved.cells); err != nil {
				return total, err
			}
		}
	}
}

// noteEarlierStage says in the conflicts about units that no correction of the target can end them, if the stage is onto an earlier block.
func (w draftedWork) noteEarlierStage(res MergeResult) {
	for i, c := range res.Conflicts {
		if len(c.Unit) > 0 && w.onto != res.Target {
			res.Conflicts[i].Text += "\nThat holds at block " + w.onto.Short() + ", on which this clone has made later changes. " +
				"So a correction of the branch does not help. If it cannot be accepted, leave it out, and make it again."
		}
	}
}

// planAccepted is planWholeUnits, but a step that fails although somebody has accepted it is a conflict again. A merge would exclude it
// for good, while a waiting step stays and would be asked about in each push.
func (r *Repository) planAccepted(ctx context.Context, by signer, work draftedWork, o runningMerge) (MergeResult, merge.Script, error) {
	res, script, err := r.planWholeUnits(ctx, by, work, o)
	if err != nil || len(res.Conflicts) > 0 {
		return res, script, err
	}
	isFailing := work.failingIn(script)
	isFutile := func(c merge.UnitChoice) bool { return c.Accept && isFailing[c.Transaction] }
	first := slices.IndexFunc(o.resolved.units, isFutile)
	if first < 0 {
		return res, script, nil
	}

	refused := o.resolved.units[first].Transaction
	o.resolved.units = slices.DeleteFunc(slices.Clone(o.resolved.units), isFutile)
	res, script, err = r.planWholeUnits(ctx, by, work, o)
	res.unacceptable = refused
	return res, script, err
}

// failingIn returns the transactions of the steps that a script excludes without a choice, in whole or in part.
func (w draftedWork) failingIn(script merge.Script) map[objectstore.Hash]bool {
	isDecided := waiting.DecidedBy(script)
	isFailing := map[objectstore.Hash]bool{}
	for _, step := range w.steps {
		fails := slices.ContainsFunc(step.Transactions, func(t sqlcontract.Transaction) bool { return !isDecided[t.ID()] })
		for _, t := range step.Transactions {
			isFailing[t.ID()] = fails
		}
	}
	return isFailing
}

// planWholeUnits is planStage, but its script never replaces a part of a unit. If a member fails, the whole unit stays as it is.
func (r *Repository) planWholeUnits(ctx context.Context, by signer, work draftedWork, o runningMerge) (MergeResult, merge.Script, error) {
	for {
		res, script, err := r.planStage(ctx, by, work, o)
		replacesWork := res.restates && len(res.Conflicts) == 0
		if err != nil || !replacesWork {
			return res, script, err
		}

		rest := work.withoutSplitUnits(script)
		if len(rest.steps) == len(work.steps) {
			return res, script, nil
		}
		work = rest
	}
}

// planStage is planDraftedWork, but restates all edits for a producer that would return them otherwise, see returnsCollisions.
func (r *Repository) planStage(ctx context.Context, by signer, work draftedWork, o runningMerge) (MergeResult, merge.Script, error) {
	mayBeReturned, err := returnsCollisions(r.ledger, by.record.ID)
	if err != nil {
		return MergeResult{}, merge.Script{}, err
	}

	res, script, err := r.planDraftedWork(ctx, by, work, o)
	if mayBeReturned && slices.ContainsFunc(script.Steps, merge.ScriptStep.MayBeEdit) {
		res.restates = true
	}
	return res, script, err
}

// addStage adds the result of the next stage to that of a push. Of two verdicts about one transaction it keeps the later one, unless the
// earlier one reports a loss.
func (m *MergeResult) addStage(next MergeResult) {
	earlier := m.Verdicts
	m.addPart(next)
	m.restates = m.restates || next.restates

	positions := map[objectstore.Hash]int{}
	verdicts := slices.Clone(earlier)
	for i, v := range verdicts {
		positions[v.Transaction] = i
	}
	for _, v := range next.Verdicts {
		i, isKnown := positions[v.Transaction]
		if !isKnown {
			verdicts = append(verdicts, v)
			continue
		}
		hasOtherEffect := verdicts[i].Different || verdicts[i].NoEffect
		if !hasOtherEffect || !v.Included {
			verdicts[i] = v
		}
	}

	m.Verdicts, m.Included, m.Excluded = nil, 0, 0
	for _, v := range verdicts {
		m.Add(v)
	}
}

// nextDraftedWork returns the signer's waiting work up to the next steps, from the index from on, that were made before the head.
// If there are none, it returns all of the work on the head.
func (r *Repository) nextDraftedWork(by signer, head objectstore.Hash, from int) (work draftedWork, found bool, err error) {
	steps, err := r.unsentSteps(by)
	if err != nil {
		return work, false, err
	}
	bases, err := waiting.BasesOf(r.ledger, steps, by.record.ID, head)
	if err != nil {
		return work, false, err
	}

	first := from
	for first < len(steps) && bases[first] == head {
		first++
	}
	if first >= len(steps) {
		return draftedWork{base: head, onto: head, steps: steps}, false, nil
	}
	end := first + 1
	for end < len(steps) && bases[end] == bases[first] {
		end++
	}

	work = draftedWork{base: bases[first], onto: head, steps: steps[:end]}
	if end < len(steps) {
		work.onto = bases[end]
	}
	for _, step := range steps[end:] {
		work.later = append(work.later, step.Transactions...)
	}
	return work, true, nil
}

// unsentSteps returns the waiting steps that the signer has made here, and that no server has. It leaves out the first ones if their authors
// await the producer's answer, which needs no plan.
func (r *Repository) unsentSteps(by signer) ([]request.Step, error) {
	steps, err := request.WaitingSteps(r.ledger, by.record.ID)
	if err != nil {
		return nil, err
	}
	var unsent []request.Step
	for _, step := range steps {
		h, err := sqlcontract.DecodeHeader(step.Transactions[0].Data)
		if err != nil {
			return nil, err
		}
		isOnlyHere, err := r.isOnlyHere(by.record.ID, step.ID)
		if err != nil {
			return nil, err
		}
		isOwn, err := r.ledger.SignsFor(by.account, h.Account)
		if err != nil {
			return nil, err
		}
		goesAtOnce := len(unsent) == 0 && r.outbox.isAwaited(step.ID)
		if isOwn && isOnlyHere && !goesAtOnce {
			unsent = append(unsent, step)
		}
	}
	return unsent, nil
}

// isOnlyHere reports whether a stored request was made in this replica, and no server has it. A validator that runs here is such a server.
func (r *Repository) isOnlyHere(on branch.ID, id objectstore.Hash) (bool, error) {
	if validates, err := r.validates(on); err != nil || validates {
		return false, err
	}
	isSent, err := request.Sent(r.ledger, id)
	if err != nil || isSent {
		return false, err
	}
	isRelayed, err := request.Relayed(r.ledger, id)
	return !isRelayed, err
}

// planDraftedWork plans the merge of work into work.onto. If the result restates, the work must be replaced by the script.
func (r *Repository) planDraftedWork(ctx context.Context, by signer, work draftedWork, o runningMerge) (MergeResult, merge.Script, error) {
	blocks := r.newProvisionalBlocks()
	defer blocks.release()
	steps, err := r.withOvertakers(ctx, by.record, work)
	if err != nil {
		return MergeResult{}, merge.Script{}, err
	}
	source, err := blocks.run(ctx, by.record, work.base, steps)
	if err != nil || source.ID == work.base {
		return MergeResult{}, merge.Script{}, err
	}
	target, err := blocks.run(ctx, by.record, work.onto, waiting.StepsOf(work.landedLater))
	if err != nil {
		return MergeResult{}, merge.Script{}, err
	}

	view := blocks.r
	ask := view.provisionalSigner(by.record)
	ask.choosers = []objectstore.Account{by.account}
	first := MergeResult{Merged: ledger.Merged{Kind: branch.Automatic.String(), Source: source.ID, Bases: []objectstore.Hash{work.base}}}
	o.DryRun, o.pushes = true, true
	o.onto, o.laterWork = target.ID, work.later

	res, replay, err := view.planReplay(ctx, ask, first, o)
	if err == nil {
		mergesSchema, err := mergesPlainSchema(view.ledger, target.State, replay)
		if err != nil {
			return res, replay, err
		}
		if mergesSchema {
			return view.planRestating(ctx, ask, res, nil, r.ledger.Now(), o)
		}
		res.restates, err = view.needsSigningAgain(ctx, by.record, target.ID, replay)
		return res, replay, err
	}

	other, isDetour := detourOf(err)
	if !isDetour {
		return res, merge.Script{}, err
	}
	if len(other.Ways) == 0 {
		return res, merge.Script{}, view.stopError(other, ask, source.ID, nil, o)
	}
	return view.planRestating(ctx, ask, res, nil, r.ledger.Now(), o)
}

// mergesPlainSchema reports whether a replay onto a state has merged two changes of a plain database's schema. Only a merge block does that,
// so the commits of a push must be restated.
func mergesPlainSchema(l *ledger.Ledger, state objectstore.Hash, replay merge.Script) (bool, error) {
	isChecked := map[string]bool{} // the later changes of a database build on its first one
	for _, step := range replay.Steps {
		name := step.Transaction.Header().Contract
		seen, changesSchema := step.Transaction.Arguments()[sqlcontract.BaseArg].(string)
		if !step.Included || !changesSchema || isChecked[name] {
			continue
		}
		isChecked[name] = true

		present, err := l.Engine().Plain(state, name)
		if err != nil {
			return false, err
		}
		if seen != cmp.Or(present.Source, plaindb.Empty) {
			return true, nil
		}
	}
	return false, nil
}

// planReplay replays a provisional source in a session that makes no block. Its error is a *detour if the replay must not be pushed.
func (r *Repository) planReplay(ctx context.Context, by signer, res MergeResult, o runningMerge) (_ MergeResult, none merge.Script, err error) {
	d, err := r.beginMerge(by, r.ledger.Now(), res.Source, o)
	if err != nil {
		return res, none, err
	}
	defer d.Abort()
	d.Session().LiftLimits()
	res.Target, res.head = d.Parent().ID, d.Head()

	past, planner, err := d.plannedPast(res.Source, o)
	if err != nil {
		return res, none, err
	}
	candidates, err := merge.Candidates(r.ledger.History(), res.Source, res.Target)
	if err != nil {
		return res, none, err
	}
	outcomes, err := merge.Automatic(ctx, past, d.Session(), r.ledger.Verifier(), candidates, merge.Options{Compare: true})
	if err != nil {
		return res, none, err
	}
	layouts, err := d.addVerdicts(outcomes, &res)
	if err != nil {
		return res, none, err
	}

	decision, err := planner.Decide(d.Session(), res.Source, outcomes)
	if err != nil {
		return res, none, err
	}
	if !decision.Replays() {
		return res, none, d.detour(decision, &res)
	}
	ledger.Compared(res.Verdicts, outcomes)
	if res.Overwritten, err = r.ledger.Overwritten(res.Bases, layouts, outcomes); err != nil {
		return res, none, err
	}
	return res, scriptOf(outcomes), nil
}

// scriptOf returns the script that repeats a replay.
func scriptOf(outcomes []merge.Outcome) merge.Script {
	steps := slicesx.Map(outcomes, func(o merge.Outcome) merge.ScriptStep {
		return merge.ScriptStep{Pick: merge.Pick{Transaction: o.Transaction, Block: o.Block}, Included: o.Code != branch.Excluded}
	})
	return merge.Script{Steps: steps, Outcomes: outcomes}
}

// pushConflictsError is the error of a push whose plan has conflicts.
func pushConflictsError(res MergeResult, name branch.Name) error {
	next := fault.Advise(fault.ResolveConflicts, "To see the rows and the ways out: aergo conflicts --into %s. Then push again. "+
		"To decide later: aergo merge --abort --into %s", name, name)
	return fault.Advised(fault.ReplayDiffers, next,
		"your changes of %s stay in this clone, because work would be lost: the push has %s", name, openConflicts(res.Conflicts))
}
