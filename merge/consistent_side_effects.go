package merge

import (
	"errors"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A choice settles one cell, but the call that wrote it has often written others too. Both sides book the same seat, and each booking also
// adds to a total that has the rule DELTA. Whichever booking is chosen, the total merges without a conflict. This file finds these other
// cells, so that the person can be told, and computes the choices that subtract a discarded call from such sums. A verifier sees only the
// resulting choices.

// A SideEffect lists the other cells of a call that has written a conflicting cell.
type SideEffect struct {
	Block    objectstore.Hash
	Position int
	Side     Side // Ours or Theirs
	Cells    []CellChange
	Open     bool // a conflict of the call has no choice yet
	Lost     bool // a choice has discarded a value of the call
	// Whole tells that the choices have discarded all that the call did, except for its differences in columns with the rule DELTA.
	// Plan.Withdrawals removes those.
	Whole bool
	// Conflicting has the cells of the call that make it Open.
	Conflicting []CellChange
}

// A CellChange is what a call did to a cell.
type CellChange struct {
	Row      *Row
	Column   int // index into the row's cells, or WholeRow if the call has inserted or deleted the row
	Old, New any // for WholeRow, New is nil if the call has deleted the row
	delta    bool
}

// SideEffects returns the side effects of the calls that have written a cell with a conflict, whether it is settled or not.
// violating has the state keys of the rows that break a declaration.
func (p *Plan) SideEffects(in Input, violating map[string]bool) (list []SideEffect, err error) {
	contested := map[string]bool{}
	for _, r := range p.Rows {
		if r.contested() || violating[string(r.Key)] {
			contested[string(r.Key)] = true
		}
	}
	if len(contested) == 0 {
		return nil, nil
	}
	calls, err := in.writersOf(contested)
	if err == nil && p.compact != nil {
		p.wanted = map[string]bool{}
		for _, call := range calls {
			for _, c := range call.written {
				p.wanted[string(c.Key)] = true
			}
		}
		err = p.mergeRows(true)
	}
	if err != nil {
		return nil, err
	}
	for _, call := range calls {
		cells, err := p.cellsOf(call.written, prolly.Load(prolly.Shared(in.Engine), call.state))
		if err != nil {
			return nil, err
		}
		if e := sideEffectOf(call.side, cells, violating); len(e.Cells) > 0 && (e.Open || e.Lost) {
			e.Block, e.Position = call.block, call.position
			list = append(list, e)
		}
	}
	return list, nil
}

// A writer is a call of one side with its changes.
type writer struct {
	side         Side
	block, state objectstore.Hash
	position     int
	written      []sqlcontract.RowChange
}

// writersOf returns the calls of both sides that have changed one of some rows.
func (in Input) writersOf(keys map[string]bool) (list []writer, err error) {
	for side, heads := range [][2]objectstore.Hash{{in.Target, in.Source}, {in.Source, in.Target}} {
		blocks, err := history.ReadLine(in.History, heads[0], heads[1])
		if err != nil {
			return nil, err
		}
		own := history.Chain(blocks)
		for _, b := range blocks {
			changes := history.NewChangeLists(in.Past.History)
			for position, call := range b.Entries {
				if !own[b.ID] || call.OfMerge {
					continue
				}
				written, err := changes.Of(b.ID, position)
				if err != nil {
					return nil, err
				}
				if slices.ContainsFunc(written, func(c sqlcontract.RowChange) bool { return keys[string(c.Key)] }) {
					list = append(list, writer{Ours + Side(side), b.ID, b.State, position, written})
				}
			}
		}
	}
	return list, nil
}

// cellsOf splits the changes of a call into cells. state is that of its block. It leaves out erased values, and the rows that the merge
// does not touch.
func (p *Plan) cellsOf(written []sqlcontract.RowChange, state *prolly.Map) (cells []CellChange, err error) {
	for _, c := range written {
		row := p.Row(c.Key)
		if row == nil {
			continue
		}
		l, err := p.table(c.Key)
		if err != nil {
			return nil, err
		}
		old, err1 := l.RowIn(state, c.Old)
		new, err2 := l.RowIn(state, c.New)
		if err := errors.Join(err1, err2); errors.Is(err, wire.ErrErased) {
			continue
		} else if err != nil {
			return nil, err
		}
		switch {
		case new == nil:
			cells = append(cells, CellChange{Row: row, Column: WholeRow})
		case old == nil:
			cells = append(cells, CellChange{Row: row, Column: WholeRow, New: new})
		}
		for i := range min(len(old), len(new)) {
			if !sqlcontract.SameCell(old[i], new[i]) {
				cells = append(cells, CellChange{row, i, old[i], new[i], l.rules.column[i].By == "DELTA"})
			}
		}
	}
	return cells, nil
}

// sideEffectOf sorts the cells of a call of one side into those with a conflict and the others.
func sideEffectOf(side Side, cells []CellChange, violating map[string]bool) SideEffect {
	e, whole := SideEffect{Side: side}, true
	isTaken, losesValue := false, false
	for _, c := range cells {
		covers := func(column int) bool { return column == c.Column || column == WholeRow || c.Column == WholeRow }
		var taken []Side
		for column, take := range c.Row.settled {
			if covers(column) {
				taken = append(taken, take)
			}
		}
		other := c.Row.Theirs
		if side == Theirs {
			other = c.Row.Ours
		}
		switch {
		case violating[string(c.Row.Key)], slices.ContainsFunc(c.Row.Conflicts, func(x Conflict) bool { return covers(x.Column) }):
			e.Open = true
			e.Conflicting = append(e.Conflicting, c)
		case len(taken) > 0:
			isLost := slices.ContainsFunc(taken, func(take Side) bool { return take != side })
			isEqual := tablerow.Same(c.Row.Ours, c.Row.Theirs) && !slices.Contains(taken, Value)
			e.Lost = e.Lost || isLost
			losesValue = losesValue || isLost && !isEqual
			isTaken = isTaken || slices.Contains(taken, side)
			whole = whole && !slices.Contains(taken, side) && !slices.Contains(taken, Value)
		case c.delta && c.Row.Merged != nil:
			e.Cells = append(e.Cells, c)
		case c.Column == WholeRow && tablerow.Same(c.Row.Merged, other):
		case c.Column != WholeRow && (c.Row.Merged == nil || other != nil && sqlcontract.SameCell(c.Row.Merged[c.Column], other[c.Column])):
		default:
			e.Cells, whole = append(e.Cells, c), false
		}
	}
	if isTaken && !losesValue { // the other choices were between equal rows
		e.Lost = false
	}
	e.Whole = whole && e.Lost && !e.Open
	return e
}

// Withdrawals returns the choices that remove from the merged sums the differences of the calls that are discarded as a whole. It
// returns none if a column cannot hold the result.
func (p *Plan) Withdrawals(effects []SideEffect) ([]Choice, error) {
	choices := map[tablerow.CellName]Choice{}
	for _, e := range effects {
		for i := 0; e.Whole && i < len(e.Cells); i++ {
			c := e.Cells[i]
			l, err := p.table(c.Row.Key)
			if err != nil {
				return nil, err
			}
			choice := Choice{Key: c.Row.Key, Column: l.Columns[l.Values[c.Column]].Name, Take: ForceValue, Value: c.Row.Merged[c.Column]}
			if earlier, ok := choices[tablerow.CellNameOf(choice)]; ok {
				choice = earlier
			}
			var conflict Kind
			if choice.Value, conflict = tablerow.Shift(l.rules.column[c.Column].typ, choice.Value, c.New, c.Old); conflict != "" {
				return nil, nil
			}
			choices[tablerow.CellNameOf(choice)] = choice
		}
	}
	return slices.SortedFunc(maps.Values(choices), tablerow.CompareChoices), nil
}

// Add applies more choices to the plan, as if Consistent had been given them.
func (p *Plan) Add(more []Choice) error {
	if p.choices, p.indexes = slices.Concat(p.choices, more), nil; p.compact != nil {
		return p.mergeRows(true)
	}
	chosen := indexChoices(more)
	chosen.forces = true
	for i := range p.Rows {
		l, err := p.table(p.Rows[i].Key)
		if err == nil {
			err = chosen.settle(&p.Rows[i], l)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
