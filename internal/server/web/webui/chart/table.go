package chart

import (
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

// Table is the data of a chart. A cell is a value of a query, or a time.Time.
type Table struct {
	Columns []string
	Rows    [][]any
}

// Numeric returns the indexes of the columns that have numbers, and nothing else but NULL.
func (t Table) Numeric() (columns []int) {
	for i := range t.Columns {
		isNumber := func(row []any) bool { return jsonview.IsNumber(row[i]) }
		isOther := func(row []any) bool { return row[i] != nil && !isNumber(row) }
		if slices.ContainsFunc(t.Rows, isNumber) && !slices.ContainsFunc(t.Rows, isOther) {
			columns = append(columns, i)
		}
	}
	return columns
}

// checkValues fails if some columns cannot be drawn.
func (t Table) checkValues(columns []int) error {
	switch {
	case len(t.Rows) > MaxRows:
		return fault.New(fault.InvalidArgument, "Summarize the rows with GROUP BY, or add a LIMIT.", "a chart shows at most %d rows, and this result has more", MaxRows)
	case len(t.Rows) == 0 || len(columns) == 0:
		return fault.New(fault.InvalidArgument, "Select a column of numbers, such as count(*).", "this result has no numbers to draw")
	case len(columns) > maxSeries:
		return fault.New(fault.InvalidArgument, "Choose fewer values.", "a chart shows at most %d columns, not %d", maxSeries, len(columns))
	}
	for _, row := range t.Rows {
		for _, i := range columns {
			if _, ok := number(row[i]); !ok && row[i] != nil {
				return fault.New(fault.InvalidArgument, "Choose another column, or leave that row out.", "column %s has the value %.40q, which a chart cannot show", t.Columns[i], sqlvalue.CellText(row[i]))
			}
		}
	}
	return nil
}

// labels returns the cells of a column as text.
func (t Table) labels(column int) []string {
	list := make([]string, len(t.Rows))
	for i, row := range t.Rows {
		if at, ok := instant(t.Columns[column], row[column]); ok {
			list[i] = at.Format(time.DateTime)
		} else {
			list[i] = shorten(sqlvalue.CellText(row[column]), maxLabel)
		}
	}
	return list
}

// positions places the rows by a column that has only times or only numbers. Any other column has categories, and no positions.
func (t Table) positions(column int) (Scale, []float64) {
	var times []time.Time
	var numbers []float64
	for _, row := range t.Rows {
		if at, ok := instant(t.Columns[column], row[column]); ok {
			times = append(times, at)
		} else if at, ok := parseTime(sqlvalue.CellText(row[column])); ok {
			times = append(times, at)
		} else if n, ok := number(row[column]); ok {
			numbers = append(numbers, n)
		}
	}
	switch {
	case len(times) == len(t.Rows) && slices.MaxFunc(times, time.Time.Compare).Sub(slices.MinFunc(times, time.Time.Compare)) >= time.Second:
		_, offset := times[len(times)-1].Zone() // one offset for all, so that a change of the clocks keeps their order
		for _, at := range times {
			numbers = append(numbers, float64(at.UnixMilli()+int64(offset)*1000))
		}
		return timeScale, numbers
	case len(numbers) == len(t.Rows) && slices.Min(numbers) < slices.Max(numbers):
		return linearScale, numbers
	}
	return categoryScale, nil
}

// number returns the value of a cell, if it is a number that an axis can hold.
func number(cell any) (float64, bool) {
	if !jsonview.IsNumber(cell) {
		return 0, false
	}
	n, err := strconv.ParseFloat(sqlvalue.CellText(cell), 64)
	return n, err == nil && math.Abs(n) <= maxMagnitude
}

// instant returns the time in a cell that is a time.Time, or that counts milliseconds.
func instant(column string, cell any) (time.Time, bool) {
	if at, ok := cell.(time.Time); ok {
		return at, true
	}
	return jsonview.TimeIn(column, cell)
}

// parseTime reads a month, a date or a timestamp in the forms that SQL writes.
func parseTime(text string) (time.Time, bool) {
	for _, layout := range []string{"2006-01", time.DateOnly, "2006-01-02 15:04", time.DateTime, time.DateTime + "Z07", "2006-01-02T15:04:05", time.RFC3339} {
		if at, err := time.Parse(layout, text); err == nil {
			return at, true
		}
	}
	return time.Time{}, false
}

// shorten ends a text with an ellipsis if it has more than limit characters.
func shorten(text string, limit int) string {
	for i := range text {
		if limit == 0 {
			return text[:i] + "…"
		}
		limit--
	}
	return text
}
