package repo

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file replaces waiting work by what its plan has decided. The producer runs the result in an ordinary block, which merges no deploy and
// knows no choice. So a transaction that only a merge would include is signed again for the state that it will find.
//
// Each request is replaced by one of its own. If they were joined, one that fails later would hold back the others, and newer work would
// overtake them all.

// A replacement is what takes the place of some waiting work.
type replacement struct {
	work    draftedWork
	script  merge.Script
	lists   [][]sqlcontract.Transaction // see signScript
	undoing []request.Step              // see undoingSteps
}

// replaceWork stores the transactions of a script in place of the requests for which it was made. The requests that the script excludes
// without a choice stay as they are. It returns the number of steps that wait now instead of the work.
func (r *Repository) replaceWork(ctx context.Context, by signer, work draftedWork, script merge.Script, choices []merge.Choice) (int, error) {
	before, err := r.unsentSteps(by)
	if err != nil {
		return 0, err
	}
	lists, err := r.signScript(ctx, by, work, script)
	if err != nil {
		return 0, err
	}

	later := before[len(work.steps):]
	next := replacement{work: work, script: script, lists: lists}
	next.undoing, err = r.undoingSteps(ctx, by.record, work, later, slices.Concat(waiting.UnitsOf(lists), later), choices)
	if err != nil {
		return 0, err
	}
	next, err = r.withOutdatedSteps(ctx, by, next, later, choices)
	if err != nil {
		return 0, err
	}
	successors, err := waiting.RequestsOf(r.ledger, work.onto, next.lists)
	if err != nil {
		return 0, err
	}

	replaced, excluded := next.work.dividedBy(next.script)
	note, err := wire.Marshal(waiting.JudgedWork{Head: work.onto, Planned: slicesx.Map(successors, request.Request.ID), Excluded: excluded})
	if err != nil {
		return 0, err
	}
	err = r.pipeline.Update(func(b objectstore.Batch) error {
		if err := noteSuccessorsByContract(b, replaced, successors); err != nil {
			return err
		}
		if err := request.Replace(r.ledger, b, slicesx.Map(replaced, sqlcontract.Transaction.ID), successors); err != nil {
			return err
		}
		if err := refuseUndoing(r.ledger, b, next.undoing); err != nil {
			return err
		}
		return objectstore.ReplaceRef(b, r.ledger.Store(), waiting.JudgedWorkRef(by.record.ID), note)
	})
	if err != nil {
		return 0, err
	}

	after, err := r.unsentSteps(by)
	if err != nil {
		return 0, err
	}
	laterSteps := len(later) - len(next.undoing)
	return len(after) - laterSteps, nil
}

// dividedBy returns the transactions of the work that a script replaces, and the ids of the others.
func (w draftedWork) dividedBy(script merge.Script) (replaced []sqlcontract.Transaction, excluded []objectstore.Hash) {
	isDecided := waiting.DecidedBy(script)
	for _, step := range w.steps {
		for _, t := range step.Transactions {
			if id := t.ID(); isDecided[id] {
				replaced = append(replaced, t)
			} else {
				excluded = append(excluded, id)
			}
		}
	}
	return replaced, excluded
}

// withoutSplitUnits returns the work without the units of which a script replaces only some members.
func (w draftedWork) withoutSplitUnits(script merge.Script) draftedWork {
	isDecided := waiting.DecidedBy(script)
	isReplaced := func(t sqlcontract.Transaction) bool { return isDecided[t.ID()] }
	stays := func(t sqlcontract.Transaction) bool { return !isReplaced(t) }

	w.steps = slices.DeleteFunc(slices.Clone(w.steps), func(s request.Step) bool {
		return s.IsUnit && slices.ContainsFunc(s.Transactions, isReplaced) && slices.ContainsFunc(s.Transactions, stays)
	})
	return w
}

