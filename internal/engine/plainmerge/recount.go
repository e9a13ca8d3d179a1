package plainmerge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/infer"
)

// If only triggers have changed a counter, it follows the changes that arrive: the triggers count these, beginning at the base. If that is
// unknown, the merge asks for the value.

// mergeCounters merges the counters, once the rows that they count are merged.
func (m *merger) mergeCounters() error {
	for _, t := range slices.Backward(m.tables) {
		for slot := len(t.Key); slot < t.width(); slot++ {
			if len(t.counters[slot]) == 0 {
				continue
			}
			if err := m.mergeCounter(t, slot); err != nil {
				return err
			}
			for _, side := range sides {
				if err := m.mergeNewCounter(t, slot, side); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (m *merger) mergeCounter(t *table, slot int) error {
	entries := filter(t.entries, func(e *entry) bool {
		isKept := e.merged != nil && !e.mayBeDeleted && slices.ContainsFunc(sides, e.isDeletedBy)
		return e.awaitsCounters || isKept
	})
	doubted := filter(entries, func(e *entry) bool { return m.isInDoubt(t, e, slot) })
	counts, err := m.recount(t, slot, doubted)
	if err != nil {
		return err
	}
	return m.writeCounter(t, slot, entries, doubted, counts)
}

// mergeNewCounter takes the changes that do not arrive out of the counter in the new rows of a side.
func (m *merger) mergeNewCounter(t *table, slot, side int) error {
	doubted := filter(t.entries, func(e *entry) bool {
		isNew := e.merged != nil && e.rows[base] == nil && e.rows[opposite(side)] == nil
		return isNew && m.isMiscountedByKeeper(t, side, e.merged, slot) && m.hasCounted(countedRows{t, slot, side, lostChange}, e.merged)
	})
	counts, err := m.countFrom(side, t, slot, doubted)
	if err != nil {
		return err
	}
	return m.writeCounter(t, slot, doubted, doubted, counts)
}

// writeCounter gives some rows their merged counter. It asks about each doubted one whose count is unknown.
func (m *merger) writeCounter(t *table, slot int, entries, doubted []*entry, counts map[*entry]any) error {
	m.FollowsRows = m.FollowsRows || len(doubted) > 0

	isDoubted := slicesx.Set(doubted)
	for _, e := range entries {
		key, err := t.stateKey(e.merged)
		if err != nil {
			return err
		}
		rows := t.offeredRows(e)
		switch count, isKnown := counts[e]; {
		case isKnown && m.choiceFor(t.cellConflict(key, slot, rows)).Take != TakeValue:
			e.merged[slot], e.isRecounted = count, true
		case isDoubted[e]:
			e.merged[slot] = m.chooseCell(e, t.cellConflict(key, slot, rows))
		case e.awaitsCounters:
			e.merged[slot] = m.mergeCell(t, e, key, slot, rows)
		}
		if m.edits[string(key)], err = t.Layout.AppendValue(nil, t.values(e.merged)); err != nil {
			return err
		}
	}
	return nil
}

// offeredRows returns the placed versions of a row. A side that has deleted it gets the row that was kept.
func (t *table) offeredRows(e *entry) (rows [3]row) {
	for _, v := range versions {
		if rows[v] = t.placed(e, v); rows[v] == nil {
			rows[v] = e.merged
		}
	}
	return rows
}

// isInDoubt tells whether the values of the sides may not be enough to merge a counter.
func (m *merger) isInDoubt(t *table, e *entry, slot int) bool {
	for _, keeper := range sides {
		if e.isDeletedBy(opposite(keeper)) {
			return m.isMiscountedByKeeper(t, keeper, e.merged, slot)
		}
	}
	rows := t.offeredRows(e)
	return t.isEditOfOldKey(e, rows, slot) || m.isMiscounted(t, rows, slot)
}

func (m *merger) counterOf(t *table, slot int) infer.Counter {
	counter := infer.Counter{Database: m.Ours.Version, Table: t.Table, Cell: slot, Triggers: t.counters[slot]}
	counter.Database.Schema = m.Schema
	return counter
}

// countFrom returns the values that the triggers give a counter on the way from a version to the merged rows, or nil if they are unknown.
func (m *merger) countFrom(version int, t *table, slot int, entries []*entry) (map[*entry]any, error) {
	if len(entries) == 0 {
		return nil, nil
	}
	counter := m.counterOf(t, slot)
	rows := slicesx.Map(entries, func(e *entry) []any { return t.placed(e, version) })
	merged, err := counter.After(rows, m.countedEdits(counter, version, func(_ *table, e *entry) row { return e.merged }))
	if merged == nil {
		return nil, err
	}

	counts := map[*entry]any{}
	for i, e := range entries {
		counts[e] = merged[i]
	}
	return counts, nil
}

// recount returns the merged values of a counter, for those of some rows in which its triggers explain the value of each side.
func (m *merger) recount(t *table, slot int, entries []*entry) (map[*entry]any, error) {
	counts, err := m.countFrom(base, t, slot, entries)
	if counts == nil {
		return nil, err
	}

	counter := m.counterOf(t, slot)
	rows := slicesx.Map(entries, func(e *entry) []any { return t.placed(e, base) })
	for _, side := range sides {
		expected, err := counter.After(rows, m.countedEdits(counter, base, func(of *table, e *entry) row { return of.placed(e, side) }))
		if expected == nil {
			return nil, err
		}
		for i, e := range entries {
			if e.rows[side] != nil && !sameCell(e.rows[side][slot], expected[i]) {
				delete(counts, e)
			}
		}
	}
	return counts, nil
}

// countedEdits returns the changes from one version to another, in the tables whose triggers add to a counter.
func (m *merger) countedEdits(counter infer.Counter, from int, to func(*table, *entry) row) (edits []infer.Edit) {
	for _, t := range m.tables {
		if !slices.ContainsFunc(counter.Triggers, func(x trigger) bool { return sameName(x.Table, t.Name) }) {
			continue
		}
		for _, e := range t.entries {
			if old, new := t.placed(e, from), to(t, e); !t.sameCells(old, new) {
				edits = append(edits, infer.Edit{Table: t.Table, Old: old, New: new})
			}
		}
	}
	return edits
}
