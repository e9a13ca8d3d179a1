package merge

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// If a choice keeps a row that one side has deleted, its parents stay too, and so do the rows that ON DELETE CASCADE has deleted with it.
// Plan.Cascades does that for a merge by cell, and this file for a restated edit.
// In the rows of this file, Merged has the cells that stay or would stay.

// A family is a set of rows, in which children can look up their parents.
type family struct {
	rows []Row
	ids  map[string]map[string]bool // by a table and some of its columns, the values that the rows have there
}

func (f *family) add(rows ...Row) {
	f.rows, f.ids = append(f.rows, rows...), nil
}

// hasParent tells whether a foreign key of a row refers to one of the family.
func (f *family) hasParent(child Row, k sqlcontract.ForeignKey) bool {
	name := strings.Join(append([]string{child.Contract, k.Parent}, k.To...), ".")
	if f.ids == nil {
		f.ids = map[string]map[string]bool{}
	}
	if f.ids[name] == nil {
		f.ids[name] = map[string]bool{}
		for _, row := range f.rows {
			if row.Contract == child.Contract && strings.EqualFold(row.Table.Name, k.Parent) {
				f.ids[name][row.valuesOf(row.Merged, k.To)] = true
			}
		}
	}
	return !slices.Contains(child.cellsOf(child.Merged, k.From), nil) && f.ids[name][child.valuesOf(child.Merged, k.From)]
}

// takesAlong tells whether the deletion of one of the family would delete a row.
func (f *family) takesAlong(child Row) bool {
	return slices.ContainsFunc(sqlcontract.ForeignKeys(child.Table), func(k sqlcontract.ForeignKey) bool {
		return k.OnDelete == cascadeAction && f.hasParent(child, k)
	})
}

// parentsAmong returns the rows to which some children refer, and the others.
func parentsAmong(rows, children []Row) (parents, others []Row) {
	type link struct{ contract, table, columns string }
	columns, referred := map[link][]string{}, map[link]map[string]bool{}
	for _, child := range children {
		for _, k := range sqlcontract.ForeignKeys(child.Table) {
			if slices.Contains(child.cellsOf(child.Merged, k.From), nil) {
				continue
			}
			l := link{child.Contract, aergosql.Fold(k.Parent), strings.Join(k.To, ",")}
			if referred[l] == nil {
				columns[l], referred[l] = k.To, map[string]bool{}
			}
			referred[l][child.valuesOf(child.Merged, k.From)] = true
		}
	}

	return split(rows, func(row Row) bool {
		for l, values := range referred {
			isInTable := l.contract == row.Contract && l.table == aergosql.Fold(row.Table.Name)
			if isInTable && values[row.valuesOf(row.Merged, columns[l])] {
				return true
			}
		}
		return false
	})
}

// noteSpared notes the rows that stay because of the conflicts of others.
func (r *restater) noteSpared(rows []Row, keys []string) {
	for _, key := range keys {
		r.spared[key] = true
	}
	for _, row := range rows {
		for _, c := range r.open[string(row.Key)] {
			c.spares = append(c.spares, keys)
		}
	}
}

// endSparing forgets the spared rows that a step has inserted again on the source.
func (r *restater) endSparing(e *step) error {
	if len(r.spared) == 0 {
		return nil
	}
	changes, err := r.changesOnSource(e)
	for _, c := range changes {
		if len(c.Old) == 0 {
			delete(r.spared, string(c.Key))
		}
	}
	return err
}

// keepAncestors adds the deleted rows that a family needs to it, unless somebody has chosen their deletion. It returns these, and the others.
func (r *restater) keepAncestors(kept *family, deleted []Row) (ancestors, others []Row) {
	chosen, candidates := split(deleted, func(row Row) bool {
		choice, isChosen := r.choiceFor(row.Key, "")
		return isChosen && choice.Take == Theirs
	})
	for parents := kept.rows; len(parents) > 0; {
		parents, candidates = parentsAmong(candidates, parents)
		ancestors = append(ancestors, parents...)
	}
	kept.add(ancestors...)
	return ancestors, append(candidates, chosen...)
}

