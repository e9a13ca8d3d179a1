package objectstore

import (
	"bytes"
	"errors"
	"maps"
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2"
)

// smallValues caches refs and settings (index entries with short keys), including absent ones. Making a block reads a dozen of
// them, and Pebble searches every table for an absent key.
type smallValues struct {
	mu     sync.Mutex
	values map[string][]byte // by key; nil: absent
	none   map[string]bool   // prefixes that no ref has
	writes int               // how often a batch began or ended; odd while one is written
}

const (
	mostSmall  = 50_000 // values in memory
	mostNone   = 100    // prefixes in memory
	maxSetting = 16     // bytes in the key of a setting
)

// RefsVersion returns a number that changes whenever a ref may have changed. What is derived from refs after the call stays true while later calls
// return the same number. ok is false if there is no such number, as during a write.
func (db *DB) RefsVersion() (version int, ok bool) {
	db.small.mu.Lock()
	defer db.small.mu.Unlock()
	return db.small.writes, db.over == nil && db.small.writes%2 == 0
}

func isSmall(key []byte) bool {
	return key[0] == spaceRef || key[0] == spaceIndex && len(key) <= maxSetting
}

// get returns the cached value of a key, or calls read. The caller owns the value.
func (s *smallValues) get(key []byte, read func(key []byte) ([]byte, error)) ([]byte, error) {
	s.mu.Lock()
	value, known := s.values[string(key)]
	began := s.writes
	s.mu.Unlock()
	if known && value == nil {
		return nil, pebble.ErrNotFound
	}
	if known {
		return bytes.Clone(value), nil
	}
	value, err := read(bytes.Clone(key))
	if err != nil && !errors.Is(err, pebble.ErrNotFound) || began%2 == 1 {
		return value, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.writes == began {
		s.keep(string(key), bytes.Clone(value))
	}
	return value, err
}

// scan calls read, unless the cache knows that no ref has the prefix. read reports whether it found a ref.
func (s *smallValues) scan(prefix string, read func() (some bool, err error)) error {
	s.mu.Lock()
	none, began := s.none[prefix], s.writes
	s.mu.Unlock()
	if none {
		return nil
	}
	some, err := read()
	if some || err != nil || began%2 == 1 {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.writes == began {
		if s.none == nil || len(s.none) >= mostNone {
			s.none = map[string]bool{}
		}
		s.none[prefix] = true
	}
	return nil
}

// smallValue is a value that a batch sets, or nil where it deletes the key.
type smallValue struct {
	key   string
	value []byte
}

// write drops the cached values that a batch sets, and suspends caching until done is called. If the batch was stored, done
// caches its values.
func (s *smallValues) write(set []smallValue) (done func(stored bool)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.writes++
	for _, v := range set {
		delete(s.values, v.key)
		maps.DeleteFunc(s.none, func(prefix string, _ bool) bool { return v.key[0] == spaceRef && strings.HasPrefix(v.key[1:], prefix) })
	}
	return func(stored bool) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.writes++
		for _, v := range set {
			if stored {
				s.keep(v.key, v.value)
			}
		}
	}
}

// keep remembers a value. The caller holds mu.
func (s *smallValues) keep(key string, value []byte) {
	if s.values == nil || len(s.values) >= mostSmall {
		s.values = map[string][]byte{}
	}
	s.values[key] = value
}
