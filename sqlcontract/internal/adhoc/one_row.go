package adhoc

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// updatesOneRow reports whether a statement is an UPDATE of the row with one primary key, whose result no value of another row can change. In doubt it
// reports false.
func updatesOneRow(c *ir.Contract, o sqltype.Outline) bool {
	if len(o.Fixed) == 0 || len(c.Invariants) > 0 {
		return false
	}
	t := c.Table(o.Tables[0].Name)
	if t == nil || slices.ContainsFunc(t.KeyNames(), func(name string) bool { return !slices.Contains(o.Fixed, aergosql.Fold(name)) }) {
		return false
	}
	return !hasObjectWith(c, t, "UNIQUE")
}
