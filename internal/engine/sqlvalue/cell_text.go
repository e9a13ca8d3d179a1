package sqlvalue

import (
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/decimal"
)

// CellText returns the text of a cell, which is the same wherever the value is shown, and which is read back as the same value.
// A DECIMAL keeps its scale, a BOOLEAN is true or false, and a BLOB is 0x and hexadecimal digits. A REAL has its shortest digits,
// with an exponent below 1e-4 and from 1e15 on, as in PostgreSQL. The caller decides how to quote a text and how to show NULL.
//
// The texts are part of the commits that the Git view makes, so they never change.
func CellText(cell any) string {
	switch v := cell.(type) {
	case nil:
		return "NULL"
	case string:
		return v
	case int64:
		return strconv.FormatInt(v, 10)
	case []byte:
		return "0x" + hex.EncodeToString(v)
	case float64:
		return formatReal(v)
	}
	return fmt.Sprint(cell)
}

// Exact returns the value of an INTEGER or DECIMAL cell. ok is false for any other cell.
func Exact(cell any) (d decimal.Decimal, ok bool) {
	if n, ok := cell.(int64); ok {
		return decimal.FromInt(n), true
	}
	d, ok = cell.(decimal.Decimal)
	return d, ok
}

// Scaled returns the DECIMAL that an INTEGER cell stands for if it counts units of 10^-scale: 1250 with the scale 2 is 12.50.
// With the scale 0, and for any other cell, it returns the cell.
func Scaled(cell any, scale int) any {
	if n, ok := cell.(int64); ok && scale > 0 {
		return decimal.New(n, scale)
	}
	return cell
}

// HasDay reports whether values of the kind are a time.Time in Go.
func (k Kind) HasDay() bool { return k == Date || k == Timestamp || k == TimestampTZ }

// GoValue returns the time.Time in UTC that the cell of a DATE, TIMESTAMP or TIMESTAMPTZ stands for. It returns any other cell
// unchanged.
func GoValue(cell any, k Kind) any {
	text, ok := cell.(string)
	if !ok || !k.HasDay() {
		return cell
	}
	layout := time.DateTime
	if k == Date {
		layout = time.DateOnly
	}
	if t, err := time.Parse(layout, strings.TrimSuffix(text, "+00")); err == nil {
		return t
	}
	return cell
}
