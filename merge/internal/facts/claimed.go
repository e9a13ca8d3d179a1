package facts

import (
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// FromClaim returns the change that the signer of row changes has recorded, or nil if that does not fit their change list.
func FromClaim(rows claims.Rows, list []sqlcontract.RowChange) *Change {
	changes := slicesx.Map(list, func(c sqlcontract.RowChange) rowset.Change { return rowset.Change(c) })
	if !rows.Explain(changes) {
		return nil
	}

	writes := make([]sqlcontract.RowWrite, len(rows))
	for i, row := range rows {
		w := &writes[i]
		if row.From > 0 {
			w.OldKey, w.Old = list[row.From-1].Key, list[row.From-1].Old
		}
		if row.To > 0 {
			w.NewKey, w.New = list[row.To-1].Key, list[row.To-1].New
		}
		if row.IsIndirect {
			w.Depth = 1
		}
		if w.Moves() && !inOneTable(w.OldKey, w.NewKey) {
			return nil
		}
	}
	return FromNet(writes)
}

// inOneTable tells whether two state keys of a contract are valid, and belong to the same table.
func inOneTable(a, b []byte) bool {
	_, first, _, err := sqlcontract.RowKey(a)
	if err != nil {
		return false
	}
	_, second, _, err := sqlcontract.RowKey(b)
	return err == nil && first == second
}
