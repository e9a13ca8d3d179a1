package plainmerge

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// A reference is a slot that has the number of a row: by a foreign key, or because a trigger copies the number there.
type reference struct {
	slot   int
	parent *table
}

func (t *table) isReference(slot int) bool {
	return slices.ContainsFunc(t.references, func(r reference) bool { return r.slot == slot })
}

// findReferences sets the references of a table.
func (m *merger) findReferences(t *table) {
	add := func(slot int, parent *table) {
		if slot >= 0 && parent != nil && !t.isReference(slot) && (parent != t || slot != 0) {
			t.references, parent.referred = append(t.references, reference{slot, parent}), true
		}
	}
	for _, key := range t.Parents {
		name := t.Columns[key.From[0]].Name
		add(t.slotNamed(name), m.numberedParent(t, name))
	}

	for i, s := range t.slots[:t.width()] {
		add(i, m.referenceSourceOf(t.Name, s.Name, slices.IndexFunc(t.Columns, func(c column) bool { return c.Name == s.Name })))
	}
	for _, v := range m.Virtual {
		if v.Module == "fts5" && t.Name == v.Name+"_content" {
			t.index = v
			add(0, m.numberSourceOf(v.Name, "rowid", -1))
		}
	}
	t.referred = t.referred || m.triggersUseRowidOf(t)
}

// numberedParent returns the table to whose rowid a column refers by a foreign key, or nil.
func (m *merger) numberedParent(t *table, column string) *table {
	for _, key := range t.Parents {
		isToRowid := len(key.To) == 1 && key.Table.KeyIsRowid() && key.To[0] == key.Table.Key[0]
		if isToRowid && sameName(t.Columns[key.From[0]].Name, column) {
			return m.tableNamed(key.Table.Name)
		}
	}
	return nil
}

func (m *merger) tableNamed(name string) *table { return m.byName[aergosql.Fold(name)] }

// entryOf returns the entry of the row that has a number in a version, or nil if that row is not merged.
func (t *table) entryOf(version int, n int64) *entry {
	if t.numberSlot() >= 0 {
		return t.numbers[version][n]
	}
	for _, r := range t.references {
		if r.slot == 0 && r.parent != t && t.KeyIsRowid() && !t.isResolving {
			t.isResolving = true
			defer func() { t.isResolving = false }()
			return r.parent.entryOf(version, n)
		}
	}
	return nil
}

// target returns the entry to which a row of a version refers, or nil.
func (r reference) target(version int, child row) *entry {
	n, ok := numberIn(child, r.slot)
	if !ok {
		return nil
	}
	return r.parent.entryOf(version, n)
}

// translated returns a row of a version with the numbers and keys that the rows to which it refers have in the result.
func (t *table) translated(version int, r row) row {
	if r == nil || len(t.references)+len(t.foreignKeys) == 0 {
		return r
	}
	result := slices.Clone(r)
	for _, ref := range t.references {
		if parent := ref.target(version, r); parent != nil {
			result[ref.slot] = parent.number
		}
	}
	for _, key := range t.foreignKeys {
		key.redirect(version, r, result)
	}
	return result
}

// placed is translated for the row of an entry, which also gets its own number and its new key.
func (t *table) placed(e *entry, version int) row {
	r := slices.Clone(t.translated(e.numbering(version), e.rows[version]))
	if i := t.numberSlot(); i >= 0 && r != nil {
		r[i] = e.number
	}
	if e.keyFrom != base && r != nil && !t.KeyIsRowid() {
		copy(r[:len(t.Key)], t.translated(e.keyFrom, e.rows[e.keyFrom]))
	}
	return r
}

// movesOurs tells whether a row of ours gets another number, or gives its number to another row.
func (t *table) movesOurs() bool {
	for n, e := range t.numbers[ours] {
		if e.stays && e.number != n || !e.stays && e.rows[base] == nil {
			return true
		}
	}
	return false
}

// includeReferrers adds the unchanged rows of ours that refer to a row which gets another number.
func (t *table) includeReferrers() error {
	if !slices.ContainsFunc(t.references, func(r reference) bool { return r.parent.movesOurs() }) {
		return nil
	}
	var ends []string
	err := t.eachRow(ours, func(end string, r row) {
		if !sameCells(r, t.translated(ours, r)) {
			ends = append(ends, end)
		}
	})
	if err != nil {
		return err
	}
	for _, end := range ends {
		if err := t.include(end); err != nil {
			return err
		}
	}
	return nil
}

// checkReferences notes a problem if a merged row has the number of a row that does not stay, and that its own side still had.
func (m *merger) checkReferences(t *table, e *entry, merged row) {
	for _, ref := range t.references {
		for _, side := range sides {
			parent := ref.target(side, e.rows[side])
			if parent == nil || parent.stays || merged[ref.slot] != any(parent.number) {
				continue
			}
			other := e.rows[opposite(side)]
			isOverruled := other != nil && ref.target(opposite(side), other) != parent && other[ref.slot] == merged[ref.slot]
			if !isOverruled && len(m.Conflicts) == 0 {
				text := fmt.Sprintf("a row of %s would refer to the row %d of %s, which is deleted or replaced", t.Name, parent.number, ref.parent.Name)
				m.Orphans = withProblem(m.Orphans, text)
			}
		}
	}
}
