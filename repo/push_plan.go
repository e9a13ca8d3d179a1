package repo

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Waiting work was made on an earlier head of its branch, so a push is a merge. This file gives it the plan of a merge: the source is the
// provisional blocks of the work on the head that its author saw, and the target is the present head. Where that plan restates edits, they
// replace the waiting ones. Its conflicts stay open like those of a merge.

// A draftedWork is the waiting work of a branch up to the last step that was made on one head.
type draftedWork struct {
	base  objectstore.Hash // that head
	steps []request.Step
	first int // index of the first step that was made on it
}

// judgedWork is stored for a branch after its waiting work was planned again.
type judgedWork struct {
	Head     objectstore.Hash   `cbor:"1,keyasint"`
	Restated objectstore.Hash   `cbor:"2,keyasint"` // the step that has replaced the work, or zero
	Excluded []objectstore.Hash `cbor:"3,keyasint"` // the steps of the work that would fail, and still wait
}

// madeOnHead returns the waiting steps that count as made on Head. Once the restated step has gone, the excluded ones are planned anew.
func (j judgedWork) madeOnHead(steps []request.Step) []objectstore.Hash {
	if !slices.ContainsFunc(steps, func(s request.Step) bool { return s.ID == j.Restated }) {
		return nil
	}
	return append([]objectstore.Hash{j.Restated}, j.Excluded...)
}

func judgedWorkRef(id branch.ID) string { return "judged-work/" + id.String() }

// planPush plans the push of the signer's waiting work on its branch. Unless o.DryRun is set, it replaces the edits that must be restated.
// The result has the findings about all of the work, or the first conflicts.
func (r *Repository) planPush(ctx context.Context, by signer, o MergeOptions) (total MergeResult, err error) {
	if total.Target, err = branch.Head(r.ledger.Store(), by.record.ID); err != nil {
		return total, err
	}
	total.Kind = branch.Automatic.String()
	if by.preview && !o.DryRun {
		return total, errors.New("only the author of waiting work can replace it")
	}
	by.account = by.choosers[0]

	for done := 0; ; {
		work, found, err := r.nextDraftedWork(by, total.Target, done)
		if err != nil || !found {
			return total, err
		}
		res, script, err := r.planDraftedWork(ctx, by, work, o)
		if err != nil || len(res.Conflicts) > 0 {
			res.Source = work.base
			return res, err
		}
		total.addPart(res)
		total.restates = total.restates || res.restates
		total.Losses += res.Losses

		done = len(work.steps)
		if res.restates && !o.DryRun {
			if done, err = r.replaceWork(ctx, by, work, script, total.Target); err != nil {
				return total, err
			}
			o.resolved = resolutions{}
		}
	}
}

// nextDraftedWork returns the signer's waiting work up to the next steps, from the index from on, that were made before the head.
func (r *Repository) nextDraftedWork(by signer, head objectstore.Hash, from int) (work draftedWork, found bool, err error) {
	steps, err := r.unsentSteps(by)
	if err != nil {
		return work, false, err
	}
	bases, err := r.basesOf(steps, by.record.ID, head)
	if err != nil {
		return work, false, err
	}

	first := from
	for first < len(steps) && bases[first] == head {
		first++
	}
	if first >= len(steps) {
		return work, false, nil
	}
	end := first + 1
	for end < len(steps) && bases[end] == bases[first] {
		end++
	}
	return draftedWork{base: bases[first], steps: steps[:end], first: first}, true, nil
}

// unsentSteps returns the signer's own waiting steps that no server has.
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
		isSent, err := request.Sent(r.ledger, step.ID)
		if err != nil {
			return nil, err
		}
		if h.Account == by.account && !isSent {
			unsent = append(unsent, step)
		}
	}
	return unsent, nil
}

// basesOf returns for each step the block on which it was made. A step that does not record that counts as made with the next one.
func (r *Repository) basesOf(steps []request.Step, id branch.ID, head objectstore.Hash) ([]objectstore.Hash, error) {
	judged, err := r.judgedWorkOf(id)
	if err != nil {
		return nil, err
	}
	isJudged := slicesx.Set(judged.madeOnHead(steps))

	bases, next := make([]objectstore.Hash, len(steps)), head
	for i, step := range slices.Backward(steps) {
		base := judged.Head
		if !isJudged[step.ID] {
			if base, err = r.seenBy(step, head); err != nil {
				return nil, err
			}
		}
		if !base.IsZero() {
			next = base
		}
		bases[i] = next
	}
	return bases, nil
}

