package tablefile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/xuri/excelize/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// workbook reads the values that cells store. A number format decides only whether a number is a date, adds zeros, and shows its unit.
type workbook struct {
	*excelize.File
	from1904    bool
	calculation calculation
	definitions []declaredTable      // of all sheets
	formats     map[int]numberFormat // by style
	cells       int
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
	if w.calculation, err = readCalculation(file); err != nil {
		return nil, err
	}
	if w.definitions, err = readDefinitions(file); err != nil {
		return nil, err
	}
	return w.sheets(name, o)
}

func (w *workbook) sheets(file string, o Options) (sheets []*Sheet, err error) {
	names := w.GetSheetList()
	chosen, table, err := w.choose(names, file, o)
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
		sheet, err := w.sheet(name, table, file, o)
		if fault.Of(err) != nil {
			return nil, err
		} else if err != nil {
			return nil, fmt.Errorf("sheet %q: %w", name, err)
		}
		if sheet != nil {
			sheets = append(sheets, sheet)
		}
	}
	if len(sheets) == 0 {
		return nil, errors.New("it has no sheet with values")
	}

	sheets[0].Notes = append(notes, sheets[0].Notes...)
	sheets[0].Alone = table == "" && len(names) == 1 || chosen == "" && len(sheets) == 1
	return sheets, nil
}

// choose returns the sheet that the options name, or "" for all. If they name a declared table instead, it returns that too.
func (w *workbook) choose(names []string, file string, o Options) (sheet, table string, err error) {
	isWanted := func(name string) bool { return name != "" && strings.EqualFold(name, cmp.Or(o.Sheet, o.Earlier.Sheet)) }
	namesTable := slices.ContainsFunc(w.definitions, func(d declaredTable) bool { return isWanted(d.Name) })
	if namesTable && !slices.ContainsFunc(names, isWanted) {
		for _, name := range names {
			tables, err := w.declaredTables(name)
			if err != nil {
				return "", "", err
			}
			if d := slicesx.Find(tables, func(d *declaredTable) bool { return isWanted(d.Name) }); d != nil {
				return name, d.Name, nil
			}
		}
	}

	sheet, err = chooseSheet(names, file, o)
	return sheet, "", err
}

// sheet reads a sheet, or the declared table on it that has the name table. It returns nil for a sheet without values.
func (w *workbook) sheet(name, table, file string, o Options) (*Sheet, error) {
	records, warning, err := w.records(name)
	if err != nil || len(records) == 0 {
		return nil, err
	}
	tables, err := w.declaredTables(name)
	if err != nil {
		return nil, err
	}
	for _, d := range tables {
		d.widen(records, tables)
	}

	s := &Sheet{Name: cmp.Or(table, name), From: fmt.Sprintf("sheet %q of %s", name, file), Unit: "row", start: listed(records)}
	if warning != "" {
		s.Notes = append(s.Notes, warning)
	}
	if table != "" {
		s.declared = slicesx.Find(tables, func(d *declaredTable) bool { return d.Name == table })
	} else if s.declared, err = mainTable(slices.Clone(tables), records, s.From, o); err != nil {
		return nil, err
	}
	if s.declared == nil {
		return s, nil
	}

	records, note := s.declared.clip(records)
	s.start = listed(records)
	if note != "" {
		s.Notes = append(s.Notes, note)
	}
	for _, other := range tables {
		if other != s.declared && table == "" {
			s.Notes = append(s.Notes, fmt.Sprintf("to read %v instead, add --sheet %s", other, other.Name))
		}
	}
	return s, nil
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

// records returns the rows of a sheet that have a cell, all of one width, and a warning about its formulas or "".
func (w *workbook) records(sheet string) (records []record, warning string, err error) {
	values, width, err := w.values(sheet)
	if err != nil || width == 0 {
		return nil, "", err
	}
	// This parses the sheet strictly, which the reader of rows does not. It also spares a search of the merged ranges for each cell.
	if err := w.UnmergeCell(sheet, "A1", "XFD1048576"); err != nil {
		return nil, "", err
	}

	cells := make([][]Field, len(values))
	var formulas []formula
	for y, row := range values {
		if len(row) == 0 {
			continue
		}
		cells[y] = make([]Field, width)
		for x, value := range append(row, make([]string, width-len(row))...) { // the last cells may have empty texts
			field, found, err := w.readCell(sheet, position{x, y}, value)
			if err != nil {
				return nil, "", fmt.Errorf("cell %s: %w", cellName(x, int64(y+1)), err)
			}
			cells[y][x] = field
			if found != nil {
				formulas = append(formulas, *found)
			}
		}
		records = append(records, record{line: int64(y + 1), fields: cells[y], afterBlank: y > 0 && len(values[y-1]) == 0})
	}

	unproven := w.markUncomputed(cells, formulas)
	warning, err = w.noteOnlyZeros(sheet, cells, unproven)
	return records, warning, err
}

// readCell returns the field of a cell, and its formula if the result needs a check.
func (w *workbook) readCell(sheet string, at position, value string) (f Field, found *formula, err error) {
	f, err = w.field(sheet, cellName(at.x, int64(at.y+1)), value)
	if err != nil {
		return f, nil, err
	}
	found, err = w.formulaAt(sheet, at, value, f)
	return f, found, err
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
