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
	parents := make([][]int, len(tables))
	for i, t := range tables {
		for _, r := range t.References {
			if to := at(r.Table); to != i {
				parents[i] = append(parents[i], to)
			}
		}
	}
	boxes, levels, order := make([]schemaBox, len(tables)), schemaLevels(parents), schemaOrder(parents)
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
		for _, r := range slices.Backward(t.References) { // in the order of their tables in schemaOrder
			show(at(r.Table), r.To)
			show(i, r.Columns)
		}
	}
	s := &schema{}
	for level := range len(tables) {
		x, y := s.Width, 1
		for _, i := range order {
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

// schemaLevels gives each table its column in the drawing. parents lists, by table, the tables to which it refers. Except in cycles,
// a table is left of those that refer to it, and as near to them as it can be, so that few lines pass behind a box.
func schemaLevels(parents [][]int) []int {
	levels := slices.Repeat([]int{len(parents) - 1}, len(parents))
	for range parents {
		for child := range parents {
			for _, parent := range parents[child] {
				levels[parent] = min(levels[parent], max(levels[child]-1, 0))
			}
		}
	}
	return levels
}

// schemaOrder lists the tables from top to bottom. It goes depth first, which keeps related tables together, so that few lines cross.
func schemaOrder(parents [][]int) (order []int) {
	seen := make([]bool, len(parents))
	var add func(table int)
	add = func(table int) {
		if seen[table] {
			return
		}
		seen[table], order = true, append(order, table)
		for _, parent := range slices.Backward(parents[table]) {
			add(parent)
		}
	}
	for table := range slices.Backward(parents) { // later tables usually refer to earlier ones
		add(table)
	}
	return order
}
