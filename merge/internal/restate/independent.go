package restate

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Most choices end their own conflict and change no other one, so the remaining conflicts are known without a new plan. This file finds
// such conflicts. In doubt, a conflict is not independent, which only costs time. Nothing that is signed relies on the answer.

// A columnUse says what may depend on the values of a column while the steps are restated.
type columnUse struct {
	tablerow.Independence     // as far as the schema decides
	lastReader            int // the index of the last step that may read it, or -1
}

// MarkIndependent marks the collisions of cells that no constraint, trigger or later step reads. It marks none if a step has another
// problem, which a choice might end.
func (r *Restater) MarkIndependent(findings []finding.Finding) (err error) {
	isAboutUnit := func(f finding.Finding) bool { return !f.Collision }
	if slices.ContainsFunc(findings, isAboutUnit) || slices.ContainsFunc(r.Script.Outcomes, model.Outcome.IsExcluded) {
		return nil
	}

	uses := map[tablerow.StoredColumn]columnUse{}
	for _, f := range findings {
		row := &f.Rows[0]
		if row.Conflicts[0].Kind != model.KindCell {
			continue
		}
		column := tablerow.ColumnOf(*row, row.Conflicts[0])
		name := tablerow.StoredColumn{Contract: row.Contract, Table: row.Table.Name, Column: column}
		use, isKnown := uses[name]
		if !isKnown {
			use, err = r.useOf(f.Step, *row, column)
			if err != nil {
				return err
			}
			uses[name] = use
		}
		if !use.OfSides {
			continue
		}

		writers, err := r.Source.WritersOf(row.Key)
		if err != nil {
			return err
		}
		if len(writers) > 0 && writers[0].Index > use.lastReader && r.onlySets(writers, *row, column) {
			row.Independence = use.Independence
		}
	}
	return nil
}

// onlySets tells whether the writers of a row treat one of its cells alike, whatever value that has.
func (r *Restater) onlySets(writers []*incoming.Step, row tablerow.Row, column string) bool {
	if slices.ContainsFunc(r.open[string(row.Key)], func(c *collision) bool { return c.column == "" || c.isOverruled || len(c.spares) > 0 }) {
		return false
	}
	for _, e := range writers {
		switch e.Class {
		case incoming.Tracked:
		case incoming.AdHoc:
			text := e.SQL()
			mayReplaceRow := len(writers) > 1 && (text.Inserts || text.Deletes)
			if mayReplaceRow || text.Reads(column) || slices.ContainsFunc(row.Table.KeyNames(), text.MayAssign) {
				return false
			}
		default: // it compares the row with the one that its author saw
			return len(writers) == 1
		}
	}
	return true
}

// useOf returns the use of a column in which a step has a collision.
func (r *Restater) useOf(e *incoming.Step, row tablerow.Row, column string) (columnUse, error) {
	contract, err := r.UnchangedWritableContract(r.s, row.Contract)
	if contract == nil || e.Contract() != row.Contract {
		return columnUse{}, err
	}
	probe, err := r.request(e, sqlcontract.KindCall, sqlcontract.RowChanges, map[string]any{sqlcontract.RowsArg: []byte{}})
	if isRefused := fault.Of(err) != nil && !fault.IsLocalFailure(err); isRefused {
		return columnUse{}, nil
	}
	if err != nil {
		return columnUse{}, err
	}
	_, refusal, err := r.tryUnsigned(probe)
	if err != nil || refusal.Code != "" { // the signer may be unable to write a chosen value
		return columnUse{}, err
	}

	use := columnUse{Independence: independenceInSchema(contract, row.Table, column), lastReader: -1}
	for _, other := range r.Source.Steps {
		if r.mayReadColumn(other, column) {
			use.lastReader = max(use.lastReader, other.Index)
		}
	}
	return use, nil
}

// mayReadColumn tells whether the effect of a step on other cells may depend on a column.
func (r *Restater) mayReadColumn(e *incoming.Step, column string) bool {
	if e.Class == incoming.Action || e.Header.Kind != sqlcontract.KindCall {
		return true
	}
	if e.Class != incoming.AdHoc {
		return false
	}
	text := e.SQL()
	return text.HasSource || text.Queries || text.Calls || text.DerivesFrom(column) || text.SelectsBy(column)
}

// independenceInSchema returns what the declarations of a contract allow for a column. The values of both sides have passed its own CHECK.
func independenceInSchema(c *sqlcontract.Contract, table *sqlcontract.Table, column string) tablerow.Independence {
	if len(c.Invariants) > 0 {
		return tablerow.Independence{}
	}
	hasViews := slices.ContainsFunc(c.Schema, func(o sqlcontract.Object) bool { return o.Type == "view" })
	columns := slicesx.Map(table.Columns, func(c sqlcontract.Column) string { return c.Name })

	var allowed tablerow.Independence
	for _, o := range c.Schema {
		mentions := func(name string) bool { return statement.HasWord(o.Statement(), name) }
		isOnTable := strings.EqualFold(o.Table, table.Name)
		switch {
		case o.Type == "trigger" && (hasViews || isOnTable || mentions(table.Name)):
			return tablerow.Independence{}
		case o.Type == "index" && isOnTable && mentions("unique") && mentions(column):
			return tablerow.Independence{}
		case o.Type == "table" && isOnTable:
			constraints := statement.ConstraintsOn(o.Statement(), column, columns)
			allowed = tablerow.Independence{OfSides: !constraints.Ties, OfValues: !constraints.Ties && !constraints.Checks}
		}
	}
	return allowed
}
