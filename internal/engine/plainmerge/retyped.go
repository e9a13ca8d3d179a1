package plainmerge

import (
	"errors"
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/engine/affinity"
)

// If a side has only given a column another type, the values of the other versions are converted as SQLite would store them there. That is
// wrong if the side has also computed new values, such as cents from euros.

// findRetyped sets slot.isRetyped.
func (t *table) findRetyped() error {
	if t.IsFile {
		t.findRetypedInFile()
		return nil
	}
	for i := len(t.Key); i < t.width(); i++ {
		s := &t.slots[i]
		was, existed := t.in[base].columnIn(i)
		if !existed || was.Type == s.Type {
			continue
		}

		keepsValues := true
		for _, side := range sides {
			if !t.hasMergedType(side, i) {
				continue
			}
			keeps, err := t.keepsValues(side, i)
			if err != nil {
				return err
			}
			keepsValues = keepsValues && keeps
		}
		s.isRetyped = keepsValues
	}
	return nil
}

// findRetypedInFile is findRetyped for a table file, whose columns get another type only for the sake of a new value.
func (t *table) findRetypedInFile() {
	for i := range t.width() {
		t.slots[i].isRetyped = slices.ContainsFunc(versions, func(v int) bool {
			c, exists := t.in[v].columnIn(i)
			return exists && c.Type != t.slots[i].Type
		})
	}
}

// columnIn returns the column that the form has in a slot.
func (f form) columnIn(slot int) (c column, ok bool) {
	i := slices.Index(f.slots, slot)
	if i < 0 {
		return c, false
	}
	return f.Columns[slices.Concat(f.Key, f.Values)[i]], true
}

// hasMergedType tells whether a version has the column of a slot, with the type that the merge gives it.
func (t *table) hasMergedType(version, slot int) bool {
	c, exists := t.in[version].columnIn(slot)
	return exists && c.Type == t.slots[slot].Type
}

// keepsValues tells whether the rows of a side have the converted values of the base in a slot. NULL and 0 are the same in every unit.
// A changed value may come from a migration of some rows, so a few pass as edits only if the other side has the new type too.
func (t *table) keepsValues(side, slot int) (bool, error) {
	typ := t.slots[slot].Type
	kept, changed := 0, 0
	var failure error
	err := t.eachRow(base, func(end string, old row) {
		value := typ.Convert(old[slot])
		if failure != nil || value == nil || sameCell(value, typ.Parse("0")) {
			return
		}
		var new row
		if new, failure = t.get(side, end); new == nil {
			return
		}
		if sameCell(value, new[slot]) {
			kept++
		} else {
			changed++
		}
	})
	mayHaveEdits := t.hasMergedType(opposite(side), slot)
	return kept > changed && (changed == 0 || mayHaveEdits), errors.Join(err, failure)
}

// isConvertedByBoth tells whether both sides have given a slot the same new type, and new values.
func (t *table) isConvertedByBoth(slot int) bool {
	return !t.slots[slot].isRetyped && !t.hasMergedType(base, slot) && t.hasMergedType(ours, slot) && t.hasMergedType(theirs, slot)
}

// convertRetyped gives the cells of a row the new types of their slots.
func (t *table) convertRetyped(r row) {
	for i := range t.slots {
		if s := &t.slots[i]; s.isRetyped {
			r[i] = s.Type.Convert(r[i])
			if number, isReal := r[i].(float64); isReal && t.IsFile && s.Type == affinity.Text {
				r[i] = strconv.FormatFloat(number, 'f', -1, 64)
			}
		}
	}
}

func (t *table) hasRetyped() bool {
	return slices.ContainsFunc(t.slots, func(s slot) bool { return s.isRetyped })
}
