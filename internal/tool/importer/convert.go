package importer

import (
	"errors"
	"math"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// errUnfit means that a type cannot hold a value with the same meaning.
var errUnfit = errors.New("the type cannot hold the value")

var clock = lazyregexp.New(`^\d\d?:[0-5]\d(:[0-5]\d(\.\d{1,6}0*)?)?$`)

// holds reports whether convert takes a value.
func holds(t sqlvalue.Type, v cell) bool {
	if v.kind != blob && t.Keeps(v.text) {
		return true
	}
	_, err := convert(t, v)
	return err == nil
}

// convert returns the cell of a type of dialect 2 that means the same as a value of the file. Unlike an assignment in SQL, it
// never rounds or cuts a value, drops its time zone, or assumes one.
func convert(t sqlvalue.Type, v cell) (any, error) {
	if (v.kind == blob) != (t.Kind == sqlvalue.Blob) {
		return nil, errUnfit
	}
	if t.Keeps(v.text) {
		return v.text, nil
	}
	switch t.Kind {
	case sqlvalue.Blob:
		return []byte(v.text), nil
	case sqlvalue.Integer, sqlvalue.Decimal:
		return convertNumber(t, v)
	case sqlvalue.Real:
		return convertReal(v)
	case sqlvalue.Date, sqlvalue.Timestamp, sqlvalue.TimestampTZ:
		timeOfDay, zone, ok := splitMoment(v.text)
		zoneFits := (zone != "") == (t.Kind == sqlvalue.TimestampTZ)
		losesTime := t.Kind == sqlvalue.Date && strings.Trim(timeOfDay, "0:.") != ""
		if !ok || !zoneFits || losesTime {
			return nil, errUnfit
		}
	case sqlvalue.Time:
		if !clock().MatchString(v.text) {
			return nil, errUnfit
		}
	}
	value, err := sqlvalue.Assign(v.text, sqlvalue.Any, t)
	if err == nil && t.Limited {
		if full, err := sqlvalue.Assign(v.text, sqlvalue.Any, sqlvalue.Type{Kind: t.Kind}); err != nil || full != value {
			return nil, errUnfit
		}
	}
	return value, err
}

// number reads a value as an exact number.
func (v cell) number() (decimal.Decimal, error) { return decimal.Parse(v.text) }

// size returns how many digits a number needs before and after its point.
func size(d decimal.Decimal) (before, after int) {
	whole, decimals := split(d.Abs().String())
	return len(strings.TrimLeft(whole, "0")), len(strings.TrimRight(decimals, "0"))
}

func convertNumber(t sqlvalue.Type, v cell) (any, error) {
	if t.Kind == sqlvalue.Integer && v.kind == whole {
		return strconv.ParseInt(v.text, 10, 64)
	}
	d, err := v.number()
	if err != nil {
		return nil, err
	}
	switch before, after := size(d); {
	case t.Kind == sqlvalue.Integer:
		if n, exact := d.Int64(); exact && isNumber(v.text) { // 7.00, but not 007
			return n, nil
		}
	case t.Limited && before <= t.Size-t.Scale && after <= t.Scale:
		return d.Round(t.Scale), nil
	case !t.Limited && before+d.Scale() <= sqlvalue.MaxPrecision:
		return d, nil
	}
	return nil, errUnfit
}

// convertReal takes a number whose digits all come out of a REAL again.
func convertReal(v cell) (any, error) {
	d, err := v.number()
	if err != nil {
		if f, err := strconv.ParseFloat(v.text, 64); err == nil && (math.IsInf(f, 0) || math.IsNaN(f)) {
			return sqlvalue.Assign(f, sqlvalue.Any, sqlvalue.Type{Kind: sqlvalue.Real})
		}
		return nil, err
	}
	significant := len(strings.Trim(strings.Replace(d.Abs().String(), ".", "", 1), "0"))
	f := d.Float64()
	if back, err := decimal.Parse(strconv.FormatFloat(f, 'e', max(significant-1, 0), 64)); err != nil || back.Cmp(d) != 0 {
		return nil, errUnfit
	}
	return f, nil
}

// roomy returns a DECIMAL for numbers with these digits before and after the point, and for much larger ones.
func roomy(before, after int) (t sqlvalue.Type, ok bool) {
	t = sqlvalue.Type{Kind: sqlvalue.Decimal, Limited: true, Size: usualPrecision, Scale: after}
	if before+after+spareDigits > usualPrecision {
		t.Size = sqlvalue.MaxPrecision
	}
	return t, before+after <= sqlvalue.MaxPrecision
}

// widened returns a DECIMAL that holds v and all values of t, which is an INTEGER or a DECIMAL(p,s). If v needs more decimals, the
// type gets as many as the file writes.
func widened(t sqlvalue.Type, v cell) (wide sqlvalue.Type, ok bool) {
	d, err := v.number()
	switch {
	case err != nil, v.kind != whole && v.kind != fraction && formOf(v.text) != sqlvalue.Decimal:
		return t, false
	case t.Kind == sqlvalue.Integer:
		t = sqlvalue.Type{Kind: sqlvalue.Decimal, Limited: true, Size: integerDigits}
	case t.Kind != sqlvalue.Decimal || !t.Limited:
		return t, false
	}
	before, after := size(d)
	scale := t.Scale
	if after > scale {
		scale = d.Scale()
	}
	if before > t.Size-t.Scale {
		return roomy(before, scale)
	}
	t.Size, t.Scale = min(t.Size-t.Scale+scale, sqlvalue.MaxPrecision), scale
	return t, before+scale <= t.Size
}