// spareRelatives removes the deletions of the parents of a row that stays from the merged change of a step, and those that only follow from
// the deletion of such a row.
func (r *restater) spareRelatives(x *effect, changes []sqlcontract.RowChange) ([]sqlcontract.RowChange, error) {
	var kept family
	for _, row := range x.rows {
		if row.Ours != nil && row.Theirs == nil && row.Merged != nil {
			kept.add(row)
		}
	}
	if len(kept.rows) == 0 {
		return changes, nil
	}
	deleted, err := r.deletedForGood(changes)
	if err != nil {
		return nil, err
	}

	ancestors, deleted := r.keepAncestors(&kept, deleted)
	spared := map[string]*sqlcontract.Table{}
	for _, parent := range ancestors {
		spared[string(parent.Key)] = parent.Table
	}

	// The rows whose deletion has another cause go in any case, and take their children along.
	var all, gone family
	all.add(kept.rows...)
	all.add(deleted...)
	causes, candidates := split(deleted, func(row Row) bool { return !all.takesAlong(row) || r.choices[string(row.Key)] != nil })
	for len(causes) > 0 {
		gone.add(causes...)
		causes, candidates = split(candidates, gone.takesAlong)
	}

	for {
		var children []Row
		if children, candidates = split(candidates, kept.takesAlong); len(children) == 0 {
			break
		}
		kept.add(children...)
		for _, child := range children {
			spared[string(child.Key)] = child.Table
		}
	}
	if len(spared) == 0 {
		return changes, nil
	}
	r.noteSpared(x.rows, slices.Collect(maps.Keys(spared)))
	return slices.DeleteFunc(changes, func(c sqlcontract.RowChange) bool { return spared[string(c.Key)] != nil }), nil
}

// split returns the rows that a function selects, and the others.
func split(rows []Row, selects func(Row) bool) (selected, others []Row) {
	for _, row := range rows {
		if selects(row) {
			selected = append(selected, row)
		} else {
			others = append(others, row)
		}
	}
	return selected, others
}

// deletedForGood is deletedBy without the rows that only get another key.
func (r *restater) deletedForGood(changes []sqlcontract.RowChange) ([]Row, error) {
	deleted, err := r.deletedBy(changes)
	if err != nil || len(deleted) == 0 {
		return nil, err
	}
	moved, err := r.movedBy(changes)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(deleted, func(row Row) bool { return moved.has(row, row.Merged) }), nil
}

// deletedBy returns the rows of the session that some changes delete.
func (r *restater) deletedBy(changes []sqlcontract.RowChange) (rows []Row, err error) {
	for _, c := range changes {
		if len(c.New) > 0 {
			continue
		}
		table, old, _, err := decodeChange(r.s, c)
		if ignoreUnreadable(err) != nil {
			return nil, err
		}
		if old == nil {
			continue
		}
		contract, _, _, err := sqlcontract.RowKey(c.Key)
		if err != nil {
			return nil, err
		}
		rows = append(rows, Row{Key: c.Key, Contract: contract, Table: table, Merged: old})
	}
	return rows, nil
}

// returnChildren brings back the rows that the target has deleted together with those that a step has just brought back.
func (r *restater) returnChildren(e *step, x *effect) error {
	for _, row := range x.rows {
		if !row.comesBack() {
			continue
		}
		r.returned.add(row)
		if err := r.noteDeletedWith(row); err != nil {
			return err
		}
	}

	for {
		children, err := r.nextChildren()
		if err != nil || len(children) == 0 {
			return err
		}
		isBack, err := r.insertChildren(e, children)
		if err != nil {
			return err
		}
		if !isBack {
			text := "keeps a deleted row, but the rows that were deleted with it do not fit those of " + r.terms.Target
			r.add(e, Finding{Kind: Omitted, Text: text, Rows: children, IfAccepted: "leave these rows deleted"})
			return nil
		}
		r.returned.add(children...)
	}
}

// noteDeletedWith adds the rows to r.casualties that the target has deleted in one transaction with a row, and that the source still has.
func (r *restater) noteDeletedWith(parent Row) error {
	if isParent, err := r.mayHaveChildren(parent); err != nil || !isParent {
		return err
	}
	deletion, err := r.target.lastWrite(r.Target, parent.Key, func(rowWrite) bool { return true })
	if deletion == nil || len(deletion.New) > 0 || r.readDeletions[deletion.id] {
		return err
	}
	r.readDeletions[deletion.id] = true
	changes, err := r.guard.rows.of(deletion.block, deletion.position)
	if err != nil {
		return err
	}
	block, err := r.History.Read(deletion.block)
	if err != nil {
		return err
	}
	moved, err := r.movedBy(changes)
	if err != nil {
		return err
	}

	for _, c := range onlyData(changes) {
		if len(c.New) > 0 {
			continue
		}
		row, err := r.casualty(block.State, c)
		if ignoreUnreadable(err) != nil {
			return err
		}
		if err == nil && row.Theirs != nil && !moved.has(row, row.Merged) {
			r.casualties = append(r.casualties, row)
		}
	}
	return nil
}

