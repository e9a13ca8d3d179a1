package pgschema

import (
	"cmp"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// typeNote writes a type for a note, such as int4, bpchar(3) or enum.mood[].
func (s *Schema) typeNote(t pgvalue.Sized) string {
	base := cmp.Or(t.Elem, t.Type)
	refuseIf(base.IsAlias() || base.Category == pgvalue.Pseudo || t.Elem != nil && t.Elem.Array != t.Type, "a column of the type "+t.SQL)
	note := base.Name
	switch {
	case base.Category == pgvalue.Enums:
		refuseIf(base.Schema != s.Name, "a column with an enum of another schema")
		note = pgvalue.EnumPrefix + s.labels[base.Name]
	case t.Limited && base == pgvalue.Numeric:
		note += fmt.Sprintf("(%d,%d)", t.Size, t.Scale)
	case t.Limited:
		note += fmt.Sprintf("(%d)", t.Size)
	}
	if t.Elem != nil {
		note += "[]"
	}
	return note
}

// notedType reads what typeNote has written.
func (s *Schema) notedType(note string) (_ pgvalue.Sized, ok bool) {
	return pgvalue.NotedType(note, func(view string) *pgvalue.Type {
		return slicesx.Find(s.Enums, func(t *pgvalue.Type) bool { return s.labels[t.Name] == view })
	})
}

// columnType returns the type of a column in the source, and its note if it needs one. A note also moves a contract to dialect 2.
func (s *Schema) columnType(t pgvalue.Sized) (sql, note string) {
	sql, note = t.Stored().String(), s.typeNote(t)
	if t.Type == pgvalue.Int4 {
		sql = "INT" // which generates keys of 32 bits
	} else if s.Contract.Dialect > 1 && pgsql.ColumnOf(sqltype.Column{Type: sqltype.Named(sql), Declared: sql}).Type == t {
		note = ""
	}
	return sql, note
}

// typeName writes a type for a cast.
func typeName(t *pgvalue.Type) string {
	switch {
	case t.Elem != nil:
		return typeName(t.Elem) + "[]"
	case t.Category == pgvalue.Enums:
		return pgsql.Quote(t.Schema) + "." + pgsql.Quote(t.Name)
	case t == pgvalue.Bpchar:
		return t.Name
	}
	return t.SQL
}

// checkKeyType fails unless an index can have values of a type. An array is stored as its text, which may differ for equal elements.
func checkKeyType(t pgvalue.Sized, unique bool) {
	if t.Type == pgvalue.JSON {
		panic(errorf("42704", "data type json has no default operator class"))
	}
	refuseIf(unique && t.Elem != nil && (t.Elem.Kind.Collation() != "" || t.Elem.Kind == sqlvalue.Real), "a unique key of the type "+t.SQL)
}
