package postgres

import (
	"bytes"
	"encoding/binary"
	"encoding/csv"
	"encoding/hex"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/lists"
	"github.com/aergo-git/aergo-git/internal/record"
)

// OIDs of PostgreSQL's types, see pg_type.dat.
const (
	typeBool    = 16
	typeBytea   = 17
	typeChar    = 18
	typeName    = 19
	typeInt8    = 20
	typeInt2    = 21
	typeVector  = 22 // int2vector
	typeInt4    = 23
	typeText    = 25
	typeOID     = 26
	typeFloat4  = 700
	typeFloat8  = 701
	typeBools   = 1000 // bool[]
	typeInt2s   = 1005 // int2[]
	typeTexts   = 1009 // text[]
	typeVarchar = 1043
	typeNumeric = 1700
)

// sizes are the lengths of values with a fixed length.
var sizes = map[uint32]int16{typeBool: 1, typeChar: 1, typeName: 64, typeInt8: 8, typeInt2: 2, typeInt4: 4, typeOID: 4, typeFloat8: 8, typeFloat4: 4}

// declared are the types of columns of contracts, and of those of the catalog.
var declared = map[string]uint32{
	"INTEGER": typeInt8, "INT": typeInt8, "TEXT": typeText, "BLOB": typeBytea, "REAL": typeFloat8,
	"BOOL": typeBool, "OID": typeOID, "NAME": typeName, "SMALLINT": typeInt2, "CHAR": typeChar, "INT4": typeInt4,
	"INT2ARRAY": typeInt2s, "TEXTS": typeTexts, "BOOLS": typeBools, "INT2VECTOR": typeVector,
}

// whole matches expressions that give whole numbers, by the name that SQLite gives their column.
var whole = regexp.MustCompile(`(?i)^\s*(count|sum|length|abs|unixepoch|instr|row_number|rank|dense_rank|ntile)\s*\(|^[\w.\s]+[-+*/%][-+*/%\w.\s]+$`)

// typeOf gives the type of a column: the declared one, that of its first values, or what its expression looks like.
func typeOf(decl, name string, values []any) uint32 {
	if t := declared[strings.ToUpper(decl)]; t != 0 {
		return t
	}
	typ := uint32(0)
	for _, v := range values {
		next := uint32(typeText)
		switch v.(type) {
		case nil:
			continue
		case int64:
			next = typeInt8
		case float64:
			next = typeFloat8
		case []byte:
			next = typeBytea
		}
		switch {
		case typ == 0, typ == typeInt8 && next == typeFloat8:
			typ = next
		case typ == typeFloat8 && next == typeInt8, typ == next:
		default:
			return typeText
		}
	}
	switch {
	case typ != 0:
		return typ
	case whole.MatchString(name):
		return typeInt8
	}
	return typeText
}

// columnsOf gives the columns of an answer that begins with these rows.
func columnsOf(names, decls []string, rows [][]any) (list []column) {
	values := make([]any, len(rows))
	for i, name := range names {
		for j, row := range rows {
			values[j] = row[i]
		}
		list = append(list, column{called(name), typeOf(decls[i], name, values)})
	}
	return list
}

// converted and function match the names that SQLite gives to CAST(x AS TEXT) and sum(x). PostgreSQL calls them x and sum.
var (
	converted = regexp.MustCompile(`^CAST\( ?(?:\w+\.)*"?(\w+)"? AS \w+\)$`)
	function  = regexp.MustCompile(`(?s)^(\w+)\(.*\)$`)
)

func called(name string) string {
	for _, shape := range []*regexp.Regexp{converted, function} {
		if m := shape.FindStringSubmatch(name); m != nil {
			return strings.ToLower(m[1])
		}
	}
	return name
}

func formatOf(formats []int16, i int) int16 {
	switch {
	case len(formats) == 1:
		return formats[0]
	case i < len(formats):
		return formats[i]
	}
	return 0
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
		on, known := truth(string(written(v)))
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
		plain, packed = written(v), binaryArray(fmt.Sprint(v), of.typ)
	case typeBytea:
		if packed, fits = v.([]byte); format == 0 {
			plain = written(v)
		}
		if packed == nil {
			packed = []byte{} // nil would be NULL
		}
	case typeInt8, typeInt4, typeInt2, typeOID:
		n, ok := exactInteger(v)
		plain, packed, fits = written(n), binary.BigEndian.AppendUint64(nil, uint64(n))[8-sizes[of.typ]:], ok && inRange(n, of.typ)
	case typeFloat8:
		f, ok := exactFloat(v)
		plain, packed, fits = written(f), binary.BigEndian.AppendUint64(nil, math.Float64bits(f)), ok
	default: // the text types, which have one form for both formats
		plain = written(v)
		packed = plain
	}
	switch {
	case !fits:
		return nil, &sqlError{"42804", fmt.Sprintf("column %s has the type %s, which cannot hold its value %.40s", of.name, typeNames[of.typ][1], written(v)),
			"Cast the column to a type that holds all its values, such as CAST(… AS text)."}
	case format == 1:
		return packed, nil
	}
	return plain, nil
}

