package query

import (
	"context"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/access"
)

// maxVisited is how many rows of a state Lookup reads before it gives up.
const maxVisited = 16

// Lookup tries to answer a repeated query from a state map, which has no secondary indexes. It returns nil, and has had no effect, unless
// the query reads only a few rows, gives at most one, and succeeds.
func (e States) Lookup(ctx context.Context, on *Stored, a *access.Access, sql string, args []any) *Rows {
	contract, known := opaque.MemoOf(&e.Cache.contracts).Get(sql)
	if !known || a.Restricts(contract) || strings.Contains(sql, pgvalue.SessionFunction) {
		return nil
	} else if pool, _, _ := poolOf(on, contract); pool == nil {
		return nil
	}
	on.MaxRows = maxVisited
	rows, err := e.Query(ctx, on, Past{Access: a}, sql, args...)
	if err != nil {
		return nil
	}
	held := [][]any{nil}
	if rows.Next() {
		held = append(held, rows.Values())
	}
	readsOthers := len(rows.reads) > 1 || len(rows.reads) == 1 && rows.reads[0] != contract // they may have tables that are not virtual
	if more := rows.Next(); rows.Close() != nil || rows.Err() != nil || more || readsOthers {
		return nil
	}
	rows.held = held
	return rows
}
