package auditreport

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"
	"unicode/utf16"

	"github.com/xuri/excelize/v2"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/output/xlsx"
)

// continued is the first cell of a row that has the rest of the long texts above it.
const continued mark = "(continued)"

const limitsAbout = "A text that is too long for a cell continues in the next row, and a list that is too long for a sheet on the next sheet. " +
	"Numbers of over 15 digits are texts, because a spreadsheet would round them."

// A workbook writes sheets row by row. No cell is a formula. After an error it writes nothing more.
type workbook struct {
	file    *excelize.File
	maxRows int // of a sheet
	styles  map[style]int
	err     error

	title   string // of the present list
	columns []string
	sheets  int // of that list
	stream  *excelize.StreamWriter
	rows    int // in stream
}

type style struct {
	format       string
	header, mark bool
}

func writeWorkbook(out io.Writer, r *Report) error { return writeSheets(out, r, excelize.TotalRows) }

func writeSheets(out io.Writer, r *Report, maxRows int) error {
	recipe, err := r.encode()
	if err != nil {
		return err
	}
	w := &workbook{file: excelize.NewFile(), maxRows: maxRows, styles: map[style]int{}}
	w.check(w.file.SetDocProps(&excelize.DocProperties{Title: "Audit report", Creator: "aergo-git", Description: recipe, Created: timeOf(r.Claims.Time).Format(time.RFC3339)}))
	w.check(w.file.SetSheetName(w.file.GetSheetName(0), "Summary"))
	w.summary(r)
	if lists := r.Lists(); lists != nil {
		w.list(r.Totals())
		w.changes(r.Changes)
		w.values(r.Changes)
		for _, t := range lists {
			w.list(t)
		}
	}
	w.begin("Not proven", "Not proven")
	for _, text := range r.NotProven {
		w.add(text)
	}
	if w.endSheet(); w.err == nil {
		w.err = w.file.Write(out)
	}
	return errors.Join(w.err, w.file.Close())
}

func (w *workbook) summary(r *Report) {
	w.begin("Summary", "Audit report", "All times are in UTC")
	w.add("Period", r.Scope)
	w.add("The signer's verification", r.Claims.Verdict)
	for _, gap := range r.Gaps {
		w.add("Incomplete", gap)
	}
	for _, fact := range r.Facts {
		w.add(fact[0], fact[1])
	}
	if lists := r.Lists(); lists != nil {
		w.add(changesTitle, fmt.Sprintf("%d. %s The sheet Values has their old and new values.", len(r.Changes), changesAbout))
		for _, t := range lists {
			w.add(t.Title, fmt.Sprintf("%d. %s", len(t.Rows), t.About))
		}
	}
	w.add("How to read it", marksAbout+" "+limitsAbout)
	w.add("Check this report", checkAbout)
}

func (w *workbook) list(t table) {
	w.begin(t.Title, t.Columns...)
	for _, row := range t.Rows {
		w.add(row...)
	}
}

func (w *workbook) changes(list []change) {
	w.begin("Changes", "Change", "Time", "Block", "Signer", "Kind", "Rows", "Message", "What", "Route", "Transaction", "Block id")
	for _, c := range list {
		w.add(int64(c.Number), c.Time, c.Block, c.Signer, c.Kind, int64(c.Rows), c.Message, c.Text, c.Route, c.Transaction, c.BlockID)
	}
}

// values writes a row for each value, so that one filter finds all changes of a column or a row.
func (w *workbook) values(list []change) {
	w.begin("Values", "Change", "Time", "Signer", "Kind", "Table", "Row", "Effect", "Column", "Old value", "New value", "Old type", "New type")
	for _, c := range list {
		for _, g := range c.Groups {
			g.eachValue(func(key, effect, column, was, is any) {
				w.add(int64(c.Number), c.Time, c.Signer, c.Kind, g.Title, key, effect, column, was, is, typeName(was), typeName(is))
			})
		}
	}
}

func (g *group) eachValue(fn func(key, effect, column, was, is any)) {
	for _, row := range g.Rows {
		switch g.Verb {
		case updated:
			fn(row[0], updated, row[1], row[2], row[3])
		case chosen:
			fn(row[0], fmt.Sprint(chosen, ": ", row[2]), row[1], nil, row[3])
		default:
			key := keyText(g.Columns, row[:g.keys])
			for i, v := range row {
				if g.Verb == inserted {
					fn(key, inserted, g.Columns[i], nil, v)
				} else {
					fn(key, deleted, g.Columns[i], v, nil)
				}
			}
		}
	}
}

