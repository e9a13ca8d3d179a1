package lists

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Main imports a file whose header Colour has become Shade, so its table gets the column shade, which replaces colour. The branch changes a
// colour. This file reads colour as the shade of the branch and of the base, and merges that cell.

// renames has the columns of the session's table that replace others.
type renames struct {
	replaces map[string]string // by stored names

	// Of the renames since the base, by cell:
	live       []int // the new columns, unless they were replaced again
	isReplaced map[int]bool
}

func renamesOf(c *sqlcontract.Contract, t *sqlcontract.Table) renames {
	return renames{replaces: tablerow.ReplacedColumns(c, t), isReplaced: map[int]bool{}}
}

// joinRenamedColumns finds the renames since the base, and lets each version that lacks a new column read it from the one that it has instead.
func (m *merger) joinRenamedColumns() {
	names := m.Table.StoredNames(m.Table.Values)
	var added []int
	for i, name := range names {
		if old := m.replaces[name]; old != "" && m.base.from[i] < 0 {
			added = append(added, i)
			m.isReplaced[slices.Index(names, old)] = true
		}
	}
	m.live = slices.DeleteFunc(added, func(i int) bool { return m.isReplaced[i] })

	for _, v := range []*version{m.base, m.ours, m.theirs} {
		for _, i := range m.live {
			v.from[i] = m.standIn(v.table, names[i])
		}
	}
}

// standIn returns the cell in which a version of the table has the values of a column, or -1. That is the column itself or the nearest one that
// it replaces, unless the version has replaced that one too.
func (r renames) standIn(t *sqlcontract.Table, column string) int {
	names := t.StoredNames(t.Values)
	for range len(r.replaces) {
		if !slices.Contains(names, column) {
			column = r.replaces[column]
		}
	}
	for _, later := range names { // a new column follows the one that it replaces
		if column != "" && r.replaces[later] == column {
			column = later
		}
	}
	return slices.Index(names, column)
}

// lacksNewColumn tells whether a side still writes a column that the other one has replaced.
func (m *merger) lacksNewColumn(side *version) bool {
	return slices.ContainsFunc(m.live, func(i int) bool { return tablerow.CellOf(side.table, m.Table.Columns[m.Table.Values[i]]) < 0 })
}

func (m *merger) noteUnfit() {
	if len(m.live) > 0 {
		m.Unfit = m.Table.Columns[m.Table.Values[m.live[0]]].Name
	}
}

// followRenames adds a line for each row whose renamed cells the steps would not merge, unless the row has a line already.
func (m *merger) followRenames() error {
	if len(m.live) == 0 {
		return nil
	}
	changed := maps.Clone(m.ours.changes)
	maps.Copy(changed, m.theirs.changes)
	for _, line := range m.Lines {
		for _, key := range line.Keys() {
			delete(changed, string(key))
		}
	}

	for _, key := range slices.Sorted(maps.Keys(changed)) {
		writes, err := m.writesOnSource(key)
		if err != nil {
			return err
		}
		base := changed[key].old
		line := m.newLine(key, base, m.ours.rowOr(key, base), m.theirs.rowOr(key, base))

		wereTwins := base != nil && len(writes) > 0 && inserts(writes[0]) && line.Ours != nil && line.Theirs != nil // in an earlier merge
		if wereTwins {
			m.mergeCells(&line)
			m.Lines = append(m.Lines, line)
		} else if !m.isOnlyOfRenamer(key) && m.completeRenamed(&line) {
			m.Lines = append(m.Lines, line)
		}
	}
	return nil
}

// isOnlyOfRenamer tells whether only one side has renamed the headers, and the other one has left a row alone. The steps then merge it.
func (m *merger) isOnlyOfRenamer(key string) bool {
	_, isOurs := m.ours.changes[key]
	_, isTheirs := m.theirs.changes[key]
	oursLacks, theirsLacks := m.lacksNewColumn(m.ours), m.lacksNewColumn(m.theirs)
	return !isOurs && oursLacks && !theirsLacks || !isTheirs && theirsLacks && !oursLacks
}

// rowOr returns the row of a side, which is base unless the side has changed it.
func (v *version) rowOr(key string, base []any) []any {
	if c, isChanged := v.changes[key]; isChanged {
		return c.new
	}
	return base
}

// completeRenamed completes the line of a row that one side or both have changed, and tells whether the line is needed.
func (m *merger) completeRenamed(line *Line) bool {
	if line.Base != nil && line.Ours != nil && line.Theirs != nil {
		line.Cells = m.live
		for _, i := range m.live {
			m.mergeCell(line, i)
		}
		return !hasSameCells(m.live, line.Base, line.Ours) || !hasSameCells(m.live, line.Base, line.Theirs)
	}
	if line.Ours == nil && line.Theirs == nil {
		return false
	}

	isOnlyDeleted := line.Base != nil && (tablerow.Same(line.Base, line.Ours) || tablerow.Same(line.Base, line.Theirs))
	if isOnlyDeleted { // the copy of a cell is no edit that collides with that
		line.Merged = nil
		return !tablerow.IsParentTable(m.contract, m.Table)
	}
	if line.Ours != nil && line.Theirs != nil && hasSameCells(m.sharedCells(m.ours, m.theirs), line.Ours, line.Theirs) {
		m.mergeTwins(line)
		return true
	}

	line.Fills = map[int]int{}
	m.addFills(line.Fills, m.ours, line.Ours)
	m.addFills(line.Fills, m.theirs, line.Theirs)
	return len(line.Fills) > 0
}

// addFills adds the new columns that a side lacks, if it has a row.
func (m *merger) addFills(fills map[int]int, side *version, row []any) {
	for _, i := range m.live {
		if row == nil || side.from[i] < 0 {
			continue
		}
		old := tablerow.CellOf(m.Table, side.table.Columns[side.table.Values[side.from[i]]])
		if old >= 0 && old != i {
			fills[i] = old
		}
	}
}

func hasSameCells(cells []int, a, b []any) bool {
	return !slices.ContainsFunc(cells, func(i int) bool { return !sqlcontract.SameCell(a[i], b[i]) })
}
