package repo

import (
	"context"
	"crypto"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
)

// PushOptions say how PushWork pushes.
type PushOptions struct {
	FetchOptions
	Branches []string // as for Push
	// Resolve gets a plan with open conflicts. It resolves all of them by calling Settle with the given context, and the push goes on. Its
	// error keeps the work here, and becomes that of the plan. It may be nil.
	Resolve func(context.Context, PlannedWork) error
}

// PlannedWork is the plan for the transactions that wait for the producer of one branch. Its verdicts are about those that were made
// on an earlier head.
type PlannedWork struct {
	MergeResult
	Branch string
	// Err says why none of the transactions are sent, or is nil. With Conflicts, Settle resolves them.
	Err error
}

// Blocker returns the id of the one request that Err is about, or zero. The others can be sent without it.
func (p PlannedWork) Blocker() objectstore.Hash {
	need, _ := errors.AsType[lostNeed](p.Err)
	return need.step
}

// PushWork is Push for people's edits. The waiting work of the key gets the plan of a merge into the newest head of its branch, which may
// restate edits. If the plan has conflicts, that work stays here and they are open. An edit that would fail stays here too, and so does one
// that the producer does not admit, or that needs a change which has not taken effect. Their answers have the reason.
//
// If the head moves before the work arrives, PushWork fetches and plans again. If it has moved for each of five plans, PushWork fails with
// AG0804, and the work keeps waiting. Before it moves a local head, it waits for the transactions that are open there, as Merge does.
func (r *Repository) PushWork(ctx context.Context, key crypto.Signer, to Target, o PushOptions) (_ Pushed, plans []PlannedWork, err error) {
	ctx, endTask := txlock.BeginTask(ctx)
	defer endTask()

	r = r.live()
	if err := r.admitWrite(ctx); err != nil {
		return Pushed{}, nil, err
	}
	ctx, finish := r.interruptible(ctx)
	defer finish(&err)

	x, err := r.beginExchange(ctx, key, to, o)
	if err != nil {
		return Pushed{}, nil, err
	}
	defer x.end(ctx)

	blocks, err := r.replica().PushBlocks(ctx, key, to, o.Branches, o.FetchOptions)
	x.did = pushedBlocks(blocks)
	if err != nil {
		return x.did, nil, err
	}
	x.narrow = func(_ context.Context, push *plannedPush) error {
		push.ready = blocks.Sendable(push.ready)
		return nil
	}
	x.refused = r.settleRefusedWork

	err = x.run(ctx, blocks.Ready)
	if err == nil {
		err = r.dropSideBranchesAfter(x.sent, x.did.Answers)
	}
	if err == nil {
		err = r.resendSources(ctx, key, to, o.FetchOptions, x.sent, x.did.Sent)
	}
	x.did.Answers = append(x.did.Answers, x.planned.failing...)
	return x.did, x.planned.plans, err
}

// settleRefusedWork is the refusalHandler for people's edits.
func (r *Repository) settleRefusedWork(b objectstore.Batch, st request.Status, a Answer) error {
	needsBranch := fault.Is(a.Err, fault.ReviewRequired) && !r.outbox.isAwaited(st.ID) // see withoutUnreviewed
	return settleRefused(r.ledger, b, a, needsBranch || r.staysIfRefused(st.Request))
}

// PlanWork returns the plans that PushWork would make on the heads that this replica has. It changes nothing.
func (r *Repository) PlanWork(ctx context.Context, key crypto.Signer) ([]PlannedWork, error) {
	r = r.live()
	kept, err := request.Kept(r.ledger)
	if err != nil {
		return nil, err
	}
	signers, err := r.signersOfWork(key, kept)
	if err != nil {
		return nil, err
	}

	var plans []PlannedWork
	for _, by := range signers {
		p, err := r.planWork(ctx, by, startMerge(MergeOptions{DryRun: true}))
		if err != nil {
			return plans, err
		}
		plans = append(plans, p)
	}
	return plans, nil
}

// PrepareWork does for one branch what PushWork does before it sends anything: it restates the waiting work of a key, or opens its conflicts.
func (r *Repository) PrepareWork(ctx context.Context, key crypto.Signer, name string, o PushOptions) (PlannedWork, error) {
	r = r.live()
	if err := r.admitWrite(ctx, &name); err != nil {
		return PlannedWork{}, err
	}
	by, err := r.signer(key, name)
	if err != nil {
		return PlannedWork{}, err
	}
	ctx, endTask := txlock.BeginTask(ctx)
	defer endTask()
	x, err := r.beginExchange(ctx, key, nil, o)
	if err != nil {
		return PlannedWork{}, err
	}
	defer x.end(ctx)

	if _, err := r.renewTeamSignatures(key); err != nil {
		return PlannedWork{}, err
	}
	return x.prepare(ctx, by)
}

func summaryOfRequest(l *ledger.Ledger, st request.Status) ledger.CallSummary {
	return ledger.CallSummary{Transaction: st.ID, Account: st.Account, Text: st.Text(l.Called)}
}