// maxExact is the bound up to which a float64 holds every integer.
const maxExact = 1 << 53

// exactInteger converts a value to an integer if nothing is lost.
func exactInteger(v any) (int64, bool) {
	switch x := v.(type) {
	case int64:
		return x, true
	case float64:
		return int64(x), x == math.Trunc(x) && math.Abs(x) <= maxExact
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

// written gives a value as a text.
func written(v any) []byte {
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
	return "{" + strings.Join(lists.Map(list, func(x T) string { return item(x) }), ",") + "}"
}

func item(v any) string {
	if v == nil {
		return "NULL"
	}
	x := string(written(v))
	if x != "" && !strings.ContainsAny(x, "{},\"\\ \t\r\n") {
		return x
	}
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(x) + `"`
}

// decode reads a parameter.
func decode(b []byte, typ uint32, format int16) (any, error) {
	if b == nil {
		return nil, nil
	}
	wrong := func() (any, error) {
		return nil, &sqlError{"22P02", fmt.Sprintf("a parameter of type %d cannot be read", typ), "Pass it as a text."}
	}
	if format == 1 {
		switch typ {
		case typeInt8, typeInt4, typeInt2, typeOID:
			if len(b) != int(sizes[typ]) {
				return wrong()
			}
			n := int64(int8(b[0]))
			for _, c := range b[1:] {
				n = n<<8 | int64(c)
			}
			return n, nil
		case typeFloat8:
			if len(b) != 8 {
				return wrong()
			}
			return math.Float64frombits(binary.BigEndian.Uint64(b)), nil
		case typeFloat4:
			if len(b) != 4 {
				return wrong()
			}
			return float64(math.Float32frombits(binary.BigEndian.Uint32(b))), nil
		case typeBool:
			if len(b) != 1 {
				return wrong()
			}
			return int64(b[0]), nil
		case typeBytea:
			return bytes.Clone(b), nil // the next message overwrites b
		case typeText, typeVarchar, typeName, 0:
			return string(b), nil
		}
		return wrong()
	}
	s := string(b)
	switch typ {
	case typeInt8, typeInt4, typeInt2, typeOID:
		n, err := strconv.ParseInt(s, 10, 64)
		if err != nil {
			return wrong()
		}
		return n, nil
	case typeFloat8, typeFloat4, typeNumeric:
		if n, err := strconv.ParseInt(s, 10, 64); err == nil {
			return n, nil
		}
		f, err := strconv.ParseFloat(s, 64)
		if err != nil {
			return wrong()
		}
		return f, nil
	case typeBool:
		on, known := truth(s)
		if !known {
			return wrong()
		}
		return map[bool]int64{true: 1}[on], nil
	case typeBytea:
		if strings.HasPrefix(s, `\x`) {
			v, err := hex.DecodeString(s[2:])
			if err != nil {
				return wrong()
			}
			return v, nil
		}
		if strings.Contains(s, `\`) { // the old form with escapes
			return wrong()
		}
		return []byte(s), nil
	}
	return s, nil
}

// truth reads a boolean as PostgreSQL writes it.
func truth(text string) (on, known bool) {
	at := slices.Index([]string{"f", "t", "false", "true", "n", "y", "no", "yes", "off", "on", "0", "1"}, strings.ToLower(strings.TrimSpace(text)))
	return at%2 == 1, at >= 0
}

// copyCSV writes a row in the format CSV of COPY.
func copyCSV(row []any) []byte {
	cells := make([]any, len(row))
	for i, v := range row {
		if v != nil {
			cells[i] = string(written(v))
		}
	}
	return []byte(record.CSV(cells))
}

// copyText writes a row in the text format of COPY.
func copyText(row []any) []byte {
	cells := make([]string, len(row))
	for i, v := range row {
		cells[i] = `\N`
		if v != nil {
			cells[i] = copyEscapes.Replace(string(written(v)))
		}
	}
	return []byte(strings.Join(cells, "\t") + "\n")
}

var copyEscapes = strings.NewReplacer(`\`, `\\`, "\n", `\n`, "\r", `\r`, "\t", `\t`)
