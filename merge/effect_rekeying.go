package merge

import (
	"bytes"
	"cmp"
	"maps"

	"github.com/aergo-git/aergo-git/merge/internal/facts"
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
	moved := change.Moved()
	if len(moved)+len(change.Untraced) > 0 { // by cell, a row that the target has deleted would come back under its new key
		j.needsReplay = true
	}
	e.newKeys = map[string][]byte{}
	for _, row := range moved {
		e.newKeys[string(row.From)] = row.To
		if row.IsIndirect() {
			j.cascadedKeys[string(row.To)] = j.keyBeforeCascades(row.From)
		}
	}

	k := rekeying{judge: j, s: s, step: e, effect: x, change: change, replayed: replayed}
	states, err := k.join(moved)
	if err != nil {
		return nil, err
	}
	for _, r := range states {
		delete(replayed, string(r.key))
		if r.isRekeyed && !sameRow(r.a, r.c) {
			x.unlike, x.computes = true, r.replayed
			j.rekeyed[string(r.key)] = true
		}
	}
	return states, nil
}

// keyBeforeCascades returns the state key that a row of the source has had before it followed its parent to another key.
func (j *judge) keyBeforeCascades(key []byte) []byte {
	if earlier := j.cascadedKeys[string(key)]; earlier != nil {
		return earlier
	}
	return key
}

// A rekeying reads the rows that one step moves.
type rekeying struct {
	*judge
	s        *sqlcontract.Session
	step     *step
	effect   *effect
	change   *facts.Change // on the source
	replayed map[string]*sqlcontract.RowChange
}

// join returns the states for rekeyedRows. Rows that take one another's keys are joined all together, or else the step cannot arrive.
func (k rekeying) join(moved []*facts.Row) (map[string]rowStates, error) {
	states, sharing := map[string]rowStates{}, map[string]rowStates{}
	canShare := true
	for _, row := range moved {
		if row.IsIndirect() {
			continue
		}
		own, err := k.statesOfMove(row)
		if err != nil {
			return nil, err
		}
		arrival := own[string(row.To)]
		switch {
		case k.change.After(row.From) != nil, k.change.Before(row.To) != nil:
			maps.Copy(sharing, own)
			canShare = canShare && own != nil
		case !sameRow(arrival.a, arrival.c):
			maps.Copy(states, own)
		}
	}

	if canShare {
		maps.Copy(states, sharing)
	} else if !k.sweeps(k.step) {
		k.effect.isTangled = true
	}
	return states, nil
}

// statesOfMove returns the states under both keys of a moved row, unless another moved row takes the old one. The result is nil if the
// row cannot move here as it has on the source.
func (k rekeying) statesOfMove(row *facts.Row) (map[string]rowStates, error) {
	old, err := k.peek(row.From, row.Old)
	if old.pair == nil {
		return nil, err
	}
	new, err := k.peek(row.To, row.New)
	if new.pair == nil {
		return nil, err
	}
	if canMove, err := k.canMove(row, old, new); err != nil || !canMove {
		return nil, err
	}

	new.a, new.c, new.keyThere, new.isRekeyed = old.a, old.c, old.keyThere, true
	if k.effect.here == nil {
		new.d = nil
	} else if !k.converted[string(old.key)] {
		new.ignoreConversion()
	}
	states := map[string]rowStates{string(row.To): new}
	switch successor := k.change.After(row.From); {
	case successor == nil:
		old.a = old.c // its deletion loses nothing
	case successor.From == nil:
		old.a, old.c = nil, nil
	default:
		return states, nil
	}
	states[string(row.From)] = old
	return states, nil
}

// peek is statesOf, but leaves replayed as it is. value is that of the key on the source, for the case that an equal row takes it. The
// result has no pair if the row cannot be read.
func (k rekeying) peek(key, value []byte) (rowStates, error) {
	there, err := k.changesOnSource(k.step)
	if err != nil {
		return rowStates{}, err
	}
	onSource := cmp.Or(changeOf(there, key), &sqlcontract.RowChange{Key: key, Old: value, New: value})
	own := map[string]*sqlcontract.RowChange{string(key): k.replayed[string(key)]}
	r, err := k.statesOf(k.s, k.step, k.effect, key, onSource, own)
	if err != nil {
		return rowStates{}, ignoreUnreadable(err)
	}
	return r, nil
}

// canMove tells whether the target has a row under its old key, and the new key is free or becomes free without a loss.
func (k rekeying) canMove(row *facts.Row, old, new rowStates) (bool, error) {
	isFree := new.c == nil
	if predecessor := k.change.Before(row.To); predecessor != nil {
		isFree = predecessor.To != nil || sameRow(new.a, new.c)
	}
	if old.c == nil || old.isMoved || new.isMoved || !isFree || k.kept[string(old.key)] {
		return false, nil
	}
	if isReplayed := k.effect.here != nil; isReplayed {
		here := k.effect.replay.Before(old.key)
		if here == nil || !bytes.Equal(here.To, new.key) || (old.b == nil) != (old.d == nil) {
			return false, nil
		}
	}
	if sameRow(old.a, old.c) {
		return true, nil
	}
	isOtherRow, err := k.isReusedNumber(k.step, old)
	return !isOtherRow, err
}
