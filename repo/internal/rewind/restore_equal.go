package rewind

import (
	"bytes"
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An import, a commit or a merge may have given a row another key. No statement shows that, and equal values do not prove it, so the row
// comes back with a warning.

// noteEqualRows notes the deleted rows whose values a newer row has under another key.
func (e *earlierRows) noteEqualRows(t *table) error {
	if !e.Deleted || e.hasNoKey || e.is.Internal || len(e.is.Values) == 0 || !t.ops[sqlcontract.RowInsert] {
		return nil
	}
	isNewer := map[string]bool{}
	err := e.pairs(func(key, old, now []byte) error {
		if old != nil {
			return nil
		}
		r, err := e.keylessRowOf(key, now)
		if errors.Is(err, wire.ErrErased) {
			return nil
		}
		isNewer[r.values] = true
		return err
	})
	if err != nil || len(isNewer) == 0 {
		return err
	}

	var equal [][]byte
	err = e.each(func(c sqlcontract.RowChange, _ []byte) error {
		r, err := e.keylessRowOf(c.Key, c.Old)
		if isNewer[r.values] {
			equal = append(equal, bytes.Clone(c.Key))
		}
		return err
	})
	if err != nil || len(equal) == 0 {
		return err
	}
	_, _, first, err := sqlcontract.RowKey(equal[0])
	if err != nil {
		return err
	}
	e.note("Warning: rows of %s come back although newer rows have the same values: %d. The first key is %s. "+
		"If an edit or a merge has only changed their keys, delete them again.", t, len(equal), keyText(first))
	return nil
}
