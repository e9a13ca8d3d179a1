package incoming

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A branch sets all prices to 0 by mistake, and then reverts that. If both steps ran on the target, the statement would also hit the
// target's new rows, which the revert does not know. So the plan can leave out both. This file finds such groups of steps that cancel out,
// beginning at CancellingGroups. Its last two functions tell whether the target has made a revert that concerns a step.

// CancellingGroups returns the groups of steps that together have changed nothing on the source. Each ends with a revert or a restore, and
// has the steps that it has undone before that. The search goes from the newest step backwards, so that a revert which was itself reverted
// cancels nothing.
func (w *Work) CancellingGroups(steps []*Step) (groups [][]*Step, err error) {
	isReverted, isGrouped := map[objectstore.Hash]bool{}, map[*Step]bool{}
	for i, step := range slices.Backward(steps) {
		if !step.mayUndo() || isGrouped[step] {
			continue
		}
		isInForce := !isReverted[step.ID] && !isReverted[step.Block]
		for _, id := range step.Header.TakenBack() {
			isReverted[id] = true
		}
		if !isInForce {
			continue
		}

		group, err := w.cancellingGroup(step, steps[:i], isGrouped)
		if err != nil {
			return nil, err
		}
		if group != nil {
			groups = append(groups, group)
		}
		for _, member := range group {
			isGrouped[member] = true
		}
	}
	return groups, nil
}

// mayUndo tells whether a step could be a revert or a restore. Any row changes of a contract could, because a clone signs its reverts in
// that form, unless a merge has made them. Other row changes must claim it.
func (step *Step) mayUndo() bool {
	_, restates := step.Header.Restates()
	hasRows := step.Class == SignedRows || step.Header.HasRowChanges() && step.Claims.Undoes()
	return step.Header.IsRevert() || hasRows && !restates
}

// canBeCancelled tells whether a step may be left out together with a revert that declares to undo it.
func (step *Step) canBeCancelled() bool {
	return step.changesOnlyRows() || step.IsCall() || step.Class == Action && step.DeclaresUndo()
}

// changesOnlyRows tells whether a step is an edit or a commit that changes only rows.
func (step *Step) changesOnlyRows() bool {
	return step.EditsRows() || step.Class == Tracked && step.Header.Kind == sqlcontract.KindCall
}

// cancellingGroup returns the earlier steps that a step has undone completely, followed by the step itself, or nil. It tries the steps that
// the signer has declared, and then those that the rows suggest. A signer can declare anything, so cancelsOut checks either group against
// the changed rows.
func (w *Work) cancellingGroup(step *Step, earlier []*Step, isGrouped map[*Step]bool) ([]*Step, error) {
	for _, find := range []func(*Step, []*Step) ([]*Step, bool, error){w.declaredUndoneSteps, w.inferUndoneSteps} {
		edits, isComplete, err := find(step, earlier)
		if err != nil {
			return nil, err
		}
		isTaken := slices.ContainsFunc(edits, func(edit *Step) bool { return isGrouped[edit] })
		if !isComplete || isTaken || w.isCopiedFrom(edits, earlier) {
			continue
		}

		group := append(edits, step)
		if cancels, err := w.cancelsOut(group); err != nil || cancels {
			return group, err
		}
	}
	return nil, nil
}

// declaredUndoneSteps returns the steps that a revert or a restore says it undoes, in its header or in a claim. If it was signed in several
// parts, its earlier parts follow them. isComplete is false if some of these cannot be cancelled, or are not among the steps.
func (w *Work) declaredUndoneSteps(step *Step, earlier []*Step) (steps []*Step, isComplete bool, err error) {
	switch {
	case len(step.Header.TakenBack()) > 0:
		steps, isComplete = w.RevertedSteps(step)
	case !step.Claims.Restores.IsZero():
		return w.stepsSinceRestored(step, earlier)
	default:
		steps, isComplete = w.namedSteps(step.Claims.Reverts)
		isComplete = isComplete && steps[len(steps)-1].Index < step.Index
	}
	if !isComplete || !step.Claims.Unit.IsKnown() {
		return steps, isComplete, nil
	}

	for _, part := range earlier {
		if part.Claims.Unit == step.Claims.Unit && part.Index > steps[len(steps)-1].Index && part.mayUndo() {
			steps = append(steps, part)
		}
	}
	return steps, true, nil
}

