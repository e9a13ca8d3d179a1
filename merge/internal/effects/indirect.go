package effects

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/cellmerge"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablepair"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Both sides insert a sale, and a trigger adds each to goods.sold. The two values of that cell differ, but they do not collide, because the
// trigger runs again for the sale that arrives. So EachRow sets indirect writes aside before a row is compared. They stay in the comparison
// only where they would take away somebody's work: they delete a row, or assign a cell that a person has set on the target.

// setAsideIndirect removes the indirect writes from the states of a row, so that these differ only by what statements have written. isDone
// tells that nothing is left to compare. The replay's change of such a row, if there is one, is accepted as it is.
func (comp *Comparer) setAsideIndirect(s *sqlcontract.Session, e *incoming.Step, x *Effect, r *RowStates) (isDone bool, err error) {
	onSource, err := e.Facts()
	if err != nil || onSource == nil && x.Replay == nil {
		return false, err
	}
	there, here := onSource.Before(r.keyThere), x.Replay.After(r.Key)
	isOneRow := there == nil || r.isRekeyed || there == onSource.After(r.keyThere) // Base and Theirs are versions of the same row

	collides := false
	if r.Base != nil && r.Theirs != nil && r.Ours != nil && isOneRow {
		if collides, err = comp.setAsideCells(e, x, r, there, here); err != nil {
			return false, tablerow.IgnoreUnreadable(tablerow.AsUnreadable(err))
		}
	}

	// facts.OnlyFollows is false for a row that a statement has written, or that is deleted. Such a row must be compared.
	if collides || r.replayed && !facts.OnlyFollows(x.Replay, r.Key) {
		return false, nil
	}
	if r.onSource && !facts.OnlyFollows(onSource, r.keyThere) {
		r.replayed = false // here, at most a trigger or a cascade has reached it
		return false, nil
	}
	if !r.replayed {
		isLost, err := isDeletedWithMovedParent(s, *r, cmp.Or(there, onSource.After(r.keyThere)))
		return !isLost, err
	}

	result := r.Row()
	result.Merged = r.Result
	x.Differing = append(x.Differing, result)
	x.Unchanged = append(x.Unchanged, *tablerow.ChangeOf(x.Here, r.Key))
	x.Computes = true
	return true, nil
}

// setAsideCells gives Base and Theirs the values of Ours and Result in each cell that only indirect writes have changed. there and here have
// the writes of the row on both sides. collides tells that a trigger overwrites a person's value, so that its cell must still be compared.
func (comp *Comparer) setAsideCells(e *incoming.Step, x *Effect, r *RowStates, there, here *facts.Row) (collides bool, err error) {
	result := r.Result
	if result == nil {
		result = r.Ours
	}
	onSource, err := facts.WritersOf(there, r.pair.There)
	if err != nil {
		return false, err
	}
	inReplay, err := facts.WritersOf(here, r.pair.Here)
	if err != nil {
		return false, err
	}

	r.Base = slices.Clone(r.Base)
	r.Theirs = slices.Clone(r.Theirs)
	for i, from := range r.pair.Source {
		changesThere := !sqlcontract.SameCell(r.Base[i], r.Theirs[i])
		changesHere := !sqlcontract.SameCell(r.Ours[i], result[i])
		isDirectThere := changesThere && (from < 0 || onSource[from] != facts.Indirect)
		isDirectHere := changesHere && inReplay[i] != facts.Indirect
		if isDirectThere || isDirectHere || !changesThere && !changesHere {
			continue
		}
		overwrites, err := comp.triggerOverwrites(e, *r, i)
		if err != nil {
			return false, err
		}
		if overwrites {
			collides = true
			continue
		}

		x.ReplacesOther = x.ReplacesOther || !sqlcontract.SameCell(r.Base[i], r.Ours[i])
		if r.replayed && !sqlcontract.SameCell(r.Theirs[i], result[i]) {
			x.Computes = true
			x.Unlike = x.Unlike || !cellmerge.Alike(r.Base[i], r.Theirs[i], r.Ours[i], result[i], 0)
		}
		r.Base[i], r.Theirs[i] = r.Ours[i], result[i]
	}
	return collides, nil
}

// triggerOverwrites tells whether triggers assign the i-th cell regardless of its value, and the target's last unseen write of that cell
// was a direct one.
func (comp *Comparer) triggerOverwrites(e *incoming.Step, r RowStates, i int) (bool, error) {
	manner := r.pair.TriggerManner(i)
	if manner == 0 || manner&tablepair.Computing != 0 || sqlcontract.SameCell(r.Base[i], r.Ours[i]) {
		return false, nil
	}
	writes, err := comp.Target.UnseenWrites(e.Block, r.Key)
	if err != nil {
		return false, err
	}

	for _, write := range writes {
		if write.Inserts() && write.Header.IsRevert() { // it only brings back what earlier writes have set
			continue
		}
		change, err := comp.Facts.Of(facts.Location{Block: write.Block, Position: write.Position}, write.Raw)
		if err != nil {
			return false, err
		}
		if change == nil {
			change = facts.FromList([]sqlcontract.RowChange{write.RowChange})
		}
		writers, err := facts.WritersOf(change.After(r.Key), r.pair.Here)
		if err != nil {
			return false, err
		}
		if writers[i] != 0 {
			return writers[i]&facts.Direct != 0, nil
		}
	}
	return false, nil
}

// isDeletedWithMovedParent tells whether a row has followed its parent to another key on the source, and the target has neither.
// A choice that keeps the parent must be able to keep this row too. written has its writes on the source, and may be nil.
func isDeletedWithMovedParent(s *sqlcontract.Session, r RowStates, written *facts.Row) (bool, error) {
	if written == nil || written.From == nil || written.To == nil || r.Ours != nil {
		return false, nil
	}

	before, err := missingParents(s, r.pair, written.From, written.Old)
	if len(before) == 0 {
		return false, err
	}
	after, err := missingParents(s, r.pair, written.To, written.New)
	return len(after) > 0 && !slices.EqualFunc(before, after, bytes.Equal), err
}

// missingParents returns the state keys of the parents of a row of the source that the session lacks.
func missingParents(s *sqlcontract.Session, pair *tablepair.Pair, key, value []byte) ([][]byte, error) {
	cells, err := tablerow.Decode(pair.There, value)
	if err != nil {
		return nil, tablerow.IgnoreUnreadable(err)
	}
	return tablerow.MissingParents(s, tablerow.Row{Key: key, Contract: pair.Contract, Table: pair.There, Merged: cells})
}
