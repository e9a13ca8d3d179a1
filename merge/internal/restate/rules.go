package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/rules"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Main and the branch edit different cells of a ticket, and both set updated_at. The contract has MERGE RULE ON ticket (updated_at) BY MAX,
// so nobody needs to be asked. This file applies such rules to the conflicts of a step that have no choice. The result counts as a choice:
// it holds whatever triggers write, and a later merge does not ask about it.

// applyRules sets Merged in each cell of a row whose conflict a rule settles, and returns the other conflicts.
func (r *Restater) applyRules(row *tablerow.Row) (open []model.Conflict, err error) {
	if err := r.joinRuledInserts(row); err != nil {
		return nil, err
	}

	for _, conflict := range row.Conflicts {
		isAsked := r.isChosen(row.Key, tablerow.ColumnOf(*row, conflict)) || r.isOpen(*row, conflict)
		if conflict.Kind != model.KindCell || isAsked {
			open = append(open, conflict)
			continue
		}
		ruling, err := r.rulingOn(*row, conflict.Column)
		if err != nil {
			return nil, err
		}
		if ruling == nil {
			open = append(open, conflict)
			continue
		}

		row.Merged = slices.Clone(row.Merged)
		row.Merged[conflict.Column] = ruling.value
		column := row.Table.Columns[row.Table.Values[conflict.Column]]
		r.ruled[string(row.Key)] = append(r.ruled[string(row.Key)], column.StoredAs())
		if ruling.addsUp {
			r.Comparer.AddUp(row.Key, column)
		}
	}
	return open, nil
}

// joinRuledInserts turns the conflict of a row that both sides have inserted into conflicts of its cells, if rules settle all of these. Two
// rows with one number may be different records, so they are never joined.
func (r *Restater) joinRuledInserts(row *tablerow.Row) error {
	isInsertedTwice := row.Base == nil && row.Ours != nil && row.Theirs != nil
	hasKeyConflict := slices.Contains(row.Conflicts, model.Conflict{Kind: model.KindKey, Column: model.WholeRow})
	isNumbered := tablerow.HasIntegerKey(row.Table) || sqlcontract.HasIdentityKey(row.Table)
	if !isInsertedTwice || !hasKeyConflict || isNumbered || r.concernsRow(row.Key) {
		return nil
	}

	var conflicts []model.Conflict
	for i := range row.Ours {
		ruling, err := r.rulingOn(*row, i)
		if err != nil {
			return err
		}
		isEqual := sqlcontract.SameCell(row.Ours[i], row.Theirs[i])
		switch {
		case ruling != nil:
			conflicts = append(conflicts, model.Conflict{Kind: model.KindCell, Column: i})
		case !isEqual:
			return nil
		}
	}
	if len(conflicts) > 0 {
		row.Conflicts = conflicts
	}
	return nil
}

// A ruling is the value that a rule gives a cell.
type ruling struct {
	value  any
	addsUp bool // the rule is DELTA
}

// rulingOn returns what the rule of the i-th cell makes of the versions of a row, or nil if it leaves the cell to a person.
func (r *Restater) rulingOn(row tablerow.Row, i int) (*ruling, error) {
	rule, err := r.RuleOf(row, i)
	if err != nil {
		return nil, err
	}
	cell := rules.Cell{Ours: row.Ours[i], Theirs: row.Theirs[i], BaseAbsent: row.Base == nil}
	if row.Base != nil {
		cell.Base = row.Base[i]
	}
	runAction := func(action string, c rules.Cell) (any, bool, error) {
		return r.session.Settle(row.Contract, action, c.Base, c.Ours, c.Theirs)
	}

	value, conflict, err := rule.Settle(cell, "", runAction)
	if err != nil || conflict != "" || !row.Table.Columns[row.Table.Values[i]].Takes(value) {
		return nil, err
	}
	return &ruling{value: value, addsUp: rule.By == "DELTA"}, nil
}

// RuledCells returns the stored names of the columns in which rules have settled conflicts, by state key.
func (r *Restater) RuledCells() map[string][]string { return r.ruled }
