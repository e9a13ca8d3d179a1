package changeset

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// leastRow is the size of the shortest encoded listedRow.
const leastRow = 6

// parseLeaf is wire.Unmarshal for a Leaf, without reflection. The result shares memory with data.
func parseLeaf(data []byte) (l Leaf, err error) {
	if len(data) > maxLeaf {
		return l, fmt.Errorf("it has %d bytes, at most %d are allowed", len(data), maxLeaf)
	}
	rest, err := skipHead(data, 2)
	if err != nil {
		return l, err
	}
	if l.Transaction, rest, err = wire.ReadUint(rest); err != nil {
		return l, err
	}
	count, rest, err := wire.ReadArray(rest)
	if err != nil {
		return l, err
	}
	if count > len(rest)/leastRow {
		return l, fmt.Errorf("%d rows do not fit in %d bytes", count, len(rest))
	}

	l.Rows = make([]listedRow, count)
	for i := range l.Rows {
		if rest, err = l.Rows[i].parse(rest); err != nil {
			return l, fmt.Errorf("row %d: %w", i, err)
		}
	}
	if len(rest) > 0 {
		return l, fmt.Errorf("%w: %d bytes after the end", wire.ErrNotCanonical, len(rest))
	}
	return l, nil
}

// parse reads a row, and returns the bytes after it.
func (r *listedRow) parse(data []byte) (rest []byte, err error) {
	if rest, err = skipHead(data, 5); err != nil {
		return nil, err
	}
	if r.Key, rest, err = wire.ReadBytes(rest); err != nil {
		return nil, err
	}
	if r.OldSize, rest, err = wire.ReadUint(rest); err != nil {
		return nil, err
	}
	if r.OldHash, rest, err = wire.ReadBytes(rest); err != nil {
		return nil, err
	}
	if r.NewSize, rest, err = wire.ReadUint(rest); err != nil {
		return nil, err
	}
	r.NewHash, rest, err = wire.ReadBytes(rest)
	return rest, err
}

// skipHead returns the bytes after the head of an array, which must have so many elements.
func skipHead(data []byte, want int) ([]byte, error) {
	count, rest, err := wire.ReadArray(data)
	if err != nil {
		return nil, err
	}
	if count != want {
		return nil, fmt.Errorf("an array has %d elements, not %d", count, want)
	}
	return rest, nil
}
