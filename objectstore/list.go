package objectstore

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// EncodeList returns the stored form of a list: a canonical CBOR array of [data, beside]
// pairs. It refuses an empty list.
func EncodeList(leaves []Leaf) ([]byte, error) {
	if len(leaves) == 0 {
		return nil, errEmptyList
	}
	if len(leaves) > MaxListLeaves {
		return nil, fmt.Errorf("a list of %d leaves, at most %d are allowed", len(leaves), MaxListLeaves)
	}
	size := 5
	for _, l := range leaves {
		size += 1 + 5 + 5 + len(l.Data) + len(l.Beside)
	}
	data := wire.AppendArray(make([]byte, 0, size), len(leaves))
	for _, l := range leaves {
		data = appendLeaf(data, l)
	}
	return data, nil
}

var errEmptyList = errors.New("an empty list cannot be stored")

// DecodeList reads the stored form of a list. The leaves share memory with data. It
// accepts only the exact form that EncodeList writes.
func DecodeList(data []byte) ([]Leaf, error) {
	n, data, err := wire.ReadArray(data)
	if err != nil {
		return nil, fmt.Errorf("read list: %w", err)
	}
	if n == 0 {
		return nil, errEmptyList
	}
	if n > MaxListLeaves || n > len(data)/3 { // a leaf has three bytes or more
		return nil, fmt.Errorf("read list: %d leaves in %d bytes are too many", n, len(data))
	}
	leaves := make([]Leaf, n)
	for i := range leaves {
		if leaves[i], data, err = readLeaf(data); err != nil {
			return nil, fmt.Errorf("read leaf %d: %w", i, err)
		}
	}
	if len(data) != 0 {
		return nil, fmt.Errorf("read list: %d bytes after the end", len(data))
	}
	return leaves, nil
}

func appendLeaf(data []byte, l Leaf) []byte {
	return wire.AppendBytes(wire.AppendBytes(wire.AppendArray(data, 2), l.Data), l.Beside)
}

func readLeaf(data []byte) (l Leaf, rest []byte, err error) {
	pair, rest, err := wire.ReadArray(data)
	if err != nil || pair != 2 {
		return l, nil, cmp.Or(err, fmt.Errorf("it has %d parts, want 2", pair))
	}
	if l.Data, rest, err = wire.ReadBytes(rest); err != nil {
		return l, nil, err
	}
	if l.Beside, rest, err = wire.ReadBytes(rest); len(l.Beside) == 0 {
		l.Beside = nil
	}
	return l, rest, err
}
