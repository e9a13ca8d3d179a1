package pgsqlite

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/csv"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
)

// OIDs of PostgreSQL's types, see pg_type.dat.
const (
	typeBool        = 16
	typeBytea       = 17
	typeChar        = 18
	typeName        = 19
	typeInt8        = 20
	typeInt2        = 21
	typeVector      = 22 // int2vector
	typeInt4        = 23
	typeText        = 25
	typeOID         = 26
	typeJSON        = 114
	typeFloat4      = 700
	typeFloat8      = 701
	typeUnknown     = 705
	typeBools       = 1000 // bool[]
	typeInt2s       = 1005 // int2[]
	typeTexts       = 1009 // text[]
	typeBpchar      = 1042
	typeVarchar     = 1043
	typeDate        = 1082
	typeTime        = 1083
	typeTimestamp   = 1114
	typeTimestampTZ = 1184
	typeInterval    = 1186
	typeNumeric     = 1700
	typeUUID        = 2950
	typeJSONB       = 3802
)

// sizes are the lengths of values with a fixed length.
var sizes = map[uint32]int16{typeBool: 1, typeChar: 1, typeName: 64, typeInt8: 8, typeInt2: 2, typeInt4: 4, typeOID: 4, typeFloat8: 8, typeFloat4: 4,
	typeDate: 4, typeTime: 8, typeTimestamp: 8, typeTimestampTZ: 8, typeInterval: 16, typeUUID: 16}

// declared are the types of columns of contracts, and of those of the catalog.
var declared = map[string]uint32{
	"INTEGER": typeInt8, "INT": typeInt8, "TEXT": typeText, "BLOB": typeBytea, "REAL": typeFloat8,
	"BOOL": typeBool, "OID": typeOID, "NAME": typeName, "SMALLINT": typeInt2, "CHAR": typeChar, "INT4": typeInt4,
	"INT2ARRAY": typeInt2s, "TEXTS": typeTexts, "BOOLS": typeBools, "INT2VECTOR": typeVector,
}

// inferred are the types that stand for those of package sqltype. A result of unknown type is sent as text.
var inferred = map[sqltype.Type]uint32{
	sqltype.Unknown: typeText, sqltype.Bool: typeBool, sqltype.Integer: typeInt8, sqltype.Real: typeFloat8, sqltype.Text: typeText, sqltype.Blob: typeBytea,
	sqltype.Boolean: typeBool, sqltype.Double: typeFloat8, sqltype.Decimal: typeNumeric, sqltype.Date: typeDate, sqltype.Time: typeTime, sqltype.Timestamp: typeTimestamp,
	sqltype.TimestampTZ: typeTimestampTZ, sqltype.Interval: typeInterval, sqltype.UUID: typeUUID, sqltype.JSON: typeJSON, sqltype.JSONB: typeJSONB,
}

