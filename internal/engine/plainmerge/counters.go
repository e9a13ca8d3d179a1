package plainmerge

import "slices"

// A counter can be wrong although its cell has no conflict: the result may have other rows than the side that has counted them. No trigger
// runs in a merge, so this file finds such cells, and the merge asks for their values.

// countedRows selects some rows of a table whose triggers add to a counter of another one.
type countedRows struct {
	of, into *table
	side     int
	areKept  bool // the rows that stay although the side has deleted them; otherwise the changes that only the side has made
}

// missesOwnRows tells whether a row that both sides have inserted has an equal counter by chance, because each has counted its own rows.
func (m *merger) missesOwnRows(t *table, r row, slot int) bool {
	if r[slot] == nil || r[slot] == any(int64(0)) {
		return false
	}
	return m.hasCounted(countedRows{into: t, side: ours}, r, slot) && m.hasCounted(countedRows{into: t, side: theirs}, r, slot)
}

// missesKeptRows tells whether a side has changed a counter, and has deleted a counted row that stays.
func (m *merger) missesKeptRows(t *table, rows [3]row, slot int) bool {
	if len(t.counters[slot]) == 0 || sameCell(rows[ours][slot], rows[theirs][slot]) {
		return false
	}
	return slices.ContainsFunc(sides, func(side int) bool {
		isChanged := !sameCell(rows[base][slot], rows[side][slot])
		return isChanged && m.hasCounted(countedRows{into: t, side: side, areKept: true}, rows[side], slot)
	})
}

// hasCounted tells whether a counter of a row may have counted one of the selected rows. It tries each table whose triggers add to it.
func (m *merger) hasCounted(selected countedRows, r row, slot int) bool {
	return slices.ContainsFunc(selected.into.counters[slot], func(x trigger) bool {
		if selected.of = m.tableNamed(x.table); selected.of == nil {
			return false
		}
		if m.counted[selected] == nil {
			m.counted[selected] = selected.parents()
		}
		return m.counted[selected](r)
	})
}

// parents returns a function that tells whether one of the selected rows refers to a row. Without a foreign key, each may count in any row.
func (c countedRows) parents() func(row) bool {
	rows, keys := c.rows(), c.of.foreignKeysTo(c.into)
	if len(keys) == 0 {
		return func(row) bool { return len(rows) > 0 }
	}

	ids := map[string]bool{}
	for _, key := range keys {
		for _, r := range rows {
			ids[linkID(r, key.from)] = true
		}
	}
	delete(ids, "")
	return func(r row) bool {
		return slices.ContainsFunc(keys, func(key foreignKey) bool { return ids[linkID(r, key.to)] })
	}
}

// rows returns the selected rows, with the numbers of the result. A deleted one is nil.
func (c countedRows) rows() (rows []row) {
	t := c.of
	for _, e := range t.entries {
		own, other := t.placed(e, c.side), t.placed(e, opposite(c.side))
		switch {
		case c.areKept && e.stays && e.isDeletedBy(c.side):
			rows = append(rows, other)
		case !c.areKept && !t.sameCells(own, other) && !t.sameCells(own, t.placed(e, base)):
			rows = append(rows, own)
		}
	}
	return rows
}
