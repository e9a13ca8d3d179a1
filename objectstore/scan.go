package objectstore

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
)

// Ref implements Refs.
func (db *DB) Ref(name string) (value []byte, err error) {
	defer guard(&err)
	return db.value(spaceRef, name)
}

// Refs implements Refs.
func (db *DB) Refs(prefix string, fn func(name string, value []byte) error) (err error) {
	defer guard(&err)
	give := func(name string, value []byte) error { return fn(name, bytes.Clone(value)) }
	if db.over != nil {
		return db.scan(spaceRef, prefix, func(name, value []byte) error { return give(string(name), value) })
	}
	if err := db.begin(); err != nil {
		return err
	}
	defer db.end()
	return db.small.scan(prefix, db.scan, give)
}

// Index returns the value of an index key, or ErrNotFound.
func (db *DB) Index(key []byte) (value []byte, err error) {
	defer guard(&err)
	return db.value(spaceIndex, string(key))
}

// ScanIndex calls fn for each index key that begins with prefix, in order, in one
// snapshot. key and value are valid only inside fn. An error of fn ends the scan and is
// returned.
func (db *DB) ScanIndex(prefix []byte, fn func(key, value []byte) error) (err error) {
	defer guard(&err)
	return db.scan(spaceIndex, string(prefix), fn)
}

// begin begins a read. Close waits until end is called.
func (db *DB) begin() error {
	if err := db.health.broken(); err != nil {
		return err
	}
	return db.health.reads.begin()
}

func (db *DB) end() { db.health.reads.open.Done() }

// get returns a copy of a key's value. The copy is never nil.
func (db *DB) get(key []byte) ([]byte, error) {
	if err := db.begin(); err != nil {
		return nil, err
	}
	defer db.end()
	if db.over == nil && isSmall(key) {
		return db.small.get(key, db.load)
	}
	if db.over != nil && db.over.imported[string(key)] != nil {
		return bytes.Clone(db.over.imported[string(key)]), nil
	}
	return db.load(bytes.Clone(key)) // so the caller's key can stay on its stack
}

// load is get in Pebble.
func (db *DB) load(key []byte) ([]byte, error) {
	fitCache()
	db.over.beginRead()
	defer db.over.endRead()
	v, closer, err := pebbleReader(db).Get(key)
	if err != nil {
		db.noteBlobDamage(err)
		return nil, err
	}
	own := make([]byte, len(v))
	copy(own, v)
	// Pebble reads values in blob files late. If that fails, it returns an empty value
	// without an error, and only Close reports the failure.
	if err := closer.Close(); err != nil {
		db.noteBlobDamage(err)
		return nil, err
	}
	return own, nil
}

func (db *DB) value(space byte, name string) ([]byte, error) {
	v, err := db.get(append(append(make([]byte, 0, keyRoom), space), name...))
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, absentError(name)
	}
	if err != nil {
		return nil, fmt.Errorf("read %q: %w", name, damage(Hash{}, err))
	}
	return v, nil
}

// absentError is ErrNotFound for a ref or an index key. Most callers never ask for its text.
type absentError string

func (e absentError) Error() string { return fmt.Sprintf("%q: %v", string(e), ErrNotFound) }
func (e absentError) Unwrap() error { return ErrNotFound }

func (db *DB) scan(space byte, prefix string, fn func(key, value []byte) error) (err error) {
	from := append([]byte{space}, prefix...)
	iter, done, err := iterate(db, from, prefixEnd(from))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()
	for ok := iter.First(); ok; ok = iter.Next() {
		value, err := iter.ValueAndErr()
		if err != nil {
			return fmt.Errorf("read %q: %w", iter.Key()[1:], damage(Hash{}, err))
		}
		if err := fn(iter.Key()[1:], value); err != nil {
			return err
		}
	}
	return nil // the deferred Close returns an error of the iterator
}

// An iterator is one of Pebble that moves only between the commits to a store from Over. It does not see those after its creation.
type iterator struct {
	*pebble.Iterator
	over *over // may be nil
}

func (i iterator) First() bool {
	i.over.beginRead()
	defer i.over.endRead()
	return i.Iterator.First()
}

func (i iterator) Next() bool {
	i.over.beginRead()
	defer i.over.endRead()
	return i.Iterator.Next()
}

// iterate opens an iterator. The caller ends it with done, for which Close waits.
func iterate(db *DB, from, to []byte) (iter iterator, done func() error, err error) {
	if err := db.begin(); err != nil {
		return iter, nil, err
	}
	iter.over = db.over
	db.over.beginRead()
	defer db.over.endRead()
	if iter.Iterator, err = pebbleReader(db).NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: to}); err != nil {
		db.end()
		return iter, nil, fmt.Errorf("read store: %w", damage(Hash{}, err))
	}
	return iter, func() error { defer db.end(); return damage(Hash{}, iter.Close()) }, nil
}
