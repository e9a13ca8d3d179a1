// Package goarg takes over the Go values that a program passes as arguments of statements and actions.
package goarg

import (
	"bytes"
	"database/sql/driver"
	"encoding/json"
	"fmt"
	"reflect"

	"github.com/aergo-git/aergo-git/decimal"
)

// maxIndirections ends a cycle of pointers or Value methods.
const maxIndirections = 32

// Copy returns the value that an argument stands for, in memory that the caller does not have. It follows pointers,
// asks a [driver.Valuer] for its value, and copies bytes. A nil pointer becomes nil. A nil slice stays one, because
// its meaning depends on the column. A value of any other type is returned as it is.
func Copy(arg any) (any, error) {
	for range maxIndirections {
		switch known := arg.(type) {
		case nil, int64, string, float64, bool, decimal.Decimal: // the Value of a decimal would be a text
			return arg, nil
		case json.RawMessage:
			return json.RawMessage(bytes.Clone(known)), nil
		}

		value := reflect.ValueOf(arg)
		valuer, isValuer := arg.(driver.Valuer)
		isPointer := value.Kind() == reflect.Pointer
		pointsToValuer := isPointer && value.Type().Elem().Implements(reflect.TypeFor[driver.Valuer]())

		switch {
		case isValuer && !pointsToValuer:
			next, err := valuer.Value()
			if err != nil {
				return nil, fmt.Errorf("the Value method of %T has failed: %w", arg, err)
			}
			arg = next
		case isPointer && value.IsNil():
			return nil, nil
		case isPointer:
			arg = value.Elem().Interface()
		case value.Kind() == reflect.Slice && value.Type().Elem().Kind() == reflect.Uint8:
			return bytes.Clone(value.Bytes()), nil
		default:
			return arg, nil
		}
	}
	return nil, fmt.Errorf("a %T leads to no value, but only to further pointers or Value methods", arg)
}

// IsNilSlice reports whether a result of Copy is a nil slice of bytes.
func IsNilSlice(arg any) bool {
	switch slice := arg.(type) {
	case []byte:
		return slice == nil
	case json.RawMessage:
		return slice == nil
	}
	return false
}
