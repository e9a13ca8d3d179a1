package jsonview

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
)

var (
	// formulaStart matches the beginning of a text that a spreadsheet may run as a formula. Some programs trim spaces first, and
	// some accept the full-width forms of the signs.
	formulaStart = lazyregexp.New(`^([\t\r\n]|[\s\pZ]*[-+=@＝＋－＠])`)
	// harmless matches the exceptions: a dash alone, a negative number, a negative INTERVAL and a telephone number.
	harmless = lazyregexp.New(`^(-[0-9:.]*|-\d+ (years?|mons?|days?)( [-+]?\d+ (mons?|days?))*( [-+]?[0-9:.]+)?|\+[-0-9 ().]*)$`)
)

// Download returns the function that formats the lines of a CSV file for a server's clients, who may open it in a
// spreadsheet. Unless raw is set, it defuses formulas.
func Download(raw bool) func(row []any) string {
	if raw {
		return CSV
	}
	return func(row []any) string { return CSV(escapeFormulas(row)) }
}

// escapeFormulas puts an apostrophe before each text that looks like a formula, because a formula that one writer has stored could leak
// the other cells of every reader. Numbers stay unchanged.
func escapeFormulas(row []any) []any {
	row = slices.Clone(row)
	for i, cell := range row {
		if text, ok := cell.(string); ok && formulaStart().MatchString(text) && !harmless().MatchString(text) {
			row[i] = "'" + text
		}
	}
	return row
}