// ledgerTypes are the types of parameters that a ledger can give their meaning. A numeric is exact where it meets a DECIMAL.
var ledgerTypes = map[uint32]sqltype.Type{
	typeBool: sqltype.Bool, typeBytea: sqltype.Blob,
	typeInt8: sqltype.Integer, typeInt4: sqltype.Integer, typeInt2: sqltype.Integer, typeOID: sqltype.Integer,
	typeFloat8: sqltype.Real, typeFloat4: sqltype.Real, typeNumeric: sqltype.Real,
	typeText: sqltype.Text, typeVarchar: sqltype.Text, typeBpchar: sqltype.Text, typeName: sqltype.Text, typeChar: sqltype.Text,
	typeDate: sqltype.Date, typeTime: sqltype.Time, typeTimestamp: sqltype.Timestamp, typeTimestampTZ: sqltype.TimestampTZ, typeInterval: sqltype.Interval,
	typeUUID: sqltype.UUID, typeJSON: sqltype.JSON, typeJSONB: sqltype.JSONB,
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

// encode writes a value in the type that was announced for its column: format 0 is text, 1 binary. SQLite lets an
// expression have values of any type, so encode fails if the announced type cannot hold the value exactly.
func encode(v any, of column, format int16) ([]byte, error) {
	if v == nil {
		return nil, nil
	}
	var plain, packed []byte
	fits := true
	switch of.typ {
	case typeBool:
		on, known := parseBool(string(textValue(v)))
		plain, packed, fits = []byte("f"), []byte{0}, known
		if on {
			plain, packed = []byte("t"), []byte{1}
		}
	case typeBools: // SQLite has 0 and 1
		list := elements(fmt.Sprint(v))
		for i, x := range list {
			list[i] = map[bool]string{true: "t", false: "f"}[x == "1"]
		}
		plain, packed = []byte(array(list)), binaryArray(array(list), of.typ)
	case typeInt2s, typeTexts, typeVector:
		plain, packed = textValue(v), binaryArray(fmt.Sprint(v), of.typ)
	case typeBytea:
		if packed, fits = v.([]byte); format == 0 {
			plain = textValue(v)
		}
		if packed == nil {
			packed = []byte{} // nil would be NULL
		}
	case typeInt8, typeInt4, typeInt2, typeOID:
		n, ok := exactInteger(v)
		plain, packed, fits = textValue(n), binary.BigEndian.AppendUint64(nil, uint64(n))[8-sizes[of.typ]:], ok && inRange(n, of.typ)
	case typeFloat8:
		f, ok := exactFloat(v)
		plain, packed, fits = textValue(f), binary.BigEndian.AppendUint64(nil, math.Float64bits(f)), ok
	case typeNumeric, typeDate, typeTime, typeTimestamp, typeTimestampTZ, typeInterval, typeUUID, typeJSONB:
		if plain = textValue(v); format == 1 {
			packed, fits = recode(plain, of.typ, 0)
		}
	default: // the text types, which have one form for both formats
		plain = textValue(v)
		packed = plain
	}
	switch {
	case !fits:
		return nil, pgclient.NewError("42804", fmt.Sprintf("column %s has the type %s, which cannot hold its value %.40s", of.name, typeNames[of.typ][1], textValue(v)),
			"Cast the column to a type that holds all its values, such as CAST(… AS text).")
	case format == 1:
		return packed, nil
	}
	return plain, nil
}

// exactInteger converts a value to an integer if nothing is lost.
func exactInteger(v any) (int64, bool) {
	switch x := v.(type) {
	case int64:
		return x, true
	case float64:
		return sqltype.Whole(x)
	case string: // SQLite stores some numbers of the catalog as text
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
func inRange(n int64, typ uint32) bool {
	switch typ {
	case typeInt2:
		return n == int64(int16(n))
	case typeInt4:
		return n == int64(int32(n))
	case typeOID:
		return n == int64(uint32(n))
	}
	return true
}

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

// binaryArray writes an array of small numbers or texts, which we keep as {1,2} or 1 2.
func binaryArray(text string, typ uint32) []byte {
	list := elements(text)
	first, of := uint32(1), uint32(typeInt2)
	switch typ {
	case typeVector:
		first = 0
	case typeTexts:
		of = typeText
	case typeBools:
		of = typeBool
	}
	var b []byte
	for _, n := range []uint32{1, 0, of, uint32(len(list)), first} { // dimensions, no NULL, type, length, first index
		b = binary.BigEndian.AppendUint32(b, n)
	}
	for _, x := range list {
		value := []byte(x)
		switch of {
		case typeInt2:
			n, _ := strconv.Atoi(x)
			value = binary.BigEndian.AppendUint16(nil, uint16(n))
		case typeBool:
			value = []byte{map[bool]byte{true: 1}[x == "t"]}
		}
		b = append(binary.BigEndian.AppendUint32(b, uint32(len(value))), value...)
	}
	return b
}

// elements cuts an array.
func elements(text string) []string {
	in, braces := strings.CutPrefix(text, "{")
	if !braces {
		return strings.Fields(text)
	}
	r := csv.NewReader(strings.NewReader(arrays.Replace(strings.TrimSuffix(in, "}"))))
	r.LazyQuotes, r.TrimLeadingSpace = true, true
	list, _ := r.Read()
	return list
}

// array writes an array as PostgreSQL does.
func array[T any](list []T) string {
	return "{" + strings.Join(slicesx.Map(list, func(x T) string { return item(x) }), ",") + "}"
}

func item(v any) string {
	if v == nil {
		return "NULL"
	}
	x := string(textValue(v))
	if x != "" && !strings.ContainsAny(x, "{},\"\\ \t\r\n") {
		return x
	}
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(x) + `"`
}

// argument is the value of a parameter, with the type that the statement was prepared for.
type argument struct {
	typ   sqltype.Type
	value any // a cell, or a json.Number
}

// decode reads a parameter as an [argument]: format 0 is text, 1 binary. It fails if the value is not one of the type, or
// if the ledger cannot represent it exactly.
func decode(b []byte, typ uint32, format int16) (any, error) {
	as := cmp.Or(ledgerTypes[typ], sqltype.Text) // only the catalog takes other types, such as arrays
	if b == nil {
		return argument{typ: as}, nil
	}
	if format == 1 && typ == typeBytea {
		return argument{as, bytes.Clone(b)}, nil // the next message overwrites b
	}
	kind := cmp.Or(typeNames[typ][1], fmt.Sprint("with the OID ", typ))
	text, ok := string(b), format == 0
	if format == 1 {
		text, ok = binaryText(b, typ)
	}
	if !ok {
		return nil, pgclient.NewError("22P03", "a parameter of the type "+kind+" cannot be read in binary format", "Send it in text format.")
	}
	if !utf8.ValidString(text) || strings.Contains(text, "\x00") {
		return nil, pgclient.NewError("22021", "a parameter is not UTF-8, or has a zero byte", "")
	}
	if as.Extended() || typ == typeNumeric {
		v, err := extendedValue(text, as)
		return argument{as, v}, err
	}
	v, ok := sqltype.Parse(text, as)
	if !ok {
		return nil, pgclient.NewError("22P02", fmt.Sprintf("the parameter '%.40s' is not a value of the type %s", text, kind), "")
	}
	switch typ {
	case typeInt4, typeInt2, typeOID:
		ok = inRange(v.(int64), typ)
	case typeFloat8, typeFloat4:
		f, err := strconv.ParseFloat(strings.TrimSpace(text), 8*int(sizes[typ]))
		if v, ok = f, err == nil && (f != 0 || significant(text) == ""); ok {
			if n, whole := sqltype.Whole(f); whole {
				v = n
			}
		}
	}
	if !ok {
		return nil, pgclient.NewError("22003", fmt.Sprintf("the parameter '%.40s' is out of range for the type %s, or has more digits than a ledger computes with", text, kind), "")
	}
	return argument{as, v}, nil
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

// binaryText converts a value from binary format to text format.
func binaryText(b []byte, typ uint32) (string, bool) {
	switch typ {
	case typeText, typeVarchar, typeBpchar, typeName, typeChar, typeJSON, 0:
		return string(b), true
	case typeNumeric:
		return numericText(b)
	}
	if ledgerTypes[typ].Extended() {
		text, ok := recode(b, typ, 1)
		return string(text), ok
	}
	if len(b) == 0 || len(b) != int(sizes[typ]) {
		return "", false
	}
	var bits uint64
	for _, c := range b {
		bits = bits<<8 | uint64(c)
	}
	switch unused := 64 - 8*len(b); typ {
	case typeBool:
		return strconv.FormatBool(bits != 0), true
	case typeOID:
		return strconv.FormatUint(bits, 10), true
	case typeFloat4:
		return strconv.FormatFloat(float64(math.Float32frombits(uint32(bits))), 'e', -1, 32), true
	case typeFloat8:
		return strconv.FormatFloat(math.Float64frombits(bits), 'e', -1, 64), true
	default:
		return strconv.FormatInt(int64(bits<<unused)>>unused, 10), true
	}
}

// numericText reads the binary format of numeric: the number of digits, the weight of the first digit, the sign, the
// scale, and the digits to the base 10000. Each takes two bytes. See numeric_recv in PostgreSQL's numeric.c.
func numericText(b []byte) (string, bool) {
	if len(b) < 8 || len(b) != 8+2*int(binary.BigEndian.Uint16(b)) {
		return "", false
	}
	sign, finite := map[uint16]string{0: "0", 0x4000: "-0"}[binary.BigEndian.Uint16(b[4:])]
	text, exponent := []byte(sign), int(int16(binary.BigEndian.Uint16(b[2:])))+1
	for pair := range slices.Chunk(b[8:], 2) {
		digit := binary.BigEndian.Uint16(pair)
		text, exponent, finite = fmt.Appendf(text, "%04d", digit), exponent-1, finite && digit < 10000
	}
	d, err := decimal.Parse(fmt.Sprintf("%se%d", text, 4*exponent))
	scale := int(binary.BigEndian.Uint16(b[6:]))
	if err != nil || scale > maxNumericScale {
		return "", false
	}
	return d.Round(scale).String(), finite
}

// maxNumericScale is how many digits a numeric parameter may have after the point.
const maxNumericScale = 1000

// parseBool reads a boolean as PostgreSQL writes it.
func parseBool(text string) (on, known bool) {
	v, known := sqltype.Parse(text, sqltype.Bool)
	return v == int64(1), known
}

// copyCSV writes a row in the format CSV of COPY.
func copyCSV(row []any) []byte {
	cells := make([]any, len(row))
	for i, v := range row {
		if v != nil {
			cells[i] = string(textValue(v))
		}
	}
	return []byte(jsonview.CSV(cells))
}

// copyText writes a row in the text format of COPY.
func copyText(row []any) []byte {
	cells := make([]string, len(row))
	for i, v := range row {
		cells[i] = `\N`
		if v != nil {
			cells[i] = copyEscapes.Replace(string(textValue(v)))
		}
	}
	return []byte(strings.Join(cells, "\t") + "\n")
}

var copyEscapes = strings.NewReplacer(`\`, `\\`, "\n", `\n`, "\r", `\r`, "\t", `\t`)
