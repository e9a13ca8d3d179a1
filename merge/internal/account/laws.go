package account

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
)

// A departure is a cell or a row that seems to break a law.
type departure struct {
	*row
	law  Law
	cell int          // or wholeRow
	by   *Transaction // see Violation.By

	losesTarget bool // the lost change is one of the target
	isAbsolute  bool // it holds whatever statements and triggers have computed
}

func (r *row) depart(law Law, cell int, by *Transaction) *departure {
	return &departure{row: r, law: law, cell: cell, by: by}
}

func (r *row) miscount(law Law, cell int, by *Transaction) *departure {
	return &departure{row: r, law: law, cell: cell, by: by, isAbsolute: true}
}

func (r *row) overwrite(cell int, by *Transaction) *departure {
	return &departure{row: r, law: NothingLost, cell: cell, by: by, losesTarget: true}
}

// departures applies the laws to the row.
func (r *row) departures() (found []*departure, err error) {
	add := func(d *departure) {
		if d != nil {
			found = append(found, d)
		}
	}
	doubled, err := r.checkPlaces()
	if err != nil {
		return nil, err
	}
	add(doubled)
	add(r.checkExistence())

	for cell := range r.table.Values {
		edits := changing(r.source, cell)
		miscounted, err := r.checkAdditions(cell, edits)
		if err != nil {
			return nil, err
		}
		add(miscounted)
		add(r.checkTriggers(cell, edits))
		add(r.checkValue(cell, edits))
	}
	return found, nil
}

func lastAuthor(writes []write) *Transaction {
	if len(writes) == 0 {
		return nil
	}
	return writes[len(writes)-1].By
}

// checkPlaces finds a moved row that the result has under two keys.
func (r *row) checkPlaces() (*departure, error) {
	if !r.isMovedBy(Source) && !r.isMovedBy(Target) {
		return nil, nil
	}
	copies := 0
	for _, key := range r.places() {
		before, err := r.Row(Target, key)
		if err != nil {
			return nil, err
		}
		after, err := r.Row(Result, key)
		if err != nil {
			return nil, err
		}
		isOtherRow := len(before) > 0 && !bytes.Equal(key, r.keys[Target])
		if len(after) > 0 && !isOtherRow {
			copies++
		}
	}
	if copies > 1 {
		return r.miscount(RowExistsOnce, wholeRow, lastAuthor(r.source)), nil
	}
	return nil, nil
}

// checkExistence finds a row that the result should have and lacks, or the reverse.
func (r *row) checkExistence() *departure {
	exists := func(at State) bool { return r.cells[at] != nil }
	if choice, isChosen := r.choiceFor(wholeRow); isChosen {
		collides := exists(Base) && len(r.places()) == 1 && r.differs(Target) && r.differs(Source)
		if collides && exists(Result) != exists(choice.Take) {
			return r.depart(ChoiceHolds, wholeRow, lastAuthor(r.source))
		}
		return nil
	}

	if exists(Base) != exists(Source) || r.isMovedBy(Source) {
		if exists(Result) != exists(Source) {
			return r.depart(NothingLost, wholeRow, lastAuthor(changing(r.source, wholeRow)))
		}
		isDeletedOnTarget := exists(Base) && !exists(Target)
		if isDeletedOnTarget && exists(Result) && len(changing(r.session, wholeRow)) > 0 {
			return r.overwrite(wholeRow, lastAuthor(r.source))
		}
		return nil
	}
	if exists(Result) != exists(Target) {
		return r.depart(NothingInvented, wholeRow, lastAuthor(changing(r.session, wholeRow)))
	}
	return nil
}

// differs tells whether a side has another row than the source has found.
func (r *row) differs(side State) bool {
	return (r.cells[side] == nil) != (r.cells[Base] == nil) || !slices.EqualFunc(r.cells[side], r.cells[Base], same)
}

// checkValue compares a cell of the result with both sides. edits are its changes on the source.
func (r *row) checkValue(cell int, edits []write) *departure {
	base, ours := cellOf(r.cells[Base], cell), cellOf(r.cells[Target], cell)
	theirs, result := cellOf(r.cells[Source], cell), cellOf(r.cells[Result], cell)
	isOnTarget, isInResult := r.cells[Target] != nil, r.cells[Result] != nil
	wasOnSource := same(ours, base) || slices.ContainsFunc(edits, func(w write) bool { return same(w.new[cell], ours) })
	collides := isOnTarget && !wasOnSource

	if isDeleted := r.cells[Base] != nil && r.cells[Source] == nil; isDeleted {
		if collides && !isInResult {
			return r.overwrite(cell, lastAuthor(r.source))
		}
		return nil
	}
	if same(base, theirs) {
		return r.checkUnchanged(cell)
	}
	if choice, isChosen := r.choiceFor(cell); isChosen && collides && isInResult {
		return r.checkChoice(cell, choice, edits)
	}

	switch {
	case !same(result, theirs) && isInResult && r.isReference(cell):
		return r.depart(RowExistsOnce, cell, lastAuthor(edits))
	case !same(result, theirs):
		return r.depart(NothingLost, cell, lastAuthor(edits))
	case collides:
		return r.overwrite(cell, lastAuthor(edits))
	}
	return nil
}

