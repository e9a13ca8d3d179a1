package repo

import (
	"slices"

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

// settleSideEffects adds the side effects of the conflicting calls to res. If withdraws is set and all conflicts are settled, it removes the
// discarded calls from the sums, provided that the choosers may set them. It returns the choices with those that do this.
func (d *draft) settleSideEffects(in merge.Input, plan *merge.Plan, choices []merge.Choice, withdraws bool, res *MergeResult) ([]merge.Choice, error) {
	effects, err := plan.SideEffects(in)
	if err != nil {
		return nil, err
	}
	var more []merge.Choice
	if withdraws && plan.Open == 0 && d.Session().MergesSchemas() {
		if more, err = plan.Withdrawals(effects); err != nil {
			return nil, err
		}
	}
	if err := d.mayChoose(more); ledger.IsDenial(err) || len(withLater(choices, more)) < len(choices)+len(more) { // or a person has set a sum
		more = nil
	} else if err != nil {
		return nil, err
	}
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
		res.SideEffects = append(res.SideEffects, SideEffect{
			Call: calls[e.Block][e.Position], Theirs: e.Side == merge.Theirs, Cells: slicesx.Map(e.Cells, changedCell), Withdrawn: e.Whole && len(more) > 0,
		})
	}
	if len(more) == 0 {
		return choices, nil
	}
	return slices.Concat(choices, more), plan.Add(more)
}

// mayChoose checks that all who decide about the merge may make these choices.
func (d *draft) mayChoose(choices []merge.Choice) error {
	for _, who := range d.choosers {
		if err := audit.MayChoose(d.r.ledger.Engine(), prolly.Load(d.r.ledger.Nodes(), d.Parent().State), who, choices); err != nil {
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
