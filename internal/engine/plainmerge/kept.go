package plainmerge

import (
	"maps"
	"slices"
)

// The base lacks a row that it has deleted, but each side may have edited the row meanwhile, and then have chosen to keep it. It looks new
// on both sides, often under two numbers. The value that the edits have found shows that it is one row, and serves as its base.

// keptByBoth pairs the lives of such rows in a table with numbers. questionUnmatched finds those without a key.
func (t *table) keptByBoth(lives [3][]*life, present [3]map[string]*entry) (pairs [][3]pastValue, err error) {
	if t.numberSlot() != 0 || t.hasNoKey() {
		return nil, nil
	}
	var kept [3][]pastValue
	for _, side := range sides {
		if kept[side], err = t.valuesBeforeEdits(side, lives[side], present[side]); err != nil {
			return nil, err
		}
	}

	waiting := map[string][]pastValue{}
	for _, there := range kept[theirs] {
		id := t.identityOfKept(there.row)
		waiting[id] = append(waiting[id], there)
	}
	for _, here := range kept[ours] {
		id := t.identityOfKept(here.row)
		if len(waiting[id]) == 0 {
			continue
		}
		there := waiting[id][0]
		waiting[id] = waiting[id][1:]
		here.of.isMatched, there.of.isMatched = true, true
		pairs = append(pairs, [3]pastValue{ours: here, theirs: there})
	}
	return pairs, nil
}

// identityOfKept returns a text that is equal for rows with the same number and the same values of their own.
func (t *table) identityOfKept(r row) string { return fingerprint(r[:1]) + t.ownValues(r) }

// valuesBeforeEdits returns the value that the first edit has found, for each row that looks new on a side although that has not inserted it.
func (t *table) valuesBeforeEdits(side int, lives []*life, present map[string]*entry) (values []pastValue, err error) {
	edits := t.editsOf(side)
	for _, l := range lives {
		e := present[l.end]
		if l.isMatched || e == nil || !e.isInsertedBy(side) {
			continue
		}
		before := l.before
		if before == nil {
			if before, err = edits.rowBefore(l.values[0]); err != nil {
				return nil, err
			}
		}
		if before != nil && !t.isInBase(before) && !t.areUnrelated(before, e.rows[side]) {
			values = append(values, pastValue{row: before, of: l})
		}
	}
	return values, nil
}

// isInBase tells whether the base has a version of a row under its number. A side that seems to have edited it has then replaced it.
func (t *table) isInBase(r row) bool {
	inBase := t.storedUnder(numberOf(r))[base]
	return inBase != nil && !t.areUnrelated(inBase, r)
}

// originalEdits has the rows that the originals of a side's copied commits have written, and not inserted.
type originalEdits struct {
	table  *table
	side   int
	before map[*Commit]map[string]row // by the copy, and by the ownValues after the edit
}

func (t *table) editsOf(side int) originalEdits {
	return originalEdits{table: t, side: side, before: map[*Commit]map[string]row{}}
}

// rowBefore returns the row that was edited to a value by the original of its commit. It returns nil if there is no such row or no original.
func (e originalEdits) rowBefore(v pastValue) (row, error) {
	original, t := v.by.Original, e.table
	if original == nil {
		return nil, nil
	}

	if e.before[v.by] == nil {
		old, new, err := t.rowsChangedBy(e.side, original)
		if err != nil {
			return nil, err
		}
		e.before[v.by] = map[string]row{}
		predecessors := t.predecessors(e.side, original, old, new)
		for _, end := range slices.Sorted(maps.Keys(predecessors)) {
			e.before[v.by][t.ownValues(new[end])] = old[predecessors[end]]
		}
	}
	return e.before[v.by][t.ownValues(v.row)], nil
}
