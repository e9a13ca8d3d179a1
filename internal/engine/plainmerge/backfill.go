package plainmerge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// If one side deletes a row, and the other one gives it a value in a new column, that is a conflict. But a value that a migration has computed
// is no reason to ask. Such a backfill differs from an edit in that it has come with the column, and for all rows.

// isBackfill tells whether a cell of a row that the other side has deleted is a backfill of a side.
func (t *table) isBackfill(e *entry, side, i int) bool {
	return t.backfilled[i] && e.rows[opposite(side)] == nil && !e.isEditedLater
}

// noteBackfills finds out what isBackfill needs to know about a row.
func (m *merger) noteBackfills(t *table, e *entry) error {
	for _, side := range sides {
		newSlots := slices.DeleteFunc(slices.Clone(t.in[side].slots), func(i int) bool { return !t.slots[i].isNew })
		if len(newSlots) == 0 || e.rows[base] == nil || e.rows[side] == nil || e.rows[opposite(side)] != nil {
			continue
		}
		key, err := wire.AppendKey(slices.Clip(t.in[side].Prefix), e.rows[side][:len(t.Key)]...)
		if err != nil {
			return err
		}
		if e.isEditedLater, err = m.histories[side].HasEdited(key); err != nil {
			return err
		}

		for _, i := range newSlots {
			if _, isKnown := t.backfilled[i]; isKnown {
				continue
			}
			if t.backfilled[i], err = m.wasFilledAtOnce(t, side, i); err != nil {
				return err
			}
		}
	}
	return nil
}

// wasFilledAtOnce tells whether a new column had a value in each of several rows when a side added it.
func (m *merger) wasFilledAtOnce(t *table, side, i int) (bool, error) {
	commits, err := m.histories[side].Commits()
	if err != nil {
		return false, err
	}
	first := t.in[side]
	for _, c := range commits {
		if f := t.formIn(side, c.After); slices.Contains(f.slots, i) {
			first = f
			break
		}
	}

	all, filled := 0, 0
	err = t.eachRowIn(first, func(_ string, r row) {
		all++
		if !sameCell(r[i], t.slots[i].fill) {
			filled++
		}
	})
	return filled > 1 && filled == all, err
}