// signScript returns the transactions that do on work.onto what a script does, in one list for each request of the work that has any.
func (r *Repository) signScript(ctx context.Context, by signer, work draftedWork, script merge.Script) (lists [][]sqlcontract.Transaction, err error) {
	trial, err := r.beginSigningTrial(by, work.onto)
	if err != nil {
		return nil, err
	}
	defer trial.Abort()
	if err := trial.runLanded(work.landedLater); err != nil {
		return nil, err
	}

	continuesUnit := map[objectstore.Hash]bool{} // by the members that are not the last of their unit
	for _, step := range work.steps {
		for _, t := range step.Transactions {
			continuesUnit[t.ID()] = step.IsUnit && t.ID() != step.ID
		}
	}

	joined := joinedCommits{}
	for i, step := range waiting.WithRequestsAtOriginals(script.Steps) {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if err := joined.beforeStep(trial, step); err != nil {
			return nil, err
		}
		if err := trial.addScriptStep(step, script.Outcomes[i]); err != nil {
			return nil, err
		}
		if len(trial.signed) > 0 && !continuesUnit[step.Transaction.ID()] {
			lists = append(lists, trial.signed)
			trial.signed = nil // so the next transactions name these as their needs
		}
	}
	return lists, nil
}

// runLanded runs in a trial the transactions that a later block has. They are not signed again.
func (g *group) runLanded(steps []waiting.DatedStep) error {
	g.ignoresNeeds = true
	defer func() { g.ignoresNeeds = false }()

	for _, step := range steps {
		t, err := g.r.ledger.Verifier().Verify(step.Transactions[0])
		if err != nil {
			return err
		}
		if _, err := g.runSigned(t); err != nil {
			return err
		}
	}
	return nil
}

// addScriptStep runs the transactions of a step in a trial, and keeps them.
func (g *group) addScriptStep(step merge.ScriptStep, planned merge.Outcome) error {
	if step.Included {
		if err := g.addIncluded(planned); err != nil {
			return err
		}
	}
	undone, err := g.undoneSums(step.Transaction)
	if err != nil {
		return err
	}

	original := step.Transaction.Header()
	for i, q := range step.Requests {
		q.Restates = nil // no block will have the original
		// Waiting work runs in the order of its times, and later work may depend on this.
		q.Created, q.Expiry = time.UnixMilli(original.Created), time.UnixMilli(original.Expiry)
		if i == len(step.Requests)-1 && !step.Included { // see push_replaced.go
			q.Salt, q.Keyed = original.Salt, original.Keyed
		}
		if q.Action == sqlcontract.RowChanges && !step.Included { // so that nobody reverts the same difference again
			q.Undoes = undone
		}
		if err := g.addSigned(q); err != nil {
			return err
		}
	}
	return nil
}

// undoneSums returns sqlcontract.Header.Undoes for the row changes that take the place of a transaction.
func (g *group) undoneSums(t sqlcontract.VerifiedTransaction) ([]objectstore.Hash, error) {
	h := t.Header()
	if !h.IsRevert() {
		return h.Undoes(), nil
	}
	contract, _, _, err := g.Session().Contract(h.Contract)
	if fault.Is(err, fault.NotDeployed) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	isSum := func(rule sqlcontract.MergeRule) bool { return rule.By == "DELTA" }
	if !slices.ContainsFunc(contract.Rules, isSum) {
		return nil, nil
	}
	return h.TakenBack(), nil
}

// addSigned signs a request for the state of the trial, runs it, and keeps it.
func (g *group) addSigned(q sqlcontract.Request) error {
	p, err := g.prepareCall(q, preparation{})
	if err != nil {
		return err
	}
	if err := g.fitToSession(&p, Call{}); err != nil {
		return err
	}
	if q.Kind == sqlcontract.KindPatch {
		if err := g.addRewindBasis(&p.request, uint64(g.Parent().Number)); err != nil {
			return err
		}
	}
	t, err := p.sign(nil)
	if err != nil {
		return err
	}
	return g.addPlanned(t)
}

// addPlanned runs a transaction that the plan expects to succeed.
func (g *group) addPlanned(t sqlcontract.VerifiedTransaction) error {
	receipt, err := g.runSigned(t)
	if err != nil {
		return err
	}
	if receipt.Status != sqlcontract.StatusOK {
		return unplannedError(g.summary(t, receipt))
	}
	g.signed = append(g.signed, t.Raw())
	return nil
}

