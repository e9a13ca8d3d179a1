package repo

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A fetch can make waiting work fail in the clone, until a push restates it. If that work changes a contract, the steps that were made
// meanwhile are signed for the version before it. No stage would plan them for the new version, because no block has that yet.

// withOutdatedSteps extends a replacement to the later steps that it would make outdated. If they need a decision, they stay as they are,
// and get their plan when the replacement has arrived.
func (r *Repository) withOutdatedSteps(
	ctx context.Context, by signer, first replacement, later []request.Step, choices []merge.Choice,
) (replacement, error) {
	deploys := slices.ContainsFunc(first.script.Steps, func(s merge.ScriptStep) bool { return s.Transaction.Header().Kind == sqlcontract.KindDeploy })
	if !deploys || len(later) == 0 {
		return first, nil
	}
	steps, err := firstStepsOn(r.ledger, by.record.ID, first.work.onto, later)
	if err != nil {
		return first, err
	}
	replay, isNeeded, err := r.replayAfter(ctx, by, first, steps)
	if err != nil || !isNeeded {
		return first, err
	}

	both := replacement{work: first.work}
	both.work.steps = slices.Concat(first.work.steps, steps)
	both.script.Steps = slices.Concat(first.script.Steps, replay.Steps)
	both.script.Outcomes = slices.Concat(first.script.Outcomes[:len(first.script.Steps)], replay.Outcomes)
	both.lists, err = r.signScript(ctx, by, both.work, both.script)
	if err != nil || len(both.lists) != len(first.lists)+len(steps) {
		return first, err
	}

	upcoming := slices.Concat(waiting.UnitsOf(both.lists), later[len(steps):])
	for i, step := range steps { // undoingSteps compares by these ids
		upcoming[len(first.lists)+i].ID = step.ID
	}
	undoing, err := r.undoingSteps(ctx, by.record, first.work, later, upcoming, choices)
	if err != nil || len(undoing) > 0 {
		return first, err
	}
	return both, nil
}

// firstStepsOn returns the steps at the beginning of a list that were made on a block.
func firstStepsOn(l *ledger.Ledger, id branch.ID, block objectstore.Hash, steps []request.Step) ([]request.Step, error) {
	head, err := branch.Head(l.Store(), id)
	if err != nil {
		return nil, err
	}
	bases, err := waiting.BasesOf(l, steps, id, head)
	if err != nil {
		return nil, err
	}
	n := 0
	for n < len(steps) && bases[n] == block {
		n++
	}
	return steps[:n], nil
}

// replayAfter plans a merge of later steps, as their author has seen them, into the result of a replacement. isNeeded tells that
// the merge includes all of them without a loss, while an ordinary block would refuse one.
func (r *Repository) replayAfter(ctx context.Context, by signer, first replacement, steps []request.Step) (replay merge.Script, isNeeded bool, err error) {
	blocks := r.newProvisionalBlocks()
	defer blocks.release()
	base := first.work.onto
	target, err := blocks.run(ctx, by.record, base, waiting.UnitsOf(first.lists))
	if err != nil {
		return replay, false, err
	}
	source, err := blocks.run(ctx, by.record, base, slices.Concat(first.work.steps, steps))
	if err != nil || source.ID == base {
		return replay, false, err
	}

	view := blocks.r
	ask := view.provisionalSigner(by.record)
	ask.choosers = []objectstore.Account{by.account}
	o := startMerge(MergeOptions{DryRun: true})
	o.pushes, o.onto = true, target.ID
	start := MergeResult{Merged: ledger.Merged{Source: source.ID, Bases: []objectstore.Hash{base}}}
	_, all, err := view.planReplay(ctx, ask, start, o)
	if _, isDetour := detourOf(err); isDetour {
		return replay, false, nil
	}
	if err != nil {
		return replay, false, err
	}

	isLater := map[objectstore.Hash]bool{}
	for _, step := range steps {
		for _, t := range step.Transactions {
			isLater[t.ID()] = true
		}
	}
	included := slices.DeleteFunc(all.Outcomes, func(o merge.Outcome) bool { return !isLater[o.Transaction.ID()] || o.Code == branch.Excluded })
	if len(included) < len(isLater) {
		return replay, false, nil
	}
	replay = scriptOf(included)
	isNeeded, err = view.needsSigningAgain(ctx, by.record, target.ID, replay)
	return replay, isNeeded, err
}
