package mergeoracle

import "slices"

// collide reports whether a merge has a reason to ask about two units whose authors did not see each other's work.
func collide(a, b *unit) bool {
	if a.saw[b] || b.saw[a] {
		return false
	}
	return disturbs(a, b) || disturbs(b, a) || shareKey(a, b)
}

// disturbs reports whether a contradicts what b writes, or changes what b relies on.
func disturbs(a, b *unit) bool {
	sameMigration := a.fills != nil && a.fills == b.fills
	if sameMigration || a.rebuilds && b.deploys {
		return true
	}
	if b.fillsFrom != nil && a.clearsSlot(slot{column: b.fillsFrom}) {
		return true
	}

	for _, read := range b.reads {
		if a.clearsSlot(read) || a.writesSlot(read) {
			return true
		}
	}
	return slices.ContainsFunc(b.writes, a.contradicts)
}

// contradicts reports whether a table cannot have both the work of the unit and the fact.
func (u *unit) contradicts(f *fact) bool {
	if u.clearsSlot(f.slot) {
		return true
	}

	for _, own := range u.writes {
		otherValue := own.slot == f.slot && own.value != f.value && f.aspect != isAdded
		insertsRow := own.aspect == exists && own.row != nil
		breaksRule := insertsRow && f.aspect == isRequired && !u.writesSlot(slot{own.row, f.column, holds})
		if otherValue || breaksRule {
			return true
		}
	}
	return false
}

func (u *unit) writesSlot(s slot) bool {
	return slices.ContainsFunc(u.writes, func(f *fact) bool { return f.slot == s })
}

// clearsSlot reports whether the unit deletes the row of the slot, or drops its column.
func (u *unit) clearsSlot(s slot) bool {
	if s.row != nil && u.deletes(s.row) {
		return true
	}
	return slices.ContainsFunc(u.clears, func(cleared slot) bool { return cleared.contains(s) })
}

// slots returns all that the unit names.
func (u *unit) slots() []slot {
	named := slices.Concat(u.clears, u.reads)
	for _, f := range u.writes {
		named = append(named, f.slot)
	}
	return named
}

// rows returns the rows that the unit names.
func (u *unit) rows() []*row {
	var named []*row
	for _, s := range u.slots() {
		if s.row != nil {
			named = append(named, s.row)
		}
	}
	return named
}

func (u *unit) namesKey(key int) bool {
	return slices.ContainsFunc(u.rows(), func(r *row) bool { return r.key == key })
}

// shareKey reports whether the units mean different rows by one key.
func shareKey(a, b *unit) bool {
	for _, ours := range a.rows() {
		for _, theirs := range b.rows() {
			if ours != theirs && ours.key == theirs.key {
				return true
			}
		}
	}
	return false
}

// buildsOn reports whether the unit may need an earlier one, so that a cherry-pick of it alone has a reason to ask.
func (u *unit) buildsOn(earlier *unit) bool {
	if !u.saw[earlier] || earlier.payment != nil {
		return false
	}
	if earlier.deploys || u.deploys || u.deletesAbove > 0 {
		return true
	}
	return slices.ContainsFunc(earlier.rows(), func(r *row) bool { return u.namesKey(r.key) })
}

// missesCopyBy reports whether the unit drops a column that the other one has moved meanwhile. The copy may then stay.
func (u *unit) missesCopyBy(other *unit) bool {
	return other.moves != nil && !u.saw[other] && u.clearsSlot(slot{column: other.moves})
}

// covers reports whether the slot is at stake if somebody accepts a loss by the unit.
func (u *unit) covers(s slot) bool {
	if u.rebuilds || u.clearsSlot(s) {
		return true
	}
	if s.row != nil && u.namesKey(s.row.key) {
		return true
	}
	if s.column != nil && s.column == u.fills {
		return true
	}
	return slices.ContainsFunc(u.slots(), func(own slot) bool { return own.row == nil && own.column == s.column })
}
