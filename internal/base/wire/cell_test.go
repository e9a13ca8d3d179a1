package wire_test

import (
	"bytes"
	"math"
	"reflect"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/wire"
)

var dec = decimal.MustParse

// typedStories ascend as keys.
var typedStories = [][]any{
	{false}, {false, "a"}, {true},
	{-math.MaxFloat64}, {-1.5}, {-5e-324}, {0.0}, {5e-324}, {1.0}, {1.5, true}, {math.MaxFloat64},
	{dec("-99999999999999999999999999999999999999")}, {dec("-18446744073709551617")}, {dec("-18446744073709551616")}, {dec("-9223372036854775809")},
	{dec("-100")}, {dec("-12.51")}, {dec("-12.50")}, {dec("-12")}, {dec("-0.001")}, {dec("0")}, {dec("0.00")}, {dec("0.00000000000000000000000001")},
	{dec("0.1")}, {dec("1")}, {dec("1.0")}, {dec("1.01")}, {dec("9.99")}, {dec("10")}, {dec("12.50")}, {dec("12.50"), int64(7)}, {dec("12.501")},
	{dec("18446744073709551615")}, {dec("18446744073709551616")}, {dec("999999999999999999999999999999999999.99")},
}

var refusedTypedStories = []refused{
	{"object", "decimal outside a cell", "c4822101"},
	{"key", "unknown tag", "0700"},
	{"key", "boolean ends in the middle", "04"},
	{"key", "boolean above 1", "0402"},
	{"key", "float ends in the middle", "0580"},
	{"key", "negative zero", "057fffffffffffffff"},
	{"key", "infinity", "05fff0000000000000"},
	{"key", "decimal ends in the middle", "06c0020d330000"},
	{"key", "more digits than the scale allows", "06c0020d33000000"},
	{"key", "leading zero", "06c00202000000"},
	{"key", "trailing zeros", "06c0020d01000000"},
	{"key", "pair above 99", "06c00265000000"},
	{"key", "negative zero", "067fffff0000"},
	{"key", "exponent beyond the limit", "06ffff0d000000"},
	{"key", "scale beyond the limit", "06800000ffff"},
	{"row", "half float", "81f93c00"},
	{"row", "single float", "81fa3f800000"},
	{"row", "negative zero", "81fb8000000000000000"},
	{"row", "infinity", "81fb7ff0000000000000"},
	{"row", "not a number", "81fb7ff8000000000000"},
	{"row", "float ends in the middle", "81fb3ff0"},
	{"row", "other tag", "81c5822101"},
	{"row", "decimal ends in the middle", "81c48221"},
	{"row", "decimal is no pair", "81c4832101"},
	{"row", "positive exponent", "81c4820101"},
	{"row", "scale beyond the limit", "81c4823903e701"},
	{"row", "coefficient longer than needed", "81c482211801"},
	{"row", "bignum that an integer holds", "81c48221c24101"},
	{"row", "bignum with a leading zero", "81c48221c24a00010000000000000000"},
	{"row", "bignum without its tag", "81c4822149010000000000000000"},
}

func seedTyped(f *testing.F, form string) {
	encode := wire.AppendRow
	if form == "key" {
		encode = func(dst []byte, cells []any) ([]byte, error) { return wire.AppendKey(dst, cells...) }
	}
	for _, cells := range typedStories {
		data, err := encode(nil, cells)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	for _, r := range refusedTypedStories {
		f.Add(unhex(f, r.Bytes))
	}
}

func TestTypedKeysSortByValue(t *testing.T) {
	var last []byte
	for _, cells := range typedStories {
		key, err := wire.AppendKey(nil, cells...)
		if err != nil || bytes.Compare(last, key) >= 0 {
			t.Errorf("%v is %x, after %x: %v", cells, key, last, err)
		}
		last = key
	}
}

func TestObjectsHoldCellsAsRowsDo(t *testing.T) {
	for _, cells := range typedStories {
		row, _ := wire.AppendRow(nil, cells)
		object, err := wire.Marshal(cells)
		if err != nil || !bytes.Equal(object, row) {
			t.Errorf("%v is %x, but %x as a row: %v", cells, object, row, err)
		}
		var read []any
		if err := wire.Unmarshal(row, &read); err != nil || !reflect.DeepEqual(read, cells) {
			t.Errorf("%v was read as %#v: %v", cells, read, err)
		}
		var undecoded []wire.Raw
		if _, isBool := cells[0].(bool); !isBool && wire.Unmarshal(row, &undecoded) == nil {
			t.Errorf("an object without cells accepts %v", cells)
		}
	}
	for _, r := range refusedTypedStories {
		var read []any
		if r.As == "row" && wire.Unmarshal(unhex(t, r.Bytes), &read) == nil {
			t.Errorf("%s is accepted: %s", r.Bytes, r.Why)
		}
	}
}

func TestNumbersWithoutAnEncoding(t *testing.T) {
	long := dec(strings.Repeat("9", decimal.MaxDigits))
	for _, v := range []any{math.NaN(), math.Inf(-1), math.Copysign(0, -1), long.Add(long)} {
		_, rowErr := wire.AppendRow(nil, []any{v})
		_, keyErr := wire.AppendKey(nil, v)
		_, objectErr := wire.Marshal([]any{v})
		if rowErr == nil || keyErr == nil || objectErr == nil {
			t.Errorf("%.20v: %v, %v, %v", v, rowErr, keyErr, objectErr)
		}
	}
}
