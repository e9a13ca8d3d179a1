package prolly

import (
	"bytes"
	"errors"
	"fmt"
	"iter"

	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Build makes a map from pairs in ascending key order. If flush is not nil, Build needs only
// limited memory: it calls flush with the map so far when enough nodes have been made, and flush
// must write (Map.Write) and commit them. The caller writes the last nodes, as after Apply. Without
// flush everything stays in memory. Two maps with equal content are equal, however they were made.
func Build(c *Cache, pairs iter.Seq2[[]byte, []byte], flush func(*Map) error) (*Map, error) {
	m := Empty(c)
	var batch []Edit
	var last []byte
	size, unsaved := 0, 0
	apply := func() error {
		next, err := m.Apply(batch)
		if err != nil {
			return err
		}
		m, batch, size = next, batch[:0], 0
		return nil
	}
	for key, value := range pairs {
		if last != nil && bytes.Compare(key, last) <= 0 {
			return nil, fmt.Errorf("build state map: key %x does not follow %x", key, last)
		}
		if value == nil {
			return nil, errors.New("build state map: a pair has a nil value, which means an absent key")
		}
		last = append(last[:0], key...)
		batch = append(batch, Edit{bytes.Clone(key), bytes.Clone(value)})
		size += len(key) + len(value) + buildPair
		if size < buildBatch {
			continue
		}
		unsaved += size
		if err := apply(); err != nil {
			return nil, err
		}
		if flush != nil && unsaved >= buildFlush {
			if err := flush(m); err != nil {
				return nil, fmt.Errorf("build state map: %w", err)
			}
			unsaved = 0
		}
	}
	if err := apply(); err != nil {
		return nil, err
	}
	return m, nil
}

const (
	buildPair  = 250      // bytes of memory for a pair, without key and value
	buildBatch = 8 << 20  // bytes of pairs for one Apply
	buildFlush = 64 << 20 // bytes of pairs between two flushes
)

// Unsaved returns how many nodes and bytes, with large values, Write would put now.
func (m *Map) Unsaved() (nodes int, bytes int64) {
	if n := opaque.Load(&m.top); n != nil {
		_ = writeNode(n, func(objectstore.Hash) bool { return false }, func(_ objectstore.Hash, kind objectstore.Kind, data []byte) error {
			if kind != objectstore.KindValue {
				nodes++
			}
			bytes += int64(len(data))
			return nil
		}, new([]*node))
	}
	return nodes, bytes
}

// Count returns the number of entries.
func (m *Map) Count() (uint64, error) {
	n, err := m.root()
	if n == nil || err != nil {
		return 0, err
	}
	return n.total, nil
}
