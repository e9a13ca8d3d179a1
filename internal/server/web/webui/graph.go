package webui

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/server/output/changelog"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Measures of the drawing beside a log, in pixels. A row of the log is as high as one of .log in static/style.css.
const (
	rowHeight = 54
	laneWidth = 18
	margin    = 16
	colors    = 8 // in static/style.css
)

// graph draws how the blocks of a log are connected. Each branch has a lane, as long as the log shows it, and a colour.
type graph struct {
	Width, Height int
	Lines         []line
	Dots          []dot
	Branches      []lane
}

// line goes from a block to a parent.
type line struct {
	Path  string // of SVG
	Color int
	Merge bool // to the second parent
}

type dot struct {
	X, Y, Color int
	Merge, Left bool // Left: the merge excluded calls
}

// lane is a branch in a graph. It takes the rows from first to last, with its lines to other branches.
type lane struct {
	Name        string
	Color       int
	column      int
	first, last int
}

func (l lane) x() int { return margin + l.column*laneWidth }

// draw makes the graph of blocks, each of which comes before its parents.
func draw(blocks []changelog.Line) graph {
	rows, lanes := map[objectstore.Hash]int{}, lanesOf(blocks)
	for i, b := range blocks {
		rows[b.Block] = i
	}
	g := graph{Height: rowHeight * len(blocks)}
	for _, l := range lanes {
		g.Width = max(g.Width, l.x()+margin)
		g.Branches = append(g.Branches, *l)
	}
	slices.SortFunc(g.Branches, func(a, b lane) int { return cmp.Or(a.column-b.column, a.first-b.first) })
	for i, b := range blocks {
		at, y := lanes[b.Branch], rowHeight*i+rowHeight/2
		g.Dots = append(g.Dots, dot{at.x(), y, at.Color, len(b.Parents) > 1, b.Excludes()})
		for n, parent := range b.Parents {
			row, shown := rows[parent]
			if !shown { // it is on the next page
				g.Lines = append(g.Lines, line{fmt.Sprintf("M%d %dV%d", at.x(), y, g.Height), at.Color, n > 0})
				continue
			}
			to, down := lanes[blocks[row].Branch], rowHeight*row+rowHeight/2
			l := line{fmt.Sprintf("M%d %dV%d", at.x(), y, down), at.Color, n > 0}
			switch {
			case to == at:
			case n == 0: // the branch began there
				l.Path = fmt.Sprintf("M%d %dV%dC%d %d %d %d %d %d", at.x(), y, down-rowHeight, at.x(), down-rowHeight/3, to.x(), down-rowHeight/2, to.x(), down)
			default:
				l.Color = to.Color
				l.Path = fmt.Sprintf("M%d %dC%d %d %d %d %d %dV%d", at.x(), y, at.x(), y+rowHeight/2, to.x(), y+rowHeight/3, to.x(), y+rowHeight, down)
			}
			g.Lines = append(g.Lines, l)
		}
	}
	return g
}

// lanesOf assigns each branch a column that no other branch uses in the same rows.
func lanesOf(blocks []changelog.Line) map[string]*lane {
	lanes, at := map[string]*lane{}, map[objectstore.Hash]string{}
	var order []*lane
	for i, b := range blocks {
		at[b.Block] = b.Branch
		l := lanes[b.Branch]
		if l == nil {
			l = &lane{Name: b.Branch, first: i}
			lanes[b.Branch] = l
			order = append(order, l)
		}
		l.last = i
	}
	for i, b := range blocks {
		for n, parent := range b.Parents {
			other := lanes[at[parent]]
			switch {
			case other == nil: // on the next page
				lanes[b.Branch].last = len(blocks)
			case n > 0:
				other.first = min(other.first, i)
			case other != lanes[b.Branch]:
				lanes[b.Branch].last = max(lanes[b.Branch].last, slices.IndexFunc(blocks, func(e changelog.Line) bool { return e.Block == parent }))
			}
		}
	}
	slices.SortStableFunc(order, func(a, b *lane) int { return b.last - a.last }) // what goes on longest is on the left
	if i := slices.Index(order, lanes["main"]); i > 0 {
		order = slices.Insert(slices.Delete(order, i, i+1), 0, lanes["main"])
	}
	paint(lanes)
	var columns [][]*lane
	for _, l := range order {
		l.column = slices.IndexFunc(columns, func(column []*lane) bool {
			return !slices.ContainsFunc(column, func(o *lane) bool { return l.first <= o.last && o.first <= l.last })
		})
		if l.column < 0 {
			l.column = len(columns)
			columns = append(columns, nil)
		}
		columns[l.column] = append(columns[l.column], l)
	}
	return lanes
}

// paint gives each branch the colour of its name, so that it has the same one on every page and day. Only if two names on a page
// have one colour, the later name takes the next free one.
func paint(lanes map[string]*lane) {
	taken := map[int]bool{}
	for _, name := range slices.Sorted(maps.Keys(lanes)) {
		if name == "main" { // it has colour 0
			continue
		}
		c := int(crc32.ChecksumIEEE([]byte(name)) % (colors - 1))
		for taken[c] && len(taken) < colors-1 {
			c = (c + 1) % (colors - 1)
		}
		taken[c], lanes[name].Color = true, c+1
	}
}

// Class gives the class with the colour of a branch, or nothing for another name.
func (g graph) Class(name string) string {
	if i := slices.IndexFunc(g.Branches, func(l lane) bool { return l.Name == name }); i >= 0 {
		return fmt.Sprint("c", g.Branches[i].Color)
	}
	return ""
}
