package plainmerge

import (
	"errors"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// If an earlier merge has kept two equal rows, one side has its own row under the number that the other one has in the base. That twin looks
// unchanged, so only the history shows that the row of the base has moved. pairRenumbered then finds it.

// findTwins notes the twins of each side that the other one would take for its own rows, and adds them to the rows to merge.
func (m *merger) findTwins(t *table) error {
	for _, side := range sides {
		added := filter(t.storedInOrder(), func(all [3]row) bool { return all[base] == nil && all[side] != nil })
		if t.hasNoKey() || len(added) == 0 {
			continue
		}
		suspects, err := m.insertedAgain(t, side)
		if err != nil {
			return err
		}
		if len(suspects) == 0 {
			continue
		}

		isCopied := map[string]bool{}
		for _, all := range added {
			ids, err := t.pastContents(side, all[side], m.histories[side].Restated)
			if err != nil {
				return err
			}
			for _, id := range ids {
				isCopied[id] = true
			}
		}

		t.twins[side] = map[int64]bool{}
		for _, old := range suspects {
			if !isCopied[t.contentID(base, old)] { // a merge has joined the two rows, or a revert has brought this one back
				continue
			}
			t.twins[side][numberOf(old)] = true
			if err := t.include(string(wire.AppendKeyInt(nil, numberOf(old)))); err != nil {
				return err
			}
		}
	}
	return nil
}

// insertedAgain returns the rows of the base that the other side has used, and in whose place a side has inserted an equal one.
func (m *merger) insertedAgain(t *table, side int) (rows []row, err error) {
	for _, number := range m.numbersUsedBy(t, opposite(side)) {
		old, new, err := t.rowsUnder(number, side)
		if err != nil && !errors.Is(err, wire.ErrErased) { // nobody can compare an erased row
			return nil, err
		}
		if old == nil || new == nil || !sameCells(t.content(old), t.content(new)) {
			continue
		}

		hasInserted, err := m.hasInserted(t, side, old, new)
		if err != nil {
			return nil, err
		}
		if hasInserted {
			rows = append(rows, old)
		}
	}
	return rows, nil
}

// rowsUnder returns the rows that the base and a side have under a number.
func (t *table) rowsUnder(number int64, side int) (old, new row, err error) {
	end := string(wire.AppendKeyInt(nil, number))
	if old, err = t.get(base, end); err != nil {
		return nil, nil, err
	}
	new, err = t.get(side, end)
	return old, new, err
}

// numbersUsedBy returns the numbers of the rows that a side has changed, or to which its changed rows refer. It returns none for a table in
// which no merge keeps equal rows, see isOneRow.
func (m *merger) numbersUsedBy(t *table, side int) []int64 {
	if t.Derived {
		return nil
	}

	used := map[int64]bool{}
	addFrom := func(from *table, slot int) {
		for _, all := range from.stored {
			for _, r := range []row{all[base], all[side]} {
				if n, ok := numberIn(r, slot); ok && from.isChangedBy(side, all) {
					used[n] = true
				}
			}
		}
	}
	addFrom(t, 0)
	for _, child := range m.tables {
		for _, key := range child.foreignKeysTo(t) {
			addFrom(child, key.from[0])
		}
	}
	return slices.Sorted(maps.Keys(used))
}
