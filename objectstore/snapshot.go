package objectstore

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
)

// portableSpaces are the kinds of entries that mean the same in any folder. The others number the batches of this folder, and say how
// far its bucket is.
const portableSpaces = string(spaceObject) + string(spaceRef) + string(spaceIndex) + string(spaceSettled) + string(spacePiece) + string(spacePacked)

// An Entry is a key and its value, in the form that the package comment describes.
type Entry struct{ Key, Value []byte }

// IndexKey returns the key by which DB.Index finds the entry, or nil if the entry is not part of the index.
func (e Entry) IndexKey() []byte {
	key, isIndex := bytes.CutPrefix(e.Key, []byte{spaceIndex})
	if !isIndex {
		return nil
	}
	return key
}

func (e Entry) isPortable() bool {
	return len(e.Key) > 1 && strings.IndexByte(portableSpaces, e.Key[0]) >= 0
}

// Snapshot calls fn for all objects, refs and index entries as they were at one moment, in the order of their keys. It includes every
// batch whose Commit has returned, and writers do not wait for it. The entry is valid only inside fn. An error of fn ends the scan and is returned.
func (db *DB) Snapshot(fn func(Entry) error) (err error) {
	defer guard(&err)
	db.commit.Lock() // Pebble shows a batch to readers before it is synced
	iter, done, err := iterate(db, nil, nil)
	db.commit.Unlock()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()

	for ok := iter.First(); ok; ok = iter.Next() {
		e := Entry{Key: iter.Key()}
		if !e.isPortable() {
			continue
		}
		e.Value, err = iter.ValueAndErr()
		if err != nil {
			return fmt.Errorf("read %q: %w", e.Key, damage(Hash{}, err))
		}
		if err := fn(e); err != nil {
			return err
		}
	}
	return nil // the deferred Close returns an error of the iterator
}

// PutEntry writes an entry of a snapshot. It does not check the value, so use it only to fill a new store. Open that store again, and verify it.
func (s *Series) PutEntry(e Entry) error {
	if !e.isPortable() || len(e.Key) > 1+MaxIndexKey {
		return fmt.Errorf("%.40q cannot be the key of an entry", e.Key)
	}
	isPacked := e.Key[0] == spacePacked || e.Key[0] == spaceObject && len(e.Key) == 1+HashSize && bytes.HasPrefix(e.Value, []byte{byte(packedMark)})
	if isPacked && s.db.beforePacking != nil {
		if err := s.db.beforePacking(); err != nil {
			return err
		}
	}
	if e.Value == nil { // nil would delete the key
		e.Value = []byte{}
	}
	return s.set(e.Key, e.Value)
}
