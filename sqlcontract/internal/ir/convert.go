package ir

import (
	"encoding/json"
	"math"
	"reflect"
	"strconv"
	"time"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/goarg"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// IsBasicType tells whether dialect 1 has a type. Values of these types are never converted.
func IsBasicType(typ string) bool {
	return typ == "INTEGER" || typ == "TEXT" || typ == "BLOB" || typ == FileType
}

// Argument converts a cell that a caller has given to a type of dialect 2. It never rounds a DECIMAL.
func Argument(v any, typ string) (any, error) {
	if text, is := v.(string); is && affinity.IsLoose(typ) {
		return affinity.Type(typ).Parse(text), nil
	}
	to := sqlvalue.Of(typ)
	if s, is := v.(string); is && !ValidText(s) {
		return nil, &sqlvalue.Error{Cause: sqlvalue.InvalidText, What: "a text must be UTF-8 without zero bytes"}
	}
	if cell, stored := to.Cell(v); stored {
		return cell, nil
	}
	if _, text := v.(string); !text && v != nil && to.Kind == sqlvalue.Text {
		return nil, &sqlvalue.Error{Cause: sqlvalue.InvalidText, What: ShowValue(v) + " is not a text"}
	}
	cell, err := sqlvalue.Assign(v, sqlvalue.Any, to)
	if rounded, is := cell.(decimal.Decimal); is && to.Limited {
		if exact, err := sqlvalue.Assign(v, sqlvalue.Any, sqlvalue.Type{Kind: to.Kind}); err != nil || rounded.Cmp(exact.(decimal.Decimal)) != 0 {
			return nil, &sqlvalue.Error{Cause: sqlvalue.OutOfRange, What: ShowValue(v) + " has more than " + strconv.Itoa(to.Scale) + " digits after the point"}
		}
	}
	return cell, err
}

// Value converts a Go value to the type of the parameter. It fails (AG0403) if the value would
// change.
//
//	INTEGER    integers, bool (0 or 1), json.Number, time.Time (milliseconds since 1970, as @time)
//	TEXT       strings, time.Time (RFC 3339)
//	BLOB       []byte
//	FILE       the text of a File
//	DECIMAL    decimal.Decimal, integers, json.Number, a float by its shortest text
//	BOOLEAN    bool, 0 and 1
//	DATE, TIME the date or the time of day that a time.Time has in its own zone
//	TIMESTAMP  time.Time, in UTC and rounded to microseconds
//	INTERVAL   time.Duration
//	NULL       nil, nil pointers and nil slices, where it is the parameter's default
//
// Every type of dialect 2 also takes its text. A pointer stands for the value that it points to, a driver.Valuer for
// its Value, and another named type for its underlying type. A nil slice is an empty BLOB if the parameter cannot be
// NULL. The result shares no memory with v.
func (p Param) Value(v any) (any, error) {
	v, err := CopyArgument(p.Name, v)
	if err != nil {
		return nil, err
	}
	if goarg.IsNilSlice(v) {
		v = NilSlice(!Accepts(p, nil))
	}

	value := FromGo(v, p.Type)
	if p.Type != "" && !IsBasicType(p.Type) && value != nil && TypeOf(value) != "NULL" {
		cell, err := Argument(value, p.Type)
		if err != nil {
			return nil, fault.New(fault.ArgumentMismatch, "", "argument %s is %s, and %w", p.Name, p.Type, err)
		}
		return cell, nil
	}
	if Accepts(p, value) {
		return value, nil
	}
	remedy := map[string]string{
		"INTEGER": "It takes an integer of 64 bits, a bool, a json.Number, or a time.Time of whole milliseconds: t.Truncate(time.Millisecond).",
		"TEXT":    "It takes a string of UTF-8 without zero bytes, or a time.Time.",
		"BLOB":    "It takes a []byte.",
		FileType:  "It takes the text of a File, such as repo.StoreFile returns.",
	}[p.Type]
	return nil, fault.New(fault.ArgumentMismatch, remedy, "argument %s is %s and cannot hold %#v (%T)", p.Name, p.Type, v, v)
}

// CopyArgument is [goarg.Copy] with an error that names the argument.
func CopyArgument(name string, arg any) (any, error) {
	value, err := goarg.Copy(arg)
	if err != nil {
		return nil, fault.New(fault.ArgumentMismatch, "", "argument %s cannot be used: %w", name, err)
	}
	return value, nil
}

// CopyArguments is CopyArgument for the arguments of a statement, which may be Named.
func CopyArguments(args []any) ([]any, error) {
	copies := make([]any, len(args))
	for i, arg := range args {
		var err error
		if named, isNamed := arg.(Named); isNamed {
			named.Value, err = CopyArgument(named.Name, named.Value)
			copies[i] = named
		} else {
			copies[i], err = CopyArgument(strconv.Itoa(i+1), arg)
		}
		if err != nil {
			return nil, err
		}
	}
	return copies, nil
}

// NilSlice returns the cell for a nil slice: NULL, or an empty BLOB in a place that cannot be NULL.
func NilSlice(notNull bool) any {
	if notNull {
		return []byte{}
	}
	return nil
}

// FromGo returns the cell for a Go value that is meant for a type, or v itself if no cell can hold it. For a basic type a bool is
// an integer. The cell may still need to be converted to the type.
func FromGo(v any, typ string) any {
	kind := sqlvalue.Of(typ).Kind
	switch x := v.(type) {
	case nil, int64, string, []byte, float64, decimal.Decimal:
		return v
	case json.Number:
		if n, err := strconv.ParseInt(x.String(), 10, 64); err == nil {
			return n
		}
		if d, err := decimal.Parse(x.String()); err == nil && !IsBasicType(typ) {
			return d
		}
		return v
	case time.Time:
		return fromTime(x, kind)
	case time.Duration:
		if kind == sqlvalue.Interval {
			return decimal.New(int64(x), 9).String() + " seconds"
		}
	}
	switch r := reflect.ValueOf(v); {
	case r.Kind() == reflect.Pointer && r.IsNil():
		return nil
	case r.Kind() == reflect.Pointer:
		return FromGo(r.Elem().Interface(), typ)
	case r.Kind() == reflect.Bool && kind == sqlvalue.Boolean:
		return r.Bool()
	case r.Kind() == reflect.Bool && r.Bool():
		return int64(1)
	case r.Kind() == reflect.Bool:
		return int64(0)
	case r.CanInt():
		return r.Int()
	case r.CanUint() && r.Uint() <= math.MaxInt64:
		return int64(r.Uint())
	case r.CanFloat():
		f, _ := strconv.ParseFloat(strconv.FormatFloat(r.Float(), 'g', -1, r.Type().Bits()), 64) // so that a float32 keeps its digits
		return f
	case r.Kind() == reflect.String:
		return r.String()
	case r.Kind() == reflect.Slice && r.Type().Elem().Kind() == reflect.Uint8 && (kind == sqlvalue.JSON || kind == sqlvalue.JSONB):
		return string(r.Bytes())
	case r.Kind() == reflect.Slice && r.Type().Elem().Kind() == reflect.Uint8:
		return r.Bytes()
	}
	return v
}

func fromTime(t time.Time, kind sqlvalue.Kind) any {
	switch kind {
	case sqlvalue.Date:
		return t.Format(time.DateOnly)
	case sqlvalue.Time:
		return t.Format("15:04:05.999999999")
	case sqlvalue.Any, sqlvalue.Integer, sqlvalue.Blob:
		if ms := t.UnixMilli(); time.UnixMilli(ms).Equal(t) {
			return ms
		}
		return t
	}
	return t.UTC().Format(time.RFC3339Nano)
}

// ParameterType returns the type that the binder gives to a parameter of ad-hoc SQL with this value. A value whose cell depends on
// its use, such as a time.Time, is Open.
func ParameterType(v any) sqltype.Type {
	if r := reflect.ValueOf(v); r.Kind() == reflect.Pointer && !r.IsNil() {
		return ParameterType(r.Elem().Interface())
	}
	switch v.(type) {
	case time.Time, time.Duration, json.RawMessage:
		return sqltype.Open
	}
	switch FromGo(v, "BOOLEAN").(type) {
	case nil:
		return sqltype.Null
	case string:
		return sqltype.Open
	case int64:
		return sqltype.Integer
	case []byte:
		return sqltype.Blob
	case bool:
		return sqltype.Bool
	case float64:
		return sqltype.Real
	case decimal.Decimal:
		return sqltype.Decimal
	}
	return sqltype.Unknown
}

// Timestamp returns a time as a TIMESTAMPTZ.
func Timestamp(t time.Time) (any, error) {
	return sqlvalue.Assign(t.UTC().Format(time.RFC3339Nano), sqlvalue.Text, sqlvalue.Type{Kind: sqlvalue.TimestampTZ})
}

// NarrowDigits gives a text of digits as an INTEGER, if the parameter is one. The EVM module passes a uint256 as a text.
func NarrowDigits(p Param, v any) any {
	if digits, ok := v.(string); ok && p.Type == "INTEGER" {
		if n, err := strconv.ParseInt(digits, 10, 64); err == nil {
			return n
		}
	}
	return v
}