func (r *Repository) judgedWorkOf(id branch.ID) (judged judgedWork, err error) {
	data, err := r.ledger.Store().Ref(judgedWorkRef(id))
	if errors.Is(err, objectstore.ErrNotFound) {
		return judged, nil
	}
	if err != nil {
		return judged, err
	}
	return judged, wire.Unmarshal(data, &judged)
}

// seenBy returns the last block below head that the author of a step had, or zero if the step does not say.
func (r *Repository) seenBy(step request.Step, head objectstore.Hash) (objectstore.Hash, error) {
	top, err := r.ledger.History().Number(head)
	if err != nil {
		return objectstore.Hash{}, err
	}
	for _, t := range step.Transactions {
		verified, err := r.ledger.Verifier().Verify(t)
		if err != nil {
			continue // the producer refuses it
		}
		basis, has, err := verified.Basis()
		if err != nil {
			return objectstore.Hash{}, err
		}
		if has && basis.Seen > 0 && basis.Seen <= top {
			return r.ledger.History().AtNumber(head, branch.Number(basis.Seen))
		}
	}
	return objectstore.Hash{}, nil
}

// planDraftedWork plans the merge of work into the head of the signer's branch. The script is empty unless the result restates.
func (r *Repository) planDraftedWork(ctx context.Context, by signer, work draftedWork, o MergeOptions) (MergeResult, merge.Script, error) {
	blocks := r.newProvisionalBlocks()
	defer blocks.release()
	source, err := blocks.run(ctx, by.record, work.base, work.steps)
	if err != nil || source.ID == work.base {
		return MergeResult{}, merge.Script{}, err
	}

	view := blocks.r
	ask := view.provisionalSigner(by.record)
	ask.choosers = []objectstore.Account{by.account}
	first := MergeResult{Merged: ledger.Merged{Kind: branch.Automatic.String(), Source: source.ID, Bases: []objectstore.Hash{work.base}}}
	o.DryRun = true

	res, err := view.planReplay(ctx, ask, first, o)
	other, isDetour := detourOf(err)
	if !isDetour {
		return res.about(work.steps[work.first:]), merge.Script{}, err
	}
	if len(other.Ways) == 0 {
		return res, merge.Script{}, view.stopError(other, ask, source.ID, nil)
	}
	return view.planRestating(ctx, ask, res, nil, r.ledger.Now(), o)
}

// planReplay replays a provisional source in a session that makes no block. Its error is a *detour if the replay must not be pushed.
func (r *Repository) planReplay(ctx context.Context, by signer, res MergeResult, o MergeOptions) (MergeResult, error) {
	d, err := r.beginMerge(by, r.ledger.Now(), res.Source, false)
	if err != nil {
		return res, err
	}
	defer d.Abort()
	d.Session().LiftLimits()
	res.Target, res.head = d.Parent().ID, d.Head()

	past, planner, err := d.plannedPast(ctx, res.Source, o)
	if err != nil {
		return res, err
	}
	candidates, err := merge.Candidates(r.ledger.History(), res.Source, res.Target)
	if err != nil {
		return res, err
	}
	outcomes, err := merge.Automatic(ctx, past, d.Session(), r.ledger.Verifier(), candidates, merge.Options{Compare: true})
	if err != nil {
		return res, err
	}
	layouts, err := d.addVerdicts(outcomes, &res)
	if err != nil {
		return res, err
	}

	decision, err := planner.Decide(d.Session(), res.Source, outcomes)
	if err != nil {
		return res, err
	}
	if !decision.Replays() {
		return res, d.detour(decision, &res)
	}
	res.Losses = len(decision.Listed)
	res.Overwritten, err = r.ledger.Overwritten(res.Bases, layouts, outcomes)
	return res, err
}

