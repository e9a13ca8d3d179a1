package pgschema

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// Size reads a table and returns the bytes of its values, or of those that the index x uses. A value other than a BLOB counts as its text.
func (t *Table) Size(h Host, x *Index) (bytes int64, err error) {
	var sums []string
	for _, c := range t.Columns {
		value := columnSQL(&c)
		if c.Type.Kind != sqlvalue.Blob {
			value = "CAST(" + value + " AS TEXT)"
		}
		if x == nil || slices.Contains(x.columns, c.Name) {
			sums = append(sums, "coalesce(sum(octet_length("+value+")), 0)")
		}
	}
	if sums == nil {
		return 0, nil
	}
	rows, _, err := h.Run("SELECT " + commas(sums) + " FROM " + t.path())
	for _, sum := range slices.Concat(rows...) {
		bytes += sum.(int64)
	}
	return bytes, err
}
