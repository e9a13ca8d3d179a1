// Package scan copies cells to Go variables, as database/sql does.
package scan

import (
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"time"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// intoScanner gives a cell to an sql.Scanner, in the first form that it accepts: sql.NullString and sql.NullTime both take a DATE,
// and sql.NullBool and sql.NullInt64 both take a BOOLEAN.
func intoScanner(dest interface{ Scan(any) error }, v any, kind sqlvalue.Kind) error {
	if d, ok := v.(decimal.Decimal); ok {
		v = d.String()
	}
	err := dest.Scan(v)
	if _, isBool := v.(bool); err != nil && isBool {
		return dest.Scan(ir.FromGo(v, "INTEGER"))
	}
	if err != nil && kind.HasDay() {
		return dest.Scan(sqlvalue.GoValue(v, kind))
	}
	return err
}

// Into copies a cell of a kind to the variable that dest points to.
func Into(dest, v any, kind sqlvalue.Kind) (err error) {
	switch d := dest.(type) {
	case interface{ Scan(any) error }: // sql.Scanner
		return intoScanner(d, v, kind)
	case *any:
		*d = sqlvalue.GoValue(v, kind)
		return nil
	case *time.Time:
		switch v := sqlvalue.GoValue(v, kind).(type) {
		case time.Time:
			*d = v
			return nil
		case int64:
			*d = time.UnixMilli(v).UTC()
			return nil
		case string:
			*d, err = time.Parse(time.RFC3339Nano, v)
			return err
		}
	}
	p := reflect.ValueOf(dest)
	if p.Kind() != reflect.Pointer || p.IsNil() {
		return errors.New("it is not a pointer")
	}
	to := p.Elem()
	bytes := to.Kind() == reflect.Slice && to.Type().Elem().Kind() == reflect.Uint8
	if v == nil && (to.Kind() == reflect.Pointer || bytes) {
		to.SetZero()
		return nil
	}
	if v == nil {
		return errors.New("it cannot hold NULL")
	}
	text := sqlvalue.CellText(v)
	switch x := v.(type) {
	case []byte:
		text = string(x)
	case bool:
		if to.CanInt() || to.CanUint() || to.CanFloat() {
			text = sqlvalue.CellText(ir.FromGo(x, "INTEGER"))
		}
	case float64:
		if kind != sqlvalue.Real {
			text = fmt.Sprint(x)
		}
	case decimal.Decimal:
		if n, exact := x.Int64(); exact && (to.CanInt() || to.CanUint()) {
			text = sqlvalue.CellText(n)
		}
	}
	switch {
	case to.Kind() == reflect.Pointer:
		to.Set(reflect.New(to.Type().Elem()))
		return Into(to.Interface(), v, kind)
	case bytes:
		to.SetBytes([]byte(text))
	case to.Kind() == reflect.String:
		to.SetString(text)
	case to.Kind() == reflect.Bool:
		var b bool
		b, err = strconv.ParseBool(text)
		to.SetBool(b)
	case to.CanInt():
		var n int64
		n, err = strconv.ParseInt(text, 10, to.Type().Bits())
		to.SetInt(n)
	case to.CanUint():
		var n uint64
		n, err = strconv.ParseUint(text, 10, to.Type().Bits())
		to.SetUint(n)
	case to.CanFloat():
		var f float64
		f, err = strconv.ParseFloat(text, to.Type().Bits())
		to.SetFloat(f)
	default:
		err = errors.New("this type is not a destination that Scan knows")
	}
	return err
}
