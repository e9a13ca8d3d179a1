package plaindb

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// A uniqueColumn is a column of a UNIQUE index, with the collation that it has there.
type uniqueColumn struct {
	at        int // in Table.Columns
	collation string
}

// UniqueValues returns one text for each UNIQUE index, which two rows have in common only if that index refuses one of them. row has the
// cells of the key and then those of the values. A NULL never collides, and an index with an expression or a condition is left out.
func (t *Table) UniqueValues(row []any) (texts []string, err error) {
	stored := slices.Concat(t.Key, t.Values)
	for i, index := range t.uniqueSets {
		cells := []any{int64(i)}
		for _, column := range index {
			cells = append(cells, collated(row[slices.Index(stored, column.at)], column.collation))
		}
		if slices.Contains(cells, nil) {
			continue
		}

		text, err := wire.AppendRow(nil, cells)
		if err != nil {
			return nil, err
		}
		texts = append(texts, string(text))
	}
	return texts, nil
}

// collated returns the same cell for all texts that one of SQLite's collations takes for equal.
func collated(cell any, collation string) any {
	text, isText := cell.(string)
	switch {
	case isText && unicode15.EqualFold(collation, "NOCASE"):
		return aergosql.Fold(text)
	case isText && unicode15.EqualFold(collation, "RTRIM"):
		return strings.TrimRight(text, " ")
	}
	return cell
}
