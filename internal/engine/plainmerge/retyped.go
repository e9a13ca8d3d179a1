package plainmerge

import (
	"errors"
	"slices"
)

// If a side has only given a column another type, the values of the other versions are converted as SQLite would store them there. That is
// wrong if the side has also computed new values, such as cents from euros.

// findRetyped sets slot.isRetyped.
func (t *table) findRetyped() error {
	for i := len(t.Key); i < t.width(); i++ {
		s := &t.slots[i]
		was, existed := t.in[base].columnIn(i)
		if !existed || was.Type == s.Type {
			continue
		}

		keepsValues := true
		for _, side := range sides {
			if is, exists := t.in[side].columnIn(i); !exists || is.Type != s.Type {
				continue
			}
			keeps, err := t.keepsMostValues(side, i)
			if err != nil {
				return err
			}
			keepsValues = keepsValues && keeps
		}
		s.isRetyped = keepsValues
	}
	return nil
}

// columnIn returns the column that the form has in a slot.
func (f form) columnIn(slot int) (c column, ok bool) {
	i := slices.Index(f.slots, slot)
	if i < 0 {
		return c, false
	}
	return f.Columns[slices.Concat(f.Key, f.Values)[i]], true
}

// keepsMostValues tells whether most rows of a side have the converted value of the base in a slot. NULL and 0 are the same in every unit.
func (t *table) keepsMostValues(side, slot int) (bool, error) {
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
	return kept > changed, errors.Join(err, failure)
}

// isConvertedByBoth tells whether both sides have given a slot the same new type, and new values.
func (t *table) isConvertedByBoth(slot int) bool {
	hasNewType := func(version int) bool {
		c, _ := t.in[version].columnIn(slot)
		return c.Type == t.slots[slot].Type
	}
	return !t.slots[slot].isRetyped && !hasNewType(base) && hasNewType(ours) && hasNewType(theirs)
}

// convertRetyped gives the cells of a row the new types of their slots.
func (t *table) convertRetyped(r row) {
	for i := range t.slots {
		if s := &t.slots[i]; s.isRetyped {
			r[i] = s.Type.Convert(r[i])
		}
	}
}

func (t *table) hasRetyped() bool {
	return slices.ContainsFunc(t.slots, func(s slot) bool { return s.isRetyped })
}
