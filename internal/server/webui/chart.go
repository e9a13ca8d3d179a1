package webui

import (
	"fmt"
	"slices"
	"strings"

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
	Least, Most   int64
	First, Last   int64
	Path          string // of SVG
	Width, Height int
}

// charts draws a chart for each numeric column that changed in a row's history. life has the newest change first.
func charts(life []jsonview.RowChange) (list []chart) {
	values := map[string][]int64{}
	var names []string
	for _, change := range slices.Backward(life) {
		for i, name := range change.Row.Columns {
			if i < len(change.Row.Key) || i >= len(change.Row.New) {
				continue
			}
			n, ok := change.Row.New[i].(int64)
			if !ok {
				continue
			}
			if values[name] == nil {
				names = append(names, name)
			}
			values[name] = append(values[name], n)
		}
	}
	for _, name := range names {
		v := values[name]
		least, most := slices.Min(v), slices.Max(v)
		if _, isTime := jsonview.TimeIn(name, most); least == most || isTime {
			continue
		}
		least, most = min(least, 0), max(most, 0) // include zero, so that heights are proportional to values
		c := chart{Column: name, Least: least, Most: most, First: v[0], Last: v[len(v)-1], Width: chartWidth, Height: chartHeight}
		var path strings.Builder
		to := 'M'
		for i, n := range v {
			x := chartWidth * i / len(v)
			y := 4 + int(float64(chartHeight-8)*(1-(float64(n)-float64(least))/(float64(most)-float64(least))))
			fmt.Fprintf(&path, "%c%d %dH%d", to, x, y, chartWidth*(i+1)/len(v))
			to = 'L'
		}
		c.Path = path.String()
		list = append(list, c)
	}
	return list
}
