package tablefile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
)

// workbook reads the values that cells store. A number format decides only whether a number is a date, and adds zeros.
type workbook struct {
	*excelize.File
	from1904 bool
	computed bool                 // a program that computes formulas may have saved the file
	formats  map[int]numberFormat // by style
	cells    int
}

// openWorkbook reads the chosen sheet, or all visible ones with content.
func openWorkbook(in io.Reader, name string, o Options) (sheets []*Sheet, err error) {
	defer func() {
		if p := recover(); p != nil { // excelize trusts some indexes in the file
			err = fmt.Errorf("it is damaged: %v", p)
		}
		if err != nil && fault.Of(err) == nil {
			err = fault.New(fault.ImportRefused, "Open it in a spreadsheet program, and save it as xlsx or CSV; unzip an archive first.", "%s cannot be read as an xlsx workbook: %v", name, err)
		}
	}()
	file, err := excelize.OpenReader(in, excelize.Options{RawCellValue: true, UnzipSizeLimit: maxUnpacked, UnzipXMLSizeLimit: maxUnpacked})
	if err != nil {
		return nil, err
	}
	defer func() { err = cmp.Or(err, file.Close()) }()
	properties, err := file.GetWorkbookProps()
	if err != nil {
		return nil, err
	}
	w := &workbook{File: file, from1904: properties.Date1904 != nil && *properties.Date1904, formats: map[int]numberFormat{}}
	about, err := file.GetAppProps()
	if err != nil {
		return nil, err
	}
	w.computed = !strings.Contains(about.Application, "Excelize") // it stores each formula with an empty text as its result
	return w.sheets(name, o)
}

func (w *workbook) sheets(file string, o Options) (sheets []*Sheet, err error) {
	names := w.GetSheetList()
	chosen, err := chooseSheet(names, file, o)
	if err != nil {
		return nil, err
	}
	var notes []string
	for _, name := range names {
		if chosen != "" && name != chosen {
			continue
		}
		if visible, err := w.GetSheetVisible(name); err != nil {
			return nil, err
		} else if !visible && chosen == "" {
			notes = append(notes, fmt.Sprintf("the sheet %q is hidden, and left out", name))
			continue
		}
		records, err := w.records(name)
		if err != nil {
			return nil, fmt.Errorf("sheet %q: %w", name, err)
		}
		if len(records) > 0 {
			sheets = append(sheets, &Sheet{Name: name, From: fmt.Sprintf("sheet %q of %s", name, file), Unit: "row", start: listed(records)})
		}
	}
	if len(sheets) == 0 {
		return nil, errors.New("it has no sheet with values")
	}
	sheets[0].Notes, sheets[0].Alone = notes, len(names) == 1 || chosen == "" && len(sheets) == 1
	return sheets, nil
}

func listed(records []record) func() (nextRecord, error) {
	return func() (nextRecord, error) {
		rest := records
		return func() (r record, err error) {
			if len(rest) == 0 {
				return r, io.EOF
			}
			r, rest = rest[0], rest[1:]
			return r, nil
		}, nil
	}
}

// records returns the rows of a sheet that have a cell, all of one width.
func (w *workbook) records(sheet string) (records []record, err error) {
	values, width, err := w.values(sheet)
	if err != nil || width == 0 {
		return nil, err
	}
	// This parses the sheet strictly, which the reader of rows does not. It also spares a search of the merged ranges for each cell.
	if err := w.UnmergeCell(sheet, "A1", "XFD1048576"); err != nil {
		return nil, err
	}
	for y, row := range values {
		if len(row) == 0 {
			continue
		}
		r := record{line: int64(y + 1), fields: make([]Field, width), afterBlank: y > 0 && len(values[y-1]) == 0}
		for x, value := range append(row, make([]string, width-len(row))...) {
			cell, err := excelize.CoordinatesToCellName(x+1, y+1)
			if err == nil {
				r.fields[x], err = w.field(sheet, cell, value)
			}
			if err != nil {
				return nil, fmt.Errorf("cell %s: %w", cell, err)
			}
		}
		records = append(records, r)
	}
	return records, nil
}

// values returns the stored texts of all cells.
func (w *workbook) values(sheet string) (values [][]string, width int, err error) {
	rows, err := w.Rows(sheet)
	if err != nil {
		return nil, 0, err
	}
	filled := 0
	for err == nil && rows.Next() {
		var row []string
		row, err = rows.Columns()
		values, width, filled = append(values, row), max(width, len(row)), filled+min(len(row), 1)
		if w.cells+filled*width > maxCells {
			err = fmt.Errorf("the workbook has over %d cells", maxCells)
		}
	}
	w.cells += filled * width
	return values, width, cmp.Or(err, rows.Close())
}

