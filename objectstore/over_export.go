package objectstore

import (
	"maps"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/batchrepr"
)

// minUncopied is the size in bytes from which ImportHeld leaves an object in its caller's memory.
const minUncopied = 4 << 10

// ExportHeld returns the unsaved objects and index entries of a store from Over, without its refs. The encoding is only fit for a cache.
func (db *DB) ExportHeld() (_ []byte, err error) {
	defer guard(&err)
	db.over.beginRead()
	defer db.over.endRead()
	values, err := db.over.heldValues()
	if err != nil {
		return nil, err
	}

	var out pebble.Batch
	for _, key := range slices.Sorted(maps.Keys(values)) { // Pebble indexes ascending keys much faster
		if err := setOrDelete(&out, []byte(key), values[key]); err != nil {
			return nil, err
		}
	}
	return out.Repr(), nil
}

// heldValues returns the last value of each written key that is no ref.
func (o *over) heldValues() (map[string][]byte, error) {
	values := make(map[string][]byte, heldBatch(o).Count())
	maps.Copy(values, o.imported)
	err := eachWrite(heldBatch(o).Repr(), func(key, value []byte) error {
		if key[0] != spaceRef {
			values[string(key)] = value
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	for _, l := range slices.AppendSeq(slices.Clone(o.long), maps.Values(o.received.byRoot)) {
		data, err := l.Bytes()
		if err != nil {
			return nil, err
		}
		values[string(hashKey(spaceObject, l.root))] = append([]byte{byte(l.kind)}, data...)
	}
	return values, nil
}

// ImportHeld adds a result of ExportHeld to a new store from Over, which nobody reads yet. The store keeps data. It must not be saved, and
// cannot replace or delete the imported objects.
func (db *DB) ImportHeld(data []byte) (err error) {
	defer guard(&err)
	db.over.imported = map[string][]byte{}
	return eachWrite(data, func(key, value []byte) error {
		if _, isObject := objectOfKey(key); isObject && len(value) >= minUncopied {
			db.over.imported[string(key)] = value
			return nil
		}
		return setOrDelete(heldBatch(db.over), key, value)
	})
}

// eachWrite calls fn for each entry of an encoded batch. The value is nil only for a deletion.
func eachWrite(batch []byte, fn func(key, value []byte) error) error {
	for r := batchrepr.Read(batch); len(r) > 0; {
		_, key, value, _, err := r.Next()
		if err != nil {
			return err
		}
		if err := fn(key, value); err != nil {
			return err
		}
	}
	return nil
}

func setOrDelete(b *pebble.Batch, key, value []byte) error {
	if value == nil {
		return b.Delete(key, nil)
	}
	return b.Set(key, value, nil)
}
