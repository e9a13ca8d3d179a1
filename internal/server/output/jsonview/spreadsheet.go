package jsonview

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
)

var (
	// formulaStart matches the beginning of a text that a spreadsheet may run as a formula. Some programs trim spaces first, and
	// some accept the full-width forms of the signs.
	formulaStart = lazyregexp.New(`^([\t\r\n]|[\s\pZ]*[-+=@＝＋－＠])`)
	// harmless matches the exceptions: a dash alone, a negative number, a negative INTERVAL and a telephone number.
	harmless = lazyregexp.New(`^(-[0-9:.]*|-\d+ (years?|mons?|days?)( [-+]?\d+ (mons?|days?))*( [-+]?[0-9:.]+)?|\+[-0-9 ().]*)$`)
	// arithmetic matches the exceptions that a spreadsheet still computes: a sum such as +1-2, and a range of rows such as -1:2.
	arithmetic = lazyregexp.New(`^(\+[-0-9 ().]*\d[-0-9 ().]*|-\d+(:\d+)+)$`)
	// notArithmetic matches a negative INTERVAL, and two numbers without an operator between them, as in +82 10-1234.
	notArithmetic = lazyregexp.New(`^-\d\d+:\d\d:\d\d$|\d +\d`)
)

// Download returns the function that formats the lines of a CSV file for a server's clients, who may open it in a
// spreadsheet. Unless raw is set, it defuses formulas.
func Download(raw bool) func(row []any) string {
	if raw {
		return CSV
	}
	return func(row []any) string { return CSV(escapeTexts(row, EscapeFormula)) }
}

// PageDownload is Download for the web pages, whose files people open. It also defuses arithmetic, which can leak nothing, but shows a wrong value.
func PageDownload(raw bool) func(row []any) string {
	if raw {
		return CSV
	}
	return func(row []any) string { return CSV(escapeTexts(row, EscapeComputed)) }
}

// escapeTexts applies escape to the texts of a row. Numbers stay unchanged.
func escapeTexts(row []any, escape func(string) string) []any {
	row = slices.Clone(row)
	for i, cell := range row {
		if text, ok := cell.(string); ok {
			row[i] = escape(text)
		}
	}
	return row
}

// EscapeFormula puts an apostrophe before a text that looks like a formula, because a formula that one writer has stored could leak
// the other cells of every reader.
func EscapeFormula(text string) string {
	if formulaStart().MatchString(text) && !harmless().MatchString(text) {
		return "'" + text
	}
	return text
}

// EscapeComputed is EscapeFormula that also escapes arithmetic.
func EscapeComputed(text string) string {
	if IsArithmetic(text) {
		return "'" + text
	}
	return EscapeFormula(text)
}

// IsArithmetic reports whether a spreadsheet computes a text that EscapeFormula leaves unchanged.
func IsArithmetic(text string) bool {
	return arithmetic().MatchString(text) && !notArithmetic().MatchString(text)
}

// UnescapeFormula returns the other text for which EscapeComputed gives this one, or the text itself if there is none. The caller must
// know that the text was escaped, because one that begins with an apostrophe is written as it is.
func UnescapeFormula(text string) string {
	if rest, ok := strings.CutPrefix(text, "'"); ok && EscapeComputed(rest) == text {
		return rest
	}
	return text
}
