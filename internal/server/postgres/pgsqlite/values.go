package pgsqlite

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
)

// inferred are the types that stand for those of package sqltype.
var inferred = map[sqltype.Type]*pgvalue.Type{
	sqltype.Bool: pgvalue.Bool, sqltype.Integer: pgvalue.Int8, sqltype.Real: pgvalue.Float8, sqltype.Text: pgvalue.Text, sqltype.Blob: pgvalue.Bytea,
	sqltype.Boolean: pgvalue.Bool, sqltype.Double: pgvalue.Float8, sqltype.Decimal: pgvalue.Numeric, sqltype.Date: pgvalue.Date, sqltype.Time: pgvalue.Time, sqltype.Timestamp: pgvalue.Timestamp,
	sqltype.TimestampTZ: pgvalue.TimestampTZ, sqltype.Interval: pgvalue.Interval, sqltype.UUID: pgvalue.UUID, sqltype.JSON: pgvalue.JSON, sqltype.JSONB: pgvalue.JSONB,
}

// typeFor returns the type that stands for an inferred one. A value of unknown type is sent as text.
func typeFor(t sqltype.Type) *pgvalue.Type { return cmp.Or(inferred[t], pgvalue.Text) }

// ledgerTypes are the types of parameters that a ledger can give their meaning. A numeric is exact where it meets a DECIMAL.
var ledgerTypes = map[*pgvalue.Type]sqltype.Type{
	pgvalue.Bool: sqltype.Bool, pgvalue.Bytea: sqltype.Blob,
	pgvalue.Int8: sqltype.Integer, pgvalue.Int4: sqltype.Integer, pgvalue.Int2: sqltype.Integer, pgvalue.OID: sqltype.Integer,
	pgvalue.Float8: sqltype.Real, pgvalue.Float4: sqltype.Real, pgvalue.Numeric: sqltype.Real,
	pgvalue.Text: sqltype.Text, pgvalue.Varchar: sqltype.Text, pgvalue.Bpchar: sqltype.Text, pgvalue.Name: sqltype.Text, pgvalue.Char: sqltype.Text,
	pgvalue.Date: sqltype.Date, pgvalue.Time: sqltype.Time, pgvalue.Timestamp: sqltype.Timestamp, pgvalue.TimestampTZ: sqltype.TimestampTZ, pgvalue.Interval: sqltype.Interval,
	pgvalue.UUID: sqltype.UUID, pgvalue.JSON: sqltype.JSON, pgvalue.JSONB: sqltype.JSONB,
}

// parameterType returns the type under which a statement sees a parameter.
func parameterType(oid uint32) sqltype.Type {
	return cmp.Or(ledgerTypes[pgvalue.WithOID(oid)], sqltype.Text)
}

// typeName names a type in a message.
func typeName(oid uint32) string {
	if typ := pgvalue.WithOID(oid); typ != nil {
		return typ.SQL
	}
	return fmt.Sprint("with the OID ", oid)
}

// converted and function match the names that SQLite gives to CAST(x AS TEXT), x::date and sum(x). PostgreSQL calls them x, x and sum.
var (
	converted = lazyregexp.New(`^(?i:CAST ?\( ?)?(?:"?\w+"?\.)*("?\w+"?)(?: +(?i:AS) [\w ,()]+\)|(?:::[\w ,()]+)+)$`)
	function  = lazyregexp.New(`(?s)^(\w+)\(.*\)$`)
)

func called(name string) string {
	for _, shape := range []*regexp.Regexp{converted(), function()} {
		if m := shape.FindStringSubmatch(name); m != nil {
			return words(m[1])[0].name()
		}
	}
	return name
}

// encode writes a value in the type that was announced for its column. SQLite lets an expression have values of any type, so
// encode fails if the announced type cannot hold the value exactly.
func encode(v any, of column, format int16) ([]byte, error) {
	if v == nil {
		return nil, nil
	}
	cell, fits := exactCell(v, of.typ)
	if !fits {
		return nil, of.cannotHold(v)
	}
	if format != pgclient.Binary {
		return textValue(cell), nil
	}

	data, err := send(cell, of.typ)
	if err != nil {
		return nil, of.cannotHold(v)
	}
	return data, nil
}

func (c column) cannotHold(v any) error {
	return pgclient.NewError("42804", fmt.Sprintf("column %s has the type %s, which cannot hold its value %.40s", c.name, c.typ.SQL, textValue(v)),
		"Cast the column to a type that holds all its values, such as CAST(… AS text).")
}

// exactCell converts a value of SQLite to a cell of a type, and reports whether nothing is lost.
func exactCell(v any, typ *pgvalue.Type) (cell any, fits bool) {
	switch typ {
	case pgvalue.Bool:
		return parseBool(string(textValue(v)))
	case pgvalue.Bytea:
		_, isBlob := v.([]byte)
		return v, isBlob
	case pgvalue.Int8:
		return exactInteger(v)
	case pgvalue.Float8:
		return exactFloat(v)
	}
	return v, true
}

// exactInteger converts a value to an integer if nothing is lost.
func exactInteger(v any) (int64, bool) {
	switch x := v.(type) {
	case int64:
		return x, true
	case float64:
		return sqltype.Whole(x)
	case string: // SQLite lets any column hold a text
		n, err := strconv.ParseInt(x, 10, 64)
		return n, err == nil
	}
	return 0, false
}

