package pgsqlite

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgcatalog"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// declaredColumns returns the columns of a table of dialect 2 in the form of SQLite's table_xinfo: name, type, NOT NULL, default and
// key. SQLite itself knows only how they are stored.
func declaredColumns(t *sqlcontract.Table, abi sqlcontract.ABI) (rows [][]any) {
	for _, c := range abi.Tables[slices.IndexFunc(abi.Tables, func(x sqlcontract.ABITable) bool { return x.Name == t.Name })].Columns {
		row := []any{c.Name, c.Type, int64(0), nil, int64(0)}
		if c.NotNull {
			row[2] = int64(1)
		}
		if c.Default != "" {
			row[3] = c.Default
		}
		rows = append(rows, row)
	}
	return rows
}

// listedTypes are the rows of pg_type.
var listedTypes = []*pgvalue.Type{
	pgvalue.Bool, pgvalue.Bytea, pgvalue.Char, pgvalue.Name, pgvalue.Int8, pgvalue.Int2, pgvalue.Int4, pgvalue.Text, pgvalue.OID,
	pgvalue.Float4, pgvalue.Float8, pgvalue.Varchar, pgvalue.Numeric,
	pgvalue.Int2Vector, pgvalue.Int2.Array, pgvalue.Text.Array, pgvalue.Bool.Array,
	pgvalue.Date, pgvalue.Time, pgvalue.Timestamp, pgvalue.TimestampTZ, pgvalue.Interval, pgvalue.UUID, pgvalue.JSON, pgvalue.JSONB,
}

// These OIDs belong to rows of catalog.sql.
const (
	collationC   int64 = 950
	arrayReceive int64 = 2400
)

// types fills pg_type.
func (k *catalog) types() {
	for _, t := range listedTypes {
		var element, array, receiver, collation int64
		if t.Elem != nil {
			element = int64(t.Elem.OID)
		}
		if t.Elem != nil && t != pgvalue.Int2Vector {
			receiver = arrayReceive
		}
		if slices.Contains(listedTypes, t.Array) {
			array = int64(t.Array.OID)
		}
		if t.Category == pgvalue.Strings {
			collation = collationC
		}

		k.insert("pg_type", "oid", int64(t.OID), "typname", t.Name, "typlen", int64(t.Size), "typcategory", string(rune(t.Category)),
			"typelem", element, "typarray", array, "typreceive", receiver, "typcollation", collation)
	}
}

// formatType returns the name of a type with its modifier, which is negative if there is none.
func formatType(oid uint32, modifier int64) string {
	t := pgvalue.WithOID(oid)
	if t == nil {
		return "???"
	}
	return pgcatalog.WithModifier(t, int(modifier)).String()
}

// sizeIf returns n if a type has this kind and a size, and NULL otherwise.
func sizeIf(t sqlvalue.Type, kind sqlvalue.Kind, n int) any {
	if t.Kind != kind || !t.Limited {
		return nil
	}
	return int64(n)
}
