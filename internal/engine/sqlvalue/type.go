package sqlvalue

import (
	"fmt"
	"strconv"
	"strings"
)

// Kind is a type without its precision, scale or length.
type Kind uint8

// The kinds.
const (
	Any Kind = iota // not known before the value is seen
	Integer
	Text
	Blob
	Boolean
	Real
	Decimal
	Date
	Time
	Timestamp
	TimestampTZ
	Interval
	UUID
	JSON
	JSONB
)

var kindNames = [...]string{"ANY", "INTEGER", "TEXT", "BLOB", "BOOLEAN", "REAL", "DECIMAL", "DATE", "TIME", "TIMESTAMP", "TIMESTAMPTZ", "INTERVAL", "UUID", "JSON", "JSONB"}

// String returns the name of the kind in SQL.
func (k Kind) String() string { return kindNames[k] }

// Storage returns the type of the SQLite column that holds values of the kind.
func (k Kind) Storage() string {
	switch k {
	case Any, Integer, Blob, Real:
		return k.String()
	case Boolean:
		return Integer.String()
	}
	return Text.String()
}

// Collation returns the SQLite collation that orders values of the kind, or "" if SQLite's own order is right.
func (k Kind) Collation() string {
	switch k {
	case Decimal:
		return "aergo_decimal"
	case Interval:
		return "aergo_interval"
	case JSONB:
		return "aergo_jsonb"
	}
	return ""
}

// Limits of the types.
const (
	MaxPrecision = 38       // digits of a stored DECIMAL
	MaxLength    = 16 << 20 // n of VARCHAR(n)
	maxFraction  = 6        // digits of a second
)

// Type is the type of a column or a parameter.
type Type struct {
	Kind    Kind
	Limited bool // Size and Scale apply
	Size    int  // digits of a DECIMAL, characters of a VARCHAR, or digits of a second in a TIME or TIMESTAMP
	Scale   int  // digits of a DECIMAL after the point
}

// String returns the canonical name of the type, such as DECIMAL(12,2).
func (t Type) String() string {
	switch {
	case !t.Limited:
		return t.Kind.String()
	case t.Kind == Decimal:
		return fmt.Sprintf("DECIMAL(%d,%d)", t.Size, t.Scale)
	case t.Kind == Text:
		return fmt.Sprintf("VARCHAR(%d)", t.Size)
	}
	return fmt.Sprintf("%s(%d)", t.Kind, t.Size)
}

// Of returns the type with a canonical name. Any other name gives the kind Any.
func Of(name string) Type {
	base, rest, limited := strings.Cut(name, "(")
	t := Type{Kind: kinds[base], Limited: limited}
	if limited {
		size, scale, scaled := strings.Cut(strings.TrimSuffix(rest, ")"), ",")
		t.Size, _ = strconv.Atoi(size) // a canonical name has only digits here
		if scaled {
			t.Scale, _ = strconv.Atoi(scale)
		}
	}
	return t
}

// kinds has the names of the types, among them those that PostgreSQL, MySQL and SQLite use. Every integer has 64 bits, and every
// floating-point number is a double.
var kinds = map[string]Kind{
	"INTEGER": Integer, "INT": Integer, "BIGINT": Integer, "SMALLINT": Integer, "TINYINT": Integer, "MEDIUMINT": Integer, "INT2": Integer, "INT4": Integer, "INT8": Integer,
	"TEXT": Text, "VARCHAR": Text, "CHARACTER VARYING": Text, "CHAR": Text, "CHARACTER": Text, "NVARCHAR": Text, "NCHAR": Text,
	"STRING": Text, "CLOB": Text, "LONGTEXT": Text, "MEDIUMTEXT": Text, "TINYTEXT": Text, "FILE": Text,
	"BLOB": Blob, "BYTEA": Blob, "LONGBLOB": Blob,
	"BOOLEAN": Boolean, "BOOL": Boolean,
	"REAL": Real, "FLOAT": Real, "DOUBLE": Real, "DOUBLE PRECISION": Real, "FLOAT4": Real, "FLOAT8": Real,
	"DECIMAL": Decimal, "NUMERIC": Decimal, "DEC": Decimal,
	"DATE": Date,
	"TIME": Time, "TIME WITHOUT TIME ZONE": Time,
	"TIMESTAMP": Timestamp, "DATETIME": Timestamp, "TIMESTAMP WITHOUT TIME ZONE": Timestamp,
	"TIMESTAMPTZ": TimestampTZ, "TIMESTAMP WITH TIME ZONE": TimestampTZ,
	"INTERVAL": Interval, "UUID": UUID, "JSON": JSON, "JSONB": JSONB,
}

// Declare returns the type that SQL declares with a name in upper case, and the numbers in parentheses after it. The kind is
// Any if there is no type of that name. The error is for numbers that the type does not take.
func Declare(name string, numbers ...int) (Type, error) {
	t := Type{Kind: kinds[name]}
	if len(numbers) == 0 || t.Kind == Any {
		return t, nil
	}
	t.Limited, t.Size = true, numbers[0]
	switch {
	case t.Kind == Decimal && len(numbers) <= 2:
		if len(numbers) == 2 {
			t.Scale = numbers[1]
		}
		if t.Size < 1 || t.Size > MaxPrecision || t.Scale < 0 || t.Scale > t.Size {
			return t, fmt.Errorf("a DECIMAL has 1 to %d digits, and at most that many after the point", MaxPrecision)
		}
	case len(numbers) > 1:
		return t, fmt.Errorf("the type %s does not take %d numbers", name, len(numbers))
	case t.Kind == Text:
		if t.Size < 1 || t.Size > MaxLength {
			return t, fmt.Errorf("the length of a VARCHAR is between 1 and %d", MaxLength)
		}
	case t.Kind == Time, t.Kind == Timestamp, t.Kind == TimestampTZ:
		if t.Size < 0 || t.Size > maxFraction {
			return t, fmt.Errorf("a second has at most %d digits after the point", maxFraction)
		}
		if t.Size == maxFraction {
			return Type{Kind: t.Kind}, nil
		}
	case t.Kind == Integer, t.Kind == Real: // MySQL's display width in INT(11), and the least precision in FLOAT(24)
		return Type{Kind: t.Kind}, nil
	default:
		return t, fmt.Errorf("the type %s takes no number", name)
	}
	return t, nil
}
