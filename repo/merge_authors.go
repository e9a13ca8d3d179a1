package repo

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// addAuthors adds to each conflict the calls that wrote the row on each side. On the target, these are the calls that the block seen lacks.
func (d *draft) addAuthors(conflicts []Conflict, seen, source objectstore.Hash) error {
	ours, err := d.r.ledger.History().Only(d.Parent().ID, seen)
	if err != nil {
		return err
	}
	theirs, err := d.r.ledger.History().Only(source, d.Parent().ID)
	if err != nil {
		return err
	}

	oursBy, theirsBy := authorLists{}, authorLists{}
	err = eachWriter(d.r.ledger, conflicts, ours, func(c *Conflict, w rowWriter) { c.OursBy = oursBy.add(c, w, c.Ours) })
	if err != nil {
		return err
	}
	target := d.r.ledger.PastOf(d.Parent().ID)
	for i := range conflicts {
		if conflicts[i].OursBy, err = onlyArrived(target, conflicts[i].OursBy); err != nil {
			return err
		}
	}
	return eachWriter(d.r.ledger, conflicts, theirs, func(c *Conflict, w rowWriter) { c.TheirsBy = theirsBy.add(c, w, c.Theirs) })
}

// onlyArrived leaves out the calls that a target has in its history, but has excluded. A single writer must have arrived.
func onlyArrived(target *merge.Past, calls []ledger.CallSummary) (arrived []ledger.CallSummary, err error) {
	if len(calls) <= 1 {
		return calls, nil
	}
	for _, call := range calls {
		counts, err := target.Counts(call.Transaction)
		if err != nil {
			return nil, err
		}
		isRestated, err := target.HasRestated(call.Transaction)
		if err != nil {
			return nil, err
		}
		if counts || isRestated {
			arrived = append(arrived, call)
		}
	}
	return arrived, nil
}

// A rowWriter is a transaction with its change of one row.
type rowWriter struct {
	ledger.CallSummary
	at     branch.Place
	change sqlcontract.RowChange
}

// sets reports whether the change gives a value to the cell at a place. The columns may have changed since, so if that cell has
// another value, any other cell counts.
func (w rowWriter) sets(place int, value any) bool {
	cells, err := wire.DecodeRow(w.change.New)
	if err != nil { // the row is deleted or erased
		return false
	}
	before, err := wire.DecodeRow(w.change.Old)
	if err != nil { // the row is new, or was erased
		before = nil
	}
	if place < len(cells) && sqlcontract.SameCell(cells[place], value) {
		return place >= len(before) || !sqlcontract.SameCell(before[place], value)
	}
	for i, cell := range cells {
		wasThere := i < len(before) && sqlcontract.SameCell(before[i], cell)
		if !wasThere && sqlcontract.SameCell(cell, value) {
			return true
		}
	}
	return false
}

// leavesRow reports whether the row has exactly some cells after the change.
func (w rowWriter) leavesRow(row []any) bool {
	cells, err := wire.DecodeRow(w.change.New)
	return err == nil && row != nil && slices.EqualFunc(cells, row, sqlcontract.SameCell)
}

// authorLists collects the writers of one side for each conflict.
type authorLists map[*Conflict]authorList

type authorList struct {
	calls         []ledger.CallSummary
	endsWithValue bool // the last call has set the value in conflict

	has map[objectstore.Hash]bool // a merged transaction is in two blocks
}

// add returns the writers of a conflict with the next one. The call that has set the side's value stays last, because views name that one.
func (lists authorLists) add(c *Conflict, w rowWriter, side []any) []ledger.CallSummary {
	list := lists[c]
	if list.has[w.Transaction] {
		return list.calls
	}
	if list.has == nil {
		list.has = map[objectstore.Hash]bool{}
	}
	list.has[w.Transaction] = true

	setsValue := c.Column != "" && len(side) == 1 && w.sets(c.place, side[0])
	if c.Column == "" {
		setsValue = w.leavesRow(side)
	}
	if list.endsWithValue && !setsValue {
		list.calls = slices.Insert(list.calls, len(list.calls)-1, w.CallSummary)
	} else {
		list.calls, list.endsWithValue = append(list.calls, w.CallSummary), setsValue
	}
	lists[c] = list
	return list.calls
}

// eachWriter calls fn for each transaction of the blocks that wrote the row of a conflict.
func eachWriter(l *ledger.Ledger, conflicts []Conflict, blocks []objectstore.Hash, fn func(*Conflict, rowWriter)) error {
	byKey := map[string][]*Conflict{}
	for i, c := range conflicts {
		byKey[string(c.key)] = append(byKey[string(c.key)], &conflicts[i])
	}
	for _, id := range blocks {
		b, err := l.History().Read(id)
		if err != nil {
			return err
		}
		changes, err := l.Changes(b)
		if err != nil {
			return err
		}
		var e ledger.Entry
		for _, position := range slices.Sorted(maps.Keys(changes)) {
			for _, row := range changes[position] {
				for _, c := range byKey[string(row.Key)] {
					if e.Calls == nil {
						if e, err = l.Entry(b, ledger.Names{}, -1); err != nil {
							return err
						}
					}
					fn(c, rowWriter{e.Calls[position], branch.Place{Block: id, Position: position}, row})
				}
			}
		}
	}
	return nil
}
