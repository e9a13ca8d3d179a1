package sqlcontract

import (
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Scan copies the cells of the current row to the variables that dest points to, one for each
// column, as database/sql does. Into a *time.Time it reads milliseconds or RFC 3339.
func (r *Rows) Scan(dest ...any) error {
	if len(dest) != len(r.columns) {
		return fault.New(fault.InvalidValue, "Give Scan a pointer for each column.", "the query gives %d columns, and Scan got %d pointers", len(r.columns), len(dest))
	}
	for i, v := range r.Values() {
		if err := scan(dest[i], v); err != nil {
			return fault.New(fault.InvalidValue, "Scan into the column's type, or into any. For a column with NULL, scan into a pointer to a pointer.", "column %s is %#v, which %T cannot hold: %w", r.columns[i], v, dest[i], err)
		}
	}
	return nil
}

func scan(dest, v any) (err error) {
	switch d := dest.(type) {
	case interface{ Scan(any) error }: // sql.Scanner
		return d.Scan(v)
	case *any:
		*d = v
		return nil
	case *time.Time:
		switch v := v.(type) {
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
	text := fmt.Sprint(v)
	if b, ok := v.([]byte); ok {
		text = string(b)
	}
	switch {
	case to.Kind() == reflect.Pointer:
		to.Set(reflect.New(to.Type().Elem()))
		return scan(to.Interface(), v)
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
		err = errors.New("Scan does not know this type")
	}
	return err
}
