package statetable

import (
	"bytes"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// maxKept is the number of bytes of rows that a Diff keeps.
const maxKept = 64 << 10

// Diff lists the rows in which two states differ. It keeps a small difference, so that a second pass does not compare the states again.
type Diff struct {
	from, to *prolly.Map
	kept     map[*Layout][]change // Invariant: each list is complete.
	size     int                  // of all rows that it has found, up to maxKept
}

type change struct{ key, old, new []byte }

// NewDiff returns the difference of two states.
func NewDiff(from, to *prolly.Map) *Diff {
	return &Diff{from: from, to: to, kept: map[*Layout][]change{}}
}

// Each is prolly.Diff for the rows of one table.
func (d *Diff) Each(l *Layout, fn func(key, old, new []byte) error) error {
	rows, known := d.kept[l]
	if known {
		for _, c := range rows {
			if err := fn(c.key, c.old, c.new); err != nil {
				return err
			}
		}
		return nil
	}
	err := prolly.Diff(d.from, d.to, l.Prefix, wire.KeyPrefixEnd(l.Prefix), func(key, old, new []byte) error {
		if d.size = min(d.size+len(key)+len(old)+len(new), maxKept); d.size < maxKept {
			rows = append(rows, change{bytes.Clone(key), bytes.Clone(old), bytes.Clone(new)})
		}
		return fn(key, old, new)
	})
	if err == nil && d.size < maxKept {
		d.kept[l] = rows
	}
	return err
}
