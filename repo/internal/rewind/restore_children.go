package rewind

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// noteCascades names the tables outside the restore whose rows may have been deleted together with those that come back.
func (r *restorer) noteCascades(v versions, chosen []*sqlcontract.Table, changed []*table) {
	getsRowsBack := func(k sqlcontract.ForeignKey) bool {
		isParent := func(t *table) bool { return strings.EqualFold(t.Name, k.Parent) && t.ops[sqlcontract.RowInsert] }
		return k.OnDelete == "CASCADE" && slices.ContainsFunc(changed, isParent)
	}
	for _, was := range v.was.Tables {
		child := v.successor(was)
		if child != nil && !slices.Contains(chosen, was) && slices.ContainsFunc(sqlcontract.ForeignKeys(child), getsRowsBack) {
			r.note("Rows that ON DELETE CASCADE has deleted from %s.%s come back only if you restore that table too.", v.is.Name, child.Name)
		}
	}
}
