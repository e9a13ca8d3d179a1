package tabletext

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/tool/csvfile"
)

// A style says how a cell is written.
type style struct {
	csvfile.Spelling
	decimals int // zeros are added to a plain number that has fewer
}

const maxDecimals = 30

var quotings = []string{csvfile.QuoteSpecial: "plain", csvfile.QuoteRarely: "bare", csvfile.QuoteFilled: "quoted", csvfile.QuoteAlways: "always"}

// formatSpelling returns the stored form, such as "  plain".
func formatSpelling(s csvfile.Spelling) string { return s.Before + quotings[s.Quoting] + s.After }

func parseSpelling(stored string) (s csvfile.Spelling, ok bool) {
	word := strings.Trim(stored, " \t")
	s.Before, s.After, _ = strings.Cut(stored, word) // the word is a part of it
	quoting := slices.Index(quotings, word)
	s.Quoting = csvfile.Quoting(quoting)
	return s, quoting >= 0
}

func parseDecimals(stored string) (decimals int, ok bool) {
	decimals, err := strconv.Atoi(stored)
	return decimals, err == nil && 0 <= decimals && decimals <= maxDecimals
}

// decimalsProperty returns the name under which a cell has other decimals than its column. They belong to its value, because 1.30 may mean
// something else than 1.3. So the name has a byte of the hash of that, which is too little to show an erased value.
func decimalsProperty(value any) string {
	return fmt.Sprintf("%s %02x", usualDecimalsProperty, byte(hashOf(textOf(value, 0))))
}

// appendCell appends a value as it is written in a file.
func (s style) appendCell(line []byte, value any, separator byte) []byte {
	return s.Append(line, textOf(value, s.decimals), separator)
}

// readCell returns the value that a column stores for a cell of a file, and the simplest style that gives the cell again.
func readCell(cell string, typ affinity.Type, separator byte) (value any, s style) {
	text, spelling := csvfile.ReadCell(cell, separator)
	s.Spelling = spelling
	if text == "" {
		return nil, s
	}
	value = typ.Parse(text)
	if _, isText := value.(string); !isText {
		s.decimals = paddedDecimals(text)
	}
	return value, s
}

// paddedDecimals returns the number of decimals of a number if the last one is a zero, and otherwise 0.
func paddedDecimals(number string) int {
	_, decimals, _ := strings.Cut(number, ".")
	if !strings.HasSuffix(decimals, "0") {
		return 0
	}
	return min(len(decimals), maxDecimals)
}

// fits tells whether a column can give a text back. One of numbers cannot tell 007 from 7, but it keeps a word as it is.
func fits(text string, typ affinity.Type) bool {
	if text == "" || typ == affinity.Text {
		return true
	}
	value := typ.Parse(text)
	return typ.Holds(value) && textOf(value, paddedDecimals(text)) == text
}

// textOf returns the text of a stored value. Only SQL can store bytes, or a text that is not UTF-8.
func textOf(value any, decimals int) string {
	switch v := affinity.FromCell(value).(type) {
	case string:
		if decimals > 0 && affinity.IsNumber(v) && fits(v, affinity.Numeric) { // a merge has brought it into a column that has become TEXT
			return withDecimals(v, decimals)
		}
		return strings.ToValidUTF8(v, "\ufffd")
	case int64:
		return withDecimals(strconv.FormatInt(v, 10), decimals)
	case float64:
		return withDecimals(strconv.FormatFloat(v, 'f', -1, 64), decimals)
	case []byte:
		return "0x" + hex.EncodeToString(v)
	}
	return ""
}

func withDecimals(number string, decimals int) string {
	if decimals == 0 {
		return number
	}
	whole, fraction, _ := strings.Cut(number, ".")
	return whole + "." + fraction + strings.Repeat("0", max(decimals-len(fraction), 0))
}
