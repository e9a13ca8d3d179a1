package account

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// excuses has all reasons for which a departure is no violation, the cheap ones first. Each is asked about one cell or row.
var excuses = []func(*departure) (bool, error){
	isListed,
	isChosen,
	isIndirect,
	isRecomputed,
	isConverted,
	wasMergedBefore,
	followsRelative,
	hasUnknownIdentity,
	isCopied,
	wasSeen,
}

// computing has the manners in which a value depends on the old one, which may be a chosen one.
const computing = sqltype.Adds | sqltype.Computes

func (d *departure) isExcused() (bool, error) {
	for _, excuse := range excuses {
		if applies, err := excuse(d); err != nil || applies {
			return applies, err
		}
	}
	return false, nil
}

// bearsOn tells whether a write changes the cell, or the existence or key of its row.
func (d *departure) bearsOn(w write) bool { return w.changes(d.cell) || w.changes(wholeRow) }

// involves tells whether one of some transactions of the source bears on the departure, there or in the session.
func (d *departure) involves(selects func(*Transaction) bool) bool {
	isSelected := func(w write) bool { return w.By != nil && d.bearsOn(w) && selects(w.By) }
	return d.by != nil && selects(d.by) || slices.ContainsFunc(d.source, isSelected) || slices.ContainsFunc(d.session, isSelected)
}

// isListed applies if the merge lists a transaction that writes the cell as excluded.
func isListed(d *departure) (bool, error) {
	return d.involves(func(t *Transaction) bool { return t.Fate == Listed }), nil
}

// isChosen applies if somebody has chosen for the cell, for its row, or for the unit that writes it.
func isChosen(d *departure) (bool, error) {
	if d.involves(func(t *Transaction) bool { return t.Fate == Decided }) {
		return true, nil
	}
	_, forRow := d.choiceFor(wholeRow)
	_, forCell := d.choiceFor(d.cell)
	if d.cell == wholeRow { // no choice is one to have a row twice
		return false, nil
	}
	return forRow || forCell && d.law != ChoiceHolds, nil
}

// isIndirect applies if a trigger or a cascade has written the cell, and follows the changes that arrive.
func isIndirect(d *departure) (bool, error) {
	manner := d.table.Program.TriggerManner(d.table.Name, d.column(d.cell))
	explainsValue := !d.isAbsolute || d.law == ChoiceHolds && manner&computing != 0
	follows := func(w write) bool {
		if w.changes(wholeRow) && w.writersOf(wholeRow) == facts.Indirect {
			return true
		}
		return explainsValue && w.writersOf(d.cell)&facts.Indirect != 0
	}
	if slices.ContainsFunc(d.source, follows) || slices.ContainsFunc(d.session, follows) {
		return true, nil
	}
	isUnlogged := d.isInFile() && d.cell != wholeRow
	return isUnlogged && manner != 0, nil
}

// isRecomputed applies if a call, a statement or a MERGE RULE has computed the cell from the rows of the target.
func isRecomputed(d *departure) (bool, error) {
	if d.isRuled() || d.involves(func(t *Transaction) bool { return t.Kind == Call }) {
		return true, nil
	}
	for _, w := range d.session {
		if w.By == nil || w.By.Kind != Statements {
			continue
		}
		if computes, err := d.isComputedBy(w); err != nil || computes {
			return computes, err
		}
	}
	return false, nil
}

// isRuled tells whether a MERGE RULE has decided the cell. A merge by cell applies the rules to all rows.
func (d *departure) isRuled() bool {
	if d.table.Ruled[d.cell] || d.cell == wholeRow {
		return d.table.Ruled[d.cell]
	}
	column := d.table.Columns[d.table.Values[d.cell]].StoredAs()
	return slices.ContainsFunc(d.places(), func(key []byte) bool { return slices.Contains(d.Ruled[string(key)], column) })
}

// isComputedBy tells whether the statements behind a write of the session can explain the departure.
func (d *departure) isComputedBy(w write) (bool, error) {
	own := slices.IndexFunc(d.source, func(edit write) bool { return edit.By == w.By })
	if w.changes(wholeRow) && (own < 0 || !d.source[own].changes(wholeRow)) { // they select other rows here
		program, table, err := d.tableFor(w.By)
		return !w.isNew || table == nil || program.NamesTable(table) && (own < 0 || w.new == nil), err
	}
	if d.cell == wholeRow || w.new == nil {
		return false, nil
	}

	manner, err := d.manner(w.By, d.cell)
	switch {
	case err != nil:
		return false, err
	case d.law == ChoiceHolds && manner&computing != 0:
		return true, nil
	case d.isAbsolute: // their own assignment may have changed nothing on the source
		return d.law == NothingInvented && manner != 0, nil
	case own < 0:
		return w.changes(d.cell), nil
	}
	inserts := slices.ContainsFunc(d.source[own].Writes, func(w sqlcontract.RowWrite) bool { return w.OldKey == nil })
	hasOtherResult := w.changes(d.cell) && !same(w.new[d.cell], cellOf(d.source[own].new, d.cell))
	mayAssign := manner != 0 || inserts || !w.isNew || d.source[own].changes(d.cell)
	return manner&^sqltype.Sets != 0 || hasOtherResult && mayAssign, nil
}

