package plainmerge

import (
	"cmp"
	"slices"
	"strings"
)

// A migration tool inserts a row into its own table for each migration that it applies, with a generated key and the time. If both sides
// have applied a migration, the table must list it once. Some tools take the row with the highest key for the present version, so the
// migrations that only their side has applied must follow ours.

// migrationColumns has the columns that identify a migration, by the tables of the tools that generate keys.
var migrationColumns = map[string][]string{
	"goose_db_version":  {"version_id", "is_applied"},
	"django_migrations": {"app", "name"},
	"knex_migrations":   {"name"},
	"schema_migrations": {"version", "dirty"}, // of golang-migrate, which keeps only the last row
}

// mergeAppliedMigrations gives up their rows for the migrations that ours has applied too. It does nothing in any other table.
func (m *merger) mergeAppliedMigrations(t *table) error {
	slots := t.migrationSlots()
	if slots == nil {
		return nil
	}
	nameOf := func(r row) string {
		var cells []any
		for _, slot := range slots {
			cells = append(cells, r[slot])
		}
		return fingerprint(cells)
	}

	isAppliedHere, highest := map[string]bool{}, int64(0)
	for _, e := range t.entries {
		if e.rows[base] == nil && e.rows[ours] != nil {
			isAppliedHere[nameOf(e.rows[ours])] = true
			highest = max(highest, e.number)
		}
	}

	var further []*entry
	hasRepeated := false
	for _, e := range t.entries {
		switch {
		case !e.isInsertedBy(theirs):
		case isAppliedHere[nameOf(e.rows[theirs])]:
			e.stays, hasRepeated = false, true
		default:
			further = append(further, e)
		}
	}
	if !hasRepeated {
		return nil
	}
	m.FollowsRows = true
	return m.placeAbove(t, further, highest)
}

// migrationSlots returns the slots of the migrationColumns, or nil if the table is not that of a tool.
func (t *table) migrationSlots() (slots []int) {
	for _, name := range migrationColumns[strings.ToLower(t.Name)] {
		slot := t.slotNamed(name)
		if slot < 0 {
			return nil
		}
		slots = append(slots, slot)
	}
	return slots
}

// placeAbove renumbers some rows in their order, unless all of their numbers are above a given one.
func (m *merger) placeAbove(t *table, entries []*entry, number int64) error {
	slices.SortFunc(entries, func(a, b *entry) int { return cmp.Compare(a.number, b.number) })
	if len(entries) == 0 || entries[0].number > number {
		return nil
	}
	for _, e := range entries {
		if err := m.renumber(t, e); err != nil {
			return err
		}
	}
	return nil
}
