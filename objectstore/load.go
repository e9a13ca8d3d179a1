package objectstore

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/objstorage/objstorageprovider"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Load stores many objects as one sorted table, which Pebble ingests directly. That takes a third of the time of a batch, whose
// bytes go to a log first. The caller has verified the ids. When Load returns, all objects are durable, or none.
func (db *DB) Load(objects []Loaded) (err error) {
	defer guard(&err)
	if err := errors.Join(db.Writable(), db.health.broken(), db.health.stalled()); err != nil || len(objects) == 0 {
		return err
	}
	if db.remote != nil {
		return db.loadBatch(objects)
	}
	if err := db.health.reads.begin(); err != nil {
		return err
	}
	defer db.end()
	db.commit.Lock()
	defer db.commit.Unlock()
	fs, path := db.witness.fs, db.witness.fs.PathJoin(db.witness.dir, loadName)
	if err := writeTable(fs, path, pebbleDB(db).TableFormat(), objects); err != nil {
		_ = fs.Remove(path) // keep the first error
		return fault.MarkOS(err)
	}
	if err := pebbleDB(db).Ingest(context.Background(), []string{path}); err != nil {
		_ = fs.Remove(path)
		return damage(Hash{}, err)
	}
	db.wrote = true
	_ = fs.Remove(path) // the next Load overwrites it
	return nil
}

// loadBatch is Load for a store with a bucket, because the bucket's log accepts only batches.
func (db *DB) loadBatch(objects []Loaded) error {
	b := db.NewBatch().(*batch)
	defer b.Close()
	for _, o := range objects {
		if err := errors.Join(b.room(len(o.Data)), b.setObject(o.ID, o.Kind, o.Data)); err != nil {
			return err
		}
	}
	return b.Commit()
}

// Loaded is an object for Load.
type Loaded struct {
	ID   Hash
	Kind Kind
	Data []byte
}

// loadName is the file in which Load writes its table.
const loadName = "LOADING"

func writeTable(fs vfs.FS, path string, format sstable.TableFormat, objects []Loaded) error {
	slices.SortFunc(objects, func(a, b Loaded) int { return bytes.Compare(a.ID[:], b.ID[:]) })
	f, err := fs.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	w := sstable.NewWriter(objstorageprovider.NewFileWritable(f), sstable.WriterOptions{
		TableFormat: format, Compression: sstable.FastestCompression, BlockSize: blockBytes, FilterPolicy: bloom.FilterPolicy(10),
	})
	var value []byte
	for i, o := range objects {
		if i > 0 && o.ID == objects[i-1].ID {
			continue
		}
		value = append(append(value[:0], byte(o.Kind)), o.Data...)
		if err := w.Set(hashKey(spaceObject, o.ID), value); err != nil {
			return errors.Join(err, w.Close())
		}
	}
	return w.Close() // it syncs the file
}