// isCopiedFrom tells whether another statement, after the first of some edits, reads one of the tables that these write. The edits must
// then run, even though they were undone later.
func (w *Work) isCopiedFrom(edits, steps []*Step) bool {
	var tables []string
	for _, step := range edits {
		switch step.Class {
		case AdHoc:
			tables = append(tables, step.SQL().Targets...)
		case Imported:
			tables = append(tables, step.Table)
		}
	}

	for _, step := range slices.Backward(steps) {
		if step.Index <= edits[0].Index {
			break
		}
		if step.Class == AdHoc && !slices.Contains(edits, step) && slices.ContainsFunc(tables, step.SQL().Reads) {
			return true
		}
	}
	return false
}

// RevertedSteps returns the steps that a revert names, in their order. isComplete is false if it names anything else.
func (w *Work) RevertedSteps(revert *Step) (edits []*Step, isComplete bool) {
	return w.namedSteps(revert.Header.TakenBack())
}

// namedSteps is RevertedSteps for the ids of a revert.
func (w *Work) namedSteps(named []objectstore.Hash) (edits []*Step, isComplete bool) {
	if len(named) > 1 { // the first id is that of a block
		named = named[1:]
	}
	for _, id := range named {
		if step := w.Steps[id]; step != nil && step.canBeCancelled() {
			edits = append(edits, step)
		}
	}
	slices.SortFunc(edits, func(a, b *Step) int { return a.Index - b.Index })
	return edits, len(edits) > 0 && len(edits) == len(named)
}

// cancelsOut reports whether some steps together have left each row of the source as it was. No other step may have changed one of these
// rows between them. The counters of AUTOINCREMENT do not matter, because no revert or restore lowers them.
func (w *Work) cancelsOut(group []*Step) (bool, error) {
	net := map[string]sqlcontract.RowChange{}
	for _, step := range group {
		if step.Args == nil {
			return false, nil
		}
		changes, err := step.Changes()
		if err != nil {
			return false, err
		}
		for _, c := range tablerow.OnlyData(changes) {
			if plaindb.IsCounter(c.Key) {
				continue
			}
			if earlier, isChanged := net[string(c.Key)]; isChanged {
				if !bytes.Equal(earlier.New, c.Old) {
					return false, nil
				}
				c.Old = earlier.Old
			}
			net[string(c.Key)] = c
		}
	}
	last := group[len(group)-1]
	for _, c := range net {
		if isBack, err := w.past.HasValuesOf(last.Block, c.Key, c.New, c.Old); err != nil || !isBack {
			return false, err
		}
	}
	return true, nil
}

// IsSecondRevert tells whether a step is a waiting revert of something that the target has reverted meanwhile. A merge of its rows could
// subtract a difference twice.
func (w *Work) IsSecondRevert(step *Step) (bool, error) {
	isNamed := slicesx.Set(slices.Concat(step.Header.TakenBack(), step.Header.Undoes()))
	if !w.terms.IsWaiting || len(isNamed) == 0 {
		return false, nil
	}
	unseen, err := history.NewEntries(w.past.History, w.past.Target, step.Block)
	if err != nil {
		return false, err
	}

	for _, entry := range unseen {
		h, err := sqlcontract.DecodeHeader(entry.Transaction.Data)
		if err != nil {
			return false, err
		}
		for _, id := range slices.Concat(h.TakenBack(), h.Undoes()) {
			if isNamed[id] {
				return true, nil
			}
		}
	}
	return false, nil
}

// RevertOnTarget returns the block in which the target has reverted an edit, its original, or a restatement of that. It is zero if there is
// none, or if the source has reverted one of them too.
func (sides Sides) RevertOnTarget(step *Step) (block objectstore.Hash, err error) {
	if sides.Terms.IsWaiting || !step.EditsRows() && step.Class != Tracked {
		return block, nil
	}
	return sides.Past.RevertedOnlyOnTarget(step.ID, step.Header, sides.Target.Source)
}
