package plainrules

import (
	"cmp"
	"math"
	"math/big"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/timeformat"
)

// A Cell has the values of a cell that both sides have changed.
type Cell struct {
	Base, Ours, Theirs any
	IsNew              bool // both sides have inserted the row, so there is no Base
}

// Decide returns the value that a kind of rule gives a cell. ok is false if it leaves the cell to a person. That includes each cell that
// one side has set to NULL, or to a value which cannot be compared with the other one.
func (k Kind) Decide(c Cell) (value any, ok bool) {
	switch k {
	case Same:
		order, isComparable := compare(c.Ours, c.Theirs)
		return c.Ours, isComparable && order == 0
	case Max, Min:
		order, isComparable := compare(c.Ours, c.Theirs)
		takesTheirs := k == Max && order < 0 || k == Min && order > 0
		if takesTheirs {
			return c.Theirs, isComparable
		}
		return c.Ours, isComparable
	case Delta, DeltaFromZero:
		if c.IsNew && k == DeltaFromZero {
			c.Base = int64(0)
		}
		return sum(c.Base, c.Ours, c.Theirs)
	}
	return nil, false
}

// compare orders two numbers or two times. Times are ordered as instants, because two sites may write them in different zones. Other texts
// have no order, because 9/30 would come after 10/1.
func compare(a, b any) (order int, ok bool) {
	x, y := exact(a), exact(b)
	if x != nil && y != nil {
		return x.Cmp(y), true
	}

	first, isText := a.(string)
	second, isAlsoText := b.(string)
	if !isText || !isAlsoText {
		return 0, false
	}
	firstTime, isTime := parseTime(first)
	secondTime, isAlsoTime := parseTime(second)
	if !isTime || !isAlsoTime {
		return 0, first == second
	}
	return cmp.Or(firstTime.Compare(secondTime), cmp.Compare(first, second)), true
}

// otherLayouts has the forms of a time that applications write besides those of SQLite and of Go.
var otherLayouts = []string{
	"2006-01-02 15:04:05 -0700", "2006-01-02 15:04:05 -07:00", "2006-01-02 15:04:05-0700", "2006-01-02T15:04:05-0700", "2006-01-02 15:04:05-07",
	"2006-01-02 15:04:05 UTC", "2006/01/02 15:04:05", "Mon, 02 Jan 2006 15:04:05 GMT", time.RFC1123Z,
}

func parseTime(text string) (_ time.Time, isTime bool) {
	if t, isTime := timeformat.Parse(text); isTime {
		return t, true
	}
	for _, layout := range otherLayouts {
		if t, err := time.Parse(layout, text); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}

// exact returns a number without rounding, or nil if the cell is none.
func exact(cell any) *big.Rat {
	switch n := cell.(type) {
	case int64:
		return new(big.Rat).SetInt64(n)
	case float64:
		return new(big.Rat).SetFloat64(n)
	}
	return nil
}

// sum returns a base with the changes of both sides. It is an integer if the three values are.
func sum(base, ours, theirs any) (value any, ok bool) {
	was, here, there := exact(base), exact(ours), exact(theirs)
	if was == nil || here == nil || there == nil {
		return nil, false
	}
	hasNegative := was.Sign() < 0 || here.Sign() < 0 || there.Sign() < 0
	total := here.Add(here, there.Sub(there, was))
	if total.Sign() < 0 && !hasNegative { // both sides have probably counted one deletion, or have reset the counter
		return nil, false
	}

	if isInteger(base) && isInteger(ours) && isInteger(theirs) {
		return total.Num().Int64(), total.Num().IsInt64()
	}
	rounded, _ := total.Float64()
	return rounded, !math.IsInf(rounded, 0)
}

func isInteger(cell any) bool {
	_, is := cell.(int64)
	return is
}
