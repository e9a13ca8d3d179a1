package webui

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/chart"
	"github.com/aergo-git/aergo-git/objectstore"
)

// queryChart is the chart of a query, as the URL parameters chart, x and y describe it.
type queryChart struct {
	chart.Table
	X       int   // the column of labels
	Y       []int // the columns of values
	Blocks  int   // the length of the history, if the chart shows one
	Chart   *chart.Chart
	Problem *jsonview.Error // why there is no Chart
}

// historyColumns come before the query's own columns in the table of its history.
var historyColumns = []string{"block time", "block number"}

// QueryChart draws the query that gave a result. If the result does not suit the chart, the page says why and still shows it.
func (v *visit) QueryChart(result Table) *queryChart {
	c := &queryChart{}
	if err := c.draw(v, result); err != nil {
		c.Problem = v.inlineProblem(err)
	}
	return c
}

func (c *queryChart) draw(v *visit, result Table) (err error) {
	kind := chart.Kind(v.Asked("chart"))
	switch {
	case kind == "history":
		c.Table, c.Blocks, err = v.queryHistory(result)
		kind = chart.Steps
		if c.Sampled() { // it is not known when a value changed
			kind = chart.Lines
		}
	case result.More || v.Number() > 1:
		c.Table, err = v.firstRows(result.Block, chart.MaxRows+1)
	default:
		c.Table = chart.Table{Columns: result.Columns, Rows: result.Rows}
	}
	if err != nil {
		return err
	}
	if err := c.choose(v.Asked("x"), v.r.URL.Query()["y"]); err != nil {
		return err
	}
	c.Chart, err = chart.Draw(kind, c.Table, c.X, c.Y)
	return err
}

// choose sets X and Y from names. By default, the first column labels all other columns of numbers.
func (c *queryChart) choose(x string, y []string) error {
	for _, name := range append([]string{x}, y...) {
		if name != "" && !slices.Contains(c.Columns, name) {
			return fault.New(fault.NoSuchEntry, "Choose one of its columns.", "the result has no column %s", name)
		}
	}
	c.X = max(slices.Index(c.Columns, x), 0)
	for i, name := range c.Columns {
		if slices.Contains(y, name) {
			c.Y = append(c.Y, i)
		}
	}
	if len(c.Y) == 0 {
		if c.Y = c.Choices(); len(c.Y) > 1 {
			c.Y = slices.DeleteFunc(c.Y, func(i int) bool { return i == c.X })
		}
	}
	return nil
}

// Choices returns the columns that the page offers as values.
func (c *queryChart) Choices() []int {
	return slices.DeleteFunc(c.Numeric(), func(i int) bool { return c.Blocks > 0 && i < len(historyColumns) })
}

// Shows tells whether a column is among the values.
func (c *queryChart) Shows(column int) bool { return slices.Contains(c.Y, column) }

// Sampled tells whether a history leaves blocks out.
func (c *queryChart) Sampled() bool { return len(c.Rows) < c.Blocks }

// queryHistory repeats a query at evenly spaced blocks, from the genesis to the block of its result, along the first parents.
// It returns a row for each of them, and the number of blocks in that history.
func (v *visit) queryHistory(result Table) (chart.Table, int, error) {
	id, err := objectstore.ParseHash(result.Block)
	if err != nil {
		return chart.Table{}, 0, err
	}
	head, err := v.History().Read(id)
	if err != nil {
		return chart.Table{}, 0, err
	}
	t := chart.Table{Columns: slices.Concat(historyColumns, result.Columns)}
	blocks := int(head.Number) + 1
	samples := min(blocks, historySamples)
	for i := range samples {
		back := i * (blocks - 1) / max(samples-1, 1)
		row, err := v.historyRow(fmt.Sprint(result.Block, "#", blocks-1-back), result.Columns)
		if err != nil {
			return chart.Table{}, 0, err
		}
		t.Rows = append(t.Rows, row)
	}
	slices.Reverse(t.Rows)
	return t, blocks, nil
}

// historyRow returns the time and number of a block, and the query's values there. They are NULL if they did not exist then.
func (v *visit) historyRow(rev string, columns []string) ([]any, error) {
	id, err := v.Resolve(rev)
	if err != nil {
		return nil, err
	}
	block, err := v.History().Read(id)
	if err != nil {
		return nil, err
	}
	row := []any{time.UnixMilli(block.Time), int64(block.Number)}
	then, err := v.firstRows(id.String(), 2)
	switch {
	case err != nil && !isUnknownName(err):
		return nil, err
	case len(then.Rows) == 0:
		return append(row, make([]any, len(columns))...), nil
	case len(then.Rows) > 1:
		return nil, fault.New(fault.InvalidArgument, "Select a total, such as count(*), or one row by its key.", "a history follows one row, but the query gives several at block %d", block.Number)
	case !slices.Equal(then.Columns, columns):
		return nil, fault.New(fault.InvalidArgument, "Name the columns in place of *.", "the query gives other columns at block %d", block.Number)
	}
	return append(row, then.Rows[0]...), nil
}

// isUnknownName tells whether a query failed for lack of a contract, table or column. SQLite has no code for a missing column.
func isUnknownName(err error) bool {
	return fault.Is(err, fault.NoSuchEntry) || fault.Is(err, fault.NotDeployed) ||
		fault.Is(err, fault.InvalidQuery) && strings.Contains(err.Error(), "no such column")
}

// firstRows returns at most limit rows of the page's query at a revision.
func (v *visit) firstRows(rev string, limit int) (chart.Table, error) {
	sql := v.Asked("q")
	defer activity.Query(v, sql)()
	rows, err := v.repo.Query(v, rev, sql)
	if err != nil {
		return chart.Table{}, err
	}
	defer rows.Close()
	t := chart.Table{Columns: rows.Columns()}
	for len(t.Rows) < limit && rows.Next() {
		cells := jsonview.Values(rows)
		if err := v.chargeBytes(cells); err != nil {
			return chart.Table{}, err
		}
		t.Rows = append(t.Rows, slicesx.Map(cells, jsonview.Cell))
	}
	return t, rows.Err()
}
