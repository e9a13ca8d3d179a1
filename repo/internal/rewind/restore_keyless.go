package rewind

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// VACUUM renumbers the rows of a table without a key, so a missing rowid does not show which row is missing. This file compares the values.

// eachMissingByValues is each for the deleted rows of such a table. A row whose rowid has new values counts as edited.
func (e *earlierRows) eachMissingByValues(fn func(sqlcontract.RowChange, []byte) error) error {
	earlier, present, err := e.differingRows()
	if err != nil {
		return err
	}
	keysOf := map[string][]string{} // of the present rows, by their values
	isEarlier := map[string]bool{}  // by the keys of the present rows
	for _, r := range present {
		keysOf[r.values], isEarlier[string(r.key)] = append(keysOf[r.values], string(r.key)), false
	}
	missing := slices.DeleteFunc(earlier, func(r keylessRow) bool {
		keys := keysOf[r.values]
		if len(keys) > 0 {
			isEarlier[keys[0]], keysOf[r.values] = true, keys[1:]
		}
		return len(keys) > 0
	})

	var displaced []keylessRow
	last := e.prefix
	for _, r := range missing {
		hasMovedIn, isTaken := isEarlier[string(r.key)]
		if hasMovedIn {
			displaced = append(displaced, r)
		}
		if isTaken {
			continue
		}
		last = r.key
		if err := fn(sqlcontract.RowChange{Key: r.key, Old: r.stored}, nil); err != nil {
			return err
		}
	}
	return e.eachWithNewRowid(displaced, last, fn)
}

// A keylessRow is a row in the present layout of its table.
type keylessRow struct {
	key, stored []byte
	values      string // identifies the cells of the earlier columns
}

// differingRows returns the earlier and the present rows whose rowids have other values at the two times, in the order of their keys.
func (e *earlierRows) differingRows() (earlier, present []keylessRow, err error) {
	err = e.pairs(func(key, old, now []byte) error {
		if old != nil {
			isErased, err := e.isErased(key, old)
			if err != nil || isErased {
				e.erased++
				return err
			}
			if old, err = e.convert(old, nil); err != nil {
				return err
			}
		}
		was, err := e.keylessRowOf(key, old)
		if err != nil {
			return err
		}
		is, err := e.keylessRowOf(key, now)
		if err != nil || was.values == is.values {
			return err
		}

		if old != nil {
			earlier = append(earlier, was)
		}
		if now != nil {
			present = append(present, is)
		}
		return nil
	})
	return earlier, present, err
}

func (e *earlierRows) keylessRowOf(key, stored []byte) (keylessRow, error) {
	if stored == nil {
		return keylessRow{}, nil
	}
	cells, err := e.is.DecodeRow(stored)
	if err != nil {
		return keylessRow{}, err
	}
	for i, earlier := range e.cells {
		if earlier < 0 {
			cells[i] = nil
		}
	}
	return keylessRow{bytes.Clone(key), bytes.Clone(stored), fmt.Sprintf("%#v", cells)}, nil
}

// eachWithNewRowid gives rows that come back the rowids after the present ones, and after that of the state key last.
func (e *earlierRows) eachWithNewRowid(rows []keylessRow, last []byte, fn func(sqlcontract.RowChange, []byte) error) error {
	if len(rows) == 0 {
		return nil
	}
	err := e.head.Scan(last, wire.KeyPrefixEnd(e.prefix), func(key, _ []byte) error {
		last = bytes.Clone(key)
		return nil
	})
	if err != nil {
		return err
	}
	_, _, highest, err := sqlcontract.RowKey(last)
	if err != nil {
		return err
	}

	for i, r := range rows {
		key, err := wire.AppendKey(slices.Clip(e.prefix), rowidOf(highest)+1+int64(i))
		if err != nil {
			return err
		}
		if err := fn(sqlcontract.RowChange{Key: key, Old: r.stored}, nil); err != nil {
			return err
		}
	}
	return nil
}
