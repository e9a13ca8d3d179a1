package infer

import (
	"bytes"
	"maps"
	"reflect"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
)

// Moves has the rows of one table whose state keys have changed.
type Moves struct {
	To      map[string][]byte // the new keys by the old ones
	Unknown [][]byte          // the old keys of the rows that have moved too, to unknown keys
}

// MovesOfUpdate finds the moves among the changes that an UPDATE of keys has made in one table. addsToKey tells that it adds to a
// column of the key.
func MovesOfUpdate(changes []rowset.Change, addsToKey bool) (Moves, error) {
	to, err := pairUp(changes, addsToKey)
	if err != nil {
		return Moves{}, err
	}
	moves := Moves{To: Shifts(changes)}
	maps.Copy(moves.To, to)

	balance := 0
	for _, c := range changes {
		if len(c.Old) == 0 {
			balance++
		}
		if len(c.New) == 0 {
			balance--
		}
		if len(c.New) == 0 && moves.To[string(c.Key)] == nil {
			moves.Unknown = append(moves.Unknown, c.Key)
		}
	}
	if balance != 0 { // some rows are really deleted
		moves.Unknown = nil
	}
	return moves, nil
}

// Shifts returns the new keys of the rows whose old keys other rows have taken, as with SET year = year - 1. Such changes look like updates.
// It finds the rows that have kept their values.
func Shifts(changes []rowset.Change) map[string][]byte {
	shifts := map[string][]byte{}
	freesKey := slices.ContainsFunc(changes, func(c rowset.Change) bool { return len(c.New) == 0 })
	if !freesKey { // the statement may only write its keys back, as an ORM does
		return shifts
	}

	newKeys := map[string][]byte{} // by the values
	for _, c := range changes {
		if len(c.New) > 0 {
			newKeys[string(c.New)] = c.Key
		}
	}
	for _, c := range changes {
		if newKey := newKeys[string(c.Old)]; len(c.New) > 0 && newKey != nil {
			shifts[string(c.Key)] = newKey
		}
	}
	return shifts
}

// pairUp pairs deletions with insertions. Of several rows, it finds those that have kept their values and that no other one equals, or
// all of them if their keys have grown by one amount.
func pairUp(changes []rowset.Change, addsToKey bool) (map[string][]byte, error) {
	byValues := movesByValues(changes)
	if 2*len(byValues) == len(changes) || !addsToKey {
		return byValues, nil
	}

	byOffset, err := movesByOffset(changes)
	if err != nil {
		return nil, err
	}
	for old, new := range byValues {
		if !bytes.Equal(byOffset[old], new) {
			return byValues, nil
		}
	}
	return byOffset, nil
}

func movesByValues(changes []rowset.Change) map[string][]byte {
	var deleted, inserted []rowset.Change
	for _, c := range changes {
		switch {
		case len(c.New) == 0:
			deleted = append(deleted, c)
		case len(c.Old) == 0:
			inserted = append(inserted, c)
		}
	}
	if len(changes) == 2 && len(deleted) == 1 && len(inserted) == 1 {
		return map[string][]byte{string(deleted[0].Key): inserted[0].Key}
	}

	moves := map[string][]byte{}
	values := func(c rowset.Change) string { return string(c.Old) + string(c.New) }
	for _, g := range groupsOf(deleted, inserted, values) {
		if g.isPair() {
			moves[string(g.old[0].Key)] = g.new[0].Key
		}
	}
	return moves
}

// movesByOffset pairs the rows in their order, if all have moved and each pair has the same offset. Otherwise it returns nil.
func movesByOffset(changes []rowset.Change) (map[string][]byte, error) {
	var deleted, inserted [][]byte
	for _, c := range changes {
		switch {
		case len(c.New) == 0:
			deleted = append(deleted, c.Key)
		case len(c.Old) == 0:
			inserted = append(inserted, c.Key)
		default:
			return nil, nil
		}
	}
	if len(deleted) != len(inserted) {
		return nil, nil
	}

	moves := map[string][]byte{}
	var previous []int64
	for i, old := range deleted {
		offset, err := keyOffset(old, inserted[i])
		if offset == nil || i > 0 && !slices.Equal(offset, previous) {
			return nil, err
		}
		moves[string(old)], previous = inserted[i], offset
	}
	return moves, nil
}

// keyOffset returns the difference of two state keys in each column, or nil if they differ in anything but integers.
func keyOffset(old, new []byte) ([]int64, error) {
	from, err := wire.DecodeKey(old)
	if err != nil {
		return nil, err
	}
	to, err := wire.DecodeKey(new)
	if err != nil {
		return nil, err
	}

	offset := make([]int64, len(from))
	for i := range from {
		a, wasNumber := from[i].(int64)
		b, isNumber := to[i].(int64)
		if wasNumber && isNumber {
			offset[i] = b - a
		} else if !reflect.DeepEqual(from[i], to[i]) {
			return nil, nil
		}
	}
	return offset, nil
}
