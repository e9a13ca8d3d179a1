package tablefile

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// This file names the cells of a workbook that have no ordinary value.

// cell names the cell of an example.
func (t *Table) cell(column int, e example) string {
	if t.declared != nil {
		column += t.declared.left
	}
	return "cell " + cellName(column, e.line)
}

// refuseUncomputed returns the error about a cell of the kind Uncomputed.
func (t *Table) refuseUncomputed(column int, e example) error {
	const next = "Compute the workbook and save it: in Excel with Ctrl+Alt+F9, in LibreOffice with Ctrl+Shift+F9. " +
		"If a program writes the file, let it write values instead of formulas. Nothing was written."
	return fault.New(fault.ImportRefused, next, "%s, %s: the file does not store the result of the formula %.100s", t.From, t.cell(column, e), e.text)
}

// sumOfRange matches a formula that adds up a range, with the letters of its first and its last column.
var sumOfRange = lazyregexp.New(`^=(?:SUM\(|SUBTOTAL\(\d+, ?)\$?([A-Z]+)\$?\d+:\$?([A-Z]+)\$?\d+\)$`)

// isUncomputedSum tells whether a field would be the sum of a column if it were computed.
func (f Field) isUncomputedSum() bool {
	if f.Kind != Uncomputed {
		return false
	}
	found := sumOfRange().FindStringSubmatch(strings.ToUpper(f.Text))
	return found != nil && found[1] == found[2]
}

// describeOddCell names the first cell of a column that has an error or no date, or returns "".
func (t *Table) describeOddCell(column int) string {
	s := &t.surveys[column]
	var what string
	switch {
	case s.failed.found():
		what = fmt.Sprintf("%s has the error %.60s", t.cell(column, s.failed), s.failed.text)
	case s.noDate.found():
		what = fmt.Sprintf("%s has the format of a date, but its number %.60s is no date", t.cell(column, s.noDate), s.noDate.text)
	default:
		return ""
	}

	if others := s.kinds[Error] + s.kinds[NoDate] - 1; others > 0 {
		what += fmt.Sprintf(" (and %s without a proper value)", aergosql.Plural(int(others), "more cell"))
	}
	return what
}

// CheckCells fails if a column has a cell that no value of the wanted type can stand for. A caller that refuses single rows does not need it.
func (t *Table) CheckCells(column int, want Want) error {
	s := &t.surveys[column]
	switch want.Kind {
	case sqlvalue.Any, sqlvalue.Text:
		return nil
	case sqlvalue.Integer, sqlvalue.Decimal, sqlvalue.Real:
		if !s.failed.found() {
			return nil
		}
	}

	if what := t.describeOddCell(column); what != "" {
		return t.refuse(column, fmt.Sprintf("%s, which %s cannot hold", what, want))
	}
	return nil
}
