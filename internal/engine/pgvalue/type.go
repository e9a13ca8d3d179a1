package pgvalue

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// Type is a type of PostgreSQL without its modifier. Types are compared by their addresses, and enums by Is.
type Type struct {
	OID       uint32
	Name, SQL string // as in pg_type, and as format_type writes it
	Kind      sqlvalue.Kind
	Category  Category
	Size      int16 // in bytes, or -1
	Elem      *Type // of an array
	Array     *Type // may be nil

	Schema string   // of an enum
	Labels []string // of an enum, in their order
}

// Category is a typcategory.
type Category byte

// The categories.
const (
	Arrays    Category = 'A'
	Booleans  Category = 'B'
	Moments   Category = 'D'
	Enums     Category = 'E'
	Networks  Category = 'I'
	Numbers   Category = 'N'
	Pseudo    Category = 'P'
	Strings   Category = 'S'
	Timespans Category = 'T'
	Others    Category = 'U'
)

// The types.
var (
	Bool        = define(16, 1000, "bool", "boolean", sqlvalue.Boolean, Booleans, 1)
	Bytea       = define(17, 1001, "bytea", "", sqlvalue.Blob, Others, -1)
	Char        = define(18, 1002, "char", `"char"`, sqlvalue.Text, Strings, 1)
	Name        = define(19, 1003, "name", "", sqlvalue.Text, Strings, 64)
	Int8        = define(20, 1016, "int8", "bigint", sqlvalue.Integer, Numbers, 8)
	Int2        = define(21, 1005, "int2", "smallint", sqlvalue.Integer, Numbers, 2)
	Int4        = define(23, 1007, "int4", "integer", sqlvalue.Integer, Numbers, 4)
	Text        = define(25, 1009, "text", "", sqlvalue.Text, Strings, -1)
	OID         = define(26, 1028, "oid", "", sqlvalue.Integer, Numbers, 4)
	JSON        = define(114, 199, "json", "", sqlvalue.JSON, Others, -1)
	Float4      = define(700, 1021, "float4", "real", sqlvalue.Real, Numbers, 4)
	Float8      = define(701, 1022, "float8", "double precision", sqlvalue.Real, Numbers, 8)
	Bpchar      = define(1042, 1014, "bpchar", "character", sqlvalue.Text, Strings, -1)
	Varchar     = define(1043, 1015, "varchar", "character varying", sqlvalue.Text, Strings, -1)
	Date        = define(1082, 1182, "date", "", sqlvalue.Date, Moments, 4)
	Time        = define(1083, 1183, "time", "time without time zone", sqlvalue.Time, Moments, 8)
	Timestamp   = define(1114, 1115, "timestamp", "timestamp without time zone", sqlvalue.Timestamp, Moments, 8)
	TimestampTZ = define(1184, 1185, "timestamptz", "timestamp with time zone", sqlvalue.TimestampTZ, Moments, 8)
	Interval    = define(1186, 1187, "interval", "", sqlvalue.Interval, Timespans, 16)
	Numeric     = define(1700, 1231, "numeric", "", sqlvalue.Decimal, Numbers, -1)
	UUID        = define(2950, 2951, "uuid", "", sqlvalue.UUID, Others, 16)
	Inet        = define(869, 1041, "inet", "", sqlvalue.Text, Networks, -1)
	JSONB       = define(3802, 3807, "jsonb", "", sqlvalue.JSONB, Others, -1)

	// These are OIDs whose text is a name. Only a catalog can convert between the two.
	Regproc      = define(24, 1008, "regproc", "", sqlvalue.Integer, Numbers, 4)
	Regclass     = define(2205, 2210, "regclass", "", sqlvalue.Integer, Numbers, 4)
	Regtype      = define(2206, 2211, "regtype", "", sqlvalue.Integer, Numbers, 4)
	Regrole      = define(4096, 4097, "regrole", "", sqlvalue.Integer, Numbers, 4)
	Regnamespace = define(4089, 4090, "regnamespace", "", sqlvalue.Integer, Numbers, 4)

	// These are arrays that begin at 0, and are written as 1 2 3.
	Int2Vector = vector(22, "int2vector", Int2)
	OIDVector  = vector(30, "oidvector", OID)

	Unknown = define(705, 0, "unknown", "", sqlvalue.Text, Pseudo, -2)
	Void    = define(2278, 0, "void", "", sqlvalue.Text, Pseudo, 4)
	Record  = define(2249, 0, "record", "", sqlvalue.Text, Pseudo, -1)

	// A parameter of the type Any takes each type as it is. The others stand for one type that the arguments have in common, and for its array.
	Any         = define(2276, 0, "any", `"any"`, sqlvalue.Any, Pseudo, 4)
	AnyElement  = define(2283, 0, "anyelement", "", sqlvalue.Any, Pseudo, 4)
	AnyNonArray = define(2776, 0, "anynonarray", "", sqlvalue.Any, Pseudo, 4)
	AnyArray    = define(2277, 0, "anyarray", "", sqlvalue.Text, Pseudo, -1)
)

