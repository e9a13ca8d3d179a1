package webui

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Measures of the drawing of tables, in pixels.
const (
	charWidth  = 8
	lineHeight = 20
	boxGap     = 24
	columnGap  = 90 // between two columns of boxes
)

// schema draws the foreign keys of a contract. A line goes from a column to the referenced table, which is further left.
type schema struct {
	Width, Height int
	Boxes         []schemaBox
	Lines         []string // paths of SVG
}

// schemaBox is a table with the columns that have lines.
type schemaBox struct {
	X, Y, Width, Height int
	Text                []string // the name of the table, and those of the columns
}

// Line returns where a line of text is drawn.
func (b schemaBox) Line(i int) int { return b.Y + i*lineHeight + 16 }

// schemaOf draws tables. It returns nil if none refers to another one.
func schemaOf(tables []sqlcontract.ABITable) *schema {
	at := func(name string) int {
		return slices.IndexFunc(tables, func(t sqlcontract.ABITable) bool { return t.Name == name })
	}
	boxes, levels := make([]schemaBox, len(tables)), make([]int, len(tables))
	for range tables { // place a table to the right of the tables that it references, except in cycles
		for i, t := range tables {
			for _, r := range t.References {
				if to := at(r.Table); to != i {
					levels[i] = max(levels[i], min(levels[to]+1, len(tables)-1))
				}
			}
		}
	}
	show := func(table int, columns []string) {
		b := &boxes[table]
		if b.Text == nil {
			b.Text = []string{tables[table].Name}
		}
		for _, c := range columns {
			if !slices.Contains(b.Text[1:], c) {
				b.Text = append(b.Text, c)
			}
		}
	}
	for i, t := range tables {
		for _, r := range t.References {
			show(at(r.Table), r.To)
			show(i, r.Columns)
		}
	}
	s := &schema{}
	for level := range len(tables) {
		x, y := s.Width, 1
		for i := range boxes {
			b := &boxes[i]
			if b.Text == nil || levels[i] != level {
				continue
			}
			b.X, b.Y, b.Height = x+1, y, len(b.Text)*lineHeight+6
			for _, text := range b.Text {
				b.Width = max(b.Width, len(text)*charWidth+20)
			}
			y += b.Height + boxGap
			s.Width, s.Height = max(s.Width, x+b.Width+columnGap), max(s.Height, y)
		}
	}
	if s.Width == 0 {
		return nil
	}
	for i, t := range tables {
		for _, r := range t.References {
			from, to := boxes[i], boxes[at(r.Table)]
			for n, c := range r.Columns {
				x, y := from.X, from.Line(slices.Index(from.Text[1:], c)+1)-4
				toX, toY := to.X+to.Width, to.Line(slices.Index(to.Text[1:], r.To[n])+1)-4
				leave, arrive := x-columnGap/2, toX+columnGap/2
				if from.X <= to.X { // the line goes from the right side to the right side
					x = from.X + from.Width
					leave = max(x, toX) + columnGap/2
					arrive = leave
				}
				s.Lines = append(s.Lines, fmt.Sprintf("M%d %dC%d %d %d %d %d %d", x, y, leave, y, arrive, toY, toX, toY))
			}
		}
	}
	for _, b := range boxes {
		if b.Text != nil {
			s.Boxes = append(s.Boxes, b)
		}
	}
	return s
}
