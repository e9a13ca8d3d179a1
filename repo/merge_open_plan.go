package repo

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/mergechoice"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// A merge, pull, rebase, cherry-pick or push whose plan has conflicts stays open, like a merge by cell. The store has only the command and the
// choices. The plan is made again, so a correction on the target takes effect, and the merge cannot be half finished. See also conflictCache.

type operation uint8

const (
	opMerge operation = iota + 1
	opUpdate
	opRebase
	opPick
	opPush
)

// openPlan is stored beside a ledger.OpenMerge.
type openPlan struct {
	Operation    operation          `cbor:"1,keyasint"`
	Unused       bool               `cbor:"2,keyasint,omitempty"` // stored plans can have this key
	Disclose     bool               `cbor:"3,keyasint,omitempty"`
	AllOrNothing bool               `cbor:"4,keyasint,omitempty"`
	Upstream     string             `cbor:"5,keyasint,omitempty"` // of a rebase or a pull, as the user has named it
	Picks        []storedPick       `cbor:"6,keyasint,omitempty"`
	Units        []merge.UnitChoice `cbor:"7,keyasint,omitempty"`
	Both         [][]byte           `cbor:"8,keyasint,omitempty"` // the state keys with the choice merge.Both, which an open merge cannot store
	Adopt        bool               `cbor:"9,keyasint,omitempty"`
	Followed     [][]byte           `cbor:"10,keyasint,omitempty"` // the same for the choices of merge.Both that follow references
}

type storedPick struct {
	_                  struct{} `cbor:",toarray"`
	Transaction, Block objectstore.Hash
}

// resolutions are the choices for the conflicts of a plan.
type resolutions struct {
	cells []merge.Choice
	units []merge.UnitChoice

	areForReviewers bool // see Merge.restateForReviewers
}

// needRestating tells whether a choice rules out a replay and a merge by cell.
func (c resolutions) needRestating() bool {
	return c.areForReviewers || len(c.units) > 0 || slices.ContainsFunc(c.cells, keepsBoth)
}

func keepsBoth(c merge.Choice) bool { return c.Take == merge.Both }

// takeBoth moves the choices to keep both rows into the plan, and returns the others.
func (p *openPlan) takeBoth(choices []merge.Choice) []merge.Choice {
	p.Both, p.Followed = nil, nil
	for _, c := range choices {
		switch {
		case c.FollowsReferences():
			p.Followed = append(p.Followed, c.Key)
		case keepsBoth(c):
			p.Both = append(p.Both, c.Key)
		}
	}
	return slices.DeleteFunc(slices.Clone(choices), keepsBoth)
}

// withBoth is the inverse of takeBoth.
func (p openPlan) withBoth(choices []merge.Choice) []merge.Choice {
	for _, key := range p.Both {
		choices = append(slices.Clip(choices), merge.Choice{Key: key, Take: merge.Both})
	}
	for _, key := range p.Followed {
		choices = append(slices.Clip(choices), merge.Choice{Key: key, Take: merge.Both, Value: model.FollowReferences})
	}
	return choices
}

func openPlanRef(id branch.ID) string { return ledger.OpenRef(id) + ".plan" }

// openPlanOf reads the plan of a branch's open merge. ok is false if no merge is open, or only a merge by cell.
func openPlanOf(l *ledger.Ledger, id branch.ID) (plan openPlan, ok bool, err error) {
	data, err := l.Store().Ref(openPlanRef(id))
	if errors.Is(err, objectstore.ErrNotFound) {
		return plan, false, nil
	}
	if err != nil {
		return plan, false, err
	}
	if err := wire.Unmarshal(data, &plan); err != nil {
		return plan, false, fault.New(fault.OpenMergeDamaged, "Abort the merge with aergo merge --abort, and merge again. The branch itself is not affected.",
			"the stored plan of the open merge cannot be read: %w", err)
	}
	return plan, true, nil
}

