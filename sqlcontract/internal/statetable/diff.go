package statetable

import (
	"bytes"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
)

// maxKept is the number of bytes of rows that a Diff keeps.
const maxKept = 64 << 10

// Diff lists the rows in which two states differ. It keeps a small difference, so that a second pass does not compare the states again.
type Diff struct {
	from, to *prolly.Map
	kept     map[*Layout]Changes // Invariant: each list is complete.
	size     int                 // of all rows that it has found, up to maxKept
}

// Changes lists changed rows of any tables.
type Changes []rowset.Change

// Each gives those of one table to fn.
func (rows Changes) Each(l *Layout, fn func(key, old, new []byte) error) error {
	for _, c := range rows {
		if !bytes.HasPrefix(c.Key, l.Prefix) {
			continue
		} else if err := fn(c.Key, c.Old, c.New); err != nil {
			return err
		}
	}
	return nil
}

// NewDiff returns the difference of two states.
func NewDiff(from, to *prolly.Map) *Diff {
	return &Diff{from: from, to: to, kept: map[*Layout]Changes{}}
}

// Each is prolly.Diff for the rows of one table.
func (d *Diff) Each(l *Layout, fn func(key, old, new []byte) error) error {
	rows, known := d.kept[l]
	if known {
		return rows.Each(l, fn)
	}
	err := prolly.Diff(d.from, d.to, l.Prefix, wire.KeyPrefixEnd(l.Prefix), func(key, old, new []byte) error {
		if d.size = min(d.size+len(key)+len(old)+len(new), maxKept); d.size < maxKept {
			rows = append(rows, rowset.Change{Key: bytes.Clone(key), Old: bytes.Clone(old), New: bytes.Clone(new)})
		}
		return fn(key, old, new)
	})
	if err == nil && d.size < maxKept {
		d.kept[l] = rows
	}
	return err
}
