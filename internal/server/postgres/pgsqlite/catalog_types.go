package pgsqlite

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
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

// lengthWord is what PostgreSQL adds to the modifier of a type of variable length.
const lengthWord = 4

// modifierOf returns the size of a type as pg_attribute.atttypmod has it.
func modifierOf(t sqlvalue.Type) int64 {
	switch {
	case !t.Limited:
		return -1
	case t.Kind == sqlvalue.Decimal:
		return int64(t.Size<<16|t.Scale) + lengthWord
	case t.Kind == sqlvalue.Text:
		return int64(t.Size) + lengthWord
	}
	return int64(t.Size)
}

// formatType returns the name of a type with its modifier, which is negative if there is none.
func formatType(typ uint32, modifier int64) string {
	name := cmp.Or(typeNames[typ][1], "???")
	switch {
	case modifier < 0:
	case typ == typeNumeric:
		return fmt.Sprintf("%s(%d,%d)", name, (modifier-lengthWord)>>16, (modifier-lengthWord)&0xffff)
	case typ == typeVarchar:
		return fmt.Sprintf("%s(%d)", name, modifier-lengthWord)
	case typ == typeTime, typ == typeTimestamp, typ == typeTimestampTZ:
		return strings.Replace(name, " ", fmt.Sprintf("(%d) ", modifier), 1)
	}
	return name
}

// sizeIf returns n if a type has this kind and a size, and NULL otherwise.
func sizeIf(t sqlvalue.Type, kind sqlvalue.Kind, n int) any {
	if t.Kind != kind || !t.Limited {
		return nil
	}
	return int64(n)
}
