package plainmerge

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/cellmerge"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// writeRows merges the cells of the rows that stay, and adds the edits that bring ours to them.
func (m *merger) writeRows() error {
	for _, t := range m.tables {
		m.checkReusedNames(t)
		if err := m.checkReusedTable(t); err != nil {
			return err
		}
		if err := m.checkLastCopies(t); err != nil {
			return err
		}
		if err := m.writeTable(t); err != nil {
			return err
		}
		m.checkRuledKeys(t)
		if err := m.noteDepartures(t); err != nil {
			return err
		}
	}
	return nil
}

func (m *merger) writeTable(t *table) error {
	if f := t.in[ours]; f.Table != nil && bytes.Equal(f.Prefix, t.Prefix) {
		for end, all := range t.stored {
			if all[ours] != nil {
				m.edits[string(t.Prefix)+end] = nil
			}
		}
	}
	isRenamed := func(side int) bool { return t.changed[opposite(side)] && m.renames(side, t) }
	m.FollowsRows = m.FollowsRows || slices.ContainsFunc(sides, isRenamed)

	for _, e := range t.entries {
		awaitsChoice := len(m.Conflicts) > 0 && t.hasLostKey(e)
		if !e.stays || awaitsChoice {
			continue
		}
		merged, err := m.mergeRow(t, e)
		if err != nil {
			return err
		}
		merged = e.withChosenCells(merged)
		key, err := t.stateKey(merged)
		if err != nil {
			return err
		}
		e.merged = merged
		m.fillRequired(t, e, merged, key)
		m.checkDroppedCells(t, e)
		m.checkReferences(t, e, merged)
		m.checkLostKeys(t, e, merged)

		if m.edits[string(key)] != nil {
			m.addObstacle("two rows of %s would get one key", t.Name)
			return nil
		}
		if m.edits[string(key)], err = t.Layout.AppendValue(nil, t.values(merged)); err != nil {
			return err
		}
	}
	return nil
}

// hasLostKey tells whether the key of a row has the number of one that does not stay.
func (t *table) hasLostKey(e *entry) bool {
	return slices.ContainsFunc(sides, func(side int) bool { return t.lostKeyParent(side, e.rows[side]) != nil })
}

// renames tells whether a side has renamed a table, or one of its columns.
func (m *merger) renames(side int, t *table) bool {
	was := t.in[base]
	return was.Table != nil && slices.ContainsFunc(m.links[side], func(r plaindb.Renaming) bool { return r.Table == was.Name })
}

// mergeRow returns the merged cells of a row that stays.
func (m *merger) mergeRow(t *table, e *entry) (row, error) {
	b, o, th := t.placed(e, base), t.placed(e, ours), t.placed(e, theirs)
	switch textSide := m.textSide(t, e); {
	case o == nil, th != nil && textSide == theirs:
		return th, nil
	case th == nil, textSide == ours, e.awaitsKey:
		return o, nil
	case b == nil:
		return m.mergeInserts(t, e, o, th)
	case t.hasNoKey() && t.isEditedBy(e, ours) && t.isEditedBy(e, theirs) && !sameCells(t.content(o), t.content(th)) && t.areOtherRows(b, o, th):
		areEdits, err := m.areSeparateEdits(t, e)
		if err != nil {
			return nil, err
		}
		if !areEdits {
			m.FollowsRows = true
			return m.chooseRow(t, e)
		}
	}
	isDoubtful, err := t.isDoubtfulLine([3]row{b, o, th})
	if err != nil {
		return nil, err
	}
	if isDoubtful {
		m.FollowsRows = true
		return m.chooseRow(t, e)
	}

	key, err := t.stateKey(o)
	if err != nil {
		return nil, err
	}
	merged := slices.Clone(o)
	for i := len(t.Key); i < t.width(); i++ {
		if len(t.counters[i]) == 0 {
			merged[i] = m.mergeCell(t, e, key, i, [3]row{b, o, th})
		}
	}
	e.awaitsCounters = true
	return merged, nil
}