// about returns the result with only the verdicts about some steps.
func (m MergeResult) about(steps []request.Step) MergeResult {
	isOwn := map[objectstore.Hash]bool{}
	for _, step := range steps {
		for _, t := range step.Transactions {
			isOwn[t.ID()] = true
		}
	}
	all := m.Verdicts
	m.Verdicts, m.Included, m.Excluded = nil, 0, 0
	for _, v := range all {
		if isOwn[v.Transaction] {
			m.Add(v)
		}
	}
	return m
}

// replaceWork stores the transactions of a script as one unit, in place of the steps for which it was made. The steps that the script excludes
// without a choice stay as they are. It returns the number of steps that wait now instead of the work.
func (r *Repository) replaceWork(ctx context.Context, by signer, work draftedWork, script merge.Script, head objectstore.Hash) (int, error) {
	members, settled, err := r.signScript(ctx, by, script)
	if err != nil {
		return 0, err
	}
	judged := judgedWork{Head: head}
	var unit []request.Request
	if len(members) > 0 {
		q, err := request.OfUnit(members)
		if err != nil {
			return 0, err
		}
		unit, judged.Restated = append(unit, q), q.ID()
	}

	var replaced []objectstore.Hash
	for _, step := range work.steps {
		stays := false
		for _, t := range step.Transactions {
			if settled[t.ID()] {
				replaced = append(replaced, t.ID())
			} else {
				stays = true
			}
		}
		if stays && !settled[step.ID] {
			judged.Excluded = append(judged.Excluded, step.ID)
		}
	}

	note, err := wire.Marshal(judged)
	if err != nil {
		return 0, err
	}
	err = r.pipeline.Update(func(b objectstore.Batch) error { return request.Replace(r.ledger, b, replaced, unit) })
	if err != nil {
		return 0, err
	}
	return len(unit) + len(judged.Excluded), r.replaceRef(judgedWorkRef(by.record.ID), note)
}

// signScript returns the transactions that do what a script does, and the ids of those that it includes, restates or leaves out by choice.
func (r *Repository) signScript(ctx context.Context, by signer, script merge.Script) (list []sqlcontract.Transaction, settled map[objectstore.Hash]bool, err error) {
	d, err := r.begin(r.provisionalSigner(by.record), r.ledger.Now(), commit.Ordinary)
	if err != nil {
		return nil, nil, err
	}
	defer d.Abort()
	d.Session().LiftLimits()
	by.state = d.state
	unit := &group{draft: &draft{signer: by, Builder: d.Builder}, isTrial: true}

	settled = map[objectstore.Hash]bool{}
	for _, step := range script.Steps {
		if err := ctx.Err(); err != nil {
			return nil, nil, err
		}
		settled[step.Transaction.ID()] = step.Included || step.IsSettled()
		if err := unit.addScriptStep(step); err != nil {
			return nil, nil, err
		}
	}
	return unit.signed, settled, nil
}

// addScriptStep runs the transactions of a step in a trial, and keeps them.
func (g *group) addScriptStep(step merge.ScriptStep) error {
	if step.Included {
		if err := g.addPlanned(step.Transaction); err != nil {
			return err
		}
	}
	original := step.Transaction.Header()
	for _, q := range step.Requests {
		q.Restates = nil // no block will have the original
		// Waiting work runs in the order of its times, and later work may depend on this.
		q.Created, q.Expiry = time.UnixMilli(original.Created), time.UnixMilli(original.Expiry)
		p, err := g.prepareCall(q, preparation{})
		if err != nil {
			return err
		}
		if err := g.fitToSession(&p, Call{}); err != nil {
			return err
		}
		t, err := p.sign(nil)
		if err != nil {
			return err
		}
		if err := g.addPlanned(t); err != nil {
			return err
		}
	}
	return nil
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

// pushConflictsError is the error of a push whose plan has conflicts.
func pushConflictsError(res MergeResult, name branch.Name) error {
	return fault.New(fault.ReplayDiffers, "To see the rows and the ways out: aergo conflicts --into "+string(name)+". Then push again. To decide later: aergo merge --abort --into "+string(name),
		"your changes of %s stay in this clone, because work would be lost: the push has %s", name, openConflicts(res.Conflicts))
}
