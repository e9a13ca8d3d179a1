package webui

import (
	"reflect"
	"slices"

	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/chart"
)

// rowChart draws a column of a row over its changes, the oldest on the left.
type rowChart struct {
	Column      string
	First, Last any // cells
	Chart       *chart.Chart
	Problem     *jsonview.Error // why there is no Chart
}

// Charts draws a chart for each numeric column that changed in a row's history, unless it holds times.
func (v *visit) Charts(life Life) (list []rowChart, err error) {
	points := map[string][][]any{} // by column: a block number and a cell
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
			if points[name] == nil {
				names = append(names, name)
			} else if reflect.TypeOf(cell) != reflect.TypeOf(points[name][0][1]) { // a change of the type may have changed the unit, too
				points[name] = nil
			}
			points[name] = append(points[name], []any{int64(change.Number), cell})
		}
	}
	for _, name := range names {
		rows := points[name]
		c := rowChart{Column: name, First: rows[0][1], Last: rows[len(rows)-1][1]}
		differs := func(row []any) bool { return !reflect.DeepEqual(row[1], c.First) }
		isTime := func(row []any) bool { _, ok := jsonview.TimeIn(name, row[1]); return ok }
		if !slices.ContainsFunc(rows, differs) || slices.ContainsFunc(rows, isTime) {
			continue
		}
		if c.Chart, err = chart.Draw(chart.Steps, chart.Table{Columns: []string{"block", name}, Rows: rows}, 0, []int{1}); err != nil {
			c.Problem = v.inlineProblem(err)
		}
		list = append(list, c)
	}
	return list, nil
}
