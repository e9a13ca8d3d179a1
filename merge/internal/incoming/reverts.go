package incoming

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// IsSecondRevert tells whether a step is a waiting revert of something that the target has reverted meanwhile. A merge of its rows could
// subtract a difference twice.
func (w *Work) IsSecondRevert(e *Step) (bool, error) {
	isNamed := slicesx.Set(slices.Concat(e.Header.TakenBack(), e.Header.Undoes()))
	if !w.terms.IsWaiting || len(isNamed) == 0 {
		return false, nil
	}
	unseen, err := history.NewEntries(w.past.History, w.past.Target, e.Block)
	if err != nil {
		return false, err
	}

	for _, c := range unseen {
		h, err := sqlcontract.DecodeHeader(c.Transaction.Data)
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

// CancellingGroups returns each revert among some steps together with its edits, if that has undone them completely.
func (w *Work) CancellingGroups(steps []*Step) (groups [][]*Step, err error) {
	isReverted, isGrouped := map[objectstore.Hash]bool{}, map[*Step]bool{}
	for i, e := range slices.Backward(steps) {
		if !e.mayUndo() || isGrouped[e] {
			continue
		}
		isInForce := !isReverted[e.ID] && !isReverted[e.Block]
		for _, id := range e.Header.TakenBack() {
			isReverted[id] = true
		}
		if !isInForce {
			continue
		}

		group, err := w.cancellingGroup(e, steps[:i], isGrouped)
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

// cancellingGroup returns the earlier steps that a step has undone completely, followed by itself, or nil. What its signer has recorded
// comes first, but only the change lists decide.
func (w *Work) cancellingGroup(e *Step, earlier []*Step, isGrouped map[*Step]bool) ([]*Step, error) {
	for _, find := range []func(*Step, []*Step) ([]*Step, bool, error){w.recordedSteps, w.restoredSteps} {
		edits, isComplete, err := find(e, earlier)
		if err != nil {
			return nil, err
		}
		isTaken := slices.ContainsFunc(edits, func(edit *Step) bool { return isGrouped[edit] })
		if !isComplete || isTaken || w.isCopiedFrom(edits, earlier) {
			continue
		}

		group := append(edits, e)
		if cancels, err := w.cancelsOut(group); err != nil || cancels {
			return group, err
		}
	}
	return nil, nil
}

// recordedSteps returns the steps that a revert or a restore says it undoes, with its own earlier parts, in their order.
func (w *Work) recordedSteps(e *Step, earlier []*Step) (steps []*Step, isComplete bool, err error) {
	switch {
	case len(e.Header.TakenBack()) > 0:
		steps, isComplete = w.RevertedSteps(e)
	case !e.Claims.Restores.IsZero():
		return w.stepsSinceRestored(e, earlier)
	default:
		steps, isComplete = w.namedSteps(e.Claims.Reverts)
		isComplete = isComplete && steps[len(steps)-1].Index < e.Index
	}
	if !isComplete || !e.Claims.Unit.IsKnown() {
		return steps, isComplete, nil
	}

	for _, part := range earlier {
		if part.Claims.Unit == e.Claims.Unit && part.Index > steps[len(steps)-1].Index && part.mayUndo() {
			steps = append(steps, part)
		}
	}
	return steps, true, nil
}

// isCopiedFrom tells whether a statement after the first of some edits takes values from one of their tables, and so needs them.
func (w *Work) isCopiedFrom(edits, steps []*Step) bool {
	var tables []string
	for _, e := range edits {
		switch e.Class {
		case AdHoc:
			tables = append(tables, e.SQL().Targets...)
		case Imported:
			tables = append(tables, e.Table)
		}
	}

	for _, e := range slices.Backward(steps) {
		if e.Index <= edits[0].Index {
			break
		}
		if e.Class == AdHoc && !slices.Contains(edits, e) && slices.ContainsFunc(tables, e.SQL().Reads) {
			return true
		}
	}
	return false
}

// RevertedSteps returns the edits among the steps that a revert names, in their order. isComplete is false if it names anything else.
func (w *Work) RevertedSteps(revert *Step) (edits []*Step, isComplete bool) {
	return w.namedSteps(revert.Header.TakenBack())
}

// namedSteps is RevertedSteps for the ids of a revert.
func (w *Work) namedSteps(named []objectstore.Hash) (edits []*Step, isComplete bool) {
	if len(named) > 1 { // the first id is that of a block
		named = named[1:]
	}
	for _, id := range named {
		if e := w.Steps[id]; e != nil && e.canBeCancelled() {
			edits = append(edits, e)
		}
	}
	slices.SortFunc(edits, func(a, b *Step) int { return a.Index - b.Index })
	return edits, len(edits) > 0 && len(edits) == len(named)
}

// cancelsOut reports whether some steps together have left each row of the source as it was. No other step may have changed one of these
// rows between them.
func (w *Work) cancelsOut(group []*Step) (bool, error) {
	net := map[string]sqlcontract.RowChange{}
	for _, e := range group {
		if e.Args == nil {
			return false, nil
		}
		changes, err := e.Changes()
		if err != nil {
			return false, err
		}
		for _, c := range tablerow.OnlyData(changes) {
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