// isUntouchedPlan tells whether the open merge of a branch is a plan without any choice. The next merge replaces such a one.
func isUntouchedPlan(l *ledger.Ledger, id branch.ID, choices []merge.Choice) (bool, error) {
	plan, ok, err := openPlanOf(l, id)
	return ok && len(choices)+len(plan.Units)+len(plan.withBoth(nil)) == 0, err
}

// concludePlan ends a command that has made or tried a merge. With the conflicts of a plan, it opens the merge and fails. source is the block
// that the open merge names.
func (r *Repository) concludePlan(ctx context.Context, by signer, res MergeResult, source objectstore.Hash, plan openPlan, o runningMerge) error {
	switch {
	case o.DryRun || o.resumes:
		return nil
	case len(res.Conflicts) == 0:
		return r.closePlan(by.record.ID)
	case !res.planned && o.requested:
		return nil
	case !res.planned: // the merge by cell is open already
		return r.cacheOpened(ctx, by, res)
	}
	plan.Disclose, plan.AllOrNothing, plan.Adopt = o.Disclose, o.AllOrNothing, o.Adopt
	if err := r.saveMerge(by.record.ID, ledger.OpenMerge{Source: source, Account: by.choosers[0]}, nil, &plan); err != nil {
		return err
	}
	if err := r.cacheOpened(ctx, by, res); err != nil {
		return err
	}
	return conflictsError(res)
}

// closePlan closes the open merge of a branch if it is a plan.
func (r *Repository) closePlan(id branch.ID) error {
	isOpen, err := objectstore.Exists(r.ledger.Store().Ref(openPlanRef(id)))
	if err != nil || !isOpen {
		return err
	}
	return r.pipeline.Update(func(b objectstore.Batch) error { return r.ledger.CloseMerge(b, id) })
}

// A resumedPlan is an open plan with the choices that still hold.
type resumedPlan struct {
	openPlan
	open  ledger.OpenMerge
	cells []merge.Choice
}

// isByCell tells whether the merge has no plan, see resumedMerge.
func (p resumedPlan) isByCell() bool { return p.Operation == 0 }

// resumed reads the open plan of the signer's branch. ok is false if there is none. settles is that of opened.
func (r *Repository) resumed(by signer, settles bool) (p resumedPlan, ok bool, err error) {
	_, ok, err = openPlanOf(r.ledger, by.record.ID)
	if err != nil || !ok {
		return p, false, err
	}
	p, err = r.resumedMerge(by, settles)
	return p, err == nil, err
}

// resumedMerge is resumed for any open merge. A merge by cell has an empty openPlan.
func (r *Repository) resumedMerge(by signer, settles bool) (resumedPlan, error) {
	plan, _, err := openPlanOf(r.ledger, by.record.ID)
	if err != nil {
		return resumedPlan{}, err
	}
	open, choices, err := r.opened(by, settles)
	if err != nil {
		return resumedPlan{}, err
	}
	return r.withoutStaleChoices(by, open, choices, plan)
}

// withoutStaleChoices drops the choices for cells that have changed since. If the target has any new block, it also drops the accepted
// losses, which may have grown.
func (r *Repository) withoutStaleChoices(by signer, open ledger.OpenMerge, choices []merge.Choice, plan openPlan) (resumedPlan, error) {
	target, err := branch.Head(r.ledger.Store(), by.record.ID)
	if err == nil && plan.Upstream != "" {
		target, err = r.ledger.Resolve(plan.Upstream)
	}
	if err != nil {
		return resumedPlan{}, err
	}
	choices = plan.withBoth(choices)
	stale, err := audit.StaleChoices(r.ledger, r.ledger.History(), open.Seen, target, choices)
	if err != nil {
		return resumedPlan{}, err
	}
	if open.Seen != target {
		plan.Units = slices.DeleteFunc(plan.Units, func(c merge.UnitChoice) bool { return c.Accept })
	}
	open.Seen = target
	return resumedPlan{plan, open, withoutChoices(choices, stale)}, nil
}

