package ir

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/objectstore"
)

// FileType is the type of columns and parameters that name a file. SQLite gets TEXT.
const FileType = "FILE"

// File is a value of the type FILE. The bytes are stored outside the ledger, under the file's name; a contract sees only this
// value.
type File struct {
	Size int64 // in bytes
	Name objectstore.Hash
	Type string // up to 16 small letters and digits, such as pdf, or ""
}

// ParseFile reads a FILE: SIZE-HASH or SIZE-HASH.TYPE.
func ParseFile(text string) (File, bool) {
	size, hash, kind, ok := sqlfunc.ParseFile(text)
	if !ok {
		return File{}, false
	}
	name, err := objectstore.ParseHash(hash)
	return File{Size: size, Name: name, Type: kind}, err == nil
}

// String formats the file as the text that contracts see.
func (f File) String() string {
	text := fmt.Sprintf("%d-%s", f.Size, f.Name)
	if f.Type != "" {
		text += "." + f.Type
	}
	return text
}

// HasType tells whether a value has a type. NULL has none.
func HasType(v any, typ string) bool {
	if affinity.IsLoose(typ) {
		return affinity.Type(typ).Holds(v)
	}
	if !IsBasicType(typ) {
		return isCellOf(sqlvalue.Of(typ), v)
	}
	switch v := v.(type) {
	case int64:
		return typ == "INTEGER"
	case string:
		if typ == FileType {
			_, ok := ParseFile(v)
			return ok
		}
		return typ == "TEXT" && ValidText(v)
	case []byte:
		return typ == "BLOB"
	}
	return false
}

// TypeTest returns HasType for one type. It reads the name of the type only once.
func TypeTest(typ string) func(v any) bool {
	if affinity.IsLoose(typ) || IsBasicType(typ) {
		return func(v any) bool { return HasType(v, typ) }
	}
	t := sqlvalue.Of(typ)
	return func(v any) bool { return isCellOf(t, v) }
}

func isCellOf(t sqlvalue.Type, v any) bool {
	cell, stored := t.Cell(v)
	text, isText := v.(string)
	return stored && v != nil && t.Kind != sqlvalue.Any && SameCell(cell, v) && (!isText || ValidText(text))
}

// TypeOf returns the name of a value's type, or NULL.
func TypeOf(v any) string {
	switch v.(type) {
	case int64:
		return "INTEGER"
	case string:
		return "TEXT"
	case []byte:
		return "BLOB"
	case bool:
		return "BOOLEAN"
	case float64:
		return "REAL"
	case decimal.Decimal:
		return "DECIMAL"
	}
	return "NULL"
}

// SameCell tells whether two cells have the same type and value. Here NULL equals NULL.
func SameCell(a, b any) bool {
	if x, ok := a.([]byte); ok {
		y, ok := b.([]byte)
		return ok && bytes.Equal(x, y)
	}
	return a == b
}

// ValidText tells whether a text can be stored, returned, emitted or bound.
func ValidText(s string) bool { return utf8.ValidString(s) && strings.IndexByte(s, 0) < 0 }

// ShowValue formats a value as SQL, cut to the length of a line.
func ShowValue(v any) string {
	const most = 60
	switch x := v.(type) {
	case float64:
		return strconv.FormatFloat(x, 'g', -1, 64)
	case string:
		if r := []rune(x); len(r) > most {
			return sqlvalue.Literal(string(r[:most]) + "…")
		}
	case []byte:
		if len(x) > most/2 {
			return fmt.Sprintf("x'%x…'", x[:most/2])
		}
	}
	return sqlvalue.Literal(v)
}
