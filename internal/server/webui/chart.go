package webui

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
)

// Size of a chart in pixels.
const (
	chartWidth  = 560
	chartHeight = 90
)

// chart draws a column of a row over its changes, the oldest on the left.
type chart struct {
	Column        string
	Least, Most   string
	First, Last   any    // cells
	Path          string // of SVG
	Width, Height int
}

// Charts draws a chart for each numeric column that changed in a row's history.
func (v *visit) Charts(life Life) (list []chart, err error) {
	cells := map[string][]any{}
	var names []string
	for _, change := range slices.Backward(life.Changes) {
		for i, name := range change.Row.Columns {
			if i < len(change.Row.Key) || i >= len(change.Row.New) || !jsonview.IsNumber(change.Row.New[i]) {
				continue
			}
			cell, err := v.Amount(life.Table, name, change.Row.New[i])
			if err != nil {
				return nil, err
			}
			if cells[name] == nil {
				names = append(names, name)
			} else if reflect.TypeOf(cell) != reflect.TypeOf(cells[name][0]) { // a change of the type may have changed the unit, too
				cells[name] = nil
			}
			cells[name] = append(cells[name], cell)
		}
	}
	for _, name := range names {
		if c, ok := chartOf(name, cells[name]); ok {
			list = append(list, c)
		}
	}
	return list, nil
}

// chartOf draws numbers. ok is false if they are all equal, or are times.
func chartOf(column string, cells []any) (c chart, ok bool) {
	values := slicesx.Map(cells, func(cell any) float64 {
		if d, ok := sqlvalue.Exact(cell); ok {
			return d.Float64()
		}
		return cell.(float64)
	})
	least, most := slices.Min(values), slices.Max(values)
	if _, isTime := jsonview.TimeIn(column, cells[slices.Index(values, most)]); least == most || isTime {
		return c, false
	}
	text := func(value float64) string {
		if value == 0 {
			return "0"
		}
		return sqlvalue.CellText(cells[slices.Index(values, value)])
	}
	least, most = min(least, 0), max(most, 0) // include zero, so that heights are proportional to values
	var path strings.Builder
	to := 'M'
	for i, n := range values {
		y := 4 + int(float64(chartHeight-8)*(1-(n/2-least/2)/(most/2-least/2))) // the difference of two halves is finite
		fmt.Fprintf(&path, "%c%d %dH%d", to, chartWidth*i/len(values), y, chartWidth*(i+1)/len(values))
		to = 'L'
	}
	return chart{column, text(least), text(most), cells[0], cells[len(cells)-1], path.String(), chartWidth, chartHeight}, true
}
