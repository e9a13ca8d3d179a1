package repo

import (
	"context"
	"crypto"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/replicate"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// PushOptions say how PushWork pushes.
type PushOptions struct {
	FetchOptions
	Branches []string // as for Push
	// Careful treats an edit that would overwrite a value, or that would not arrive, as a conflict. See [MergeOptions.Careful].
	Careful bool
	// Confirm gets the plan of a branch before anything of it is sent, if that has Losses. Its error keeps the work here. It may be nil.
	Confirm func(PlannedWork) error
}

// PlannedWork is the plan for the transactions that wait for the producer of one branch. Its verdicts are about those that were made
// on an earlier head.
type PlannedWork struct {
	MergeResult
	Branch string
	// Err says why none of the transactions are sent, or is nil. With Conflicts, Settle resolves them.
	Err error
}

// PushWork is Push for people's edits. The waiting work of the key gets the plan of a merge into the newest head of its branch, which may
// restate edits. If the plan has conflicts, that work stays here and they are open. An edit that would fail stays here too, and so does one
// that the producer does not admit. Their answers have the reason.
func (r *Repository) PushWork(ctx context.Context, key crypto.Signer, to Target, o PushOptions) (_ Pushed, plans []PlannedWork, err error) {
	r = r.live()
	if err := r.admitWrite(ctx); err != nil {
		return Pushed{}, nil, err
	}
	ctx, finish := r.interruptible(ctx)
	defer finish(&err)

	blocks, err := r.replica().PushBlocks(ctx, key, to, o.Branches, o.FetchOptions)
	var held []Answer
	if err == nil {
		plans, held, err = r.planReady(ctx, key, &blocks, o)
	}
	did, err := r.finishPush(ctx, to, o.FetchOptions, blocks, err, staysIfRefused)
	markUnits(did.Answers, blocks.Ready)
	did.Answers = append(did.Answers, held...)
	return did, plans, err
}

// markUnits marks the answers to units, and removes their changes, which are only those of the last member.
func markUnits(answers []Answer, sent []request.Status) {
	isUnit := map[objectstore.Hash]bool{}
	for _, st := range sent {
		isUnit[st.ID] = st.Request.Kind == request.Unit
	}
	for i, a := range answers {
		if isUnit[a.Summary.Transaction] {
			answers[i].IsUnit, answers[i].Changes = true, nil
		}
	}
}

// PlanWork returns the plans that PushWork would make on the heads that this replica has. It changes nothing.
func (r *Repository) PlanWork(ctx context.Context, key crypto.Signer, careful bool) ([]PlannedWork, error) {
	r = r.live()
	kept, err := request.Kept(r.ledger)
	if err != nil {
		return nil, err
	}
	return r.planBranches(ctx, key, kept, func(by signer) (PlannedWork, error) {
		return r.planWork(ctx, by, MergeOptions{DryRun: true, Careful: careful})
	})
}

// planReady plans the work among the requests that a push is about to send. It leaves only those that are to be sent, and returns the
// answers for the edits that would fail.
func (r *Repository) planReady(ctx context.Context, key crypto.Signer, push *replicate.PushResult, o PushOptions) ([]PlannedWork, []Answer, error) {
	plans, err := r.planBranches(ctx, key, push.Ready, func(by signer) (PlannedWork, error) { return r.prepareWork(ctx, by, o) })
	if err != nil {
		return plans, nil, err
	}
	if slices.ContainsFunc(plans, func(p PlannedWork) bool { return p.restates }) {
		if push.Ready, err = r.replica().ReadyToPush(key); err != nil {
			return plans, nil, err
		}
	}

	var held []Answer
	for _, p := range plans {
		failing, err := r.failingEdits(ctx, key, p)
		if err != nil {
			return plans, nil, err
		}
		push.Ready = slices.DeleteFunc(push.Ready, func(st request.Status) bool {
			if st.Branch != p.Branch || !st.Ready {
				return false
			}
			a, fails := failing[st.ID]
			if fails {
				a.Summary = ledger.CallSummary{Transaction: st.ID, Account: st.Account, Text: st.Text(r.ledger.Called)}
				held = append(held, a)
			}
			return fails || p.Err != nil
		})
	}
	return plans, held, nil
}

// planBranches calls plan for each branch on which the key has transactions among some requests.
func (r *Repository) planBranches(ctx context.Context, key crypto.Signer, list []request.Status, plan func(signer) (PlannedWork, error)) ([]PlannedWork, error) {
	account, err := r.ledger.AccountFor(key)
	if err != nil {
		return nil, err
	}
	var plans []PlannedWork
	for _, st := range list {
		isPlanned := slices.ContainsFunc(plans, func(p PlannedWork) bool { return p.Branch == st.Branch })
		if isPlanned || !st.Ready || st.Account != account || !st.Request.HasTransactions() {
			continue
		}
		if err := ctx.Err(); err != nil {
			return plans, err
		}
		by, err := r.signer(key, st.Branch)
		if err != nil {
			return plans, err
		}
		p, err := plan(by)
		if err != nil {
			return plans, err
		}
		plans = append(plans, p)
	}
	return plans, nil
}

// planWork is planPush, but the result has the reason if the work cannot be sent. It returns only local errors.
func (r *Repository) planWork(ctx context.Context, by signer, o MergeOptions) (PlannedWork, error) {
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

// prepareWork plans the signer's work for a push, and opens its conflicts. It replaces the work only after its losses are confirmed, because no
// later plan would find them again.
func (r *Repository) prepareWork(ctx context.Context, by signer, o PushOptions) (PlannedWork, error) {
	open, isOpen, err := r.openPush(by)
	if err != nil {
		return PlannedWork{}, err
	}
	options := MergeOptions{DryRun: true, Careful: o.Careful || open.Careful, resolved: resolutions{open.cells, open.Units}}
	p, err := r.planWork(ctx, by, options)
	if err != nil {
		return p, err
	}

	if p.Err == nil && p.Losses > 0 && o.Confirm != nil {
		p.Err = o.Confirm(p)
	}
	if p.Err == nil && p.restates {
		options.DryRun = false
		if p, err = r.planWork(ctx, by, options); err != nil {
			return p, err
		}
		p.restates = true // an earlier stage may be replaced, even if a later one has stopped
	}

	if len(p.Conflicts) > 0 {
		return p, r.openPushConflicts(by, p.MergeResult, options)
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
	plan, _, err := r.openPlanOf(by.record.ID)
	if err != nil || plan.Operation != opPush {
		return resumedPlan{}, false, err
	}
	return r.resumed(by, true)
}

// openPushConflicts stores the conflicts of a push with the choices so far for their stage, unless another merge is open.
func (r *Repository) openPushConflicts(by signer, res MergeResult, o MergeOptions) error {
	earlier, isPush, err := r.openPush(by)
	if err != nil {
		return err
	}
	if err := r.checkNoOpenMerge(by.record); err != nil && !isPush {
		return err
	}

	if earlier.open.Source != res.Source {
		o.resolved = resolutions{}
	}
	open := ledger.OpenMerge{Source: res.Source, Seen: res.Target, Account: by.account}
	return r.saveMerge(by.record.ID, open, o.resolved.cells, &openPlan{Operation: opPush, Careful: o.Careful, Units: o.resolved.units})
}

// settlePush is Settle for the conflicts of a push. When none is left, the waiting work is replaced by the chosen one.
func (r *Repository) settlePush(ctx context.Context, by signer, choices []request.Choice) (MergeResult, error) {
	p, _, err := r.resumed(by, true)
	if err != nil {
		return MergeResult{}, err
	}
	res, err := r.continuePlan(ctx, by, p, choices, true)
	if err != nil {
		return res, err
	}

	res.Waits = len(res.Conflicts) == 0
	if !res.Waits && res.Source != p.open.Source {
		return res, r.openPushConflicts(by, res, MergeOptions{Careful: p.Careful})
	}
	return res, nil
}

// failingEdits returns the answers for the key's waiting edits that the producer would refuse, by the ids of their requests. The calls of
// actions are sent all the same, because a block records their failure.
func (r *Repository) failingEdits(ctx context.Context, key crypto.Signer, p PlannedWork) (map[objectstore.Hash]Answer, error) {
	if p.Err != nil {
		return nil, nil
	}
	by, err := r.signer(key, p.Branch)
	if err != nil {
		return nil, err
	}
	steps, err := r.unsentSteps(by)
	if err != nil {
		return nil, err
	}
	judged, err := r.judgedWorkOf(by.record.ID)
	if err != nil {
		return nil, err
	}
	if mayFail := p.Excluded > 0 || len(judged.madeOnHead(steps)) > 1; !mayFail {
		return nil, nil
	}

	isEdit := map[objectstore.Hash]bool{}
	for _, step := range steps {
		for _, t := range step.Transactions {
			isEdit[t.ID()] = step.IsUnit || mayBeEdit(t.Data)
		}
	}

	answers, err := r.Waiting(ctx, p.Branch)
	failing := map[objectstore.Hash]Answer{}
	for _, a := range answers {
		id := a.Summary.Transaction
		if why := outcomeOfAnswer(a).why; why != nil && isEdit[id] {
			failing[id] = Answer{Err: staysError(why, id), Call: a.Call}
		}
	}
	return failing, err
}

// staysError adds to the refusal of an edit how its author can finish it.
func staysError(why error, id objectstore.Hash) error {
	f := fault.Of(why)
	if f == nil || MeaningChanged(why) {
		return why
	}
	next := "It stays in this clone. To see its rows and the ways out: aergo push --careful. To give it up: aergo request drop " + id.Short()
	return fault.New(f.ID, next, "%s", f.What)
}

// mayBeEdit reports whether an encoded header may be that of a deploy, of SQL or of an import.
func mayBeEdit(header []byte) bool {
	h, err := sqlcontract.DecodeHeader(header)
	return err == nil && merge.MayBeEdit(h)
}

// staysIfRefused reports whether a request stays stored when the producer has not admitted it.
func staysIfRefused(q request.Request) bool {
	return q.Kind == request.Unit || q.Kind == request.Transaction && mayBeEdit(q.Data)
}