// mergeCell returns the merged value of a slot in a row that all three versions have.
func (m *merger) mergeCell(t *table, e *entry, key []byte, i int, rows [3]row) any {
	b, o, th := rows[base][i], rows[ours][i], rows[theirs][i]
	verdict := cellmerge.Decide(cellmerge.Cell{Base: b, Theirs: th, Ours: o, IsComputed: true}) // nobody has watched the application
	switch {
	case t.isEditOfOldKey(e, rows, i), t.mayBeClearedBeforeConversion(rows, i):
		m.FollowsRows = true
	case slices.Contains(e.doubtedLinks, i) && !sameCell(o, th):
		if conflict := t.cellConflict(key, i, rows); e.takesDeadLink(m.choiceFor(conflict), i) {
			m.Conflicts = append(m.Conflicts, conflict)
			return o
		}
	case verdict == cellmerge.Untouched:
		return o
	case verdict == cellmerge.Arrives:
		return th
	default:
		if value, isCombined := m.combine(t, e, i, b, o, th); isCombined {
			return value
		}
		return m.decideCell(t, e, key, i, rows)
	}
	return m.chooseCell(e, t.cellConflict(key, i, rows))
}

// isEditOfOldKey tells whether one side has written a cell of a row whose key only the other one seems to have changed.
func (t *table) isEditOfOldKey(e *entry, rows [3]row, i int) bool {
	if e.keyFrom == base || e.hasTwoKeys || e.isMoveRecorded || t.backfilled[i] {
		return false
	}
	return !sameCell(rows[base][i], rows[opposite(e.keyFrom)][i]) && !sameCell(rows[ours][i], rows[theirs][i])
}

// areOtherRows tells whether both sides have changed old columns of a row. Without a key, such a change may be a replacement.
func (t *table) areOtherRows(b, o, th row) bool {
	return !sameCells(t.content(b), t.content(o)) && !sameCells(t.content(b), t.content(th))
}

// mergeInserts merges two rows that the sides have inserted with one key. They are one row if they agree in the columns that both have,
// apart from those that rules decide, or if a choice has joined them.
func (m *merger) mergeInserts(t *table, e *entry, o, th row) (row, error) {
	if !e.isJoined && !m.differsOnlyByRules(t, o, th) {
		return m.chooseRow(t, e)
	}
	for _, i := range t.in[theirs].slots {
		if t.slots[i].isNew {
			o[i] = th[i]
		}
	}

	key, err := t.stateKey(o)
	if err != nil {
		return nil, err
	}
	for i := len(t.Key); i < t.width(); i++ {
		if t.slots[i].isNew {
			continue
		}
		rows := [3]row{ours: slices.Clone(o), theirs: th}
		if !sameCell(o[i], th[i]) {
			m.FollowsRows = true
			o[i] = m.decideCell(t, e, key, i, rows)
			continue
		}
		mayBeTwo, err := m.mayBeTwoCounts(t, e, i)
		if err != nil {
			return nil, err
		}
		if mayBeTwo || m.missesOwnRows(t, o, i) {
			m.FollowsRows = true
			o[i] = m.decideCell(t, e, key, i, rows)
		}
	}
	return o, nil
}

func (m *merger) chooseRow(t *table, e *entry) (row, error) {
	conflict, err := t.conflictAbout(e, e)
	if err != nil {
		return nil, err
	}
	e.isChosen = true
	return t.placed(e, m.sideFor(conflict)), nil
}

// cellConflict returns the conflict about one slot of the row under a state key.
func (t *table) cellConflict(key []byte, slot int, rows [3]row) Conflict {
	return Conflict{
		Table: t.Name, Key: key, Column: slot - len(t.Key), ColumnName: t.slots[slot].Name,
		Base: t.values(rows[base]), Ours: t.values(rows[ours]), Theirs: t.values(rows[theirs]),
	}
}

func (m *merger) chooseCell(e *entry, c Conflict) any {
	e.isChosen = true
	if choice := m.choiceFor(c); choice.Take == TakeValue {
		return choice.Value
	}
	if m.sideFor(c) == theirs {
		return c.Theirs[c.Column]
	}
	return c.Ours[c.Column]
}

// combine returns the value of a cell that both sides have changed, if that needs no choice.
func (m *merger) combine(t *table, e *entry, slot int, b, o, th any) (value any, ok bool) {
	if isCounter := len(t.counters[slot]) > 0; isCounter {
		isExact := !m.SharesCommits
		was, isNumber := b.(int64)
		here, isHere := o.(int64)
		there, isThere := th.(int64)
		if isNumber && isHere && isThere {
			m.Combines = m.Combines || isExact
			return here + there - was, isExact
		}
	}
	if sameCell(o, th) {
		return o, m.isOneChange(t, e, slot, o)
	}

	value, ok = geoPackageSummary(t.Name, t.slots[slot].Name, o, th)
	m.Combines = m.Combines || ok
	return value, ok
}