// checkUnchanged is checkValue for a cell that the source has left as it was.
func (r *row) checkUnchanged(cell int) *departure {
	ours, result := r.cells[Target], r.cells[Result]
	if ours == nil || result == nil || same(ours[cell], result[cell]) {
		return nil
	}
	by := lastAuthor(changing(r.session, cell))
	if by == nil { // the cell has stayed under a key that the row has left
		by = lastAuthor(changing(r.source, wholeRow))
	}
	if same(result[cell], cellOf(r.cells[Base], cell)) {
		return r.overwrite(cell, by)
	}
	return r.depart(NothingInvented, cell, by)
}

// checkChoice finds a chosen value that the result lacks.
func (r *row) checkChoice(cell int, choice Choice, edits []write) *departure {
	chosen := choice.Value
	if choice.Take != Result {
		chosen = cellOf(r.cells[choice.Take], cell)
	}
	if same(r.cells[Result][cell], chosen) {
		return nil
	}

	// No computation explains a value that the cell never had, nor one that the colliding transaction itself has written.
	hasHad := same(r.cells[Target][cell], chosen) || slices.ContainsFunc(r.session, func(w write) bool { return same(cellOf(w.new, cell), chosen) })
	hasOneWriter := len(edits) == 1 && !slices.ContainsFunc(changing(r.session, cell), func(w write) bool { return w.By != edits[0].By })
	d := r.depart(ChoiceHolds, cell, lastAuthor(edits))
	d.isAbsolute = choice.Take != Source && (!hasHad || hasOneWriter)
	return d
}

func (r *row) choiceFor(cell int) (Choice, bool) {
	if len(r.choices) == 0 {
		return Choice{}, false
	}
	for _, key := range r.places() {
		for _, choice := range r.choices[string(key)] {
			if choice.Column == r.column(cell) {
				return choice, true
			}
		}
	}
	return Choice{}, false
}

// checkTriggers finds a cell for which the merging account signs what a trigger writes again.
func (r *row) checkTriggers(cell int, edits []write) *departure {
	if r.cells[Target] == nil {
		return nil
	}
	for _, w := range r.session {
		isWrittenTwice := w.isNew && w.old != nil && w.writersOf(cell) == facts.Direct|facts.Indirect
		onlyFollowed := func(edit write) bool { return edit.By == w.By && edit.writersOf(cell) == facts.Indirect }
		if isWrittenTwice && slices.ContainsFunc(edits, onlyFollowed) {
			return r.miscount(NothingInvented, cell, w.By)
		}
	}
	return nil
}

// checkAdditions finds an addition that the session makes twice, or that the target has had already.
func (r *row) checkAdditions(cell int, edits []write) (*departure, error) {
	if len(edits) == 0 {
		return nil, nil
	}
	counts := map[*Transaction]int{}
	for _, w := range r.session {
		if w.old != nil && w.changes(cell) && w.writersOf(cell) == facts.Direct {
			counts[w.By]++
		}
	}

	for _, edit := range edits {
		if counts[edit.By] == 0 || edit.By.Kind != Statements {
			continue
		}
		manner, err := r.manner(edit.By, cell)
		if err != nil {
			return nil, err
		}
		if manner != sqltype.Adds {
			continue
		}
		isOnTarget, err := r.mayBeOnTarget(edit.By, cell)
		if err != nil {
			return nil, err
		}
		if isOnTarget || counts[edit.By] > 1 {
			return r.miscount(ChangeCountsOnce, cell, edit.By), nil
		}
	}
	return nil, nil
}

// mayBeOnTarget tells whether a copy of a transaction has changed a cell on the target. That is certain once the row is traced.
func (r *row) mayBeOnTarget(t *Transaction, cell int) (bool, error) {
	if hasCopy, err := t.HasCopy(); err != nil || !hasCopy || !r.isTraced {
		return hasCopy, err
	}
	edits, err := r.targetEdits(cell)
	if err != nil {
		return false, err
	}
	copied := slices.IndexFunc(edits, func(edit *Transaction) bool { return edit.Original == t.Original })
	mayUndo := func(edit *Transaction) bool { return edit.Kind == Patch || edit.Kind == Values }
	return copied >= 0 && !slices.ContainsFunc(edits[copied+1:], mayUndo), nil
}

// manner returns the ways in which the statements of a transaction assign a cell.
func (r *row) manner(t *Transaction, cell int) (sqltype.Manner, error) {
	program, table, err := r.tableFor(t)
	if err != nil || !Extends(r.table.Table, table) {
		return sqltype.Computes, err
	}
	if cell >= len(table.Values) { // the column is newer than the statements
		return 0, nil
	}
	return program.Manner(table.Name, table.Columns[table.Values[cell]].Name), nil
}
