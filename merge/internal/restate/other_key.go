package restate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Main has changed the primary key of a table from (id) to (shop, id), and the branch updates a price by id. The engine excludes that statement,
// and no state key pairs the rows of the two sides any more. The statement can still arrive, signed again, if it makes the same changes here as on
// the source. To compare them, this file describes each change by the columns of the new key.

// signForOtherKey restates an excluded AdHoc step by its statements, if a table has another key here and they make the same changes.
func (r *Restater) signForOtherKey(step *incoming.Step, receipt sqlcontract.Receipt) (done bool, err error) {
	if !hasOtherKey(receipt.Said.Text) || step.SQL().Calls || r.Comparer.IsConverted(step) || step.Unit.Migrates() {
		return false, nil
	}
	request, ok, err := r.requestWithSQL(step, step.Header.Action)
	if !ok {
		return false, err
	}
	here, failure, err := r.tryUnsigned(request)
	if err != nil || failure.Code != "" {
		return false, err
	}
	isSame, err := r.changesSameCells(step, here)
	if err != nil || !isSame {
		return false, tablerow.IgnoreUnreadable(err)
	}
	return r.runSignedAgain(step, request, &effects.Effect{Here: here})
}

// hasOtherKey tells whether the text of an exclusion says that a table has got another primary key. The text is part of the engine.
func hasOtherKey(reason string) bool {
	return strings.HasSuffix(reason, "has another primary key here")
}

// changesSameCells tells whether some changes of the target are those that a step has made on the source.
func (r *Restater) changesSameCells(step *incoming.Step, here []sqlcontract.RowChange) (bool, error) {
	there, err := step.Changes()
	if err != nil || r.concerns(there) {
		return false, err
	}
	theirs, err := step.ContractAfter(step.Contract())
	if err != nil {
		return false, err
	}
	ours, err := tablerow.ContractIn(r.session, step.Contract())
	if err != nil {
		return false, err
	}

	meant, err := describeChanges(there, theirs, ours)
	if err != nil {
		return false, err
	}
	made, err := describeChanges(here, ours, ours)
	return len(meant) > 0 && maps.Equal(meant, made), err
}

// describeChanges counts the changes in a version of a contract by their changeID for the tables of the target.
func describeChanges(changes []sqlcontract.RowChange, version, ours *sqlcontract.Contract) (map[string]int, error) {
	counts := map[string]int{}
	for _, change := range tablerow.OnlyChanged(tablerow.OnlyData(changes)) {
		_, name, _, err := sqlcontract.RowKey(change.Key)
		if err != nil {
			return nil, err
		}
		from, to := version.TableStoredAs(name), ours.TableStoredAs(name)
		if from == nil || to == nil {
			return nil, tablerow.ErrUnreadable
		}
		c, err := tablerow.ReadChange(from, change)
		if err != nil {
			return nil, err
		}
		counts[changeID(c, to)]++
	}
	return counts, nil
}

// changeID describes a change by the cells that it sets, and by those that are the key in another version of its table.
func changeID(c tablerow.Change, t *sqlcontract.Table) string {
	var old, new rowmigration.Row
	if c.Old != nil {
		old = rowmigration.RowOf(c.Table, c.Primary, c.Old)
	}
	if c.New != nil {
		new = rowmigration.RowOf(c.Table, c.Primary, c.New)
	}

	id := t.StoredAs()
	for at, column := range t.Columns {
		was, is := old[column.StoredAs()], new[column.StoredAs()]
		if slices.Contains(t.Key, at) || !sqlcontract.SameCell(was, is) {
			id += fmt.Sprintf(" %d %T %q %T %q", at, was, sqlvalue.CellText(was), is, sqlvalue.CellText(is))
		}
	}
	return id
}