var (
	byName = map[string]*Type{}
	byOID  = map[uint32]*Type{}
)

func define(oid, array uint32, name, sql string, kind sqlvalue.Kind, category Category, size int16) *Type {
	t := &Type{OID: oid, Name: name, SQL: cmp.Or(sql, name), Kind: kind, Category: category, Size: size}
	if byName[name], byOID[oid] = t, t; array != 0 {
		t.addArray(array)
		byName[t.Array.Name], byOID[array] = t.Array, t.Array
	}
	return t
}

func vector(oid uint32, name string, of *Type) *Type {
	t := define(oid, 0, name, "", sqlvalue.Text, Arrays, -1)
	t.Elem = of
	return t
}

func (t *Type) addArray(oid uint32) {
	t.Array = &Type{OID: oid, Name: "_" + t.Name, SQL: t.SQL + "[]", Kind: sqlvalue.Text, Category: Arrays, Size: -1, Elem: t, Schema: t.Schema}
}

// NewEnum returns an enum type.
func NewEnum(oid, array uint32, schema, name string, labels []string) *Type {
	t := &Type{OID: oid, Name: name, SQL: name, Kind: sqlvalue.Text, Category: Enums, Size: 4, Schema: schema, Labels: labels}
	t.addArray(array)
	return t
}

// Named returns a built-in type by its Name, or nil.
func Named(name string) *Type { return byName[name] }

// WithOID returns a built-in type, or nil.
func WithOID(oid uint32) *Type { return byOID[oid] }

// Is reports whether two types are the same.
func (t *Type) Is(other *Type) bool { return t.OID == other.OID }

// IsPreferred reports whether the type wins a tie within its category.
func (t *Type) IsPreferred() bool {
	return t == Bool || t == Text || t == OID || t == Float8 || t == TimestampTZ || t == Interval
}

// HasOwnOrder reports whether the values of the type sort otherwise than their cells. The function ORDER gives their keys.
func (t *Type) HasOwnOrder() bool { return t.Elem != nil || t.Category == Enums || t == Inet }

// IsPolymorphic reports whether the type stands for that of an argument.
func (t *Type) IsPolymorphic() bool {
	return t == Any || t == AnyElement || t == AnyNonArray || t == AnyArray
}

// IsAlias reports whether the type is an OID whose text is a name.
func (t *Type) IsAlias() bool { return t.Kind == sqlvalue.Integer && strings.HasPrefix(t.Name, "reg") }

// Sized is a type with its modifier. That of an array applies to its elements.
type Sized struct {
	*Type
	Limited     bool
	Size, Scale int // characters, digits, or digits of a second; digits after the point
}

// Plain returns the type without a modifier.
func (t *Type) Plain() Sized { return Sized{Type: t} }

// Errorf returns an error with a SQLSTATE.
func Errorf(state, format string, args ...any) error {
	return &sqlvalue.Error{Cause: sqlvalue.InvalidText, State: state, What: fmt.Sprintf(format, args...)}
}

// Unsupported returns the error for a feature that PostgreSQL has.
func Unsupported(feature string, args ...any) error {
	return Errorf("0A000", "%s is not supported", fmt.Sprintf(feature, args...))
}