func (w *workbook) field(sheet, cell, value string) (Field, error) {
	kind, err := w.GetCellType(sheet, cell)
	if err != nil {
		return Field{}, err
	}
	text := kind == excelize.CellTypeInlineString || kind == excelize.CellTypeSharedString
	if value == "" && !text {
		formula, err := w.GetCellFormula(sheet, cell)
		if formula != "" && (kind != excelize.CellTypeFormula || !w.computed) { // that type is a formula whose result is a text
			err = errors.New("the file does not store the result of its formula")
		}
		return Field{}, err
	}
	format, err := w.formatOf(sheet, cell)
	switch {
	case err != nil:
		return Field{}, err
	case text && format.text:
		return Field{Literal, value}, nil
	case kind == excelize.CellTypeBool:
		return Field{Untyped, strconv.FormatBool(value == "1" || value == "true")}, nil
	case kind != excelize.CellTypeNumber && kind != excelize.CellTypeUnset:
		return Field{String, value}, nil
	}
	n, err := strconv.ParseFloat(value, 64)
	if err != nil {
		return Field{}, err
	}
	if format.date || format.clock {
		return w.moment(n, format)
	}
	if !allDigits(strings.TrimPrefix(value, "-")) { // a spreadsheet computes with 15 digits: it stores 0.3 as 0.29999999999999999
		value = strconv.FormatFloat(n, 'g', 15, 64)
	}
	d, err := decimal.Parse(value)
	if digits := d.String(); allDigits(digits) && len(digits) < format.width {
		return Field{String, strings.Repeat("0", format.width-len(digits)) + digits}, err
	}
	return Field{Number, d.Round(max(d.Scale(), format.decimals)).String()}, err
}

// moment converts a number of days to a date, a time or a duration, to the millisecond.
func (w *workbook) moment(days float64, format numberFormat) (Field, error) {
	const day, lastDay = 86_400_000, 2_958_466 // milliseconds; the year 10000
	if !(math.Abs(days) < lastDay) || format.date && !w.from1904 && days >= 0 && days < 61 {
		return Field{}, fmt.Errorf("it is formatted as a date, but spreadsheet programs disagree about day %v", days)
	}
	ms, epoch := int64(math.Round(days*day)), time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC)
	if w.from1904 {
		epoch = time.Date(1904, 1, 1, 0, 0, 0, 0, time.UTC)
	}
	t := time.UnixMilli(epoch.UnixMilli() + ms).UTC()
	switch {
	case format.elapsed || !format.date && ms < 0:
		sign, size := strings.Repeat("-", int(min(max(-ms, 0), 1))), max(ms, -ms)
		return Field{Literal, fmt.Sprintf("%s%02d:%s", sign, size/3_600_000, time.UnixMilli(size).UTC().Format("04:05.999"))}, nil
	case !format.date && ms < day:
		return Field{Clock, t.Format("15:04:05.999")}, nil
	case !format.clock && ms%day == 0:
		return Field{Untyped, t.Format(time.DateOnly)}, nil
	}
	return Field{Untyped, t.Format("2006-01-02 15:04:05.999")}, nil
}

// numberFormat is what the format of a cell says about its value.
type numberFormat struct {
	text, date, clock, elapsed bool
	decimals                   int // that it always shows
	width                      int // to which it fills whole numbers with leading zeros
}

var (
	elapsedTime = lazyregexp.New(`\[(h+|m+|s+)\]`)
	// decoration matches what a format code prints as it is, and its colors, conditions and locales.
	decoration = lazyregexp.New(`"[^"]*"|[\\_*].|\[[^\]]*\]|general|standard|am/pm`)
)

func (w *workbook) formatOf(sheet, cell string) (numberFormat, error) {
	id, err := w.GetCellStyle(sheet, cell)
	if f, known := w.formats[id]; known || err != nil || id == 0 {
		return f, err
	}
	style, err := w.GetStyle(id)
	if err != nil {
		return numberFormat{}, err
	}
	code := builtInFormat(style.NumFmt)
	if style.CustomNumFmt != nil {
		code = strings.ToLower(*style.CustomNumFmt)
	}
	f := numberFormat{text: code == "@", elapsed: elapsedTime().MatchString(code)}
	code, _, _ = strings.Cut(decoration().ReplaceAllString(code, ""), ";")
	f.clock = f.elapsed || strings.ContainsAny(code, "hs")
	f.date = strings.ContainsAny(code, "yd") || !f.clock && strings.Contains(code, "m")
	if _, after, ok := strings.Cut(code, "."); ok {
		f.decimals = len(after) - len(strings.TrimLeft(after, "0"))
	} else if strings.Trim(code, "0") == "" {
		f.width = len(code)
	}
	w.formats[id] = f
	return f, nil
}

// builtInFormat returns a code of the same kind as a numbered format, including those of East Asia.
func builtInFormat(id int) string {
	switch {
	case slices.Contains([]int{2, 4, 7, 8, 39, 40, 43, 44}, id):
		return "0.00"
	case id == 22:
		return "y h"
	case id == 46:
		return "[h]"
	case id >= 18 && id <= 21, id == 32, id == 33, id == 45, id == 47:
		return "h"
	case id >= 14 && id <= 17, id >= 27 && id <= 36, id >= 50 && id <= 58:
		return "y"
	case id == 49:
		return "@"
	}
	return ""
}