// exactFloat converts a number to a float if nothing is lost.
func exactFloat(v any) (float64, bool) {
	if n, ok := v.(int64); ok {
		return float64(n), float64(n) < math.MaxInt64 && int64(float64(n)) == n
	}
	if d, ok := v.(decimal.Decimal); ok {
		return d.Float64(), significant(d.String()) == significant(string(textValue(d.Float64())))
	}
	f, ok := v.(float64)
	return f, ok
}

// inRange tells whether an integer type can hold n.
func inRange(n int64, typ *pgvalue.Type) bool { return typ.Plain().CheckStored(n) == nil }

// textValue gives a value as a text.
func textValue(v any) []byte {
	switch x := v.(type) {
	case string:
		return []byte(x)
	case int64:
		return strconv.AppendInt(nil, x, 10)
	case float64: // as PostgreSQL's float8out
		switch size := math.Abs(x); {
		case math.IsInf(x, 0):
			return []byte(map[bool]string{true: "Infinity", false: "-Infinity"}[x > 0])
		case size == 0 || size >= 1e-4 && size < 1e15:
			return strconv.AppendFloat(nil, x, 'f', -1, 64)
		}
		return strconv.AppendFloat(nil, x, 'e', -1, 64)
	case bool:
		return []byte(strconv.FormatBool(x)[:1])
	case []byte:
		return hex.AppendEncode([]byte(`\x`), x)
	}
	return []byte(fmt.Sprint(v))
}

// argument is the value of a parameter, with the type that the statement was prepared for.
type argument struct {
	typ   sqltype.Type
	value any // a cell, or a json.Number
}

// decode reads a parameter as an [argument]: format 0 is text, 1 binary. It fails if the value is not one of the type, or
// if the ledger cannot represent it exactly.
func decode(b []byte, oid uint32, format int16) (any, error) {
	typ, as := pgvalue.WithOID(oid), parameterType(oid)
	if b == nil {
		return argument{typ: as}, nil
	}
	if format == pgclient.Binary && typ == pgvalue.Bytea {
		return argument{as, bytes.Clone(b)}, nil // the next message overwrites b
	}
	text, err := parameterText(b, oid, format)
	if err != nil {
		return nil, err
	}
	if !utf8.ValidString(text) || strings.Contains(text, "\x00") {
		return nil, pgclient.NewError("22021", "a parameter is not UTF-8, or has a zero byte", "")
	}
	if as.Extended() || typ == pgvalue.Numeric {
		v, err := extendedValue(text, as)
		return argument{as, v}, err
	}
	v, ok := sqltype.Parse(text, as)
	if !ok {
		return nil, pgclient.NewError("22P02", fmt.Sprintf("the parameter '%.40s' is not a value of the type %s", text, typeName(oid)), "")
	}
	switch typ {
	case pgvalue.Int4, pgvalue.Int2, pgvalue.OID:
		ok = inRange(v.(int64), typ)
	case pgvalue.Float8, pgvalue.Float4:
		f, err := strconv.ParseFloat(strings.TrimSpace(text), 8*int(typ.Size))
		if v, ok = f, err == nil && (f != 0 || significant(text) == ""); ok {
			if n, whole := sqltype.Whole(f); whole {
				v = n
			}
		}
	}
	if !ok {
		return nil, pgclient.NewError("22003", fmt.Sprintf("the parameter '%.40s' is out of range for the type %s, or has more digits than a ledger computes with", text, typeName(oid)), "")
	}
	return argument{as, v}, nil
}

// parameterText returns a parameter in text format.
func parameterText(b []byte, oid uint32, format int16) (string, error) {
	switch format {
	case pgclient.Text:
		return string(b), nil
	case pgclient.Binary:
		return receive(b, oid)
	}
	return "", unreadable(oid)
}

// extendedValue reads the text of a parameter that has a type of dialect 2. A numeric has the type Real.
func extendedValue(text string, t sqltype.Type) (any, error) {
	kind := t.Kind()
	switch t {
	case sqltype.Real:
		kind = sqlvalue.Decimal
	case sqltype.JSONB: // a TEXT column keeps it as it is written
		kind = sqlvalue.JSON
	}
	v, err := sqlvalue.Assign(text, sqlvalue.Text, sqlvalue.Type{Kind: kind})
	if wrong, is := errors.AsType[*sqlvalue.Error](err); is {
		return nil, pgclient.NewError(wrong.SQLState(), "the parameter "+wrong.What, "")
	}
	if d, is := v.(decimal.Decimal); is {
		_, whole := d.Int64()
		if _, fits := exactFloat(d); fits || whole { // then a query on the basic types may compute with it as SQLite does
			return json.Number(d.String()), nil
		}
	}
	return v, err
}

// significant returns the significant digits of a decimal number.
func significant(number string) string {
	digits, _, _ := strings.Cut(strings.ToLower(number), "e")
	return strings.Trim(strings.Map(func(r rune) rune {
		if r < '0' || r > '9' {
			return -1
		}
		return r
	}, digits), "0")
}

// parseBool reads a boolean as PostgreSQL writes it.
func parseBool(text string) (on, known bool) {
	v, known := sqltype.Parse(text, sqltype.Bool)
	return v == int64(1), known
}
