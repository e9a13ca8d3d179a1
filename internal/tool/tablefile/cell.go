package tablefile

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"

	"github.com/aergo-git/aergo-git/decimal"
)

const (
	millisecondsPerDay = 86_400_000
	// firstSerial and endSerial bound the days from the year 1 to the year 9999, as a spreadsheet counts them.
	firstSerial, endSerial = -693_593, 2_958_466
	// longestDuration is the number of days, about 27 years, from which a cell that shows only a time is taken to hide a date.
	longestDuration = 10_000
)

// cellName returns a name such as B3 for a column that counts from 0.
func cellName(column int, line int64) string {
	letters := ""
	for n := column + 1; n > 0; n = (n - 1) / 26 {
		letters = string(rune('A'+(n-1)%26)) + letters
	}
	return letters + strconv.FormatInt(line, 10)
}

// field reads the stored value of a cell, which is not empty.
func (w *workbook) field(sheet, cell, value string) (Field, error) {
	kind, err := w.GetCellType(sheet, cell)
	if err != nil {
		return Field{}, err
	}
	format, err := w.formatOf(sheet, cell)
	if err != nil {
		return Field{}, err
	}

	switch kind {
	case excelize.CellTypeInlineString, excelize.CellTypeSharedString:
		text, err := w.withFootnoteMarks(sheet, cell, value)
		if format.text {
			return Field{Kind: Literal, Text: text}, err
		}
		return Field{Kind: String, Text: text}, err
	case excelize.CellTypeBool:
		return Field{Kind: Untyped, Text: strconv.FormatBool(value == "1" || value == "true")}, nil
	case excelize.CellTypeError:
		return Field{Kind: Error, Text: value}, nil
	case excelize.CellTypeNumber, excelize.CellTypeUnset:
		return w.numberField(strings.TrimSpace(value), format), nil
	}
	return Field{Kind: String, Text: value}, nil
}

var superscripts = strings.NewReplacer("0", "⁰", "1", "¹", "2", "²", "3", "³", "4", "⁴", "5", "⁵", "6", "⁶", "7", "⁷", "8", "⁸", "9", "⁹")

// withFootnoteMarks returns the text of a cell. If it looks like a number, its raised digits stay raised: 120¹ is not 1201.
func (w *workbook) withFootnoteMarks(sheet, cell, value string) (string, error) {
	if _, as := readings(strings.TrimSpace(value), false); as == [2]string{} {
		return value, nil
	}
	runs, err := w.GetCellRichText(sheet, cell)
	if err != nil || len(runs) < 2 {
		return value, err
	}

	var text strings.Builder
	for _, run := range runs {
		if run.Font != nil && run.Font.VertAlign == "superscript" {
			run.Text = superscripts.Replace(run.Text)
		}
		text.WriteString(run.Text)
	}
	return text.String(), nil
}

func (w *workbook) numberField(value string, format numberFormat) Field {
	n, err := strconv.ParseFloat(value, 64)
	if err != nil {
		return Field{Kind: Error, Text: value}
	}
	if format.date || format.clock {
		if f, ok := w.moment(n, format); ok {
			return f
		}
	}

	digits := value
	if !allDigits(strings.TrimPrefix(value, "-")) { // a spreadsheet computes with 15 digits: it stores 0.3 as 0.29999999999999999
		digits = strconv.FormatFloat(n, 'g', 15, 64)
	}
	d, err := decimal.Parse(digits)
	if err != nil {
		return Field{Kind: Error, Text: value}
	}

	switch digits = d.String(); {
	case format.date || format.clock:
		return Field{Kind: NoDate, Text: digits}
	case allDigits(digits) && len(digits) < format.width:
		return Field{Kind: String, Text: strings.Repeat("0", format.width-len(digits)) + digits}
	}
	return Field{Kind: Number, Text: d.Round(max(d.Scale(), format.decimals)).String(), unit: format.unit}
}

// moment converts a number of days to a date, a time or a duration, to the millisecond. It fails if the number is none of these.
func (w *workbook) moment(days float64, format numberFormat) (f Field, ok bool) {
	if !(math.Abs(days) < endSerial) {
		return f, false
	}
	ms := int64(math.Round(days * millisecondsPerDay))
	if days >= 1e6 { // as in 9999-12-31 23:59:59, whose 15 digits do not reach to a millisecond
		ms = (ms + 5) / 10 * 10
	}
	epoch := time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC)
	if w.from1904 {
		epoch = time.Date(1904, 1, 1, 0, 0, 0, 0, time.UTC)
	}
	t := time.UnixMilli(epoch.UnixMilli() + ms).UTC()

	onlyTime := format.clock && !format.calendar && days < longestDuration
	switch {
	case onlyTime && !format.elapsed && ms >= 0 && ms < millisecondsPerDay:
		return Field{Kind: Clock, Text: t.Format("15:04:05.999")}, true
	case onlyTime, format.elapsed:
		return Field{Kind: Literal, Text: durationText(ms)}, true
	case w.isNearDayZero(days), days < firstSerial, t.Year() > 9999:
		return f, false
	case !format.clock && ms%millisecondsPerDay == 0:
		return Field{Kind: Untyped, Text: t.Format(time.DateOnly)}, true
	}
	return Field{Kind: Untyped, Text: t.Format("2006-01-02 15:04:05.999")}, true
}

// isNearDayZero tells whether a number in a date format is rather an empty reference, a time, or a difference of two dates.
func (w *workbook) isNearDayZero(days float64) bool {
	const year, march1900 = 366, 61 // Excel has a 29 February 1900, so programs disagree about the days before March
	if w.from1904 {
		return days > -year && days < 1
	}
	return days > -year && days < march1900
}

// durationText writes hours, minutes and seconds, such as -30:15:00.
func durationText(ms int64) string {
	sign := ""
	if ms < 0 {
		sign, ms = "-", -ms
	}
	return fmt.Sprintf("%s%02d:%s", sign, ms/3_600_000, time.UnixMilli(ms).UTC().Format("04:05.999"))
}
