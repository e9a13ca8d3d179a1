package merge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A revert applies only to the rows as its edits have left them. If these edits are restated, it no longer fits, and the mistake would arrive
// without it. So edits and their revert cancel out, and where they do not, the edits are a conflict.

// findCancelled notes the edits that a later step reverts completely, together with that step.
func (r *restater) findCancelled(steps []*step) error {
	isReverted := map[objectstore.Hash]bool{}
	for _, e := range slices.Backward(steps) {
		if !e.header.IsRevert() {
			continue
		}
		named := e.header.TakenBack()
		isInForce := !isReverted[e.id] && !isReverted[e.Block]
		for _, id := range named {
			isReverted[id] = true
		}
		edits, isComplete := r.revertedSteps(e)
		if !isInForce || !isComplete {
			continue
		}

		group := append(edits, e)
		cancels, err := r.cancelsOut(group)
		if err != nil {
			return err
		}
		for _, member := range group {
			r.cancelled[member] = r.cancelled[member] || cancels
		}
	}
	return nil
}

// revertedSteps returns the edits among the steps that a revert names, in their order. isComplete is false if it names anything else.
func (r *restater) revertedSteps(revert *step) (edits []*step, isComplete bool) {
	named := revert.header.TakenBack()
	if len(named) > 1 { // the first id is that of a block
		named = named[1:]
	}
	for _, id := range named {
		if e := r.steps[id]; e != nil && e.editsRows() {
			edits = append(edits, e)
		}
	}
	slices.SortFunc(edits, func(a, b *step) int { return a.index - b.index })
	return edits, len(edits) > 0 && len(edits) == len(named)
}

// cancelsOut reports whether the target has none of some steps, and together they have left each row of the source as it was. No other
// step may have changed one of these rows between them.
func (r *restater) cancelsOut(group []*step) (bool, error) {
	net := map[string]sqlcontract.RowChange{}
	for _, e := range group {
		if isNew, err := r.isNewToTarget(e); err != nil || !isNew {
			return false, err
		}
		changes, err := r.changesOnSource(e)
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
	for _, c := range net {
		if !bytes.Equal(c.Old, c.New) {
			return false, nil
		}
	}
	return true, nil
}

func (r *restater) isNewToTarget(e *step) (bool, error) {
	status, err := r.Status(r.s, e.Transaction)
	if err != nil || status != 0 || e.args == nil {
		return false, err
	}
	repeats, err := r.hasChangeOf(e.Pick)
	return !repeats, err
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
func (r *restater) noteLostRevert(revert *step) {
	edits, _ := r.revertedSteps(revert)
	for _, e := range edits {
		hasArrived := slices.ContainsFunc(r.script.Outcomes, func(o Outcome) bool { return o.Transaction.ID() == e.id && len(o.Changes) > 0 })
		if hasArrived {
			r.add(e, Finding{Kind: Dependent, Text: "was reverted, but would arrive without its revert, which does not fit the rows of " + r.terms.Target})
			return
		}
	}
}
