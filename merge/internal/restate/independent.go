package restate

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// After each choice, the whole merge would have to be planned again, which is slow with many conflicts. But most choices, such as one between two
// spellings of a note, end their own conflict and change no other one. This file marks such conflicts as independent, so that a choice only removes
// them from the list. In doubt, a conflict is not marked, which only costs time. Nothing that is signed relies on the answer.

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
		if !use.OfSides { // even a choice of ours or theirs may affect something else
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

// A columnUse says what may depend on the values of a column while the steps are restated.
type columnUse struct {
	tablerow.Independence     // as far as the schema decides
	lastReader            int // the index of the last step that may read it, or -1
}

// useOf returns the use of a column in which a step has a collision.
func (r *Restater) useOf(step *incoming.Step, row tablerow.Row, column string) (columnUse, error) {
	contract, err := r.UnchangedWritableContract(r.session, row.Contract)
	if contract == nil || step.Contract() != row.Contract {
		return columnUse{}, err
	}
	probe, err := r.emptyRequest(step)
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

// independenceInSchema returns what the declarations of a contract allow for a column. The values of both sides have passed its own CHECK.
func independenceInSchema(c *sqlcontract.Contract, table *sqlcontract.Table, column string) tablerow.Independence {
	if len(c.Invariants) > 0 {
		return tablerow.Independence{}
	}
	hasViews := slices.ContainsFunc(c.Schema, func(o sqlcontract.Object) bool { return o.Type == "view" })

	var allowed tablerow.Independence
	for _, o := range c.Schema {
		isOnTable := strings.EqualFold(o.Table, table.Name)
		switch {
		case o.Type == "trigger" && (hasViews || isOnTable || triggerMentions(o, table.Name)):
			return tablerow.Independence{}
		case o.Type == "index" && isOnTable && sqltype.IndexTies(o.Statement(), column):
			return tablerow.Independence{}
		case o.Type == "table" && isOnTable:
			constraints := sqltype.ConstraintsOn(o.Statement(), column)
			allowed = tablerow.Independence{OfSides: !constraints.Ties, OfValues: !constraints.Ties && !constraints.Checks}
		}
	}
	return allowed
}

func triggerMentions(o sqlcontract.Object, name string) bool {
	trigger := sqltype.TriggerOf(o.Statement())
	return trigger.Mentions(name) || trigger.When.Mentions(name)
}

// mayReadColumn tells whether the effect of a step on other cells may depend on a column.
func (r *Restater) mayReadColumn(step *incoming.Step, column string) bool {
	if step.Class == incoming.Action || step.Header.Kind != sqlcontract.KindCall {
		return true
	}
	if step.Class != incoming.AdHoc {
		return false
	}
	text := step.SQL()
	return text.HasSource || text.Queries || text.Calls || text.DerivesFrom(column) || text.SelectsBy(column)
}

// onlySets tells whether the writers of a row treat one of its cells alike, whatever value that has.
func (r *Restater) onlySets(writers []*incoming.Step, row tablerow.Row, column string) bool {
	involvesMore := func(c *collision) bool { return c.column == "" || c.isOverruled || len(c.spares) > 0 }
	if slices.ContainsFunc(r.open[string(row.Key)], involvesMore) {
		return false
	}
	for _, step := range writers {
		switch step.Class {
		case incoming.Tracked: // a commit has only values
		case incoming.AdHoc:
			text := step.SQL()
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
