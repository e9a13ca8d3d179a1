package sqlvalue

import (
	"bytes"
	"cmp"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
)

// Compare orders two cells of the kind k as ORDER BY does. NULL comes first. Cells of different Go types are ordered by their types.
func (k Kind) Compare(a, b any) int {
	if x, y := typeRank(a), typeRank(b); x != y {
		return cmp.Compare(x, y)
	}
	switch a := a.(type) {
	case bool:
		return cmp.Compare(rankOfBool(a), rankOfBool(b.(bool)))
	case int64:
		return cmp.Compare(a, b.(int64))
	case float64:
		return cmp.Compare(a, b.(float64))
	case decimal.Decimal:
		return a.Cmp(b.(decimal.Decimal))
	case []byte:
		return bytes.Compare(a, b.([]byte))
	case string:
		switch k {
		case Interval:
			return collate(parseInterval, interval.compare)(a, b.(string))
		case JSONB:
			return collate(parseJSON, document.compare)(a, b.(string))
		}
		return strings.Compare(a, b.(string))
	}
	return 0
}

func typeRank(v any) int {
	switch v.(type) {
	case nil:
		return 0
	case bool:
		return 1
	case int64:
		return 2
	case float64:
		return 3
	case decimal.Decimal:
		return 4
	case string:
		return 5
	}
	return 6
}

func rankOfBool(b bool) int {
	if b {
		return 1
	}
	return 0
}

// Shift returns v + (to - from) for cells of an INTEGER, DECIMAL or INTERVAL column, without rounding. nil for from stands for
// zero. ok is false for other values. The cell is nil if the column cannot hold the result.
func (t Type) Shift(v, from, to any) (cell any, ok bool) {
	if t.Kind == Interval {
		var parts [3]interval
		for i, x := range []any{v, cmp.Or(from, any("00:00:00")), to} {
			text, _ := x.(string)
			var err error
			if parts[i], err = parseInterval(text); err != nil {
				return nil, false
			}
		}
		if text, err := parts[0].add(parts[2].add(parts[1].negate())).format(); err == nil {
			cell, _ = t.Cell(text)
		}
		return cell, true
	}
	value, ok1 := Exact(v)
	start, ok2 := Exact(from)
	end, ok3 := Exact(to)
	if !ok1 || !ok2 && from != nil || !ok3 {
		return nil, false
	}
	sum := value.Add(end).Sub(start)
	if t.Kind == Decimal {
		cell, _ = t.Cell(sum)
	} else if n, exact := sum.Int64(); exact {
		cell = n
	}
	return cell, true
}

// SameDifference reports whether four cells are INTEGER or DECIMAL values, and whether then b - a equals d - c.
func SameDifference(a, b, c, d any) (same, numbers bool) {
	var n [4]decimal.Decimal
	for i, v := range []any{a, b, c, d} {
		if n[i], numbers = Exact(v); !numbers {
			return false, false
		}
	}
	return n[1].Sub(n[0]).Cmp(n[3].Sub(n[2])) == 0, true
}
