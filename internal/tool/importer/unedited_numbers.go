package importer

import (
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/output/xlsx"
)

// This file recognizes the numbers from which a spreadsheet has taken digits.

// Excel shows a number of longDigits or more with an exponent and shownDigits, such as 8.27933E+15, and saves a CSV as it shows it.
const (
	longDigits  = 12
	shownDigits = 6
)

// isFragileNumber reports whether a spreadsheet that opens a CSV takes digits from a field: leading zeros, or those after the fifteenth.
func isFragileNumber(text string) bool {
	if len(text) > 1 && text[0] == '0' && digits(text) {
		return true
	}
	if len(text) <= xlsx.ExactDigits {
		return false
	}
	before, after := split(strings.TrimPrefix(text, "-"))
	return digits(before) && digits(after) && len(strings.Trim(before+after, "0")) > xlsx.ExactDigits
}

// spreadsheetNumber returns the number that a spreadsheet keeps of a value, or "" if that is no number.
func spreadsheetNumber(value any) string { return rounded(value, xlsx.ExactDigits) }

func rounded(value any, precision int) string {
	number, err := strconv.ParseFloat(sqlvalue.CellText(value), 64)
	if err != nil {
		return ""
	}
	return strconv.FormatFloat(number, 'g', precision, 64)
}

// shortenedTo returns each spreadsheetNumber that the file may have for a stored value if that has lost digits.
func (s *alterationSearch) shortenedTo(column int, stored any) (numbers []string) {
	text := sqlvalue.CellText(stored)
	if s.hasShownNumbers(column) && isLongNumber(text) {
		shown := spreadsheetNumber(rounded(stored, shownDigits))
		if shown != spreadsheetNumber(stored) {
			numbers = append(numbers, shown)
		}
	}
	if isFragileNumber(text) {
		numbers = append(numbers, spreadsheetNumber(stored))
	}
	return numbers
}

// hasShownNumbers tells whether a column of the file has exponents in place of long numbers. For a key that must hold throughout.
func (s *alterationSearch) hasShownNumbers(column int) bool {
	c := &s.Columns[column]
	return s.sheet.HasExponents(c.field) && !(c.seen.fullNumber && s.isInKey(column))
}

func isFullNumber(text string) bool {
	return len(text) >= longDigits && isLongNumber(text) && len(strings.Trim(text, "-0")) > shownDigits
}

func isLongNumber(text string) bool {
	before, _ := split(strings.TrimPrefix(text, "-"))
	return len(before) >= longDigits && digits(before)
}

// addStoredKey looks at a part of a stored key.
func (s *alterationSearch) addStoredKey(column int, stored any) {
	text := sqlvalue.CellText(stored)
	for _, number := range s.shortenedTo(column, stored) {
		s.fragileKeys[number] = text
	}
	if isLongNumber(text) && strings.HasSuffix(text, "0") && !isFragileNumber(text) {
		s.roundKeys[spreadsheetNumber(stored)] = true
	}
}

// addKey looks at a part of a key in the file.
func (s *alterationSearch) addKey(column int, value any) {
	if len(s.fragileKeys) == 0 || s.shortenedKey != "" {
		return
	}
	number := spreadsheetNumber(value)
	if !s.roundKeys[number] {
		s.shortenedKey, s.shortenedColumn = s.fragileKeys[number], column
	}
}

// checkKeys refuses a shortened key that nobody would give to a new row: a row number, or one with an exponent.
func (s *alterationSearch) checkKeys() error {
	if !isLongNumber(s.shortenedKey) {
		return nil
	}
	column := &s.Columns[s.shortenedColumn]
	if !s.hasNumbersInFile() && !s.hasShownNumbers(s.shortenedColumn) {
		return nil
	}
	return fault.New(fault.ImportRefused, "Export the table as an xlsx file, which keeps all digits, and edit that. Nothing was written.",
		"%s.%s has lost digits in the file, as when a spreadsheet saves a CSV, so the stored row %s cannot be found",
		s.Name, column.Name, short(s.shortenedKey))
}
