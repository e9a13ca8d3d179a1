// Package total does the arithmetic of TOTAL invariants: it adds up changed rows without overflow, and compares totals. The executor
// reads and stores the totals, and charges gas.
package total

import (
	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/txfail"
)

// Sums adds up the changes of a TOTAL invariant, by BY key.
type Sums struct {
	Invariant *ir.Invariant
	Layout    *statetable.Layout
	by        []int // indexes of the BY columns
	column    int   // index of the summed column, or -1
	Deltas    map[string]*Delta
}

// Delta is the change of a count and a sum. 128 bits prevent overflow on the way.
type Delta struct {
	Count int64
	sum   int128          // of an INTEGER column
	exact decimal.Decimal // of a DECIMAL column
}

// IsZero tells whether the total stays as it is.
func (d *Delta) IsZero() bool { return d.Count == 0 && d.sum == (int128{}) && d.exact.Sign() == 0 }

// NewSums returns empty sums for an invariant on the table l.
func NewSums(v *ir.Invariant, l *statetable.Layout) *Sums {
	s := &Sums{Invariant: v, Layout: l, column: -1, by: slicesx.Map(v.By, func(name string) int { return ir.ColumnIndex(l.Table, name) }), Deltas: map[string]*Delta{}}
	if !v.Count {
		s.column = ir.ColumnIndex(l.Table, v.Column)
	}
	return s
}

// Change adds a row (sign 1) or removes it (sign -1). A nil value is a missing row.
func (s *Sums) Change(key, value []byte, sign int64) error {
	if value == nil {
		return nil
	}
	cells, err := s.Layout.Cells(key, value)
	if err != nil {
		return err
	}
	return s.Add(cells, sign)
}

// Add is Change for a decoded row.
func (s *Sums) Add(cells []any, sign int64) error {
	by := []byte{}
	for _, c := range s.by {
		if cells[c] == nil {
			return txfail.New(fault.NotNullViolation, s.Layout.Name+"."+s.Layout.Columns[c].Name)
		}
		var err error
		if by, err = wire.AppendKey(by, cells[c]); err != nil {
			return txfail.New(fault.TransactionLimit, s.Layout.Name)
		}
	}
	t := s.Deltas[string(by)]
	if t == nil {
		t = &Delta{}
		s.Deltas[string(by)] = t
	}
	t.Count += sign
	if s.column >= 0 {
		switch n := cells[s.column].(type) {
		case int64:
			if sign > 0 {
				t.sum = t.sum.add(wide(n))
			} else {
				t.sum = t.sum.add(wide(n).negate())
			}
		case decimal.Decimal:
			if sign > 0 {
				t.exact = t.exact.Add(n)
			} else {
				t.exact = t.exact.Sub(n)
			}
		}
	}
	return nil
}

// asDecimal returns a number as a decimal. NULL counts as 0.
func asDecimal(v any) decimal.Decimal {
	if n, whole := v.(int64); whole {
		return decimal.FromInt(n)
	}
	d, _ := v.(decimal.Decimal)
	return d
}

// Plus adds the difference d to a stored sum. ok is false if the sum of an INTEGER column overflows.
func (s *Sums) Plus(sum any, d *Delta) (next any, ok bool) {
	if s.column >= 0 && s.Layout.Types != nil && s.Layout.Types[s.column].Kind == sqlvalue.Decimal {
		return asDecimal(sum).Add(d.exact), true
	}
	n, _ := sum.(int64)
	return wide(n).add(d.sum).int64()
}

// Holds tells whether the total have passes the CHECK c, whose right side is want.
func Holds(c *ir.Compare, have, want any) bool {
	a, wholeA := have.(int64)
	b, wholeB := want.(int64)
	if !wholeA || !wholeB {
		a, b = int64(asDecimal(have).Cmp(asDecimal(want))), 0
	}
	switch c.Op {
	case "=":
		return a == b
	case "<>":
		return a != b
	case "<":
		return a < b
	case "<=":
		return a <= b
	case ">":
		return a > b
	case ">=":
		return a >= b
	}
	return false
}
