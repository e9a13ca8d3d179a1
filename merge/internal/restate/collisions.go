package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file keeps the list of the conflicts that have no choice yet. Several steps may change one cell, and they are one conflict. If main has
// changed a price, and the branch sets it to 450 and then to 470, the conflict shows 470. If the branch then returns to the old price, nobody needs
// to choose any more: the conflict is overruled. Conclude asks for the ones that remain.

// A collision is a conflict of a cell or a row. Until it has a choice, the target's value stays.
type collision struct {
	tablerow.Row        // with one conflict
	column       string // "" for the whole row
	step         *incoming.Step
	isOverruled  bool // a later step has set the target's value, or the old one, so no choice is needed
	mayBeCopied  bool // a later step may have copied the value before that, so the choice still matters

	isComputed bool // a later step has computed from the row, so equal results may be two changes, like two sales

	spares [][]string // for each step, the state keys of the rows that it would have deleted without the conflict
}

// addCollision notes a conflict, or updates the one that an earlier step has had with the same cell or row.
func (r *Restater) addCollision(step *incoming.Step, row tablerow.Row, conflict model.Conflict) {
	key, column := string(row.Key), tablerow.ColumnOf(row, conflict)
	row.Conflicts = []model.Conflict{conflict}
	for _, c := range r.open[key] {
		if c.column == column && c.Table == row.Table {
			c.update(step, row, conflict)
			return
		}
	}

	c := &collision{Row: row, column: column, step: step}
	r.collisions = append(r.collisions, c)
	r.open[key] = append(r.open[key], c)
}

// update gives a collision the source's row after a later step, and decides whether that step overrules it.
func (c *collision) update(step *incoming.Step, row tablerow.Row, conflict model.Conflict) {
	c.Theirs, c.step = row.Theirs, step
	if conflict.Column == model.WholeRow {
		c.isComputed = c.isComputed || step.Class == incoming.AdHoc && !step.Sweeps() && step.SQL().ComputesAny()
		agrees := tablerow.Same(c.Theirs, c.Ours) && (c.Ours == nil || !c.isComputed)
		hasReturned := c.Ours == nil && row.Ours != nil // with its parent, so this step would have to change it
		c.isOverruled = !hasReturned && (tablerow.Same(c.Theirs, c.Base) || agrees)
		return
	}

	i := conflict.Column
	hasKeptValue := sqlcontract.SameCell(c.Ours[i], row.Ours[i]) // otherwise a step in between has computed from it
	c.isOverruled = hasKeptValue && c.Base != nil && sqlcontract.SameCell(c.Theirs[i], c.Base[i])
}

// needsChoice tells whether the choice still makes a difference. isSpared tells whether a row is still there only because a conflict
// has stopped its deletion.
func (c *collision) needsChoice(isSpared func(key string) bool) bool {
	hasSpared := func(keys []string) bool { return slices.ContainsFunc(keys, isSpared) }
	return !c.isOverruled || c.mayBeCopied || slices.ContainsFunc(c.spares, hasSpared)
}

// isOpen tells whether an earlier step has left the same cell or row in conflict.
func (r *resolver) isOpen(row tablerow.Row, conflict model.Conflict) bool {
	column := tablerow.ColumnOf(row, conflict)
	return slices.ContainsFunc(r.open[string(row.Key)], func(c *collision) bool { return c.column == column })
}

// markCopied runs after a step that computes another change than on the source. It may have copied the target's value from a cell in conflict, as
// the change of a key does. So these conflicts need a choice even if a later step overrules them.
func (r *resolver) markCopied(effect *effects.Effect) {
	if !effect.Unlike {
		return
	}
	for _, c := range r.collisions[r.checked:] {
		c.mayBeCopied = !c.isOverruled && c.column != ""
	}
	r.checked = len(r.collisions)
}

// closeCollisions ends the open conflicts of a row, after a later step has made them meaningless.
func (r *resolver) closeCollisions(key []byte) {
	for _, c := range r.open[string(key)] {
		c.isOverruled = true
	}
	delete(r.open, string(key))
}

// addSeenBases gives a Base to the conflicts of rows that a statement reaches only here, if its author knew these rows.
func (r *Restater) addSeenBases() (err error) {
	for _, c := range r.collisions {
		isInsert := c.column == "" && c.Theirs != nil
		if c.Base != nil || isInsert || c.step.Class != incoming.AdHoc {
			continue
		}
		if c.Base, err = r.Target.SeenRow(c.step.Block, c.Row); err != nil {
			return err
		}
	}
	return nil
}

// openCollisions returns the conflicts of cells and rows that need a choice.
func (r *Restater) openCollisions() []finding.Finding {
	var findings []finding.Finding
	for _, c := range r.collisions {
		if !c.needsChoice(r.Comparer.IsSpared) {
			continue
		}
		f := finding.Finding{Kind: model.Overwritten, Text: "collides with a change of the target", Collision: true}
		f.Step, f.Rows = c.step, []tablerow.Row{c.Row}
		findings = append(findings, f)
	}
	return findings
}
