// Package chart turns the rows of a query into the series of a chart.
//
// In a browser, static/js/chart.js draws a [Chart] with Chart.js. Without scripts, the page lists its points as meters. Positions are
// approximate, but the title of each point has the exact value.
package chart

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"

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

// Scale says what the X of a point means. The names are those of Chart.js.
type Scale string

const (
	categoryScale Scale = "category" // an index into Chart.Ticks
	linearScale   Scale = "linear"   // a number
	timeScale     Scale = "time"     // milliseconds since 1970, shifted so that UTC shows the data's own clock
)

// Chart has all that a drawing needs.
type Chart struct {
	Kind    Kind     `json:"kind"`
	Label   string   `json:"label"` // name of the column that labels the values
	Scale   Scale    `json:"scale"`
	Ticks   []string `json:"ticks,omitempty"`
	Series  []Series `json:"series"`
	Largest float64  `json:"-"` // magnitude of a value
}

// Series has the values of one column, sorted by X.
type Series struct {
	Name   string  `json:"name"`
	Points []Point `json:"points"`
}

// Point is one cell.
type Point struct {
	X     float64  `json:"x"`
	Y     *float64 `json:"y"` // nil for NULL, which leaves a gap
	Title string   `json:"title"`
}

// Magnitude returns the length of the point's bar.
func (p Point) Magnitude() float64 {
	if p.Y == nil {
		return 0
	}
	return math.Abs(*p.Y)
}

// Negative reports whether the value is below zero.
func (p Point) Negative() bool { return p.Y != nil && *p.Y < 0 }

// Draw returns the chart of the columns y of a table against its column x.
func Draw(kind Kind, t Table, x int, y []int) (*Chart, error) {
	if err := t.checkValues(y); err != nil {
		return nil, err
	}
	c := &Chart{Kind: kind, Label: t.Columns[x], Scale: categoryScale}
	var positions []float64
	switch kind {
	case Bars, Columns:
	case Lines, Steps:
		c.Scale, positions = t.positions(x)
	default:
		return nil, fault.New(fault.InvalidArgument, "Choose bars, columns or lines.", "%q is not a kind of chart", kind)
	}
	labels := t.labels(x)
	if c.Scale == categoryScale {
		for i, label := range labels {
			c.Ticks = append(c.Ticks, shorten(label, maxTickText))
			positions = append(positions, float64(i))
		}
	}
	for _, column := range y {
		s := Series{Name: t.Columns[column]}
		for i, row := range t.Rows {
			p := Point{X: positions[i], Title: fmt.Sprintf("%s · %s: %s", labels[i], shorten(s.Name, maxLabel), sqlvalue.CellText(row[column]))}
			if value, ok := number(row[column]); ok {
				p.Y = &value
			}
			s.Points = append(s.Points, p)
			c.Largest = max(c.Largest, p.Magnitude())
		}
		slices.SortStableFunc(s.Points, func(a, b Point) int { return cmp.Compare(a.X, b.X) })
		c.Series = append(c.Series, s)
	}
	return c, nil
}

// JSON returns the chart for the script.
func (c *Chart) JSON() (string, error) {
	data, err := json.Marshal(c)
	return string(data), err
}
