package webui

import (
	"cmp"
	"slices"
	"unicode/utf8"
)

// wrapLength is the number of characters from which the texts of a column may take several lines. Dates and times are shorter.
const wrapLength = 30

// grid is a table as a page shows it.
type grid struct {
	Classes []string // of CSS, by column
	Rows    [][]gridCell
}

type gridCell struct {
	Class  string
	Text   any
	URL    string // where Text leads, if anywhere
	Target *link  // follows Text, and names the row to which the cell refers
}

// Grid lays out the parts of a linkedTable. The first cell of each row leads to the page of that row.
func (v *visit) Grid(t Table, links [][]*link) grid {
	g := grid{Classes: columnClasses(t, links)}
	for r, row := range t.Rows {
		cells := make([]gridCell, len(row))
		for i, value := range row {
			cell, target := gridCell{Class: g.Classes[i], Text: v.Show(t.Columns[i], t.Amount(i, value))}, links[r][i]
			if target != nil && target.Text != "" {
				cell.Target = target
			} else if target != nil {
				cell.URL = target.URL
			}
			if i == 0 {
				cell.Text, cell.URL = cmp.Or(v.Cell(t.Columns[i], t.Amount(i, value)), "(empty)"), v.RowOf(t, row)
			} else if value == nil && t.NullText(i) != "" {
				cell.Text, cell.Class = t.NullText(i), cell.Class+" sub"
			} else if value == nil {
				cell.Class += " null"
			}
			cells[i] = cell
		}
		g.Rows = append(g.Rows, cells)
	}
	return g
}

// columnClasses tells for each column whether it has names of other rows, numbers or long texts.
func columnClasses(t Table, links [][]*link) []string {
	classes := make([]string, len(t.Columns))
	for i, numeric := range rightAligned(t.Columns, t.Rows) {
		named := func(row []*link) bool { return row[i] != nil && row[i].Text != "" }
		long := func(row []any) bool {
			text, _ := row[i].(string)
			return utf8.RuneCountInString(text) >= wrapLength
		}
		switch {
		case slices.ContainsFunc(links, named):
			classes[i] = "named"
		case numeric:
			classes[i] = "number"
		case slices.ContainsFunc(t.Rows, long):
			classes[i] = "prose"
		}
	}
	return classes
}
