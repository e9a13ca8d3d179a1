package changeset

import (
	"bytes"
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
)

var errOtherRows = errors.New("the state has other rows")

// LeadsTo reports whether the changes make base into a state with exactly the rows of next. That costs less than Advance, because
// nothing is hashed. The answer is also no if a row cannot be read.
func (o *Overlay) LeadsTo(base, next *prolly.Map) bool {
	rows := o.Sorted(nil)
	err := prolly.Diff(base, next, nil, nil, func(key, _, value []byte) error {
		for len(rows) > 0 && bytes.Compare(rows[0].Key, key) < 0 {
			if !changesNothing(rows[0], base) {
				return errOtherRows
			}
			rows = rows[1:]
		}
		if len(rows) == 0 || !bytes.Equal(rows[0].Key, key) || !isSameValue(rows[0].New, value) {
			return errOtherRows
		}
		rows = rows[1:]
		return nil
	})
	if err != nil {
		return false
	}

	for _, r := range rows {
		if !changesNothing(r, base) {
			return false
		}
	}
	return true
}

// changesNothing reports whether a state is known to have the new value of a change already.
func changesNothing(c *rowset.Change, state *prolly.Map) bool {
	value, exists, err := state.Get(c.Key)
	return err == nil && exists == (c.New != nil) && bytes.Equal(value, c.New)
}

// isSameValue is bytes.Equal, but nil, which marks a missing row, differs from an empty value.
func isSameValue(a, b []byte) bool { return (a == nil) == (b == nil) && bytes.Equal(a, b) }
