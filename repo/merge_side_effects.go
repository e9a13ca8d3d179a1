package repo

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A SideEffect is the rest of a call that has written a conflicting cell: the cells that it also changed, by itself or through a
// trigger, and that merge without a conflict.
type SideEffect struct {
	Call   ledger.CallSummary
	Theirs bool // the call ran on the source
	Cells  []ChangedCell
	// Withdrawn tells that the choices have discarded the call, and that the merge has removed its differences from these sums.
	// Otherwise the cells stay, whichever side is chosen.
	Withdrawn bool
}

// A ChangedCell is what a call did to a cell. Path has no column if the call has inserted or deleted the row.
type ChangedCell struct {
	Path     request.Choice
	Old, New any
	Deleted  bool
}

// settleSideEffects adds the side effects of the conflicting calls to res. If withdraws is set and all conflicts are settled, it brings back
// the children of rows that stay, and removes the discarded calls from the sums, provided that the choosers may set them. It returns the
// choices with those that do this.
func (d *draft) settleSideEffects(in merge.Input, plan *merge.Plan, choices []merge.Choice, withdraws bool, res *MergeResult) (_ []merge.Choice, err error) {
	withdraws = withdraws && plan.Open == 0 && d.Session().MergesSchemas()
	if withdraws {
		if choices, err = d.addChoices(plan, choices, plan.Cascades(choices)); err != nil {
			return nil, err
		}
	}
	effects, err := plan.SideEffects(in, nil)
	if err != nil {
		return nil, err
	}
	given := len(choices)
	if withdraws {
		more, err := plan.Withdrawals(effects)
		if err == nil {
			choices, err = d.addChoices(plan, choices, more)
		}
		if err != nil {
			return nil, err
		}
	}
	res.effectCauses = slicesx.Map(effects, causeOf)
	res.SideEffects, err = d.describeSideEffects(effects, len(choices) > given)
	return choices, err
}

// addChoices applies more choices to a plan, unless the choosers may not make them, or a person has chosen for the same place.
func (d *draft) addChoices(plan *merge.Plan, choices, more []merge.Choice) ([]merge.Choice, error) {
	if err := d.mayChoose(more); len(more) == 0 || ledger.IsDenial(err) || len(withLater(choices, more)) < len(choices)+len(more) {
		return choices, nil
	} else if err != nil {
		return nil, err
	}
	return slices.Concat(choices, more), plan.Add(more)
}

// maySettleReferences is mayChoose for the choices that would settle the broken foreign keys among some conflicts.
func (d *draft) maySettleReferences(conflicts []Conflict) error {
	var choices []merge.Choice
	for _, c := range conflicts {
		if !c.breaksReference() {
			continue
		}
		for _, key := range c.involved {
			choices = append(choices, merge.Choice{Key: key, Take: merge.ForceOurs})
		}
	}
	return d.mayChoose(choices)
}

func (c Conflict) breaksReference() bool { return c.Code == fault.ForeignKeyViolation }

// addViolations adds the broken declarations to the conflicts of res, with the side effects of the calls that wrote their rows.
func (d *draft) addViolations(in merge.Input, plan *merge.Plan, violations []sqlcontract.Violation, res *MergeResult) error {
	violating := map[string]bool{}
	for _, v := range violations {
		c, err := d.violationConflict(*plan, v)
		if err != nil {
			return err
		}
		if res.touched != nil {
			c.involved = plan.Involved(v)
			if c.rival, err = plan.Rival(d.Session(), v); err != nil {
				return err
			}
			if c.narrowed, err = d.narrowChoices(plan, v, c.involved); err != nil {
				return err
			}
		}
		for _, key := range c.involved {
			violating[string(key)] = true
		}
		res.Conflicts = append(res.Conflicts, c)
	}
	if err := d.keepKeysOfMain(res.Source, res.Conflicts); err != nil {
		return err
	}
	effects, err := plan.SideEffects(in, violating)
	if err != nil {
		return err
	}
	open, err := d.describeSideEffects(slices.DeleteFunc(effects, func(e merge.SideEffect) bool { return !e.Open || e.Lost }), false)
	res.SideEffects = append(withoutConflicting(res.SideEffects, res.Conflicts), open...)
	return err
}

// withoutConflicting removes the inserted and deleted rows that have turned out to break a declaration.
func withoutConflicting(effects []SideEffect, conflicts []Conflict) []SideEffect {
	hasConflict := func(cell ChangedCell) bool {
		return slices.ContainsFunc(conflicts, func(c Conflict) bool { return c.Matches(cell.Path) })
	}
	for i := range effects {
		effects[i].Cells = slices.DeleteFunc(effects[i].Cells, hasConflict)
	}
	return slices.DeleteFunc(effects, func(e SideEffect) bool { return len(e.Cells) == 0 })
}

// describeSideEffects names the calls and cells. withdrawn tells whether the discarded calls are removed from the sums.
func (d *draft) describeSideEffects(effects []merge.SideEffect, withdrawn bool) (list []SideEffect, err error) {
	calls := map[objectstore.Hash][]ledger.CallSummary{}
	for _, e := range effects {
		if calls[e.Block] == nil {
			b, err := d.r.ledger.History().Read(e.Block)
			if err != nil {
				return nil, err
			}
			entry, err := d.r.ledger.Entry(b, ledger.Names{}, -1)
			if err != nil {
				return nil, err
			}
			calls[e.Block] = entry.Calls
		}
		list = append(list, SideEffect{
			Call: calls[e.Block][e.Position], Theirs: e.Side == merge.Theirs, Cells: slicesx.Map(e.Cells, changedCell), Withdrawn: e.Whole && withdrawn,
		})
	}
	return list, nil
}

// mayChoose checks that all who decide about the merge may make these choices.
func (d *draft) mayChoose(choices []merge.Choice) error {
	for _, who := range d.choosers {
		if err := audit.MayChooseUnder(d.r.ledger.Authority(), prolly.Load(d.r.ledger.Nodes(), d.Parent().State).Get, who, choices); err != nil {
			return err
		}
	}
	return nil
}

func changedCell(c merge.CellChange) ChangedCell {
	_, _, key, _ := sqlcontract.RowKey(c.Row.Key) // the merge has read the key
	path := request.Choice{Contract: c.Row.Contract, Table: c.Row.Table.Name, Key: slicesx.Map(key, sqlvalue.CellText)}
	if c.Column == merge.WholeRow {
		return ChangedCell{Path: path, Deleted: c.New == nil}
	}
	path.Column = c.Row.Table.Columns[c.Row.Table.Values[c.Column]].Name
	return ChangedCell{Path: path, Old: c.Old, New: c.New}
}
