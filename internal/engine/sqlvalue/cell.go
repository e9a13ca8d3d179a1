package sqlvalue

import (
	"math"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/decimal"
)

// Cell returns the cell for v, a SQL value or a cell. ok is false unless v is exactly what a column of the type t stores.
func (t Type) Cell(v any) (cell any, ok bool) {
	if v == nil || t.Kind == Any || t.keepsValue(v, Any) {
		return v, true
	}
	cell = Canonical(t.Kind.Result(v))
	switch c := cell.(type) {
	case int64:
		ok = t.Kind == Integer
	case []byte:
		ok = t.Kind == Blob
	case bool:
		ok = t.Kind == Boolean
	case float64:
		n, wasInteger := v.(int64) // SQLite holds a whole REAL as an integer where that is exact
		ok = t.Kind == Real && finite(c) && (!wasInteger || c < 1<<63 && int64(c) == n)
	case decimal.Decimal:
		ok = t.Kind == Decimal && t.holds(c)
		if _, wasInteger := v.(int64); wasInteger {
			ok = false
		}
	case string:
		if t.Kind == Text {
			ok = !t.Limited || len(c) <= t.Size || utf8.RuneCountInString(c) <= t.Size
		} else if t.Kind >= Date {
			stored, err := Assign(v, Text, t)
			ok = err == nil && stored == v
		}
	}
	if !ok {
		return nil, false
	}
	return cell, true
}

// Result returns the cell for a SQL value that a query returns as the kind k. A value of another form comes back unchanged.
func (k Kind) Result(v any) any {
	switch x := v.(type) {
	case int64:
		switch {
		case k == Boolean && (x == 0 || x == 1):
			return x == 1
		case k == Real:
			return float64(x)
		case k == Decimal:
			return decimal.FromInt(x)
		}
	case string:
		if k == Decimal {
			if d, err := decimal.Parse(x); err == nil && d.String() == x {
				return d
			}
		}
	}
	return v
}

// holds reports whether a column of the DECIMAL type t can store d as it is.
func (t Type) holds(d decimal.Decimal) bool {
	if t.Limited {
		return d.Scale() == t.Scale && precision(d) <= t.Size
	}
	return precision(d) <= MaxPrecision
}

func finite(f float64) bool { return !math.IsInf(f, 0) && !math.IsNaN(f) }
