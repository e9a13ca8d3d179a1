package chart

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/decimal"
)

func draw(kind Kind, rows ...[]any) (*Chart, error) {
	return Draw(kind, Table{Columns: []string{"x", "y"}, Rows: rows}, 0, []int{1})
}

func TestBarsGrowFromZeroAndKeepExactValues(t *testing.T) {
	for kind, want := range map[Kind]string{
		Bars:    "[{25.00% 7.50% 75.00% 35.00% tea · y: 3.00} {0.00% 57.50% 25.00% 35.00% cups · y: -1}]",
		Columns: "[{19.00% 0.00% 12.00% 75.00% tea · y: 3.00} {69.00% 75.00% 12.00% 25.00% cups · y: -1}]",
	} {
		c, err := draw(kind, []any{"tea", decimal.New(300, 2)}, []any{"cups", int64(-1)})
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(c.Series[0].Bars); got != want {
			t.Errorf("%s: %s, want %s", kind, got, want)
		}
	}
}

func TestLinesFollowTheCalendarAndBreakAtNull(t *testing.T) {
	for kind, want := range map[Kind]string{
		Lines: "M0.00 75.00L10.00 50.00M100.00 0.00",
		Steps: "M0.00 75.00H10.00L10.00 50.00H50.00M100.00 0.00",
	} {
		c, err := draw(kind, []any{"2026-01-11", 4.0}, []any{"2026-01-01", 1.0}, []any{"2026-01-02", 2.0}, []any{"2026-01-06", nil})
		if err != nil {
			t.Fatal(err)
		}
		if got := c.Series[0].Path; got != want {
			t.Errorf("%s: %s, want %s", kind, got, want)
		}
	}
}

func TestTicksAreRound(t *testing.T) {
	for want, ends := range map[string][2]any{
		"0,0.1,0.2,0.3,0.4":          {0.0, 0.35},
		"2024,2025,2026":             {int64(2024), int64(2026)},
		"-0.5M,0,0.5M,1M,1.5M":       {-1.0, 1.4e6},
		"1994,1995,1996,1997":        {"1993-07", "1997-02"},
		"Dec 2025,Jan 2026,Feb 2026": {"2025-11-05", "2026-02-20"},
		"23:45,00:00,00:15":          {"2026-01-01 23:31:00", "2026-01-02 00:20:00"},
		"tea,NULL":                   {"tea", nil},
	} {
		c, err := draw(Lines, []any{ends[0], 1.0}, []any{ends[1], 2.0})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, tick := range c.Bottom {
			got = append(got, tick.Text)
		}
		if strings.Join(got, ",") != want {
			t.Errorf("%v: %q, want %s", ends, got, want)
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

func FuzzPointsStayInThePlot(f *testing.F) {
	f.Add(0.0, 0.0)
	f.Add(-1e300, 1e300)
	f.Add(0.0, 5e-324)
	f.Add(1e18, 1e18+128)
	f.Fuzz(func(t *testing.T, a, b float64) {
		c, err := draw(Lines, []any{a, a}, []any{b, b})
		if drawable := max(math.Abs(a), math.Abs(b)) <= maxMagnitude; drawable != (err == nil) {
			t.Fatalf("drawable: %t, error: %v", drawable, err)
		} else if !drawable {
			return
		}
		for _, p := range c.Series[0].Points {
			if inside := min(p.X, p.Y) > -0.1 && max(p.X, p.Y) < 100.1; !inside {
				t.Errorf("point %v", p)
			}
		}
	})
}
