package merge

import (
	"bytes"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A revert applies only to the rows as its edits have left them. If these edits are restated, it no longer fits, and the mistake would arrive
// without it. So edits and their revert cancel out, and where they do not, the edits are a conflict.

// cancellingGroups returns each revert among some steps together with its edits, if that has undone them completely.
func (j *judge) cancellingGroups(steps []*step) (groups [][]*step, err error) {
	isReverted, isGrouped := map[objectstore.Hash]bool{}, map[*step]bool{}
	for i, e := range slices.Backward(steps) {
		if !e.mayUndo() || isGrouped[e] {
			continue
		}
		isInForce := !isReverted[e.id] && !isReverted[e.Block]
		for _, id := range e.header.TakenBack() {
			isReverted[id] = true
		}
		if !isInForce {
			continue
		}

		group, err := j.cancellingGroup(e, steps[:i], isGrouped)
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
func (j *judge) cancellingGroup(e *step, earlier []*step, isGrouped map[*step]bool) ([]*step, error) {
	for _, find := range []func(*step, []*step) ([]*step, bool, error){j.recordedSteps, j.restoredSteps} {
		edits, isComplete, err := find(e, earlier)
		if err != nil {
			return nil, err
		}
		isTaken := slices.ContainsFunc(edits, func(edit *step) bool { return isGrouped[edit] })
		if !isComplete || isTaken || j.isCopiedFrom(edits, earlier) {
			continue
		}

		group := append(edits, e)
		if cancels, err := j.cancelsOut(group); err != nil || cancels {
			return group, err
		}
	}
	return nil, nil
}

// recordedSteps returns the steps that a revert or a restore says it undoes, with its own earlier parts, in their order.
func (j *judge) recordedSteps(e *step, earlier []*step) (steps []*step, isComplete bool, err error) {
	switch {
	case len(e.header.TakenBack()) > 0:
		steps, isComplete = j.revertedSteps(e)
	case !e.claims.Restores.IsZero():
		return j.stepsSinceRestored(e, earlier)
	default:
		steps, isComplete = j.namedSteps(e.claims.Reverts)
		isComplete = isComplete && steps[len(steps)-1].index < e.index
	}
	if !isComplete || !e.claims.Unit.IsKnown() {
		return steps, isComplete, nil
	}

	for _, part := range earlier {
		if part.claims.Unit == e.claims.Unit && part.index > steps[len(steps)-1].index && part.mayUndo() {
			steps = append(steps, part)
		}
	}
	return steps, true, nil
}

// isCopiedFrom tells whether a statement after the first of some edits takes values from one of their tables, and so needs them.
func (j *judge) isCopiedFrom(edits, steps []*step) bool {
	var tables []string
	for _, e := range edits {
		switch e.class {
		case adHoc:
			tables = append(tables, j.textOf(e).Targets...)
		case imported:
			tables = append(tables, e.table)
		}
	}

	for _, e := range slices.Backward(steps) {
		if e.index <= edits[0].index {
			break
		}
		if e.class == adHoc && !slices.Contains(edits, e) && slices.ContainsFunc(tables, j.textOf(e).Reads) {
			return true
		}
	}
	return false
}

// findCancelled notes the steps of the cancellingGroups of which the target has none.
func (r *restater) findCancelled(steps []*step) error {
	groups, err := r.cancellingGroups(steps)
	if err != nil {
		return err
	}
	r.guard.cancelled = map[objectstore.Hash]bool{}
	for _, group := range groups {
		areNew, err := r.areNewToTarget(group)
		if err != nil {
			return err
		}
		for _, e := range group {
			r.guard.cancelled[e.id] = r.guard.cancelled[e.id] || areNew
		}
	}
	return nil
}

// judgeUndone adds a finding for each edit that the source has undone, if its replay does something else than on the source. The revert
// does not undo that.
func (j *judge) judgeUndone() error {
	isHarmful := map[*step]bool{}
	for _, e := range j.steps {
		if e.hasOtherEffect {
			isHarmful[e] = true
		}
	}
	for _, f := range j.findings {
		if f.listed && !j.terms.OnlyReplay {
			isHarmful[j.steps[f.Transaction.ID()]] = true
		}
	}
	if len(isHarmful) == 0 {
		return nil
	}

	steps := slices.SortedFunc(maps.Values(j.steps), func(a, b *step) int { return a.index - b.index })
	groups, err := j.cancellingGroups(steps)
	if err != nil {
		return err
	}
	for _, group := range groups {
		isKnown := slices.ContainsFunc(group, func(e *step) bool { return e.isKnown })
		if !isKnown && slices.ContainsFunc(group, func(e *step) bool { return isHarmful[e] }) {
			j.add(group[0], Finding{Kind: Dependent, Text: "was undone on its branch, but its revert would not undo it on " + j.terms.Target})
		}
	}
	return nil
}

// revertedSteps returns the edits among the steps that a revert names, in their order. isComplete is false if it names anything else.
func (j *judge) revertedSteps(revert *step) (edits []*step, isComplete bool) {
	return j.namedSteps(revert.header.TakenBack())
}

// namedSteps is revertedSteps for the ids of a revert.
func (j *judge) namedSteps(named []objectstore.Hash) (edits []*step, isComplete bool) {
	if len(named) > 1 { // the first id is that of a block
		named = named[1:]
	}
	for _, id := range named {
		if e := j.steps[id]; e != nil && e.canBeCancelled() {
			edits = append(edits, e)
		}
	}
	slices.SortFunc(edits, func(a, b *step) int { return a.index - b.index })
	return edits, len(edits) > 0 && len(edits) == len(named)
}

// cancelsOut reports whether some steps together have left each row of the source as it was. No other step may have changed one of these
// rows between them.
func (j *judge) cancelsOut(group []*step) (bool, error) {
	net := map[string]sqlcontract.RowChange{}
	for _, e := range group {
		if e.args == nil {
			return false, nil
		}
		changes, err := j.changesOnSource(e)
		if err != nil {
			return false, err
		}
		for _, c := range onlyData(changes) {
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
		if isBack, err := j.hasValuesOf(last.Block, c.Key, c.New, c.Old); err != nil || !isBack {
			return false, err
		}
	}
	return true, nil
}

func (r *restater) areNewToTarget(steps []*step) (bool, error) {
	for _, e := range steps {
		status, err := r.Status(r.s, e.Transaction)
		if err != nil || status != 0 {
			return false, err
		}
		repeats, err := r.hasChangeOf(e.Pick)
		if err != nil || repeats {
			return false, err
		}
	}
	return true, nil
}

// HasCancelled reports whether a transaction is a revert that the target has left out together with the edits that it names.
func (p *Past) HasCancelled(tx objectstore.Hash, h sqlcontract.Header) (bool, error) {
	named := h.TakenBack()
	if len(named) == 0 {
		return false, nil
	}
	restated, err := p.restatements(named[len(named)-1], objectstore.Hash{})
	if err != nil {
		return false, err
	}
	places, err := p.Places(tx)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(restated, func(r restatement) bool { return slices.Contains(places, r.block) }), nil
}

// noteLostRevert adds a finding about the first edit that has arrived in this script, although its revert is excluded.
// It tells whether there is one.
func (r *restater) noteLostRevert(revert *step) bool {
	edits, _ := r.revertedSteps(revert)
	for _, e := range edits {
		hasArrived := slices.ContainsFunc(r.script.Outcomes, func(o Outcome) bool { return o.Transaction.ID() == e.id && len(o.Changes) > 0 })
		if hasArrived {
			r.add(e, Finding{Kind: Dependent, Text: "was reverted, but would arrive without its revert, which does not fit the rows of " + r.terms.Target})
			return true
		}
	}
	return false
}
