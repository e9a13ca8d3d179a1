package export

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf16"

	"github.com/xuri/excelize/v2"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

const (
	// exactDigits is how many digits a spreadsheet keeps of a number.
	exactDigits = 15
	// firstDay is the first on which spreadsheet programs agree, because Excel has a 29 February 1900.
	firstDay    = "1900-03-01"
	columnWidth = 20 // characters; a narrower column shows ### for a timestamp
)

type workbook struct {
	*excelize.File
	styles map[string]int // by number format
}

// workbook writes a sheet for each table. No cell is a formula.
func (e *exporter) workbook(out io.Writer, tables []table) (err error) {
	w := &workbook{excelize.NewFile(), map[string]int{}}
	defer func() { err = cmp.Or(err, w.Close()) }()
	var taken []string
	for i, t := range tables {
		name := t.Name
		if t.contract != tables[0].contract || t.contract != tables[len(tables)-1].contract {
			name = t.fullName()
		}
		sheet := sheetName(name, taken)
		if taken = append(taken, strings.ToLower(sheet)); sheet != name {
			e.note("The sheet of %s is called %s.", t.fullName(), sheet)
		}
		if i == 0 {
			err = w.SetSheetName(w.GetSheetName(0), sheet)
		} else {
			_, err = w.NewSheet(sheet)
		}
		if err = cmp.Or(err, e.sheet(w, sheet, t)); err != nil {
			return err
		}
	}
	return w.Write(out)
}

// sheetName returns a name that is short enough for Excel, and that is not among the taken ones, which are in lower case.
func sheetName(name string, taken []string) string {
	for n, suffix := 2, ""; ; n, suffix = n+1, fmt.Sprint("_", n) {
		if sheet := fmt.Sprintf("%.*s%s", excelize.MaxSheetNameLength-len(suffix), name, suffix); !slices.Contains(taken, strings.ToLower(sheet)) {
			return sheet
		}
	}
}

func (e *exporter) sheet(w *workbook, name string, t table) error {
	stream, err := w.NewStreamWriter(name)
	if err != nil {
		return err
	}
	bold, err := w.NewStyle(&excelize.Style{Font: &excelize.Font{Bold: true}})
	cells := slicesx.Map(t.columnNames(), func(name string) any { return excelize.Cell{StyleID: bold, Value: name} })
	frozen := &excelize.Panes{Freeze: true, YSplit: 1, TopLeftCell: "A2", ActivePane: "bottomLeft"}
	if err = cmp.Or(err, stream.SetColWidth(1, len(cells), columnWidth), stream.SetPanes(frozen), stream.SetRow("A1", cells)); err != nil {
		return err
	}
	line, asText := 1, make([]bool, len(cells))
	err = e.rows(t, func(row []any) (err error) {
		if line++; line > excelize.TotalRows {
			return unfitValue(t, row, 0, fmt.Sprintf("is beyond the %d rows that a sheet can have", excelize.TotalRows))
		}
		for i := 0; i < len(row) && err == nil; i++ {
			kind := sqlvalue.Of(t.Columns[i].Type).Kind
			value, format := CellOf(row[i], kind)
			if text, ok := value.(string); ok && unfitText(text) != "" {
				return unfitValue(t, row, i, unfitText(text))
			} else if ok && !asText[i] && (kind == sqlvalue.Integer || kind == sqlvalue.Decimal || kind == sqlvalue.Real) {
				asText[i] = true
				e.note("%s.%s has numbers of over %d digits, which a spreadsheet would round. They are written as text.", t.fullName(), t.Columns[i].Name, exactDigits)
			}
			cells[i], err = w.styled(value, format)
		}
		return cmp.Or(err, stream.SetRow("A"+strconv.Itoa(line), cells))
	})
	return cmp.Or(err, stream.Flush())
}

func (w *workbook) styled(value any, format string) (cell any, err error) {
	if format == "" {
		return value, nil
	}
	if w.styles[format] == 0 {
		w.styles[format], err = w.NewStyle(&excelize.Style{CustomNumFmt: &format})
	}
	return excelize.Cell{StyleID: w.styles[format], Value: value}, err
}

// CellOf returns the value of a cell with its number format. What a spreadsheet cannot hold exactly becomes a text.
func CellOf(v any, kind sqlvalue.Kind) (value any, format string) {
	text := sqlvalue.CellText(v)
	switch x := sqlvalue.GoValue(v, kind).(type) {
	case nil, bool:
		return v, ""
	case float64:
		if short, err := strconv.ParseFloat(strconv.FormatFloat(x, 'g', exactDigits, 64), 64); err == nil && short == x {
			return x, ""
		}
	case time.Time:
		const epoch = 25569 // the day of 1970-01-01
		format = map[sqlvalue.Kind]string{sqlvalue.Date: "yyyy-mm-dd", sqlvalue.Timestamp: "yyyy-mm-dd hh:mm:ss"}[kind]
		if format != "" && x.Nanosecond() == 0 && text >= firstDay {
			return epoch + float64(x.Unix())/86400, format
		}
	default:
		if d, ok := sqlvalue.Exact(v); ok && len(strings.Replace(d.Abs().String(), ".", "", 1)) <= exactDigits {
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
