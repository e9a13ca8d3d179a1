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

// A style says how a cell is written. It has nothing of the value, so it still fits if a merge or SQL changes that.
type style struct {
	csvfile.Spelling
	decimals int // zeros are added to a number that has fewer
}

const maxDecimals = 30

var quotings = []string{csvfile.QuoteSpecial: "plain", csvfile.QuoteRarely: "bare", csvfile.QuoteFilled: "quoted", csvfile.QuoteAlways: "always"}

// String returns the stored form, such as "  plain.2".
func (s style) String() string {
	word := quotings[s.Quoting]
	if s.decimals > 0 {
		word += "." + strconv.Itoa(s.decimals)
	}
	return s.Before + word + s.After
}

func parseStyle(stored string) (s style, err error) {
	word := strings.Trim(stored, " \t")
	s.Before, s.After, _ = strings.Cut(stored, word) // the word is a part of it
	word, decimals, hasDecimals := strings.Cut(word, ".")
	if hasDecimals {
		s.decimals, err = strconv.Atoi(decimals)
	}
	quoting := slices.Index(quotings, word)
	if err != nil || quoting < 0 || s.decimals < 0 || s.decimals > maxDecimals {
		return s, fmt.Errorf("%.40q is no style", stored)
	}
	s.Quoting = csvfile.Quoting(quoting)
	return s, nil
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
