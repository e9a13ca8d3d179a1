package merge

import (
	"cmp"

	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file merges the three versions of one row. A cell that only one side has changed takes that side's value. A cell that both have
// changed goes to its rule (rules.go), even if the values are equal: two sales that each take the stock from 10 to 9 are still two sales.
// If one side has deleted the row and the other has changed it, the conflict is about the whole row.

// WholeRow is the column number of a conflict about the whole row.
const WholeRow = model.WholeRow

// A Conflict is a cell or a row that neither a rule nor a choice settles.
type Conflict = model.Conflict

type rowRules struct {
	whole  Rule   // for the table
	column []Rule // for each cell: the column's, or the table's
	fits   func(column int, v any) bool
}

// mergeRow merges one row. special gives KindTwice or KindDenied for a column, or for the
// insertion or deletion of the row (WholeRow); special may be nil. In a conflict the merged row
// keeps our value. Cells exclude key columns and generated columns.
func mergeRow(base baseRow, ours, theirs []any, rules rowRules, special func(column int) Kind, run runAction) (merged []any, conflicts []Conflict, err error) {
	if special == nil {
		special = func(int) Kind { return "" }
	}
	isInsertedOrDeleted := ours == nil || theirs == nil || base.cells == nil
	mark := rowMark(theirs, special)
	switch {
	case !base.sure():
	case tablerow.Same(base.cells, theirs) && (mark == "" || isInsertedOrDeleted && special(WholeRow) == ""):
		return ours, nil, nil
	case tablerow.Same(base.cells, ours) && mark == "":
		return theirs, nil, nil
	}
	if ours == nil || theirs == nil {
		return wholeRow(base, ours, theirs, rules.whole, mark)
	}
	merged = make([]any, len(ours))
	for i := range merged {
		c := Cell{Ours: ours[i], Theirs: theirs[i], BaseAbsent: base.cells == nil && !base.lost}
		cellMark := special(i)
		switch {
		case c.BaseAbsent:
		case !base.known(i):
			cellMark = cmp.Or(cellMark, KindCrissCross)
		default:
			c.Base = base.cells[i]
		}
		var kind Kind
		switch hasBase := !c.BaseAbsent && cellMark != KindCrissCross; {
		case cellMark == "" && hasBase && sqlcontract.SameCell(c.Base, c.Theirs):
			merged[i] = c.Ours
			continue
		case cellMark == "" && hasBase && sqlcontract.SameCell(c.Base, c.Ours):
			merged[i] = c.Theirs
			continue
		}
		if merged[i], kind, err = rules.column[i].settle(c, cellMark, run); err != nil {
			return nil, nil, err
		}
		if kind == "" && rules.column[i].By == "ACTION" && !rules.fits(i, merged[i]) {
			kind = KindCell // the column cannot hold the action's result
		}
		if kind != "" {
			merged[i] = c.Ours
			conflicts = append(conflicts, Conflict{Kind: kind, Column: i})
		}
	}
	return merged, conflicts, nil
}

// rowMark returns the special kind of a whole row: the kind of its insertion or deletion or, if
// theirs has the row, the kind of one of its cells.
func rowMark(theirs []any, special func(column int) Kind) Kind {
	mark := special(WholeRow)
	for i := range theirs {
		if k := special(i); k == KindDenied || mark == "" {
			mark = k
		}
	}
	return mark
}

// wholeRow settles a row that one side deleted and the other changed, by the rule of the table:
// OURS, THEIRS, or SAME if both sides deleted it.
func wholeRow(base baseRow, ours, theirs []any, rule Rule, special Kind) ([]any, []Conflict, error) {
	kind := KindRow
	switch {
	case special != "":
		kind = special
	case base.lost:
		kind = KindCrissCross
	}
	if kind != KindDenied {
		switch {
		case rule.By == "OURS", rule.By == "SAME" && tablerow.Same(ours, theirs):
			return ours, nil, nil
		case rule.By == "THEIRS":
			return theirs, nil, nil
		}
	}
	return ours, []Conflict{{Kind: kind, Column: WholeRow}}, nil
}
