package query

import (
	"fmt"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/scan"
)

// Scan copies the cells of the current row to the variables that dest points to, one for each
// column, as database/sql does. A *time.Time takes a DATE, a TIMESTAMP, milliseconds or RFC 3339, and gets the time in UTC
// unless the text has another zone. A DECIMAL scans into a decimal.Decimal, a string or a float64. A *any gets a time.Time for a
// DATE or TIMESTAMP, and otherwise the cell.
func (r *Rows) Scan(dest ...any) error {
	if len(dest) != len(r.columns) {
		return fault.New(fault.InvalidValue, "Give Scan a pointer for each column.", "the query gives %d columns, and Scan got %d pointers", len(r.columns), len(dest))
	}
	for i, v := range r.Values() {
		if err := scan.Into(dest[i], v, sqlvalue.Of(r.types[i]).Kind); err != nil {
			return fault.New(fault.InvalidValue, "Scan into the column's type, or into any. For a column with NULL, scan into a pointer to a pointer.", "column %s is %s, which %T cannot hold: %w", r.columns[i], goText(v), dest[i], err)
		}
	}
	return nil
}

// goText formats a cell for an error.
func goText(v any) string {
	if d, ok := v.(decimal.Decimal); ok {
		return d.String()
	}
	return fmt.Sprintf("%#v", v)
}
