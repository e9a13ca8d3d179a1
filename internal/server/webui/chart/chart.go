// Package chart lays out bar and line charts with axes, for a template that writes them as SVG.
//
// Positions are percentages of the plot, from its top left corner. A chart therefore fits any width without a script, and its
// text keeps its size. Positions are approximate, but the title of each mark has the exact value.
package chart

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// Kind is a way to draw values.
type Kind string

// The kinds of charts.
const (
	Bars    Kind = "bars"    // horizontal, with room for every label
	Columns Kind = "columns" // vertical
	Lines   Kind = "lines"
	Steps   Kind = "steps" // lines on which a value lasts until the next one
)

// Sizes in pixels.
const (
	plotHeight = 260
	barHeight  = 14
	barGap     = 10
	charWidth  = 7
	axisGap    = 14
)

// Chart is a finished layout.
type Chart struct {
	Kind              Kind
	Label             string // name of the column that labels the values
	Height, AxisWidth int    // of the plot and of the left axis, in pixels
	Left, Bottom      []Tick
	Series            []Series
}

// Series draws one column, either as bars or as a line through points.
type Series struct {
	Name         string
	Bars, Points []Mark
	Path         string // SVG path data
}

// Mark is a bar, or a point without width and height.
type Mark struct {
	X, Y, Width, Height Percent
	Title               string
}

// Percent is a position or length in the plot.
type Percent float64

func (p Percent) String() string { return fmt.Sprintf("%.2f%%", float64(p)) }

// Draw lays out the columns y of a table against its column x. A NULL leaves a gap. The axis of the values always includes zero.
func Draw(kind Kind, t Table, x int, y []int) (*Chart, error) {
	values, err := t.valueScale(y)
	if err != nil {
		return nil, err
	}
	c := &Chart{Kind: kind, Label: t.Columns[x], Height: plotHeight}
	p := plot{Table: t, labels: t.labels(x), values: values}
	switch kind {
	case Bars:
		c.Height = len(t.Rows) * (len(y)*barHeight + barGap)
		c.Left, c.Bottom = categoryTicks(p.labels, len(p.labels)), values.ticks()
		c.Series = p.bars(y, true)
	case Columns:
		c.Left, c.Bottom = upwards(values.ticks()), categoryTicks(p.labels, fitting(p.labels))
		c.Series = p.bars(y, false)
	case Lines, Steps:
		positions, ticks := t.lineAxis(x)
		c.Left, c.Bottom = upwards(values.ticks()), ticks
		for _, column := range y {
			c.Series = append(c.Series, p.line(column, positions, kind == Steps))
		}
	default:
		return nil, fault.New(fault.InvalidArgument, "Choose bars, columns or lines.", "%q is not a kind of chart", kind)
	}
	for _, tick := range c.Left {
		c.AxisWidth = max(c.AxisWidth, utf8.RuneCountInString(tick.Text)*charWidth+axisGap)
	}
	return c, nil
}

// plot is what all series of a chart share.
type plot struct {
	Table
	labels []string // by row
	values scale
}

func (p plot) title(row, column int) string {
	return fmt.Sprintf("%s · %s: %s", p.labels[row], p.Columns[column], sqlvalue.CellText(p.Rows[row][column]))
}

// bars gives each row a band of equal size, in which the bars of the columns stand side by side.
func (p plot) bars(columns []int, horizontal bool) []Series {
	group := 70 / Percent(len(p.Rows))
	if !horizontal {
		group = min(group, 12) // a few columns would otherwise fill the plot
	}
	thickness, zero := group/Percent(len(columns)), p.values.at(0)
	list := make([]Series, len(columns))
	for n, column := range columns {
		list[n].Name = p.Columns[column]
		for i, row := range p.Rows {
			value, ok := number(row[column])
			if !ok {
				continue
			}
			side := bandCenter(i, len(p.Rows)) - group/2 + Percent(n)*thickness
			low, high := min(zero, p.values.at(value)), max(zero, p.values.at(value))
			bar := Mark{X: side, Y: 100 - high, Width: thickness, Height: high - low}
			if horizontal {
				bar = Mark{X: low, Y: side, Width: high - low, Height: thickness}
			}
			bar.Title = p.title(i, column)
			list[n].Bars = append(list[n].Bars, bar)
		}
	}
	return list
}

// line joins the values of a column from left to right. positions has the place of each row.
func (p plot) line(column int, positions []Percent, steps bool) Series {
	order := make([]int, len(positions))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(positions[a], positions[b]) })

	s := Series{Name: p.Columns[column]}
	var path strings.Builder
	joined := false
	for _, i := range order {
		if joined && steps {
			fmt.Fprintf(&path, "H%.2f", positions[i])
		}
		value, ok := number(p.Rows[i][column])
		if ok {
			point := Mark{X: positions[i], Y: 100 - p.values.at(value), Title: p.title(i, column)}
			command := 'M'
			if joined {
				command = 'L'
			}
			fmt.Fprintf(&path, "%c%.2f %.2f", command, point.X, point.Y)
			s.Points = append(s.Points, point)
		}
		joined = ok
	}
	s.Path = path.String()
	return s
}
