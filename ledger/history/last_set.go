package history

import (
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/ledger"
)

// LastSet finds the last change to the non-key columns of row on the line of a revision. It returns who made the change, and
// when. ok is false if there is no such change.
func LastSet(ctx context.Context, r *ledger.Ledger, revision string, row ledger.RowDiff) (last RowEntry, ok bool, err error) {
	row = row.NamedAsBefore()
	found := errors.New("found")
	err = RowLog(ctx, r, revision, row.Contract+"."+row.Table, row.Key, func(e RowEntry) error {
		if !sets(e.Change, row.Columns[len(row.Key):]) {
			return nil
		}
		last = e
		return found
	})
	if errors.Is(err, found) {
		return last, true, nil
	}
	return last, false, err
}

// sets tells whether a change gives one of the columns another value.
func sets(c ledger.RowDiff, columns []string) bool {
	if c.Old == nil || c.New == nil {
		return true
	}
	for i, name := range c.Columns {
		if slices.Contains(columns, name) && c.Differs(i) {
			return true
		}
	}
	return false
}
