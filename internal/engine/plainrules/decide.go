package plainrules

import (
	"cmp"
	"math"
	"math/big"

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

// compare orders two numbers or two texts. Times are ordered as instants, because two sites may write them in different zones.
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
	firstTime, isTime := timeformat.Parse(first)
	secondTime, isAlsoTime := timeformat.Parse(second)
	if isTime && isAlsoTime {
		order = firstTime.Compare(secondTime)
	}
	return cmp.Or(order, cmp.Compare(first, second)), true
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
