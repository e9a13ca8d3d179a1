package objectstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// witness is a record of confirmed batches, outside the store. When the end of a log is
// damaged, Pebble takes it for a write that a power cut has torn, and drops it. So each
// batch has a number, which is stored with the batch. After the sync, the number and the
// moved refs go into the witness file. If the store's last number is lower than the
// witness's, confirmed batches are lost. The refs alone would not tell a loss from an undo
// whose record was not written.
//
// The file needs no sync: each record was true when it was written. If a power cut loses
// records, the witness only knows less than the store.
type witness struct {
	fs      vfs.FS
	dir     string
	path    string
	refs    map[string]Confirmed // by name; "" is the last batch that moved no ref
	last    uint64               // the highest number of a batch
	records int                  // number of records in the file
	untidy  bool                 // the file has damaged records and must be written anew
	file    vfs.File             // nil: not open
}

// Confirmed is the value of a ref after a confirmed batch.
type Confirmed struct {
	Name   string
	Value  Hash   // zero if the ref was deleted
	Number uint64 // number of the block, from DB.Watch

	batch uint64
}

// LostError says that confirmed batches are missing from the store: its newest bytes are
// damaged or gone.
type LostError struct {
	Batches uint64
	Refs    []Confirmed // the refs that those batches moved, with their last values, sorted by name
}

func (e *LostError) Error() string {
	return fmt.Sprintf("the last %d confirmed writes are missing from the store: its newest file is damaged or gone", e.Batches)
}

// A record has a batch's number, a block's number, the ref's value and name, and a
// checksum. Its size divides a page, so no record crosses one.
const (
	recordBytes = 128
	recordName  = 48
	recordSum   = recordBytes - 4
	witnessName = "CONFIRMED"
	spareTail   = 256 // how many outdated records may collect before the file is rewritten

	// emptyLog is an upper bound for the size of a log without records.
	emptyLog = 64
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func (c Confirmed) append(to []byte) []byte {
	var r [recordBytes]byte
	binary.BigEndian.PutUint64(r[0:], c.batch)
	binary.BigEndian.PutUint64(r[8:], c.Number)
	copy(r[16:], c.Value[:])
	copy(r[recordName:recordSum], c.Name)
	binary.BigEndian.PutUint32(r[recordSum:], crc32.Checksum(r[:recordSum], castagnoli))
	return append(to, r[:]...)
}

// openWitness reads the witness file. A missing file or a damaged record is not an error.
func openWitness(fsys vfs.FS, dir string) (*witness, error) {
	w := &witness{fs: fsys, dir: dir, path: fsys.PathJoin(dir, witnessName), refs: map[string]Confirmed{}}
	f, err := fsys.Open(w.path)
	if errors.Is(err, fs.ErrNotExist) {
		w.untidy = true
		return w, nil
	}
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(f)
	if err := errors.Join(err, f.Close()); err != nil {
		return nil, err
	}
	w.records, w.untidy = len(data)/recordBytes, len(data)%recordBytes != 0
	for r := range slices.Chunk(data[:w.records*recordBytes], recordBytes) {
		if crc32.Checksum(r[:recordSum], castagnoli) != binary.BigEndian.Uint32(r[recordSum:]) {
			w.untidy = true
			continue
		}
		c := Confirmed{batch: binary.BigEndian.Uint64(r), Number: binary.BigEndian.Uint64(r[8:]), Value: Hash(r[16:recordName])}
		c.Name = string(bytes.TrimRight(r[recordName:recordSum], "\x00"))
		w.note(c)
	}
	return w, nil
}

func (w *witness) note(c Confirmed) {
	w.last = max(w.last, c.batch)
	if c.batch >= w.refs[c.Name].batch {
		w.refs[c.Name] = c
	}
}

// lost returns the batches that the witness has recorded after last, the number of the store's last batch.
func (w *witness) lost(last uint64) *LostError {
	if w.last <= last {
		return nil
	}
	e := &LostError{Batches: w.last - last}
	for _, name := range slices.Sorted(maps.Keys(w.refs)) {
		if c := w.refs[name]; name != "" && c.batch > last {
			e.Refs = append(e.Refs, c)
		}
	}
	return e
}

// forget drops all records of batches after last.
func (w *witness) forget(last uint64) {
	maps.DeleteFunc(w.refs, func(_ string, c Confirmed) bool { return c.batch > last })
	w.untidy = true
}

// confirm records a synced batch. It returns no error: the batch is stored, and a witness
// that knows less does no harm.
func (w *witness) confirm(batch uint64, moved []Confirmed) {
	if len(moved) == 0 {
		moved = []Confirmed{{}}
	}
	var data []byte
	for _, c := range moved {
		c.batch = batch
		w.note(c)
		data = c.append(data)
	}
	w.records += len(moved)
	if w.untidy || w.records > 2*len(w.refs)+spareTail {
		w.untidy = w.rewrite() != nil
		return
	}
	var err error
	if w.file == nil {
		if w.file, err = w.fs.OpenReadWrite(w.path, vfs.WriteCategoryUnspecified); err != nil {
			w.file, w.untidy = nil, true
			return
		}
	}
	if info, err := w.file.Stat(); err == nil && linked(info) {
		w.untidy = w.rewrite() != nil // a hard-linked copy of the store shares the old file
		return
	}
	_, err = w.file.WriteAt(data, int64(w.records-len(moved))*recordBytes)
	w.untidy = err != nil
}

func (w *witness) close() {
	if w.file != nil {
		_ = w.file.Close() // it needs no sync
		w.file = nil
	}
}

// rewrite replaces the file. It syncs the new file first, or a power cut could leave an
// empty one.
func (w *witness) rewrite() error {
	w.close()
	maps.DeleteFunc(w.refs, func(name string, c Confirmed) bool { return c.Value.IsZero() && c.batch < w.last })
	var data []byte
	for _, name := range slices.Sorted(maps.Keys(w.refs)) {
		data = w.refs[name].append(data)
	}
	w.records = len(w.refs)
	next := w.path + ".new"
	f, err := w.fs.Create(next, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, w.fs.Remove(next))
	}
	return w.fs.Rename(next, w.path)
}
