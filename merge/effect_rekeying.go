package merge

import (
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A statement of the source may change the key of a row that the target has edited. A conflict about the old key would offer only to lose
// that edit, or to have the row twice. So the target's cells move along, and are compared under the new key. effect_moved.go has the
// opposite case.

// rekeyedRows returns the states of such rows by their old and their new state keys on the source, and removes them from replayed.
func (j *judge) rekeyedRows(s *sqlcontract.Session, e *step, x *effect, replayed map[string]*sqlcontract.RowChange) (map[string]rowStates, error) {
	change, err := j.factsOf(e)
	if change == nil {
		return nil, err
	}
	there, err := j.changesOnSource(e)
	if err != nil {
		return nil, err
	}
	moved := change.Moved()
	if len(moved)+len(change.Untraced) > 0 { // by cell, a row that the target has deleted would come back under its new key
		j.needsReplay = true
	}

	states := map[string]rowStates{}
	e.newKeys = map[string][]byte{}
	for _, row := range moved {
		e.newKeys[string(row.From)] = row.To
		if sharesKey := change.After(row.From) != nil || change.Before(row.To) != nil; sharesKey || row.IsIndirect() {
			continue
		}
		old, err := j.peekStates(s, e, x, changeOf(there, row.From), replayed)
		if err != nil {
			return nil, err
		}
		new, err := j.peekStates(s, e, x, changeOf(there, row.To), replayed)
		if err != nil {
			return nil, err
		}
		joins, err := j.takesCellsAlong(e, x, old, new)
		if err != nil {
			return nil, err
		}
		if !joins {
			continue
		}

		new.a, new.c, new.keyThere, new.isRekeyed = old.a, old.c, old.keyThere, true
		old.a = old.c // its deletion loses nothing
		states[string(row.From)], states[string(row.To)] = old, new
		delete(replayed, string(old.key))
		delete(replayed, string(new.key))
		x.unlike = true
		j.rekeyed[string(new.key)] = true
	}
	return states, nil
}

// peekStates is statesOf, but leaves replayed as it is. The result has no pair if the row cannot be read.
func (j *judge) peekStates(
	s *sqlcontract.Session, e *step, x *effect, onSource *sqlcontract.RowChange, replayed map[string]*sqlcontract.RowChange,
) (rowStates, error) {
	own := map[string]*sqlcontract.RowChange{string(onSource.Key): replayed[string(onSource.Key)]}
	r, err := j.statesOf(s, e, x, onSource.Key, onSource, own)
	if err != nil {
		return rowStates{}, ignoreUnreadable(err)
	}
	return r, nil
}

// takesCellsAlong tells whether the target has edited the row that a step moves, and no replay carries all of these edits to the new key.
func (j *judge) takesCellsAlong(e *step, x *effect, old, new rowStates) (bool, error) {
	canMove := old.pair != nil && new.pair != nil && old.c != nil && new.c == nil && !old.isMoved && !j.kept[string(old.key)]
	if !canMove || sameRow(old.a, old.c) {
		return false, nil
	}
	if isReplayed := x.here != nil; isReplayed && (old.d != nil || new.d == nil || !replacesEdit(old.a, old.c, new.d)) {
		return false, nil
	}
	isOtherRow, err := j.isReusedNumber(e, old)
	return !isOtherRow, err
}

// replacesEdit tells whether a result has another value in a cell in which an edited row differs from its base.
func replacesEdit(base, edited, result []any) bool {
	for i := range base {
		if !equalCell(base[i], edited[i]) && !equalCell(edited[i], result[i]) {
			return true
		}
	}
	return false
}
