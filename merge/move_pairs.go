package merge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file pairs the deletions and insertions that an UPDATE of keys has made.

// movesAmong returns the new state keys of a table's rows by their old ones. Of several rows, it finds those that have kept their values
// and that no other one equals, or all of them if their keys have grown by one amount.
func movesAmong(changes []sqlcontract.RowChange, t rekeyedTable) (map[string][]byte, error) {
	changes = slices.DeleteFunc(slices.Clone(changes), func(c sqlcontract.RowChange) bool { return !bytes.HasPrefix(c.Key, t.prefix) })
	byValues := movesByValues(changes)
	if 2*len(byValues) == len(changes) || !t.addsToKey {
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

func movesByValues(changes []sqlcontract.RowChange) map[string][]byte {
	deleted, inserted := map[string][][]byte{}, map[string][][]byte{} // by their values
	for _, c := range changes {
		values := string(c.Old) + string(c.New)
		if isOneRow := len(changes) == 2; isOneRow {
			values = ""
		}
		switch {
		case len(c.New) == 0:
			deleted[values] = append(deleted[values], c.Key)
		case len(c.Old) == 0:
			inserted[values] = append(inserted[values], c.Key)
		}
	}

	moves := map[string][]byte{}
	for values, old := range deleted {
		if len(old) == 1 && len(inserted[values]) == 1 {
			moves[string(old[0])] = inserted[values][0]
		}
	}
	return moves
}

// movesByOffset pairs the rows in their order, if all have moved and each pair has the same offset. Otherwise it returns nil.
func movesByOffset(changes []sqlcontract.RowChange) (map[string][]byte, error) {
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
	_, _, from, err := sqlcontract.RowKey(old)
	if err != nil {
		return nil, err
	}
	_, _, to, err := sqlcontract.RowKey(new)
	if err != nil {
		return nil, err
	}

	offset := make([]int64, len(from))
	for i := range from {
		a, wasNumber := from[i].(int64)
		b, isNumber := to[i].(int64)
		if wasNumber && isNumber {
			offset[i] = b - a
		} else if !equalCell(from[i], to[i]) {
			return nil, nil
		}
	}
	return offset, nil
}