// options returns the options with which the plan is made again.
func (p resumedPlan) options(by signer, dryRun bool) runningMerge {
	o := startMerge(MergeOptions{
		Into: string(by.record.Name), DryRun: dryRun, NoFF: true, Automatic: true, Keep: true,
		Disclose: p.Disclose, AllOrNothing: p.AllOrNothing, Adopt: p.Adopt, Update: p.Operation == opUpdate,
	})
	o.resumes, o.resolved = true, resolutions{cells: p.cells, units: p.Units}
	return o
}

// runPlan runs the command of an open plan again.
func (r *Repository) runPlan(ctx context.Context, by signer, p resumedPlan, dryRun bool) (MergeResult, error) {
	o := p.options(by, dryRun)
	switch p.Operation {
	case opUpdate:
		return r.merge(ctx, by, p.Upstream, o)
	case opPush:
		return r.planPush(ctx, by, o)
	case opRebase:
		res, err := r.rebase(ctx, by, p.Upstream, o)
		return res.MergeResult, err
	case opPick:
		chosen, err := storedPicks(r.ledger, p.Picks)
		if err != nil {
			return MergeResult{}, err
		}
		return r.pickChosen(ctx, by, chosen, PickOptions{}, o)
	}
	return r.mergeBlock(ctx, by, p.open.Source, "", o)
}

// planOpenMerge makes the dry run of any open merge, and returns it with the choices that still hold.
func (r *Repository) planOpenMerge(ctx context.Context, by signer, p resumedPlan) (MergeResult, []merge.Choice, error) {
	if p.isByCell() {
		return r.mergeOpenCells(ctx, by, p, false)
	}
	res, err := r.runPlan(ctx, by, p, true)
	return res, p.cells, err
}

// continuePlan is continueMerge for an open plan. It makes the blocks if write is set and no conflict remains.
func (r *Repository) continuePlan(ctx context.Context, by signer, p resumedPlan, more []request.Choice, write bool) (MergeResult, error) {
	byRequest, err := r.needsOwnRequest(by, p.open.Source)
	if err != nil {
		return MergeResult{}, err
	}
	cache := by.conflictCache()
	var res MergeResult
	isCached := false
	if len(more) > 0 {
		shown, _, err := cache.readOrPlan(mergechoice.OnlyList(ctx), p)
		if err != nil {
			return shown, err
		}
		if err := r.checkReferencesAnswered(shown, more); err != nil {
			return shown, err
		}
		chosen, err := shown.resolve(resolutions{cells: p.cells, units: p.Units}, more)
		if err != nil {
			return shown, err
		}
		p.cells, p.Units = chosen.cells, chosen.units
		res, isCached = cache.readAfterChoice(ctx, p)
	}

	makes := write && !by.preview
	switch {
	case !write:
		res, _, err = cache.readOrPlan(ctx, p)
	case !isCached:
		res, err = r.runPlan(ctx, by, p, !makes)
		if err == nil {
			cache.write(ctx, p, res, nil)
		}
	}
	res.OfPush = p.Operation == opPush
	res.ByRequest = byRequest && !res.OfPush
	switch {
	case fault.Is(err, fault.ApprovalsMissing) && len(more) > 0:
		err = fault.New(fault.ApprovalsMissing, "Your choices are saved. To have them approved: aergo request merge --continue", "%s", fault.Of(err).What)
	case err != nil || !write:
		return res, err
	case makes && len(res.Conflicts) == 0:
		return res, r.closePlan(by.record.ID)
	}
	return res, errors.Join(err, r.saveMerge(by.record.ID, p.open, p.cells, &p.openPlan))
}

