package tabletext

import (
	"slices"
	"strings"
)

// The functions that match lines with stored rows fill in a list that has the row of each line.

// noRow is the row of a line that has none yet.
const noRow = -1

func (d *draft) noMatches() []int { return slices.Repeat([]int{noRow}, len(d.lines)) }

func (d *draft) findUntouchedLines() {
	d.untouched = d.noMatches()
	if d.was == nil || d.Separator != d.was.format.Separator || d.header.Text != d.was.header() {
		return
	}
	d.matchEqual(d.untouched, func(row int) string { return d.was.rows[row].line }, func(line int) string { return d.lines[line].Text })
}

// matchEqual matches the remaining lines with the remaining rows that have the same content. Equal ones stay in their order, counted from
// the nearer end of the file.
func (d *draft) matchEqual(rowOfLine []int, contentOfRow, contentOfLine func(int) string) {
	rows, lines := d.unmatched(rowOfLine)
	for len(rows) > 0 && len(lines) > 0 && contentOfRow(rows[0]) == contentOfLine(lines[0]) {
		rowOfLine[lines[0]] = rows[0]
		rows, lines = rows[1:], lines[1:]
	}
	for len(rows) > 0 && len(lines) > 0 && contentOfRow(rows[len(rows)-1]) == contentOfLine(lines[len(lines)-1]) {
		rowOfLine[lines[len(lines)-1]] = rows[len(rows)-1]
		rows, lines = rows[:len(rows)-1], lines[:len(lines)-1]
	}

	waiting := make(map[string][]int, len(rows))
	for _, row := range rows {
		content := contentOfRow(row)
		waiting[content] = append(waiting[content], row)
	}
	for _, line := range lines {
		content := contentOfLine(line)
		if equal := waiting[content]; len(equal) > 0 {
			rowOfLine[line], waiting[content] = equal[0], equal[1:]
		}
	}
}

// unmatched returns the remaining rows and lines.
func (d *draft) unmatched(rowOfLine []int) (rows, lines []int) {
	matched := 0
	for _, row := range rowOfLine {
		if row != noRow {
			matched++
		}
	}
	rows, lines = make([]int, 0, len(d.was.rows)-matched), make([]int, 0, len(d.lines)-matched)

	for row, isMatched := range d.matchedRows(rowOfLine) {
		if !isMatched {
			rows = append(rows, row)
		}
	}
	for line, row := range rowOfLine {
		if row == noRow {
			lines = append(lines, line)
		}
	}
	return rows, lines
}

// matchedRows tells for each stored row whether a line has it.
func (d *draft) matchedRows(rowOfLine []int) []bool {
	isMatched := make([]bool, len(d.was.rows))
	for _, row := range rowOfLine {
		if row != noRow {
			isMatched[row] = true
		}
	}
	return isMatched
}

// matchEqualTexts is matchEqual for the texts of the cells, whatever their spelling.
func (d *draft) matchEqualTexts(rowOfLine []int) {
	ofRow := func(row int) string { return strings.Join(d.textsOfRow(row), "\x00") }
	ofLine := func(line int) string { return strings.Join(d.textsOfLine(line), "\x00") }
	d.matchEqual(rowOfLine, ofRow, ofLine)
}

// textsOfLine returns the texts of a line in the columns that the stored file has too.
func (d *draft) textsOfLine(line int) (texts []string) {
	for i := range d.columns {
		if d.columns[i].was != nil {
			texts = append(texts, d.text(&d.lines[line], i))
		}
	}
	return texts
}

// textsOfRow is textsOfLine for a stored row.
func (d *draft) textsOfRow(row int) (texts []string) {
	all := d.was.textsOf(&d.was.rows[row])
	for _, c := range d.columns {
		if c.was != nil {
			texts = append(texts, all[c.was.place])
		}
	}
	return texts
}
