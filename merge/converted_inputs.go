package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A migration may compute a cell from several others, such as an amount and its unit. If each side has changed another of them, neither
// converted row has the right value, so a choice between the two cannot settle the conflict.

// changedInput returns the name of such a column that the target has changed before its migration, and a step has not. Otherwise it returns "".
func (j *judge) changedInput(e *step, r rowStates, change *sqlcontract.RowChange) (string, error) {
	inputs, err := r.untouchedInputs(change)
	if err != nil || len(inputs) == 0 {
		return "", err
	}
	writes, err := j.target.unseenWrites(e.Block, r.key)
	if err != nil {
		return "", err
	}

	isDeploy := func(w rowWrite) bool { return w.header.Kind == sqlcontract.KindDeploy }
	earlier := writes[slices.IndexFunc(writes, isDeploy)+1:] // all of them, if the migration has left the row alone
	for _, write := range slices.DeleteFunc(earlier, isDeploy) {
		name, err := j.columnChangedBy(write, r.pair.contract, r.pair.there, inputs...)
		if err != nil || name != "" {
			return name, err
		}
	}
	return "", nil
}

// untouchedInputs returns the columns that an update has left alone, and from which the migration computes a cell that differs on both sides.
func (r rowStates) untouchedInputs(change *sqlcontract.RowChange) (inputs []sqlcontract.Column, err error) {
	p := r.pair
	if p.migration == nil || r.a == nil || r.b == nil || r.c == nil || sameRow(r.a, r.c) {
		return nil, nil
	}
	update, err := decodeSourceChange(p, *change)
	if err != nil || update.old == nil {
		return nil, err
	}

	for i := range r.b {
		if equalCell(r.a[i], r.b[i]) || equalCell(r.a[i], r.c[i]) {
			continue
		}
		for from, at := range p.there.Values {
			input := p.there.Columns[at]
			if equalCell(update.old[from], update.new[from]) && p.migration.ComputesFrom(p.column(i), input) {
				inputs = append(inputs, input)
			}
		}
	}
	return inputs, nil
}

// columnChangedBy returns the name of one of some columns that an update of the target has changed, or "".
func (j *judge) columnChangedBy(write rowWrite, contract string, table *sqlcontract.Table, columns ...sqlcontract.Column) (string, error) {
	versions, _, err := j.guard.versionsIn(write.block, write.position, contract)
	if err != nil || len(versions) == 0 {
		return "", err
	}
	t := versions[0].Contract().TableStoredAs(table.StoredAs())
	if t == nil {
		return "", nil
	}
	old, err := decodeCells(t, write.Old)
	if old == nil {
		return "", err
	}
	new, err := decodeCells(t, write.New)
	if new == nil {
		return "", err
	}

	for _, column := range columns {
		if i := cellOf(t, column); i >= 0 && !equalCell(old[i], new[i]) {
			return column.Name, nil
		}
	}
	return "", nil
}

// queriesEditedTable tells whether a converted step has a subquery or a join, and the target has edited one of its tables. Its SQL
// cannot run here, so nothing shows whether it would read other values.
func (j *judge) queriesEditedTable(e *step) (bool, error) {
	if !e.isConverted || e.class != adHoc {
		return false, nil
	}
	text := j.textOf(e)
	updatesFromJoin := text.Mentions("from") && !text.Mentions("delete")
	if !text.Mentions("select") && !updatesFromJoin {
		return false, nil
	}
	theirs, err := j.contractOnSource(e, e.contract())
	if theirs == nil {
		return false, err
	}

	for _, t := range theirs.Tables {
		if !text.MentionsTable(t.Name) {
			continue
		}
		isEdited, err := j.target.hasEditedTable(e.Block, e.contract(), t.StoredAs())
		if err != nil || isEdited {
			return isEdited, err
		}
	}
	return false, nil
}

// hasEditedTable tells whether isEdited holds for any row of a table.
func (w *ownWork) hasEditedTable(block objectstore.Hash, contract, table string) (bool, error) {
	seen, _, err := w.states(block)
	if err != nil {
		return false, err
	}
	key := seenColumn{seen.Root(), storedColumn{contract: contract, table: table}}
	if has, isKnown := w.hasUnseen[key]; isKnown {
		return has, nil
	}

	has := false
	err = w.eachUnseenRow(block, contract, table, func(row Row) (err error) {
		if !has {
			has, err = w.isEdited(block, false, row.Key)
		}
		return err
	})
	if err != nil {
		return false, err
	}
	w.hasUnseen[key] = has
	return has, nil
}
