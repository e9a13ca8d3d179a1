package merge

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Most choices end their own conflict and change no other one, so the remaining conflicts are known without a new plan. This file finds
// such conflicts. In doubt, a conflict is not independent, which only costs time. Nothing that is signed relies on the answer.

// independence says which choices for the conflicts of a row leave the other conflicts as they are.
type independence struct{ ofSides, ofValues bool }

// IsIndependent tells whether the planner knows that a choice of this kind for a conflict of the row ends only that conflict, and opens no
// other one. That holds while another conflict of the contract stays open, and only for a value that fits the type of its column.
func (r Row) IsIndependent(take Side) bool {
	if take == Value {
		return r.independence.ofValues
	}
	return r.independence.ofSides && (take == Ours || take == Theirs)
}

// markIndependentByCell marks the rows of a merge by cell, which checks no constraint before the last choice.
func (j *judge) markIndependentByCell(s *sqlcontract.Session, rows []Row) (err error) {
	contracts := map[string]*sqlcontract.Contract{}
	for i, row := range rows {
		if len(row.Conflicts) == 0 {
			continue
		}
		contract, isKnown := contracts[row.Contract]
		if !isKnown {
			contract, err = j.ordinaryContract(s, row.Contract)
			if err != nil {
				return err
			}
			contracts[row.Contract] = contract
		}
		if contract == nil || row.collided && isParentTable(contract, row.Table) { // see checkCollisions
			continue
		}
		rows[i].independence = independence{ofSides: true, ofValues: true}
	}
	return nil
}

func isParentTable(c *sqlcontract.Contract, table *sqlcontract.Table) bool {
	refers := func(k sqlcontract.ForeignKey) bool { return strings.EqualFold(k.Parent, table.Name) }
	return slices.ContainsFunc(c.Tables, func(t *sqlcontract.Table) bool { return slices.ContainsFunc(sqlcontract.ForeignKeys(t), refers) })
}

// ordinaryContract returns a contract if both sides and the merge have the same version of it, and that forbids no choices. Otherwise it
// returns nil.
func (j *judge) ordinaryContract(s *sqlcontract.Session, name string) (*sqlcontract.Contract, error) {
	merged, err := contractIn(s, name)
	if merged == nil || merged.EVM != nil || !merged.OwnerMay("WRITE") {
		return nil, err
	}
	target, err := j.History.Read(j.Target)
	if err != nil {
		return nil, err
	}
	source, err := j.guard.sources.Contracts(j.target.source)
	if err != nil {
		return nil, lacking(err)
	}

	for _, state := range []objectstore.Hash{target.State, source} {
		side, err := j.Engine.ContractAt(state, name)
		if fault.Is(err, fault.NotDeployed) {
			return nil, nil
		}
		if err != nil || side.Code != merged.Code {
			return nil, err
		}
	}
	return merged, nil
}

// A columnUse says what may depend on the values of a column while the steps are restated.
type columnUse struct {
	independence     // as far as the schema decides
	lastReader   int // the index of the last step that may read it, or -1
}

// markIndependent marks the collisions of cells that no constraint, trigger or later step reads. It marks none if a step has another
// problem, which a choice might end.
func (r *restater) markIndependent(findings []Finding) (err error) {
	isAboutUnit := func(f Finding) bool { return !f.Collision }
	if slices.ContainsFunc(findings, isAboutUnit) || slices.ContainsFunc(r.script.Outcomes, Outcome.excluded) {
		return nil
	}

	uses := map[storedColumn]columnUse{}
	for _, f := range findings {
		row := &f.Rows[0]
		if row.Conflicts[0].Kind != KindCell {
			continue
		}
		column := columnOf(*row, row.Conflicts[0])
		name := storedColumn{row.Contract, row.Table.Name, column}
		use, isKnown := uses[name]
		if !isKnown {
			use, err = r.useOf(r.steps[f.Transaction.ID()], *row, column)
			if err != nil {
				return err
			}
			uses[name] = use
		}
		if !use.ofSides {
			continue
		}

		writers, err := r.writersOf(row.Key)
		if err != nil {
			return err
		}
		if len(writers) > 0 && writers[0].index > use.lastReader && r.onlySets(writers, *row, column) {
			row.independence = use.independence
		}
	}
	return nil
}

// onlySets tells whether the writers of a row treat one of its cells alike, whatever value that has.
func (r *restater) onlySets(writers []*step, row Row, column string) bool {
	if slices.ContainsFunc(r.open[string(row.Key)], func(c *collision) bool { return c.column == "" || c.void || len(c.spares) > 0 }) {
		return false
	}
	for _, e := range writers {
		switch e.class {
		case tracked:
		case adHoc:
			text := r.textOf(e)
			mayReplaceRow := len(writers) > 1 && (text.Mentions("insert") || text.Mentions("delete"))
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
func (r *restater) useOf(e *step, row Row, column string) (columnUse, error) {
	contract, err := r.ordinaryContract(r.s, row.Contract)
	if contract == nil || e.contract() != row.Contract {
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

	use := columnUse{independence: independenceInSchema(contract, row.Table, column), lastReader: -1}
	for _, other := range r.steps {
		if r.mayReadColumn(other, column) {
			use.lastReader = max(use.lastReader, other.index)
		}
	}
	return use, nil
}

// mayReadColumn tells whether the effect of a step on other cells may depend on a column.
func (r *restater) mayReadColumn(e *step, column string) bool {
	if e.class == action || e.header.Kind != sqlcontract.KindCall {
		return true
	}
	if e.class != adHoc {
		return false
	}
	text := r.textOf(e)
	readsOtherRows := text.Mentions("select") || text.HasSource() && text.Mentions("update")
	return readsOtherRows || text.Queries || text.Calls || text.DerivesFrom(column) || text.SelectsBy(column)
}

// independenceInSchema returns what the declarations of a contract allow for a column. The values of both sides have passed its own CHECK.
func independenceInSchema(c *sqlcontract.Contract, table *sqlcontract.Table, column string) independence {
	if len(c.Invariants) > 0 {
		return independence{}
	}
	hasViews := slices.ContainsFunc(c.Schema, func(o sqlcontract.Object) bool { return o.Type == "view" })
	columns := slicesx.Map(table.Columns, func(c sqlcontract.Column) string { return c.Name })

	var allowed independence
	for _, o := range c.Schema {
		mentions := func(name string) bool { return statement.HasWord(o.Statement(), name) }
		isOnTable := strings.EqualFold(o.Table, table.Name)
		switch {
		case o.Type == "trigger" && (hasViews || isOnTable || mentions(table.Name)):
			return independence{}
		case o.Type == "index" && isOnTable && mentions("unique") && mentions(column):
			return independence{}
		case o.Type == "table" && isOnTable:
			constraints := statement.ConstraintsOn(o.Statement(), column, columns)
			allowed = independence{ofSides: !constraints.Ties, ofValues: !constraints.Ties && !constraints.Checks}
		}
	}
	return allowed
}