// signersOfWork returns a signer for each branch on which the key has transactions among some requests.
func (r *Repository) signersOfWork(key crypto.Signer, list []request.Status) ([]signer, error) {
	account, err := r.ledger.AccountFor(key)
	if err != nil {
		return nil, err
	}
	var signers []signer
	for _, st := range list {
		isKnown := slices.ContainsFunc(signers, func(by signer) bool { return string(by.record.Name) == st.Branch })
		isOwn, err := r.ledger.SignsFor(account, st.Account)
		if err != nil {
			return nil, err
		}
		if isKnown || !st.Ready || !isOwn || !st.Request.HasTransactions() {
			continue
		}
		by, err := r.signer(key, st.Branch)
		if err != nil {
			return nil, err
		}
		signers = append(signers, by)
	}
	return signers, nil
}

// planWork is planPush, but the result has the reason if the work cannot be sent. It returns only local errors.
func (r *Repository) planWork(ctx context.Context, by signer, o runningMerge) (PlannedWork, error) {
	p := PlannedWork{Branch: string(by.record.Name)}
	p.MergeResult, p.Err = r.planPush(ctx, by, o)
	switch {
	case fault.Is(p.Err, branch.ShallowCode): // this replica lacks the rows, so only the producer can judge
		return PlannedWork{Branch: p.Branch}, nil
	case p.Err != nil && (fault.Of(p.Err) == nil || fault.IsLocalFailure(p.Err)):
		return p, p.Err
	case len(p.Conflicts) > 0:
		p.Err = pushConflictsError(p.MergeResult, by.record.Name)
	}
	return p, nil
}

// prepareWork plans the signer's work for a push, and opens its conflicts.
func (r *Repository) prepareWork(ctx context.Context, by signer) (PlannedWork, error) {
	open, isOpen, err := r.openPush(by)
	if err != nil {
		return PlannedWork{}, err
	}
	options := startMerge(MergeOptions{DryRun: true})
	options.resolved = resolutions{cells: open.cells, units: open.Units}
	p, err := r.planWork(ctx, by, options)
	if err != nil {
		return p, err
	}
	if p.Err == nil && p.restates {
		options.DryRun = false
		if p, err = r.planWork(ctx, by, options); err != nil {
			return p, err
		}
		p.restates = true // an earlier stage may be replaced, even if a later one has stopped
	}

	if len(p.Conflicts) > 0 {
		return p, r.openPushConflicts(ctx, by, p.MergeResult, options)
	}
	if p.Err != nil {
		return p, nil
	}
	if isOpen {
		if err := r.closePlan(by.record.ID); err != nil {
			return p, err
		}
	}
	return p, r.noteOvertakers(by)
}

// openPush returns the open conflicts of a push of the signer's branch, with their choices so far.
func (r *Repository) openPush(by signer) (resumedPlan, bool, error) {
	plan, _, err := openPlanOf(r.ledger, by.record.ID)
	if err != nil || plan.Operation != opPush {
		return resumedPlan{}, false, err
	}
	return r.resumed(by, true)
}

// closeEmptyPushes closes the conflicts of earlier pushes whose work has all been dropped or moved since.
func (r *Repository) closeEmptyPushes() error {
	branches, err := r.ledger.Branches()
	if err != nil {
		return err
	}
	for _, b := range branches {
		plan, _, err := openPlanOf(r.ledger, b.ID)
		if err != nil && !fault.Is(err, fault.OpenMergeDamaged) { // the commands for that merge report its damage
			return err
		}
		if plan.Operation != opPush {
			continue
		}
		waiting, err := request.WaitingSteps(r.ledger, b.ID)
		if err != nil {
			return err
		}
		if len(waiting) > 0 {
			continue
		}
		if err := r.closePlan(b.ID); err != nil {
			return err
		}
	}
	return nil
}

// openPushConflicts stores the conflicts of a push with the choices so far for their stage, unless another merge is open.
func (r *Repository) openPushConflicts(ctx context.Context, by signer, res MergeResult, o runningMerge) error {
	earlier, isPush, err := r.openPush(by)
	if err != nil {
		return err
	}
	if err := checkNoOpenMerge(r.ledger, by.record); err != nil && !isPush {
		return err
	}

	if earlier.open.Source != res.Source {
		o.resolved = resolutions{}
	}
	open := ledger.OpenMerge{Source: res.Source, Seen: res.Target, Account: by.account}
	plan := &openPlan{Operation: opPush, Units: o.resolved.units}
	if err := r.saveMerge(by.record.ID, open, o.resolved.cells, plan); err != nil {
		return err
	}
	return r.cacheOpened(ctx, by, res)
}

