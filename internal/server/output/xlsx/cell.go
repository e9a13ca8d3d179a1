package xlsx

import (
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf16"

	"github.com/xuri/excelize/v2"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

const (
	// ExactDigits is how many digits a spreadsheet keeps of a number.
	ExactDigits = 15
	// firstDay is the first on which spreadsheet programs agree, because Excel has a 29 February 1900.
	firstDay = "1900-03-01"
)

// CellOf returns the value of a cell with its number format. What a spreadsheet cannot hold exactly becomes a text.
func CellOf(v any, kind sqlvalue.Kind) (value any, format string) {
	text := sqlvalue.CellText(v)
	switch x := sqlvalue.GoValue(v, kind).(type) {
	case nil, bool:
		return v, ""
	case float64:
		if short, err := strconv.ParseFloat(strconv.FormatFloat(x, 'g', ExactDigits, 64), 64); err == nil && short == x {
			return x, ""
		}
	case time.Time:
		const epoch = 25569 // the day of 1970-01-01
		format = map[sqlvalue.Kind]string{sqlvalue.Date: "yyyy-mm-dd", sqlvalue.Timestamp: "yyyy-mm-dd hh:mm:ss"}[kind]
		if format != "" && x.Nanosecond() == 0 && text >= firstDay {
			return epoch + float64(x.Unix())/86400, format
		}
	default:
		if d, ok := sqlvalue.Exact(v); ok && len(strings.Replace(d.Abs().String(), ".", "", 1)) <= ExactDigits {
			return d.Float64(), strings.TrimSuffix("0."+strings.Repeat("0", d.Scale()), ".")
		}
	}
	return text, "@"
}

// unfitText says why a cell cannot hold a text, which excelize would cut or change, or returns "".
func unfitText(text string) string {
	units := 0
	for _, r := range text {
		if units += utf16.RuneLen(r); r < ' ' && r != '\t' && r != '\n' && r != '\r' || r == 0xfffe || r == 0xffff {
			return fmt.Sprintf("has the control character %U, which a workbook cannot hold", r)
		}
	}
	if units > excelize.TotalCellChars {
		return fmt.Sprintf("has %d characters, but a cell of a workbook holds at most %d", units, excelize.TotalCellChars)
	}
	return ""
}
