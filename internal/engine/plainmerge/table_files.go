package plainmerge

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
)

// People edit table files by hand. So equal numbers are one correction, and not two sales. In a file without a key, a line has kept the id of
// the one that it has replaced, so the id alone does not show that two sides have corrected the same thing.

// isTypedByASide tells whether a side has changed a table only by commits of its file.
func (m *merger) isTypedByASide(t *table) (bool, error) {
	if !t.IsFile {
		return false, nil
	}
	for _, side := range sides {
		isTyped, err := m.isTypedBy(t, side)
		if err != nil || isTyped {
			return isTyped, err
		}
	}
	return false, nil
}

func (m *merger) isTypedBy(t *table, side int) (isTyped bool, err error) {
	commits, err := m.histories[side].Commits()
	if err != nil || t.in[side].Table == nil {
		return false, err
	}
	prefix := t.in[side].Prefix
	for _, c := range commits {
		if c.IsTyped {
			isTyped = true
			continue
		}
		leavesTable, err := prolly.Same(c.Before.Rows, c.After.Rows, prefix, wire.KeyPrefixEnd(prefix))
		if err != nil || !leavesTable {
			return false, err
		}
	}
	return isTyped, nil
}

// joinEqualLines keeps a line without a key once, if one side has added it and the other one has added or written it under another id.
func (m *merger) joinEqualLines(t *table) {
	if !t.HasLineID() || !t.isTyped {
		return
	}
	for _, side := range []int{theirs, ours} {
		other := opposite(side)
		written := map[string][]*entry{}
		for _, e := range t.entries {
			if e.stays && t.isWrittenOnlyBy(e, other) {
				line := t.lineOf(e.rows[other])
				written[line] = append(written[line], e)
			}
		}
		for _, e := range t.entries {
			if !e.stays || !e.isInsertedBy(side) {
				continue
			}
			line := t.lineOf(e.rows[side])
			if equal := written[line]; len(equal) > 0 {
				t.copyOwnCells(e.rows[side], equal[0].rows[other], side)
				written[line] = equal[1:]
				e.stays, m.FollowsRows = false, true
			}
		}
	}
}

// copyOwnCells copies the cells of a row in the columns that only its side has.
func (t *table) copyOwnCells(from, to row, side int) {
	for _, i := range t.in[side].slots {
		if t.slots[i].isNew {
			to[i] = from[i]
		}
	}
}

func (t *table) isWrittenOnlyBy(e *entry, side int) bool {
	other := opposite(side)
	return e.isInsertedBy(side) || t.isEditedBy(e, side) && e.rows[other] != nil && !t.isEditedBy(e, other)
}

// lineOf returns the fingerprint of a row without its id, its position, and the columns that only one side has.
func (t *table) lineOf(r row) string { return fingerprint(t.content(r)[len(t.Key):]) }

// losesOnlyItsColumn tells whether a row is a new line of a file, and the other side has dropped columns without adding one. Its cells in
// these then go like those of all other lines.
func (t *table) losesOnlyItsColumn(e *entry, side int) bool {
	isAdded := func(i int) bool { return t.slots[i].isAdded }
	return t.IsFile && e.rows[base] == nil && !slices.ContainsFunc(t.in[opposite(side)].slots, isAdded)
}

// endAfterRetyping returns the end of the state key that a row of a file has in the result. It differs if a key column has become TEXT.
func (t *table) endAfterRetyping(end string, r row) (string, error) {
	if !slices.ContainsFunc(t.slots[:len(t.Key)], func(s slot) bool { return s.isRetyped }) {
		return end, nil
	}
	key, err := wire.AppendKey(nil, r[:len(t.Key)]...)
	return string(key), err
}

// isDoubtfulLine tells whether both sides have changed a line without a key, and one of them may have replaced it. That is ruled out if each
// has kept most of its cells, and no other line of the base has the cells that both have kept.
func (t *table) isDoubtfulLine(rows [3]row) (bool, error) {
	if !t.HasLineID() {
		return false, nil
	}
	var kept []int
	var filled int
	var changed [3]int
	areEqual := true
	for i := t.numberSlot() + 1; i < t.width(); i++ {
		if t.slots[i].isAdded || rows[base][i] == nil { // to fill a cell is no replacement
			continue
		}
		filled++
		areEqual = areEqual && sameCell(rows[ours][i], rows[theirs][i])
		changers := slices.DeleteFunc(slices.Clone(sides), func(side int) bool { return sameCell(rows[base][i], rows[side][i]) })
		for _, side := range changers {
			changed[side]++
		}
		if len(changers) == 0 {
			kept = append(kept, i)
		}
	}

	if areEqual || t.lineOf(rows[ours]) == t.lineOf(rows[base]) || t.lineOf(rows[theirs]) == t.lineOf(rows[base]) {
		return false, nil
	}
	if 2*max(changed[ours], changed[theirs]) >= filled {
		return true, nil
	}
	isUnique, err := t.isUniqueInBase(rows[base], kept)
	return !isUnique, err
}

// maxLineCounts bounds how often isUniqueInBase reads a table.
const maxLineCounts = 32

// isUniqueInBase tells whether it is certain that only one row of the base has the cells that a row has in some slots.
func (t *table) isUniqueInBase(r row, slots []int) (bool, error) {
	cellsOf := func(r row) string {
		cells := make([]any, len(slots))
		for n, i := range slots {
			cells[n] = r[i]
		}
		return fingerprint(cells)
	}

	i := slices.IndexFunc(t.lineCounts, func(c lineCount) bool { return slices.Equal(c.slots, slots) })
	if i < 0 {
		if len(t.lineCounts) == maxLineCounts {
			return false, nil
		}
		counts := map[string]int{}
		if err := t.eachRow(base, func(_ string, other row) { counts[cellsOf(other)]++ }); err != nil {
			return false, err
		}
		i = len(t.lineCounts)
		t.lineCounts = append(t.lineCounts, lineCount{slots, counts})
	}
	return len(slots) > 0 && t.lineCounts[i].rows[cellsOf(r)] == 1, nil
}

// A lineCount has the number of rows of the base by their cells in some slots.
type lineCount struct {
	slots []int
	rows  map[string]int
}

// matchRetypedNumbers gives a number the spelling that another version of its row has, after a column has become TEXT. The conversion lacks
// the zeros at its end, so 1.50 would look like an edit of 1.5.
func (t *table) matchRetypedNumbers(rows [3]row) {
	for i, s := range t.slots {
		if !t.IsFile || !s.isRetyped {
			continue
		}
		for _, from := range sides {
			if rows[from] == nil || !t.hasMergedType(from, i) {
				continue
			}
			text, _ := rows[from][i].(string)
			number := text
			if strings.Contains(text, ".") {
				number = strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
			}
			for _, to := range versions {
				if rows[to] != nil && !t.hasMergedType(to, i) && rows[to][i] == any(number) && affinity.IsNumber(text) {
					rows[to][i] = text
				}
			}
		}
	}
}