func (w *workbook) check(err error) { w.err = cmp.Or(w.err, err) }

// begin starts a list.
func (w *workbook) begin(title string, columns ...string) {
	w.endSheet()
	w.title, w.columns, w.sheets = title, columns, 0
	w.beginSheet()
}

func (w *workbook) beginSheet() {
	name := w.title
	if w.sheets++; w.sheets > 1 {
		name += " " + strconv.Itoa(w.sheets)
	}
	_, err := w.file.NewSheet(name)
	if w.check(err); w.err != nil {
		return
	}
	if w.stream, w.err = w.file.NewStreamWriter(name); w.err != nil {
		return
	}
	for i, column := range slices.Backward(w.columns) { // excelize prepends each, and Excel needs them ascending
		w.check(w.stream.SetColWidth(i+1, i+1, widthOf(column)))
	}
	w.check(w.stream.SetPanes(&excelize.Panes{Freeze: true, YSplit: 1, TopLeftCell: "A2", ActivePane: "bottomLeft"}))
	w.check(w.stream.SetRow("A1", slicesx.Map(w.columns, func(name string) any { return w.styled(name, style{header: true}) })))
	w.rows = 1
}

func (w *workbook) endSheet() {
	if w.stream != nil && w.err == nil {
		w.err = w.stream.Flush()
	}
}

// widthOf returns the width of a column in characters.
func widthOf(column string) float64 {
	switch column {
	case "Change", "Changes", "Block", "Rows", "Version", "Included", "Excluded", "Effect", "Old type", "New type":
		return 12
	case "Audit report", "Message", "Reason", "Old value", "New value":
		return 32
	case "What", "Route", "Account", "Witness", "Transaction", "Block id", "Merge", "Id":
		return 70
	case "All times are in UTC", "Not proven", "Source":
		return 120
	}
	return 21
}

// add writes a row, and further ones for the texts that do not fit into their cells.
func (w *workbook) add(values ...any) {
	cells := slicesx.Map(values, w.cell)
	for more := true; more; {
		if w.rows == w.maxRows {
			w.endSheet()
			w.beginSheet()
		}
		if w.err != nil {
			return
		}
		more = false
		row := make([]any, len(cells))
		for i, c := range cells {
			cells[i].Value = nil
			if text, ok := c.Value.(string); ok && cellEnd(text) < len(text) {
				end := cellEnd(text)
				c.Value, cells[i].Value, more = text[:end], text[end:], true
			}
			if c.Value != nil {
				row[i] = c
			}
		}
		w.rows++
		w.check(w.stream.SetRow("A"+strconv.Itoa(w.rows), row))
		if more && cells[0].Value == nil {
			cells[0] = w.cell(continued)
		}
	}
}

// cellEnd returns how many bytes of a text fit into a cell.
func cellEnd(text string) int {
	units := 0
	for i, r := range text {
		if units += utf16.RuneLen(r); units > excelize.TotalCellChars {
			return i
		}
	}
	return len(text)
}

func (w *workbook) cell(v any) excelize.Cell {
	kind := sqlvalue.Any
	switch x := v.(type) {
	case string:
		if v = legible(x); x == "" {
			v = nil
		}
	case sourceDiff:
		v = legible(string(x))
	case time.Time:
		v, kind = x.Format(time.DateTime), sqlvalue.Timestamp
	}
	_, marked := v.(mark)
	value, format := xlsx.CellOf(v, kind)
	return w.styled(value, style{format: format, mark: marked})
}

func (w *workbook) styled(value any, s style) excelize.Cell {
	if w.styles[s] == 0 {
		id, err := w.file.NewStyle(s.definition())
		w.styles[s] = id
		w.check(err)
	}
	return excelize.Cell{StyleID: w.styles[s], Value: value}
}

func (s style) definition() *excelize.Style {
	d := &excelize.Style{
		Font:      &excelize.Font{Family: "Calibri", Size: 11, Bold: s.header, Italic: s.mark},
		Alignment: &excelize.Alignment{Vertical: "top", WrapText: true},
	}
	if s.mark {
		d.Font.Color = "535E6C"
	}
	if s.format != "" {
		d.CustomNumFmt = &s.format
	}
	return d
}
