package tablefile

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
)

// A workbook stores the last result beside each formula. Libraries that write workbooks compute nothing, so they store no result, or a
// placeholder such as 0. LibreOffice keeps such a 0 when it saves the file again, and removes the request to compute it.

// calculation is what a workbook says about the results that it stores.
type calculation struct {
	pending bool // no spreadsheet program has computed them, or its last run did not finish
	manual  bool // they are computed only on demand, so they may be outdated
	resaved bool // LibreOffice has saved them, perhaps without computing them
	inexact bool // they are rounded as they are shown, or come from an iteration
}

func readCalculation(file *excelize.File) (c calculation, err error) {
	about, err := file.GetAppProps()
	if err != nil {
		return c, err
	}
	settings, err := file.GetCalcProps()
	if err != nil {
		return c, err
	}

	is := func(setting *bool, value bool) bool { return setting != nil && *setting == value }
	byLibrary := strings.Contains(about.Application, "Excelize") || strings.Contains(about.Application, "Apache POI")
	c.manual = settings.CalcMode != nil && *settings.CalcMode == "manual"
	c.pending = byLibrary || is(settings.FullCalcOnLoad, true) || is(settings.CalcCompleted, false) || c.manual && is(settings.CalcOnSave, false)
	c.resaved = strings.Contains(about.Application, "LibreOffice")
	c.inexact = is(settings.FullPrecision, false) || is(settings.Iterate, true)
	return c, nil
}

// position is the place of a cell. Both numbers count from 0.
type position struct{ x, y int }

// formula is a cell with a formula.
type formula struct {
	position
	text        string
	missing     bool // it has no result at all
	placeholder bool // its result is one that libraries store: 0, false, an empty text or an error
}

// formulaAt returns the formula of a cell whose result needs a check, or nil. value is the stored text of the field f.
func (w *workbook) formulaAt(sheet string, at position, value string, f Field) (*formula, error) {
	n, err := strconv.ParseFloat(value, 64)
	placeholder := value == "" || f.Kind == Error || err == nil && n == 0
	if checksAll := w.calculation.pending || w.calculation.manual; !placeholder && !checksAll {
		return nil, nil
	}

	cell := cellName(at.x, int64(at.y+1))
	text, err := w.GetCellFormula(sheet, cell)
	if err != nil || text == "" {
		return nil, err
	}
	kind, err := w.GetCellType(sheet, cell)
	if err != nil {
		return nil, err
	}

	isText := kind == excelize.CellTypeFormula || kind == excelize.CellTypeInlineString || kind == excelize.CellTypeSharedString
	return &formula{position: at, text: strings.TrimPrefix(text, "="), missing: value == "" && !isText, placeholder: placeholder}, nil
}

// markUncomputed gives the kind Uncomputed to each formula whose result is missing, is disproved by simple arithmetic, or is taken for a
// placeholder. That is so if the workbook is not computed, and no other formula of the column has a real result. It returns
// the other formulas that may have a placeholder.
func (w *workbook) markUncomputed(cells [][]Field, formulas []formula) (unproven []formula) {
	sheet := arithmetic{cells: cells, doubtful: map[position]bool{}, budget: maxCells}
	hasResults := map[int]bool{} // by column
	for _, f := range formulas {
		if f.placeholder {
			sheet.doubtful[f.position] = true
		} else {
			hasResults[f.x] = true
		}
	}

	var uncomputed []formula
	for _, f := range formulas {
		result, known := sheet.compute(f.text)
		switch {
		case f.missing, known && !w.calculation.inexact && contradicts(cells[f.y][f.x], result, sheet.largest):
			uncomputed = append(uncomputed, f)
		case f.placeholder && !hasResults[f.x] && !(known && result == 0):
			unproven = append(unproven, f)
		}
	}
	if w.calculation.pending || len(uncomputed) > 0 {
		uncomputed, unproven = append(uncomputed, unproven...), nil
	}

	for _, f := range uncomputed {
		cells[f.y][f.x] = Field{Kind: Uncomputed, Text: "=" + f.text}
	}
	return unproven
}

// noteOnlyZeros returns a warning if LibreOffice may have kept the placeholders of a library in a column, or "".
func (w *workbook) noteOnlyZeros(sheet string, cells [][]Field, unproven []formula) (string, error) {
	if !w.calculation.resaved {
		return "", nil
	}
	checked := map[int]bool{} // by column
	for _, f := range unproven {
		if checked[f.x] || cells[f.y][f.x].Kind == Error || cells[f.y][f.x].Kind == Null {
			continue
		}
		checked[f.x] = true

		hasResults, err := w.hasRealResult(sheet, cells, f.x)
		if err != nil {
			return "", err
		}
		if !hasResults {
			return fmt.Sprintf("in a column of sheet %q, every formula has the result 0, first in cell %s; if a program wrote the workbook, "+
				"compute it in LibreOffice with Ctrl+Shift+F9, and save it again", sheet, cellName(f.x, int64(f.y+1))), nil
		}
	}
	return "", nil
}

// hasRealResult tells whether a formula of a column has a result other than 0.
func (w *workbook) hasRealResult(sheet string, cells [][]Field, column int) (bool, error) {
	for y, row := range cells {
		if row == nil || row[column].Blank() || strings.Trim(row[column].Text, "0.:") == "" {
			continue
		}
		text, err := w.GetCellFormula(sheet, cellName(column, int64(y+1)))
		if err != nil || text != "" {
			return text != "", err
		}
	}
	return false, nil
}

// contradicts tells whether a stored result is not the computed one. largest is the largest number in the computation.
func contradicts(stored Field, result, largest float64) bool {
	const cent, precision = 0.011, 1e-9
	if stored.Blank() || stored.Kind != Number && stored.Kind != NoDate && stored.Kind != String {
		return false
	}
	n, err := strconv.ParseFloat(stored.Text, 64)
	if err != nil {
		return result != 0
	}
	return math.Abs(n-result) > cent+precision*largest
}