// mayHaveChildren tells whether a foreign key with ON DELETE CASCADE refers to the table of a row.
func (r *restater) mayHaveChildren(row Row) (bool, error) {
	c, err := contractIn(r.s, row.Contract)
	if c == nil {
		return false, err
	}
	cascades := func(k sqlcontract.ForeignKey) bool {
		return k.OnDelete == cascadeAction && strings.EqualFold(k.Parent, row.Table.Name)
	}
	return slices.ContainsFunc(c.Tables, func(t *sqlcontract.Table) bool { return slices.ContainsFunc(sqlcontract.ForeignKeys(t), cascades) }), nil
}

// casualty returns the row that a change has deleted under the contracts of a state. Theirs is nil if the source or the session has no place for it.
func (r *restater) casualty(state objectstore.Hash, c sqlcontract.RowChange) (Row, error) {
	contract, name, _, err := sqlcontract.RowKey(c.Key)
	if err != nil {
		return Row{}, err
	}
	earlier, err := r.tableIn(state, contract, name)
	if earlier == nil {
		return Row{}, err
	}
	row := Row{Key: c.Key, Contract: contract}
	if row.Table, err = tableOf(r.s)(contract, name); row.Table == nil {
		return Row{}, err
	}

	if row.Merged, err = cellsIn(row.Table, earlier, c.Old); err != nil {
		return Row{}, err
	}
	isConverted, err := r.followMigrations(&row, state, earlier, c.Old)
	if err != nil {
		return Row{}, err
	}
	r.unconverted[string(c.Key)] = !isConverted
	row.Theirs, err = r.target.rowOnSource(row)
	return row, err
}

// nextChildren takes the rows from r.casualties that can come back now. A row with another missing parent waits for a later choice.
func (r *restater) nextChildren() (children []Row, err error) {
	var waiting []Row
	for _, row := range r.casualties {
		choice, isChosen := r.choiceFor(row.Key, "")
		if isChosen && choice.Take != Theirs {
			continue
		}
		isReady := r.returned.takesAlong(row)
		if isReady {
			missing, err := missingParents(r.s, row)
			if err != nil {
				return nil, err
			}
			isReady = len(missing) == 0
		}
		if isReady {
			children = append(children, row)
		} else {
			waiting = append(waiting, row)
		}
	}
	r.casualties = waiting
	return children, nil
}

// insertChildren adds the insertion of rows to the last step. isBack is false if they break a constraint or cannot catch up, or if
// another row has one of their keys.
func (r *restater) insertChildren(e *step, children []Row) (isBack bool, err error) {
	parents, err := r.withPresent(r.returned.rows)
	if err != nil {
		return false, err
	}
	if children, err = r.withPresent(children); err != nil {
		return false, err
	}
	children = slices.DeleteFunc(children, func(row Row) bool { return row.Ours != nil && r.brought[string(row.Key)] }) // by a choice of its own
	if slices.ContainsFunc(children, func(row Row) bool { return row.Ours != nil }) {
		return false, nil
	}
	for i := range children {
		if ok, err := r.catchUp(e, &children[i]); err != nil || !ok {
			return false, err
		}
	}
	if err := r.resetTotals(e, children); err != nil {
		return false, err
	}
	if isBack, err = r.restore(e.contract(), &effect{rows: children}, settledBy{e.id}); err != nil || !isBack {
		return false, err
	}
	for _, child := range children {
		r.guard.restatedRows[string(child.Key)] = true
	}

	// The kept rows have counted their children already, except in the cells of resetTotals.
	parents = slicesx.Map(parents, func(row Row) Row {
		row.Merged = row.Ours
		return row
	})
	if parents, err = r.withPresent(parents); err != nil {
		return false, err
	}
	for _, parent := range parents {
		for i := range min(len(parent.Ours), len(parent.Merged)) {
			if r.countsChildren[countingCell{string(parent.Key), i}] {
				parent.Merged[i] = parent.Ours[i]
			}
		}
	}
	return r.restore(e.contract(), &effect{rows: parents}, settledBy{e.id})
}

// withPresent returns rows with the values of the session in Ours.
func (r *restater) withPresent(rows []Row) (present []Row, err error) {
	for _, row := range rows {
		stored, err := r.s.Row(row.Key)
		if err != nil {
			return nil, err
		}
		row.stored = bytes.Clone(stored)
		if row.Ours, err = decodeCells(row.Table, row.stored); ignoreUnreadable(err) != nil {
			return nil, err
		}
		if err == nil {
			present = append(present, row)
		}
	}
	return present, nil
}
