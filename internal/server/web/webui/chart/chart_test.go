package chart

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/decimal"
)

func draw(kind Kind, rows ...[]any) (*Chart, error) {
	return Draw(kind, Table{Columns: []string{"x", "y"}, Rows: rows}, 0, []int{1})
}

func TestRowsBecomePoints(t *testing.T) {
	for _, c := range []struct {
		name string
		kind Kind
		rows [][]any
		want string
	}{
		{"bars keep their order and exact values", Bars, [][]any{{int64(7), decimal.New(300, 2)}, {int64(2), int64(-9007199254740993)}},
			`"category","ticks":["7","2"],"series":[{"name":"y","points":[{"x":0,"y":3,"title":"7 · y: 3.00"},{"x":1,"y":-9007199254740992,"title":"2 · y: -9007199254740993"}]`},
		{"lines follow the calendar and break at NULL", Lines, [][]any{{"1970-01-02", nil}, {"1970-01", int64(1)}},
			`"time","series":[{"name":"y","points":[{"x":0,"y":1,"title":"1970-01 · y: 1"},{"x":86400000,"y":null,`},
		{"times keep their clock", Steps, [][]any{{"1970-01-01 00:00:01+09", 1.0}, {"1970-01-01 00:00:05+09", 1.0}}, `[{"x":1000,`},
		{"numbers are in proportion", Lines, [][]any{{int64(2026), 1.0}, {int64(2020), 2.0}}, `"linear","series":[{"name":"y","points":[{"x":2020,"y":2,`},
		{"mixed labels are categories", Lines, [][]any{{"2026-01", 1.0}, {nil, 2.0}}, `"category","ticks":["2026-01","NULL"]`},
	} {
		chart, err := draw(c.kind, c.rows...)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := chart.JSON(); err != nil || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, %v; want %s", c.name, got, err, c.want)
		}
	}
}

func TestWhatCannotBeDrawnIsRefused(t *testing.T) {
	for want, rows := range map[string][][]any{
		"no numbers":        nil,
		`the value "many"`:  {{"tea", 1.0}, {"cups", "many"}},
		"cannot show":       {{"tea", math.MaxFloat64}},
		"at most 1000 rows": slices.Repeat([][]any{{"tea", 1.0}}, MaxRows+1),
	} {
		if _, err := draw(Bars, rows...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
