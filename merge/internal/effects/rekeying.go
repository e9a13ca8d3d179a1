package effects

import (
	"bytes"
	"cmp"
	"maps"

	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A statement of the source may change the key of a row that the target has edited. A conflict about the old key would offer only to lose
// that edit, or to have the row twice. So the target's cells move along, and are compared under the new key. moved.go has the
// opposite case.

// rekeyedRows returns the states of such rows by their old and their new state keys on the source, and removes them from replayed.
func (comp *Comparer) rekeyedRows(s *sqlcontract.Session, e *incoming.Step, x *Effect, replayed map[string]*sqlcontract.RowChange) (map[string]RowStates, error) {
	change, err := e.Facts()
	if change == nil {
		return nil, err
	}
	moved := change.Moved()
	if len(moved)+len(change.Untraced) > 0 { // by cell, a row that the target has deleted would come back under its new key
		comp.NeedsReplay = true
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
			x.Unlike, x.Computes = true, r.replayed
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

// join returns the states for rekeyedRows. Rows that take one another's keys are joined all together, or else the step cannot arrive.
func (k rekeying) join(moved []*facts.Row) (map[string]RowStates, error) {
	states, sharing := map[string]RowStates{}, map[string]RowStates{}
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
		case arrival.isMoved || !tablerow.Same(arrival.Base, arrival.Ours):
			maps.Copy(states, own)
		}
	}

	if canShare {
		maps.Copy(states, sharing)
	} else if !k.step.Sweeps() {
		k.effect.IsTangled = true
	}
	return states, nil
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

	new.Base, new.Ours, new.keyThere, new.isRekeyed = old.Base, old.Ours, old.keyThere, true
	new.isMoved, old.isMoved = old.isMoved, false
	if k.effect.Here == nil {
		new.Result = nil
	} else if !k.converted[string(old.Key)] {
		new.ignoreConversion()
	}
	states := map[string]RowStates{string(row.To): new}
	switch successor := k.change.After(row.From); {
	case successor == nil:
		old.Base = old.Ours // its deletion loses nothing
	case successor.From == nil:
		old.Base, old.Ours = nil, nil
	default:
		return states, nil
	}
	states[string(row.From)] = old
	return states, nil
}

// peek is statesOf, but leaves replayed as it is. value is that of the key on the source, for the case that an equal row takes it. The
// result has no pair if the row cannot be read.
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
	sharesKeys := k.change.After(row.From) != nil || k.change.Before(row.To) != nil
	isMovedTwice := new.keysCollide || sharesKeys && (old.isMoved || new.isMoved)
	if old.Ours == nil || isMovedTwice || !isFree || k.decided.Kept[string(old.Key)] {
		return false, nil
	}
	if isReplayed := k.effect.Here != nil; isReplayed {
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
