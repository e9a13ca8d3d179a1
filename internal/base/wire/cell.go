package wire

import (
	"encoding/binary"
	"fmt"
	"math"
	"reflect"
	"slices"
	"sync"

	"github.com/fxamacker/cbor/v2"

	"github.com/aergo-git/aergo-git/decimal"
)

// Basic reports whether v is a cell that format 1 and engine 1 know: nil, int64, string or []byte.
func Basic(v any) bool {
	switch v.(type) {
	case nil, int64, string, []byte:
		return true
	}
	return false
}

// IsCell reports whether v has the type of a cell: it is [Basic], a bool, a float64 or a decimal.Decimal.
func IsCell(v any) bool {
	switch v.(type) {
	case bool, float64, decimal.Decimal:
		return true
	}
	return Basic(v)
}

const (
	cborDouble   = 0xfb
	cborFraction = 0xc4 // tag 4
	cborBignum   = 0xc2 // tag 2; tag 3 is a negative bignum
)

// checkFloat refuses the floats that have no place in the order of numbers, or equal another float.
func checkFloat(f float64) error {
	if math.IsNaN(f) || math.IsInf(f, 0) || f == 0 && math.Signbit(f) {
		return fmt.Errorf("%w: the float %v is not finite, or is a negative zero", ErrNotCanonical, f)
	}
	return nil
}

// readNumber reads the float64 or the decimal that begins at data[at], and returns the index after it.
func readNumber(data []byte, at int) (cell any, next int, err error) {
	if data[at] == cborDouble {
		if len(data)-at < 9 {
			return nil, 0, errShort(at)
		}
		f := math.Float64frombits(binary.BigEndian.Uint64(data[at+1:]))
		return f, at + 9, checkFloat(f)
	}
	// Only the end is found here: UnmarshalCBOR checks the form.
	if _, _, next, err = readHead(data, at+2); err != nil {
		return nil, 0, err
	}
	if next < len(data) && data[next]&^1 == cborBignum {
		next++
	}
	major, size, next, err := readHead(data, next)
	if err != nil {
		return nil, 0, err
	}
	if major == majorBytes {
		if size > uint64(len(data)-next) {
			return nil, 0, errShort(at)
		}
		next += int(size)
	}
	var d decimal.Decimal
	if err := d.UnmarshalCBOR(data[at:next]); err != nil {
		return nil, 0, fmt.Errorf("%w: the decimal at byte %d", ErrNotCanonical, at)
	}
	return d, next, nil
}

// cellMode is decMode for an object that has decimals among its cells.
var cellMode = sync.OnceValue(func() cbor.DecMode {
	tags := cbor.NewTagSet()
	err := tags.Add(cbor.TagOptions{DecTag: cbor.DecTagRequired}, reflect.TypeFor[decimal.Decimal](), 4)
	o := decOptions()
	o.TagsMd = cbor.TagsAllowed
	return mustMode(o.DecModeWithTags(mustMode(tags, err)))
})

// checkFor checks data as the encoding of v, and returns the decoder for it. Floats and decimals are accepted only if the type of
// v has a place for a cell.
func checkFor(data []byte, v any) (cbor.DecMode, error) {
	if v == nil {
		return decMode, Check(data)
	}
	t := reflect.TypeOf(v)
	holds, known := cellTypes.Load(t)
	if !known {
		holds = holdsCells(t, nil)
		cellTypes.Store(t, holds)
	}
	if holds.(bool) {
		return cellMode(), check(data, true)
	}
	return decMode, Check(data)
}

// cellTypes caches holdsCells, by type.
var cellTypes sync.Map

// holdsCells reports whether an encoded part of t has the type any. outer are the types that contain t.
func holdsCells(t reflect.Type, outer []reflect.Type) bool {
	if slices.Contains(outer, t) {
		return false
	}
	switch t.Kind() {
	case reflect.Interface:
		return t.NumMethod() == 0
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return holdsCells(t.Elem(), append(outer, t))
	case reflect.Struct:
		for i := range t.NumField() {
			if f := t.Field(i); f.IsExported() && f.Tag.Get("cbor") != "-" && holdsCells(f.Type, append(outer, t)) {
				return true
			}
		}
	}
	return false
}