// continueAsPlan turns an open merge by cell into an open plan, and continues that.
func (r *Repository) continueAsPlan(ctx context.Context, by signer, p resumedPlan, write bool) (MergeResult, error) {
	if write {
		if err := r.saveMerge(by.record.ID, p.open, p.cells, &p.openPlan); err != nil {
			return MergeResult{}, err
		}
	}
	return r.continuePlan(ctx, by, p, nil, write)
}

// canRestateChoices tells whether a plan brings its choices as edits. That needs only the right to write their tables.
func (r *Repository) canRestateChoices(ctx context.Context, by signer, p resumedPlan) (bool, error) {
	trial, err := r.runPlan(ctx, by, p, true)
	isRefused := fault.Of(err) != nil && !fault.IsLocalFailure(err)
	if isRefused {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	cannotArrive := func(c Conflict) bool { return len(c.Unit) > 0 }
	return trial.restates && !slices.ContainsFunc(trial.Conflicts, cannotArrive), nil
}

// resolve returns earlier choices together with more choices for the conflicts of the result.
func (m MergeResult) resolve(earlier resolutions, more []request.Choice) (resolutions, error) {
	units, others, err := m.matchUnits(more)
	if err != nil {
		return earlier, err
	}
	cells, lost, err := m.matchChoices(others)
	if err != nil {
		return earlier, err
	}
	if err := refuseGivenUp(lost, m.Source); err != nil {
		return earlier, err
	}

	kept := slices.DeleteFunc(slices.Clone(earlier.units), func(c merge.UnitChoice) bool {
		return slices.ContainsFunc(units, func(u merge.UnitChoice) bool { return u.Transaction == c.Transaction })
	})
	return resolutions{cells: withLater(earlier.cells, cells), units: append(kept, units...)}, nil
}

// unsettlePlan deletes all choices of an open plan if about names nothing, and returns their number.
func (r *Repository) unsettlePlan(rec branch.Record, about request.Choice) (int, error) {
	isAboutAll := about.Transaction == "" && about.Contract == "" && about.Table == "" && about.Key == nil && about.Column == ""
	if !isAboutAll {
		return 0, nil
	}
	plan, isPlan, err := openPlanOf(r.ledger, rec.ID)
	if err != nil || !isPlan {
		return 0, err
	}
	open, choices, _, err := r.ledger.Opened(rec.ID)
	if err != nil {
		return 0, err
	}
	deleted := len(choices) + len(plan.Units) + len(plan.withBoth(nil))
	plan.Units = nil
	return deleted, r.saveMerge(rec.ID, open, nil, &plan)
}

// unsettleUnit deletes the stored choice for the unit of a transaction, and returns the number of deleted choices.
func (r *Repository) unsettleUnit(rec branch.Record, about request.Choice) (int, error) {
	if about.Transaction == "" {
		return 0, nil
	}
	open, choices, _, err := r.ledger.Opened(rec.ID)
	if err != nil {
		return 0, err
	}
	plan, _, err := openPlanOf(r.ledger, rec.ID)
	if err != nil {
		return 0, err
	}
	i := slices.IndexFunc(plan.Units, func(c merge.UnitChoice) bool { return strings.HasPrefix(c.Transaction.String(), about.Transaction) })
	if i < 0 {
		return 0, fault.New(fault.NoSuchConflict, "To list the open conflicts: aergo conflicts", "there is no choice for %s", about)
	}
	plan.Units = slices.Delete(plan.Units, i, i+1)
	return 1, r.saveMerge(rec.ID, open, choices, &plan)
}

// withoutChoices returns choices without those for the same cells as others.
func withoutChoices(choices, others []merge.Choice) []merge.Choice {
	gone := map[cellName]bool{}
	for _, c := range others {
		gone[cellName{string(c.Key), c.Column}] = true
	}
	return slices.DeleteFunc(slices.Clone(choices), func(c merge.Choice) bool { return gone[cellName{string(c.Key), c.Column}] })
}
