package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A resolver applies choices to the conflicts of restated rows, and collects the conflicts without a choice. Several steps may change one
// cell. They are one conflict, which shows the source's last value.
type resolver struct {
	choices    map[string][]model.Choice // by state key
	forced     []model.Choice            // those that set a cell without a collision
	collisions []*collision
	checked    int                     // the number of collisions that markCopied has seen
	open       map[string][]*collision // by state key
}

// A collision is a conflict of a cell or a row. Until it has a choice, the target's value stays.
type collision struct {
	tablerow.Row // with one conflict
	column       string
	step         *incoming.Step
	isOverruled  bool // a later step has set the target's value, or the old one, so no choice is needed
	mayBeCopied  bool // a later step may have copied the value before that, so the choice still matters

	isComputed bool // a later step has computed from the row, so equal results may be two changes, like two sales

	spares [][]string // for each step, the state keys of the rows that it would have deleted without the conflict
}

// needsChoice tells whether the choice still makes a difference. spared has the state keys of rows that are still there only because
// a conflict has stopped their deletion.
func (c *collision) needsChoice(spared map[string]bool) bool {
	isSpared := func(key string) bool { return spared[key] }
	hasSpared := func(keys []string) bool { return slices.ContainsFunc(keys, isSpared) }
	return !c.isOverruled || c.mayBeCopied || len(spared) > 0 && slices.ContainsFunc(c.spares, hasSpared)
}

func newResolver(choices []model.Choice) resolver {
	r := resolver{choices: map[string][]model.Choice{}, open: map[string][]*collision{}}
	for _, c := range choices {
		r.choices[string(c.Key)] = append(r.choices[string(c.Key)], c)
		if c.Take == model.ForceValue {
			r.forced = append(r.forced, c)
		}
	}
	return r
}

// concerns tells whether one of the rows has a choice or an open conflict.
func (r *resolver) concerns(changes []sqlcontract.RowChange) bool {
	if len(r.choices)+len(r.open) == 0 {
		return false
	}
	return slices.ContainsFunc(changes, func(c sqlcontract.RowChange) bool {
		return r.choices[string(c.Key)] != nil || r.open[string(c.Key)] != nil
	})
}

// isOpen tells whether an earlier step has left the same cell or row in conflict.
func (r *resolver) isOpen(row tablerow.Row, conflict model.Conflict) bool {
	column := tablerow.ColumnOf(row, conflict)
	return slices.ContainsFunc(r.open[string(row.Key)], func(c *collision) bool { return c.column == column })
}

func (r *resolver) choiceFor(key []byte, column string) (model.Choice, bool) {
	i := slices.IndexFunc(r.choices[string(key)], func(c model.Choice) bool { return c.Column == column })
	if i < 0 {
		return model.Choice{}, false
	}
	return r.choices[string(key)][i], true
}

// A settlement says what resolve has done with the rows of a step.
type settlement struct {
	chosen bool // a choice has changed a row
	open   bool // a conflict has no choice
}

// resolve sets Merged in the rows of a step by the choices, and notes the conflicts that remain.
func (r *Restater) resolve(e *incoming.Step, rows []tablerow.Row) settlement {
	var result settlement
	for i := range rows {
		row := &rows[i]
		r.joinChosenCells(row)
		for _, conflict := range row.Conflicts {
			isWholeRow := conflict.Column == model.WholeRow
			if isWholeRow {
				r.withoutMissed(e, row)
			}
			choice, ok := r.choiceFor(row.Key, tablerow.ColumnOf(*row, conflict))
			if ok {
				tablerow.ApplyChoice(row, conflict, choice)
				r.noteChosenRow(e, *row, conflict, choice)
			} else {
				r.addCollision(e, *row, conflict)
			}
			result.chosen, result.open = result.chosen || ok, result.open || !ok
			if conflict.Kind == model.KindKey || isWholeRow && (choice.Take != model.Theirs || row.Ours == nil) {
				r.Decided.Kept[string(row.Key)] = true
			}
		}
		result.chosen = r.setChosenValues(row) || result.chosen
		if isDeleted := row.Merged == nil && len(row.Conflicts) == 0; isDeleted {
			r.closeCollisions(row.Key)
		}
	}
	r.Departs = r.Departs || result.chosen
	return result
}