// addIncluded runs a transaction that the plan includes, and keeps it. It signs it again if an ordinary block would refuse it. It also
// signs a contribution again, because the creator of the branch judges that by the block which it has seen.
func (g *group) addIncluded(planned merge.Outcome) error {
	isContribution, err := isJudgedByBase(g.r.ledger, g.record.ID)
	if err != nil {
		return err
	}

	t := planned.Transaction
	if t.Header().Kind == sqlcontract.KindDeploy {
		return g.addIncludedDeploy(planned, isContribution)
	}
	if !isContribution || !waiting.IsEditHeader(t.Header()) {
		if err := g.addPlanned(t); !MeaningChanged(err) && !lacksNeeded(err) {
			return err
		}
	}

	q, err := waiting.RequestOf(t)
	if err != nil {
		return err
	}
	return g.addSigned(q)
}

// addIncludedDeploy is addIncluded for a deploy. An outdated one is replaced by a deploy of the merged source.
func (g *group) addIncludedDeploy(planned merge.Outcome, isContribution bool) error {
	t := planned.Transaction
	versions, err := g.Session().Versions(t.Header().Contract)
	if err != nil {
		return err
	}
	if waiting.ReplacesActive(t.Header(), versions) && !isContribution {
		if err := g.addPlanned(t); !lacksNeeded(err) {
			return err
		}
	}
	if len(planned.Changes) == 0 { // the active version has its changes already
		return nil
	}

	q, err := waiting.RequestOf(t)
	if err != nil {
		return err
	}
	if q.Args["source"], err = g.deployedSource(planned); err != nil {
		return err
	}
	return g.addSigned(q)
}

// needsSigningAgain reports whether an ordinary block on a parent would refuse an edit as outdated that a replay has included.
func (r *Repository) needsSigningAgain(ctx context.Context, rec branch.Record, parent objectstore.Hash, replay merge.Script) (bool, error) {
	if !slices.ContainsFunc(replay.Steps, merge.ScriptStep.MayBeEdit) {
		return false, nil
	}
	d, err := r.beginTrial(rec, parent)
	if err != nil {
		return false, err
	}
	defer d.Abort()
	d.ignoresNeeds, d.findsOutdated = true, true

	for _, step := range replay.Steps {
		if err := ctx.Err(); err != nil {
			return false, err
		}
		if !step.Included {
			continue
		}
		receipt, err := d.runSigned(step.Transaction)
		if err != nil && !isNotAdmitted(err) {
			return false, err
		}
		isOutdated := MeaningChanged(err) || receipt.Code == fault.DeployOutdated
		if isOutdated && step.MayBeEdit() {
			return true, nil
		}
	}
	return false, nil
}

// beginTrial starts an ordinary block of any size that is never stored.
func (r *Repository) beginTrial(rec branch.Record, parent objectstore.Hash) (*draft, error) {
	d, err := r.beginOnto(r.provisionalSigner(rec), r.ledger.Now(), commit.Ordinary, parent)
	if err != nil {
		return nil, err
	}
	d.Session().LiftLimits()
	d.Session().Observe(nil)
	return d, nil
}

// beginSigningTrial is beginTrial for new waiting transactions of a signer.
func (r *Repository) beginSigningTrial(by signer, parent objectstore.Hash) (*group, error) {
	d, err := r.beginTrial(by.record, parent)
	if err != nil {
		return nil, err
	}
	by.state = d.state
	return &group{draft: &draft{signer: by, Builder: d.Builder}, isTrial: true, queues: true}, nil
}

// deployedSource returns the source that a deploy has activated in a plan.
func (g *group) deployedSource(planned merge.Outcome) (string, error) {
	afterDeploy := func(key []byte) ([]byte, bool, error) {
		for _, c := range planned.Changes {
			if bytes.Equal(c.Key, key) {
				return c.New, len(c.New) > 0, nil
			}
		}
		row, err := g.Session().Row(key)
		return row, len(row) > 0, err
	}
	contract, err := g.r.ledger.Engine().ContractIn(afterDeploy, planned.Transaction.Header().Contract)
	if err != nil {
		return "", err
	}
	return contract.Source, nil
}
