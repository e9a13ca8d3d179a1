package effects

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The branch changes the key 'jam' to 'plum jam', and main has set the price of 'jam'. In the stored changes, that is a deletion and an
// insertion. A conflict about the deletion would offer only to lose the price, or to have the row twice. So EachRow first calls rekeyedRows,
// which joins the two changes: the target's cells move along, and are compared under the new key. moved.go has the opposite case.

// rekeyedRows returns the joined states of the rows that a step moves, by their old and their new state keys on the source, and removes
// them from replayed. It also records the moves for NewKeyOf.
func (comp *Comparer) rekeyedRows(s *sqlcontract.Session, e *incoming.Step, x *Effect, replayed map[string]*sqlcontract.RowChange) (map[string]RowStates, error) {
	change, err := e.Facts()
	if change == nil {
		return nil, err
	}
	moved := change.Moved()
	if len(moved)+len(change.Untraced) > 0 { // by cell, a row that the target has deleted would come back under its new key
		comp.hazards.NeedsReplay = true
	}
	comp.newKeys[e] = map[string][]byte{}
	for _, row := range moved {
		comp.newKeys[e][string(row.From)] = row.To
	}

	k := rekeying{Comparer: comp, s: s, step: e, effect: x, change: change, replayed: replayed}
	states, err := k.join(moved)
	if err != nil {
		return nil, err
	}
	for _, r := range states {
		delete(replayed, string(r.Key))
		if r.isRekeyed && !tablerow.Same(r.Base, r.Ours) {
			x.Unlike = true
			x.Computes = x.Computes || r.replayed
			comp.rekeyed[string(r.Key)] = true
		}
	}
	return states, nil
}

// A rekeying reads the rows that one step moves.
type rekeying struct {
	*Comparer
	s        *sqlcontract.Session
	step     *incoming.Step
	effect   *Effect
	change   *facts.Change // on the source
	replayed map[string]*sqlcontract.RowChange
}

// join returns the states for rekeyedRows. A single move needs joining only if the target has edited or moved the row. Rows that take one
// another's keys, as in id = id + 1, are joined all together or not at all; in the second case the effect is tangled, unless the step sweeps.
func (k rekeying) join(moved []*facts.Row) (map[string]RowStates, error) {
	states, chained := map[string]RowStates{}, map[string]RowStates{}
	canMoveChained := true
	for _, row := range moved {
		if row.IsIndirect() {
			continue
		}
		ofRow, err := k.statesOfMove(row)
		if err != nil {
			return nil, err
		}
		isCrossed, err := k.isCrossed(row)
		if err != nil {
			return nil, err
		}
		underNewKey := ofRow[string(row.To)]
		switch {
		case k.isEntangled(row), isCrossed && ofRow == nil:
			maps.Copy(chained, ofRow)
			canMoveChained = canMoveChained && ofRow != nil
		case underNewKey.isMoved || !tablerow.Same(underNewKey.Base, underNewKey.Ours):
			maps.Copy(states, ofRow)
		}
	}

	if canMoveChained {
		maps.Copy(states, chained)
	} else if !k.step.Sweeps() {
		k.effect.IsTangled = true
	}
	return states, nil
}

// isEntangled tells whether the move of a row depends on other moves of its step: it shares a key with another row, or it also follows its parent.
func (k rekeying) isEntangled(row *facts.Row) bool {
	followsParent := func(w sqlcontract.RowWrite) bool { return w.Depth > 0 && w.Moves() }
	return k.change.SharesKeys(row) || slices.ContainsFunc(row.Writes, followsParent)
}

// isCrossed tells whether the target has moved a row too, and has given its old key to another one.
func (k rekeying) isCrossed(row *facts.Row) (bool, error) {
	trail, err := k.TrailOf(k.s, k.step, row.From)
	if !trail.IsMoved() {
		return false, err
	}
	return k.Target.HasRowAtHead(row.From)
}

// statesOfMove returns the states under both keys of a moved row, unless another moved row takes the old one. The result is nil if the
// row cannot move here as it has on the source.
func (k rekeying) statesOfMove(row *facts.Row) (map[string]RowStates, error) {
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

	// Under its new key, the row looks like an update of the row under the old key.
	new.Base, new.Ours, new.keyThere, new.isRekeyed = old.Base, old.Ours, old.keyThere, true
	new.isMoved, old.isMoved = old.isMoved, false
	if k.effect.Here == nil {
		new.Result = nil
	} else if !k.converted[string(old.Key)] {
		new.ignoreConversion()
	}

	states := map[string]RowStates{string(row.To): new}
	switch successor := k.change.After(row.From); {
	case successor == nil: // the old key stays free
		old.Base = old.Ours // its deletion loses nothing
	case successor.From == nil: // a new row takes it, and must not collide with the one that has left
		old.Base, old.Ours = nil, nil
	default: // another moved row takes it, and has its own states
		return states, nil
	}
	states[string(row.From)] = old
	return states, nil
}

// peek is statesOf, but leaves replayed as it is. If an equal row takes the key, the source has no change under it, and value stands in for
// both versions. The result has no pair if the row cannot be read.
func (k rekeying) peek(key, value []byte) (RowStates, error) {
	there, err := k.step.Changes()
	if err != nil {
		return RowStates{}, err
	}
	onSource := cmp.Or(tablerow.ChangeOf(there, key), &sqlcontract.RowChange{Key: key, Old: value, New: value})
	own := map[string]*sqlcontract.RowChange{string(key): k.replayed[string(key)]}
	r, err := k.statesOf(k.s, k.step, k.effect, key, onSource, own)
	if err != nil {
		return RowStates{}, tablerow.IgnoreUnreadable(err)
	}
	return r, nil
}

// canMove tells whether the target has a row under its old key, and the new key is free or becomes free without a loss.
func (k rekeying) canMove(row *facts.Row, old, new RowStates) (bool, error) {
	isFree := new.Ours == nil
	if predecessor := k.change.Before(row.To); predecessor != nil {
		isFree = predecessor.To != nil || tablerow.Same(new.Base, new.Ours)
	}
	trail, err := k.TrailOf(k.s, k.step, row.From)
	if err != nil {
		return false, err
	}
	// Even the same swap on both sides counts, because its replay would swap the rows back.
	isMovedOnTarget := trail.IsMoved() || new.isMoved
	isMovedTwice := new.keysCollide || isMovedOnTarget && k.isEntangled(row)
	if old.Ours == nil || isMovedTwice || !isFree || k.kept[string(old.Key)] {
		return false, nil
	}

	if isReplayed := k.effect.Here != nil; isReplayed { // the replay must make the same move
		if k.isEntangled(row) && k.converted[string(old.Key)] != k.converted[string(new.Key)] { // their cells cannot be compared
			return false, nil
		}
		here := k.effect.Replay.Before(old.Key)
		if here == nil || !bytes.Equal(here.To, new.Key) || (old.Theirs == nil) != (old.Result == nil) {
			return false, nil
		}
	}
	if tablerow.Same(old.Base, old.Ours) {
		return true, nil
	}
	isOtherRow, err := k.isReusedNumber(k.step, old)
	return !isOtherRow, err
}
