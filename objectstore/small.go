package objectstore

import (
	"bytes"
	"errors"
	"maps"
	"sync"

	"github.com/cockroachdb/pebble/v2"
)

// smallValues caches refs and settings (index entries with short keys), including absent ones. Making a block reads a dozen of
// them, and Pebble searches every table for an absent key.
type smallValues struct {
	mu       sync.Mutex
	values   map[string][]byte   // by key; nil: absent
	listings map[string]*listing // by prefix
	writes   int                 // how often a batch began or ended; odd while one is written
	log      refLog
}

const (
	mostSmall  = 50_000 // values in memory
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

// scan calls fn for each ref with a prefix. Unless their listing is cached, it gets them from read. fn must not keep or change a value.
func (s *smallValues) scan(prefix string, read func(space byte, prefix string, fn func(key, value []byte) error) error, fn func(name string, value []byte) error) error {
	s.mu.Lock()
	list, began := s.listings[prefix], s.writes
	if list != nil {
		list.unread = 0
	}
	s.mu.Unlock()
	if list != nil {
		for _, ref := range list.refs {
			if err := fn(ref.key[1:], ref.value); err != nil {
				return err
			}
		}
		return nil
	}
	list = &listing{}
	err := read(spaceRef, prefix, func(name, value []byte) error {
		if list.fits() {
			list.add(smallValue{string([]byte{spaceRef}) + string(name), bytes.Clone(value)})
		}
		return fn(string(name), value)
	})
	if err != nil || !list.fits() || began%2 == 1 {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.writes == began {
		if s.listings == nil || len(s.listings) >= maxListings {
			s.listings = map[string]*listing{}
		}
		s.listings[prefix] = list
	}
	return nil
}

// smallValue is a value that a batch sets, or nil where it deletes the key.
type smallValue struct {
	key   string
	value []byte
}

// write drops the cached values and listings that a batch changes, and suspends caching until done is called. If the batch was stored, done
// caches the new ones.
//
// If the batch changes only one value, usually a head, get returns the cached old one until the batch is durable. With several, a reader could
// then get a new value that was not cached, and an old one after it.
func (s *smallValues) write(set []smallValue) (done func(stored bool)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.writes++
	if len(set) > 1 {
		for _, v := range set {
			delete(s.values, v.key)
		}
	}
	changed := map[string]*listing{}
	for prefix, list := range s.listings {
		changes := refsWithPrefix(set, prefix)
		if len(changes) == 0 {
			continue
		}
		delete(s.listings, prefix)
		if list.unread < maxUnread {
			if next := list.with(changes); next.fits() {
				changed[prefix] = next
			}
		}
	}
	return func(stored bool) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.writes++
		s.log.add(set)
		if !stored {
			clear(s.values)
			return
		}
		for _, v := range set {
			s.keep(v.key, v.value)
		}
		maps.Copy(s.listings, changed)
	}
}

// keep remembers a value. The caller holds mu.
func (s *smallValues) keep(key string, value []byte) {
	if s.values == nil || len(s.values) >= mostSmall {
		s.values = map[string][]byte{}
	}
	s.values[key] = value
}