// settlePush is Settle for the conflicts of a push. When none is left, the waiting work is replaced by the chosen one.
func (r *Repository) settlePush(ctx context.Context, by signer, choices []request.Choice) (MergeResult, error) {
	ctx, endTask := txlock.BeginTask(ctx)
	defer endTask()
	release, err := r.outbox.takeTurn(ctx)
	if err != nil {
		return MergeResult{}, err
	}
	defer release()

	endStep, err := r.locks.Pause(ctx, by.record.ID)
	if err != nil {
		return MergeResult{}, err
	}
	defer endStep()

	p, _, err := r.resumed(by, true)
	if err != nil {
		return MergeResult{}, err
	}
	res, err := r.continueShown(ctx, by, p, choices)
	if err != nil {
		return res, err
	}

	res.Waits = len(res.Conflicts) == 0
	if res.Waits {
		r.outbox.hold(nil, nil) // a link plans the work again
	}
	if !res.Waits && res.Source != p.open.Source {
		return res, r.openPushConflicts(ctx, by, res, startMerge(MergeOptions{}))
	}
	if id := res.unacceptable; !res.Waits && !id.IsZero() {
		return res, fault.New(fault.ReplayDiffers, "Leave it out, and make the change again if it is still needed: aergo resolve --leave-out "+id.Short(),
			"transaction %s cannot be accepted, because it fails on the present rows of %s", id.Short(), by.record.Name)
	}
	return res, nil
}

// failingEdits returns the answers for the edits among the signer's unsent steps that the producer would refuse, by the ids of their requests.
// The calls of actions are sent all the same, because a block records their failure.
func (r *Repository) failingEdits(ctx context.Context, by signer, steps []request.Step, p PlannedWork) (map[objectstore.Hash]Answer, error) {
	failing := map[objectstore.Hash]Answer{}
	if p.Err != nil || p.Target.IsZero() { // nothing is sent, or this replica lacks the rows
		return failing, nil
	}
	judged, err := waiting.JudgedWorkOf(r.ledger, by.record.ID)
	if err != nil {
		return nil, err
	}
	bases, err := waiting.BasesOf(r.ledger, steps, by.record.ID, p.Target)
	if err != nil {
		return nil, err
	}
	hasVerdict := map[objectstore.Hash]bool{}
	for _, v := range p.Verdicts {
		hasVerdict[v.Transaction] = true
	}

	wasExcluded := len(judged.Excluded) > 0 && len(judged.MadeOnHead(steps)) > 0
	mayFail := p.Excluded > 0 || wasExcluded
	isEdit, isUnplanned := map[objectstore.Hash]bool{}, map[objectstore.Hash]bool{}
	for i, step := range steps {
		for _, t := range step.Transactions {
			id := t.ID()
			isEdit[id] = step.IsUnit || waiting.MayBeEdit(t.Data)
			// The plan does not see an edit that fails even on its base, as when the work before it was dropped.
			isUnplanned[id] = isEdit[id] && bases[i] != p.Target && !hasVerdict[id]
			mayFail = mayFail || isUnplanned[id]
		}
	}
	if !mayFail {
		return failing, nil
	}

	answers, err := r.Waiting(ctx, p.Branch)
	for _, a := range answers {
		id := a.Summary.Transaction
		why := outcomeOfAnswer(a).why
		if why == nil || !isEdit[id] {
			continue
		}
		if a.Receipt.Code == fault.DeployDoesNotCompile { // only the summary names the column or table that is gone
			why = fault.New(a.Receipt.Code, "", "%s", a.Summary.Reason)
		}
		failing[id] = Answer{Err: staysError(why, id), Call: a.Call}
	}
	return failing, err
}

// staysError adds to the refusal of an edit how its author can finish it.
func staysError(why error, id objectstore.Hash) error {
	f := fault.Of(why)
	if f == nil || MeaningChanged(why) || lacksNeeded(why) {
		return why
	}
	giveUp := " To give it up: aergo request drop " + id.Short()
	if f.ID == fault.SerializationFailure { // it has met other rows, which the next plan sees
		return fault.New(f.ID, "It stays in this clone. To see its rows and the ways out: aergo push."+giveUp, "%s", f.What)
	}
	next := "It stays in this clone. Remove the cause, and run: aergo push." + giveUp
	if f.Next != "" {
		next = f.Next + "\n" + next
	}
	return fault.New(f.ID, next, "%s", f.What)
}

// staysIfRefused reports whether a request stays stored when the producer has not admitted it. An author who awaits the answer hears that the
// change has failed, so no later push may run it.
func (r *Repository) staysIfRefused(q request.Request) bool {
	return waiting.IsEditRequest(q) && !r.outbox.isAwaited(q.ID())
}

// pushAwaited pushes some stored requests and no other work, and fills in their answers. It fails if one of them still waits.
func (r *Repository) pushAwaited(ctx context.Context, key crypto.Signer, to Target, o FetchOptions, list []request.Request, answers []Answer) (err error) {
	ready := make([]request.Status, len(list))
	for i, q := range list {
		if ready[i], err = request.Look(r.ledger, q); err != nil {
			return err
		}
	}
	blocks, cut := r.replica().PushBlocksFor(ctx, key, to, nil, ready, o)
	did, cut := r.finishPush(ctx, to, o, blocks, cut)
	for i, q := range list {
		if answers[i], err = finalAnswer(r.ledger, q, did, cut); err != nil {
			return err
		}
	}
	return nil
}