// joinChosenCells turns the conflict of a row that both sides have inserted into conflicts of its cells, if somebody has chosen one of these.
// That has happened while the merge was still one by cell.
func (r *resolver) joinChosenCells(row *tablerow.Row) {
	isInsertedTwice := row.Base == nil && row.Ours != nil && row.Theirs != nil && slices.Contains(row.Conflicts, model.Conflict{Kind: model.KindKey, Column: model.WholeRow})
	_, isChosenWhole := r.choiceFor(row.Key, "")
	isAboutCell := func(c model.Choice) bool { return c.Take != model.ForceValue }
	if !isInsertedTwice || isChosenWhole || !slices.ContainsFunc(r.choices[string(row.Key)], isAboutCell) {
		return
	}

	row.Conflicts, row.Merged = nil, slices.Clone(row.Ours)
	for i := range row.Ours {
		cell := model.Conflict{Kind: model.KindCell, Column: i}
		if _, isChosen := r.choiceFor(row.Key, tablerow.ColumnOf(*row, cell)); isChosen || !sqlcontract.SameCell(row.Ours[i], row.Theirs[i]) {
			row.Conflicts = append(row.Conflicts, cell)
		}
	}
}

// rejoinRows ends the conflicts between two rows with one key, if a step records that the source has chosen the target's row. Later steps mean
// that row.
func (r *Restater) rejoinRows(e *incoming.Step) error {
	original, restates := e.Header.Restates()
	if !restates || len(r.Decided.Kept) == 0 {
		return nil
	}
	changes, err := e.Changes()
	if err != nil {
		return err
	}
	for _, change := range changes {
		key := string(change.Key)
		if !r.Decided.Kept[key] || r.choices[key] != nil {
			continue
		}
		own, err := r.Target.LastWrite(r.Past.Target, change.Key, lineage.Write.Inserts)
		if err != nil {
			return err
		}
		if own == nil || own.Id != original.Transaction {
			continue
		}

		r.closeCollisions(change.Key)
		delete(r.Decided.Kept, key)
		r.rejoined[key] = true
	}
	return nil
}

// markCopied marks the open conflicts of cells if a step copies other values than on the source, as the change of a key does.
func (r *resolver) markCopied(x *effects.Effect) {
	if !x.Unlike {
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

// setChosenValues replaces the values that a step writes by those that somebody has chosen without a collision, as for an invalid value.
func (r *resolver) setChosenValues(row *tablerow.Row) (changed bool) {
	for _, choice := range r.choices[string(row.Key)] {
		i := slices.Index(row.Table.Names(row.Table.Values), choice.Column)
		if choice.Take != model.ForceValue || i < 0 || row.Merged == nil {
			continue
		}
		row.Merged = slices.Clone(row.Merged)
		row.Merged[i], changed = choice.Value, true
	}
	return changed
}

// addCollision notes a conflict, or updates the one that an earlier step has had with the same cell or row.
func (r *Restater) addCollision(e *incoming.Step, row tablerow.Row, conflict model.Conflict) {
	column := tablerow.ColumnOf(row, conflict)
	row.Conflicts = []model.Conflict{conflict}
	for _, c := range r.open[string(row.Key)] {
		if c.column != column || c.Table != row.Table {
			continue
		}
		c.Theirs, c.step = row.Theirs, e
		if conflict.Column == model.WholeRow {
			c.isComputed = c.isComputed || e.Class == incoming.AdHoc && !e.Sweeps() && e.SQL().ComputesAny()
			agrees := tablerow.Same(c.Theirs, c.Ours) && (c.Ours == nil || !c.isComputed)
			c.isOverruled = tablerow.Same(c.Theirs, c.Base) || agrees
		} else {
			i := conflict.Column
			hasKeptValue := sqlcontract.SameCell(c.Ours[i], row.Ours[i]) // otherwise a step in between has computed from it
			c.isOverruled = hasKeptValue && c.Base != nil && sqlcontract.SameCell(c.Theirs[i], c.Base[i])
		}
		return
	}
	c := &collision{Row: row, column: column, step: e}
	r.collisions, r.open[string(row.Key)] = append(r.collisions, c), append(r.open[string(row.Key)], c)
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
func (r *resolver) openCollisions(spared map[string]bool) []finding.Finding {
	var findings []finding.Finding
	for _, c := range r.collisions {
		if !c.needsChoice(spared) {
			continue
		}
		f := finding.Finding{Kind: model.Overwritten, Text: "collides with a change of the target", Collision: true}
		f.Step, f.Rows = c.step, []tablerow.Row{c.Row}
		findings = append(findings, f)
	}
	return findings
}