// isOneChange tells whether a value that both sides have written is the same change. Equal numbers may be two changes, like two sales.
func (m *merger) isOneChange(t *table, e *entry, slot int, value any) bool {
	mayBeShared := m.SharesCommits && !slices.Contains(e.ownEdits, slot)
	if mayBeShared || t.isTyped || t.isMigratedByBoth() || t.isConvertedByBoth(slot) || t.migrationSlots() != nil {
		m.Combines = true
		return true
	}
	_, isInteger := value.(int64)
	_, isReal := value.(float64)
	return !isInteger && !isReal || t.isReference(slot) || t.Name == geoPackageContents
}

// isMigratedByBoth tells whether both sides have given the table the same new column.
func (t *table) isMigratedByBoth() bool {
	if t.in[base].Table == nil || t.in[ours].Table == nil || t.in[theirs].Table == nil {
		return false
	}
	isAddedByBoth := func(slot int) bool {
		return !slices.Contains(t.in[base].slots, slot) && slices.Contains(t.in[theirs].slots, slot)
	}
	return slices.ContainsFunc(t.in[ours].slots, isAddedByBoth)
}

const geoPackageContents = "gpkg_contents"

// geoPackageSummary joins two values of the table in which a GeoPackage notes the extent and the last change of each layer. Every program
// that edits a layer updates them.
func geoPackageSummary(table, column string, a, b any) (value any, ok bool) {
	if table != geoPackageContents {
		return nil, false
	}
	switch {
	case column != "last_change" && !strings.HasPrefix(column, "min_") && !strings.HasPrefix(column, "max_"):
		return nil, false
	case a == nil || b == nil: // the extent is unknown
		return nil, column != "last_change"
	case isLess(a, b) == strings.HasPrefix(column, "min_"):
		return a, true
	}
	return b, true
}

func isLess(a, b any) bool {
	x, isReal := a.(float64)
	if y, isAlsoReal := b.(float64); isReal && isAlsoReal {
		return x < y
	}
	return sqlvalue.CellText(a) < sqlvalue.CellText(b)
}

// fillRequired asks for the cells that a row of one side lacks, because the other side has added a column that is NOT NULL.
func (m *merger) fillRequired(t *table, e *entry, merged row, key []byte) {
	for i := len(t.Key); i < t.width(); i++ {
		s := t.slots[i]
		hasCell := func(side int) bool { return e.rows[side] != nil && slices.Contains(t.in[side].slots, i) }
		isRequired := s.isNew && s.NotNull && s.Default == nil
		if !isRequired || hasCell(ours) || hasCell(theirs) {
			continue
		}
		m.Combines = true
		if merged[i] != nil {
			continue
		}

		conflict := t.cellConflict(key, i, [3]row{ours: merged, theirs: merged})
		if choice := m.choiceFor(conflict); choice.Take == TakeValue {
			merged[i] = choice.Value
			continue
		}
		m.Conflicts = append(m.Conflicts, conflict)
	}
}

// checkDroppedCells notes a problem if one side has written to a column that the other one has dropped.
func (m *merger) checkDroppedCells(t *table, e *entry) {
	for _, side := range sides {
		for _, i := range t.in[side].slots {
			s := t.slots[i]
			if !s.isDropped || s.Hidden || e.rows[side] == nil || t.losesOnlyItsColumn(e, side) {
				continue
			}
			seen := s.Default
			if e.rows[base] != nil {
				seen = e.rows[base][i]
			}
			cell := e.rows[side][i]
			if !sameCell(cell, seen) && (cell != nil || t.hasAddedValue(e, opposite(side))) {
				m.addProblem("one side has dropped the column %s.%s, and the other one has written to it%s", t.Name, s.Name, t.adviceForRename(s, opposite(side)))
			}
		}
	}
}

// adviceForRename says what to do if a side has not dropped a column but renamed it, which values that are all equal cannot show.
// It is empty unless the side has a new column of the same type in that place.
func (t *table) adviceForRename(dropped slot, side int) string {
	was, is := t.in[base].Table, t.in[side].Table
	if was == nil || is == nil {
		return ""
	}
	at := slices.IndexFunc(was.Columns, func(c column) bool { return sameName(c.Name, dropped.Name) })
	if at < 0 || at >= len(is.Columns) {
		return ""
	}
	successor := is.Columns[at]
	if successor.Declared != dropped.Declared || !lacksColumn(was, successor.Name) {
		return ""
	}
	return fmt.Sprintf(" (if it was renamed to %s, rename it back on that side until the writes have arrived; "+
		"if its values were converted too, run that migration on the other side instead)", successor.Name)
}
