package pgvalue

import (
	"cmp"
	"fmt"
	"math"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// Limits and encodings of PostgreSQL.
const (
	maxCharacters = 10 << 20 // n of varchar(n)
	maxPrecision  = 1000     // p of numeric(p)
	maxFraction   = 6        // digits of a second
	maxName       = 63       // bytes
	allFields     = 0x7fff   // the first modifier of interval(p)
	lengthWord    = 4        // an atttypmod counts these bytes too
)

// isArray reports whether the type is an array, and no vector.
func (t *Type) isArray() bool { return t.Elem != nil && !t.isVector() }

func (t *Type) isVector() bool { return t == Int2Vector || t == OIDVector }

func (t *Type) hasClock() bool { return t == Time || t == Timestamp || t == TimestampTZ }

// element returns the type of an array's elements, or any other type itself.
func (t Sized) element() Sized {
	t.Type = cmp.Or(t.Elem, t.Type)
	return t
}

// With returns the type with the numbers in parentheses after its name. Those of an interval begin with its fields, as in the syntax tree.
func (t *Type) With(numbers ...int) (Sized, error) {
	if len(numbers) == 0 {
		return t.Plain(), nil
	}
	sized := Sized{Type: t, Limited: true, Size: numbers[0]}
	valid := len(numbers) == 1
	switch base := sized.element().Type; {
	case base == Varchar, base == Bpchar:
		valid = valid && sized.Size >= 1 && sized.Size <= maxCharacters
	case base.hasClock():
		valid, sized.Size = valid && sized.Size >= 0, min(sized.Size, maxFraction)
	case base == Interval:
		if len(numbers) != 2 || numbers[0] != allFields {
			return t.Plain(), Unsupported("an interval type with fields")
		}
		valid, sized.Size = numbers[1] >= 0, min(numbers[1], maxFraction)
	case base == Numeric:
		if len(numbers) == 2 {
			valid, sized.Scale = max(numbers[1], -numbers[1]) <= maxPrecision, numbers[1]
		}
		if valid = valid && sized.Size >= 1 && sized.Size <= maxPrecision; valid && (sized.Scale < 0 || sized.Scale > sized.Size) {
			return t.Plain(), Unsupported("a numeric scale that is negative or larger than the precision")
		}
	default:
		return t.Plain(), Errorf("42601", "type modifier is not allowed for type %s", quoted(t.Name))
	}
	if !valid {
		return t.Plain(), Errorf("22023", "invalid type modifier for type %s", t.SQL)
	}
	return sized, nil
}

// numbers returns the modifier in parentheses, or "".
func (t Sized) numbers() string {
	switch {
	case !t.Limited:
		return ""
	case t.Type == Numeric:
		return fmt.Sprintf("(%d,%d)", t.Size, t.Scale)
	}
	return fmt.Sprintf("(%d)", t.Size)
}

// String is format_type.
func (t Sized) String() string {
	switch {
	case t.isArray():
		return t.element().String() + "[]"
	case t.Category == Enums:
		return QuoteIdentifier(t.Name)
	case t.Type == Bpchar && !t.Limited: // character alone means character(1)
		return t.Name
	case t.hasClock():
		return strings.Replace(t.SQL, " ", t.numbers()+" ", 1)
	}
	return t.SQL + t.numbers()
}

// Modifier returns the atttypmod.
func (t Sized) Modifier() int32 {
	switch base := t.element().Type; {
	case !t.Limited:
		return -1
	case base == Numeric:
		return int32(t.Size<<16|t.Scale) + lengthWord
	case base == Interval:
		return int32(allFields<<16 | t.Size)
	case base.hasClock():
		return int32(t.Size)
	}
	return int32(t.Size) + lengthWord
}

// Stored returns the type of dialect 2 for a column.
func (t Sized) Stored() sqlvalue.Type {
	if t.Limited && (t.Category == Strings || t.Type == Numeric && t.Size <= sqlvalue.MaxPrecision || t.hasClock() && t.Size < maxFraction) {
		return t.limit()
	}
	return sqlvalue.Type{Kind: t.Kind}
}

func (t Sized) limit() sqlvalue.Type {
	return sqlvalue.Type{Kind: t.Kind, Limited: true, Size: t.Size, Scale: t.Scale}
}

// fit applies the modifier to a cell that is no array.
func (t Sized) fit(cell any, explicit bool) (_ any, err error) {
	switch {
	case !t.Limited:
	case t.Type == Interval:
		months, days, micros, err := sqlvalue.IntervalParts(stringOf(cell))
		if err != nil {
			return nil, err
		}
		micros, _ = decimal.FromInt(micros).Round(t.Size - maxFraction).Int64() // IntervalOf refuses the result of an overflow
		return sqlvalue.IntervalOf(months, days, micros)
	case t.Category == Strings && !explicit:
		if cell, err = sqlvalue.Assign(cell, t.Kind, t.limit()); err != nil {
			return nil, Errorf("22001", "value too long for type %s", t)
		}
	default:
		cell, err = sqlvalue.Cast(cell, t.Kind, t.limit())
	}
	if t.Type == Bpchar {
		cell = strings.TrimRight(stringOf(cell), " ")
	}
	return cell, err
}

// cell returns a SQL value or a cell with the Go type of t, and checks the range of a number. It does not parse dates, arrays or JSON.
func (t *Type) cell(v any) (any, error) {
	if v == nil || t.Kind == sqlvalue.Any {
		return v, nil
	}
	if _, isText := v.(string); isText && t.Kind != sqlvalue.Decimal && t.Kind.Storage() == "TEXT" {
		return v, nil
	}
	if n, ok := v.(int64); ok && t.Kind == sqlvalue.Integer {
		return v, t.checkInteger(n)
	}
	if f, ok := v.(float64); ok && t.Kind == sqlvalue.Integer && math.Abs(f) >= 1<<63 { // SQLite's sign of an overflow
		return nil, t.outOfRange()
	}
	v, err := sqlvalue.Cast(v, sqlvalue.Any, sqlvalue.Type{Kind: t.Kind})
	switch x := v.(type) {
	case int64:
		err = t.checkInteger(x)
	case float64:
		if t == Float4 {
			return toFloat4(x)
		}
	}
	return v, err
}

func (t *Type) isOID() bool { return t == OID || t.IsAlias() }

func (t *Type) checkInteger(n int64) error {
	if t == Int2 && n != int64(int16(n)) || t == Int4 && n != int64(int32(n)) || t.isOID() && n != int64(uint32(n)) {
		return t.outOfRange()
	}
	return nil
}

func (t *Type) outOfRange() error { return Errorf("22003", "%s out of range", t.SQL) }

func toFloat4(f float64) (any, error) {
	const roundsToInfinity = 0x1p128 - 0x1p103
	if math.Abs(f) >= roundsToInfinity || f != 0 && float32(f) == 0 {
		return nil, Float4.outOfRange()
	}
	return float64(float32(f)), nil
}

// checkNumber checks a float or a decimal that was computed.
func checkNumber(v any) (any, error) {
	f, isFloat := v.(float64)
	if !isFloat {
		return Numeric.cell(v)
	}
	if math.IsInf(f, 0) || math.IsNaN(f) {
		return nil, Errorf("22003", "value out of range: overflow")
	}
	return v, nil
}
