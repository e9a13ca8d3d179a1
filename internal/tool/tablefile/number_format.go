package tablefile

import (
	"slices"
	"strings"
	"unicode"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
)

// numberFormat is what the format of a cell says about its value.
type numberFormat struct {
	text, date, clock, elapsed bool
	calendar                   bool   // it shows a month or a year
	decimals                   int    // that it always shows
	width                      int    // to which it fills whole numbers with leading zeros
	unit                       string // a currency, the percent sign, or a word such as kg
}

var (
	elapsedTime = lazyregexp.New(`\[(h+|m+|s+)\]`)
	// decoration matches what a format code prints as it is, and its colors, conditions and locales.
	decoration = lazyregexp.New(`(?i)"[^"]*"|[\\_*].|\[[^\]]*\]|general|standard|am/pm`)
	// digitPlaces matches a code that prints a number, so that its letters are no parts of a date: 0.00 CHF.
	digitPlaces = lazyregexp.New(`#|^\s*0|[^s]0\.0`)
	minutes     = lazyregexp.New(`h+[^a-z]*mm?([^a-z]*s+)?|mm?[^a-z]*s+`)
	// scaled matches a code that prints thousands or millions, whose letter is no unit.
	scaled = lazyregexp.New(`[0#],+($|[^0#,])`)
)

func parseFormat(code string) numberFormat {
	bare, _, _ := strings.Cut(decoration().ReplaceAllString(strings.ToLower(code), ""), ";")
	f := numberFormat{text: code == "@", elapsed: elapsedTime().MatchString(strings.ToLower(code))}
	if f.elapsed || !digitPlaces().MatchString(bare) {
		f.clock = f.elapsed || strings.ContainsAny(bare, "hs")
		f.date = strings.ContainsAny(bare, "yd") || !f.clock && strings.Contains(bare, "m")
		f.calendar = f.date && strings.ContainsAny(minutes().ReplaceAllString(bare, ""), "ym")
	}
	if f.clock || f.date {
		return f
	}

	if _, after, ok := strings.Cut(bare, "."); ok {
		f.decimals = len(after) - len(strings.TrimLeft(after, "0"))
	} else if strings.Trim(bare, "0") == "" {
		f.width = len(bare)
	}
	if strings.Contains(bare, "%") {
		f.unit = percent
	} else if !scaled().MatchString(bare) {
		f.unit = printedUnit(code)
	}
	return f
}

// printedUnit returns the letters and currency signs that a code prints beside a positive number.
func printedUnit(code string) string {
	printed := decoration().ReplaceAllStringFunc(code, func(part string) string {
		switch {
		case strings.HasPrefix(part, "[$"): // [$€-407]
			currency, _, _ := strings.Cut(part[2:], "-")
			return currency
		case part[0] == '"', part[0] == '\\':
			return strings.ReplaceAll(part, ";", "")
		}
		return ""
	})
	printed, _, _ = strings.Cut(printed, ";")
	printed, _, _ = strings.Cut(strings.ReplaceAll(printed, "e+", "E+"), "E+")

	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.Is(unicode.Sc, r) {
			return r
		}
		return -1
	}, printed)
}

// formatOf returns the format of a cell.
func (w *workbook) formatOf(sheet, cell string) (numberFormat, error) {
	style, err := w.GetCellStyle(sheet, cell)
	if err != nil || style == 0 {
		return numberFormat{}, err
	}
	if f, known := w.formats[style]; known {
		return f, nil
	}

	code, err := w.formatCode(style)
	if err != nil {
		return numberFormat{}, err
	}
	w.formats[style] = parseFormat(code)
	return w.formats[style], nil
}

// formatCode returns the code of a style. A workbook may define a numbered format again, as Excel does for the local currency.
func (w *workbook) formatCode(style int) (string, error) {
	if _, err := w.GetStyle(style); err != nil {
		return "", err
	}
	id := w.Styles.CellXfs.Xf[style].NumFmtID
	if id == nil {
		return "", nil
	}

	code := builtInFormat(*id)
	if w.Styles.NumFmts != nil {
		for _, defined := range w.Styles.NumFmts.NumFmt {
			if defined.NumFmtID == *id {
				code = defined.FormatCode
			}
		}
	}
	return code, nil
}

// builtInFormat returns a code of the same kind as a numbered format, including those of East Asia and Thailand.
func builtInFormat(id int) string {
	switch {
	case slices.Contains([]int{2, 4, 39, 40, 43}, id):
		return "0.00"
	case id >= 5 && id <= 8, id == 42:
		return "$#"
	case id == 44:
		return "$0.00"
	case id == 9, id == 10:
		return "#%"
	case id == 22, id == 77:
		return "y h"
	case id == 46, id == 79:
		return "[h]"
	case id >= 18 && id <= 21, slices.Contains([]int{32, 33, 45, 47, 75, 76, 78, 80}, id):
		return "h"
	case id >= 14 && id <= 17, id >= 27 && id <= 36, id >= 50 && id <= 58, id >= 71 && id <= 74, id == 81:
		return "y"
	case id == 49:
		return "@"
	}
	return ""
}