// isConverted applies if a backfill or a migration writes the cell, and converts the rows that exist.
func isConverted(d *departure) (bool, error) {
	if d.involves(func(t *Transaction) bool { return t.Kind == Backfill }) {
		return true, nil
	}
	if !d.losesTarget {
		return false, nil
	}
	edits, err := d.targetEdits(d.cell)
	isEdit := func(t *Transaction) bool { return t.Kind != Backfill && t.Fate != Shared }
	return len(edits) > 0 && !slices.ContainsFunc(edits, isEdit), err
}

// wasMergedBefore applies if an earlier merge, cherry-pick or revert has decided about the cell.
// The source's transactions are then not its whole history.
func wasMergedBefore(d *departure) (bool, error) {
	if d.law == ChangeCountsOnce { // an earlier merge is the very cause
		return d.by.Fate == Shared, nil
	}
	settled, err := d.Settled()
	if err != nil {
		return false, err
	}
	isSettled := slices.ContainsFunc(d.places(), func(key []byte) bool { return settled[string(key)] })
	if isSettled || d.involves(func(t *Transaction) bool { return t.Fate == Shared || t.Kind == Patch }) {
		return true, nil
	}
	for _, w := range d.source {
		if !d.bearsOn(w) {
			continue
		}
		if hasCopy, err := w.By.HasCopy(); err != nil || hasCopy {
			return hasCopy, err
		}
	}
	return d.hasGap()
}

// hasGap tells whether the writes of the source fail to lead from the cell of the base to that of the source's head.
func (d *departure) hasGap() (bool, error) {
	cells, err := d.cellsAt(Base, d.key)
	if err != nil {
		return false, err
	}
	key := d.key
	for _, w := range d.source {
		if !same(cellOf(cells, d.cell), cellOf(w.old, d.cell)) {
			return true, nil
		}
		if cells = w.new; w.To != nil {
			key = w.To
		}
	}
	atHead, err := d.cellsAt(Source, key)
	return !same(cellOf(cells, d.cell), cellOf(atHead, d.cell)), err
}

// followsRelative applies if the row stays or goes with a relative for which somebody has chosen, or its reference follows a changed parent.
func followsRelative(d *departure) (bool, error) {
	isMissing := d.cells[Target] == nil || d.cells[Result] == nil
	if !d.isAbsolute && (d.cell == wholeRow || isMissing || d.isReference(d.cell)) {
		if isKept, err := d.hasChosenRelative(); err != nil || isKept {
			return isKept, err
		}
	}
	if d.cell == wholeRow && d.life != nil {
		return false, nil
	}
	return d.hasChangedParent(d.cell)
}

// hasUnknownIdentity applies if no fact tells which row of the target or the result is that of the source.
func hasUnknownIdentity(d *departure) (bool, error) {
	if isShifted, err := d.isShiftedInFile(); err != nil || isShifted {
		return false, err
	}
	holder := d.lives.Holder(d.keys[Target])
	sharesKey := d.life != nil && d.life.SharesKey || holder != nil && holder != d.life
	isInferred := d.involves(func(t *Transaction) bool { return d.inferred[t] })
	leavesTakenKey := d.cells[Base] == nil && d.cells[Target] != nil && d.isMovedBy(Source) // both sides have inserted that key
	if d.isUnknown || sharesKey || isInferred || leavesTakenKey {
		return true, nil
	}
	if d.isInFile() {
		return d.mayHaveMovedInFile()
	}
	return d.mayHaveOtherKey()
}

// isCopied applies if SQL that has another result here may have taken the target's value along before it is replaced, as into an archive.
func isCopied(d *departure) (bool, error) {
	if !d.losesTarget {
		return false, nil
	}
	for _, r := range d.runs {
		if r.For == nil || r.For.Reads == nil || !slices.Contains(r.isSame, false) {
			continue
		}
		_, table, err := d.tableFor(r.For)
		if err != nil {
			return false, err
		}
		isRead := r.For.Reads(d.table.Name) || table != nil && r.For.Reads(table.Name)
		if isRead || d.cell != wholeRow && r.For.Reads(d.column(d.cell)) {
			return true, nil
		}
	}
	return false, nil
}

// wasSeen applies if nobody on the target has set the value without the source's knowledge.
func wasSeen(d *departure) (bool, error) {
	if !d.losesTarget || !d.isTraced {
		return false, nil
	}
	edits, err := d.targetEdits(d.cell)
	return !slices.ContainsFunc(edits, func(t *Transaction) bool { return t.Fate != Shared }), err
}
