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

// Triggers and cascades follow the changes that arrive, so what they have written is not compared. It matters only where it would take
// away somebody's work: they delete a row, or assign a cell that a person has set on the target.

// setAsideIndirect gives the source's states of a row the indirect writes of the target, so that they differ only by direct ones. isDone
// tells that nothing is left to compare.
func (comp *Comparer) setAsideIndirect(s *sqlcontract.Session, e *incoming.Step, x *Effect, r *RowStates) (isDone bool, err error) {
	onSource, err := e.Facts()
	if err != nil || onSource == nil && x.Replay == nil {
		return false, err
	}
	there, here := onSource.Before(r.keyThere), x.Replay.After(r.Key)
	isOneRow := there == nil || r.isRekeyed || there == onSource.After(r.keyThere)

	collides := false
	if r.Base != nil && r.Theirs != nil && r.Ours != nil && isOneRow {
		if collides, err = comp.setAsideCells(e, x, r, there, here); err != nil {
			return false, tablerow.IgnoreUnreadable(tablerow.AsUnreadable(err))
		}
	}
	if collides || r.replayed && !facts.OnlyFollows(x.Replay, r.Key) {
		return false, nil
	}
	if r.onSource && !facts.OnlyFollows(onSource, r.keyThere) {
		r.replayed = false // no statement has reached it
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

// setAsideCells is setAsideIndirect for the cells of an updated row. collides tells that one of them must still be compared.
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
		isDirectThere := !sqlcontract.SameCell(r.Base[i], r.Theirs[i]) && (from < 0 || onSource[from] != facts.Indirect)
		isDirectHere := !sqlcontract.SameCell(r.Ours[i], result[i]) && inReplay[i] != facts.Indirect
		isWritten := !sqlcontract.SameCell(r.Base[i], r.Theirs[i]) || !sqlcontract.SameCell(r.Ours[i], result[i])
		if isDirectThere || isDirectHere || !isWritten {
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

		if r.replayed && !sqlcontract.SameCell(r.Theirs[i], result[i]) {
			x.Computes = true
			x.Unlike = x.Unlike || !cellmerge.Alike(r.Base[i], r.Theirs[i], r.Ours[i], result[i], 0)
		}
		r.Base[i], r.Theirs[i] = r.Ours[i], result[i]
	}
	return collides, nil
}

// triggerOverwrites tells whether triggers assign a cell regardless of its value, which somebody on the target has set.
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
