package gitbridge

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha1" //nolint:gosec // Git's ids are SHA-1. Trust comes from the ledger's own hashes.
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/go-git/go-git/v5/plumbing/format/packfile"
	"github.com/klauspost/compress/zlib"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// ID is the id of a git object.
type ID [sha1.Size]byte

func (id ID) String() string { return hex.EncodeToString(id[:]) }

func parseID(text string) (id ID, err error) {
	if len(text) != 2*len(id) {
		return id, fmt.Errorf("%q is not the id of a git object", text)
	}
	_, err = hex.Decode(id[:], []byte(text))
	return id, err
}

// IsZero tells whether there is no object.
func (id ID) IsZero() bool { return id == ID{} }

// kind is the type of an object, as packs number them (https://git-scm.com/docs/gitformat-pack).
type kind byte

const (
	kindCommit kind = 1
	kindTree   kind = 2
	kindBlob   kind = 3
	kindTag    kind = 4
	kindDelta  kind = 7 // from an object named by its id
)

func (k kind) String() string {
	return map[kind]string{kindCommit: "commit", kindTree: "tree", kindBlob: "blob", kindTag: "tag"}[k]
}

func idOf(k kind, content []byte) (id ID) {
	h := sha1.New()
	fmt.Fprintf(h, "%s %d\x00", k, len(content))
	h.Write(content)
	h.Sum(id[:0])
	return id
}

// maxDeltas is the longest chain of deltas that a reader follows to an object.
const maxDeltas = 50

// objects keeps git objects in a Pebble database, which may be deleted at any time:
//
//	o + id     number of deltas below the object, its type, and its entry as in a pack
//	c + block  commit of a block, then the objects that the first parent does not have, see commitRecord
//	b + commit block of a commit
//	v          what the objects were made from, see Open
type objects struct {
	db    any             // see pebbleOf
	alive context.Context // ends when the disk fails

	mu     sync.Mutex
	recent map[ID][]byte // contents of the newest objects, as bases for deltas
	size   int           // of recent, in bytes
}

// pebbleOf returns the database. If a field or method named its type, the importers of this package would compile Pebble's generic
// functions again, as package opaque explains.
func pebbleOf(o *objects) *pebble.DB { return o.db.(*pebble.DB) }

// maxRecent limits objects.recent, in bytes.
const maxRecent = 16 << 20

func (o *objects) keep(id ID, content []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.size += len(content); o.size > maxRecent || o.recent == nil {
		o.recent, o.size = map[ID][]byte{}, len(content)
	}
	o.recent[id] = content
}

// blockCache is the block cache that all projections of the process share.
var blockCache = sync.OnceValue(func() *pebble.Cache { return pebble.NewCache(64 << 20) })

func openObjects(dir string) (*objects, error) {
	o := pebble.Options{Cache: blockCache(), MemTableSize: 8 << 20, FormatMajorVersion: pebble.FormatNewest}
	for i := range o.Levels {
		o.Levels[i].FilterPolicy = bloom.FilterPolicy(10) // each new object is looked up first
		o.Levels[i].Compression = func() *sstable.CompressionProfile { return sstable.NoCompression }
	}
	db, alive, err := objectstore.OpenCache(dir, &o)
	if err != nil {
		return nil, fmt.Errorf("opening the git objects: %w", fault.MarkOS(err))
	}
	return &objects{db: db, alive: alive}, nil
}

// flush saves the last writes. Pebble's own Flush would wait for ever on a full disk.
func (o *objects) flush() error {
	done, err := pebbleOf(o).AsyncFlush()
	if err == nil {
		select {
		case <-done:
		case <-o.alive.Done():
		}
	}
	return cmp.Or(context.Cause(o.alive), err)
}

func (o *objects) get(prefix byte, key []byte) ([]byte, error) {
	value, closer, err := pebbleOf(o).Get(append([]byte{prefix}, key...))
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading the git objects: %w", err)
	}
	defer closer.Close()
	return bytes.Clone(value), nil
}

func (o *objects) set(prefix byte, key, value []byte) error {
	return cmp.Or(pebbleOf(o).Set(append([]byte{prefix}, key...), value, pebble.NoSync), context.Cause(o.alive))
}

// clear deletes everything, also the bytes in the files.
func (o *objects) clear() error {
	o.mu.Lock()
	o.recent, o.size = nil, 0
	o.mu.Unlock()
	first, last := []byte{0}, []byte{0xff}
	err := errors.Join(pebbleOf(o).DeleteRange(first, last, pebble.NoSync), pebbleOf(o).Compact(o.alive, first, last, false))
	return cmp.Or(context.Cause(o.alive), fault.MarkOS(err))
}

// entry is a stored object.
type entry struct {
	deltas byte
	kind   kind
	packed []byte // the entry of a pack
}

func (o *objects) entry(id ID) (e entry, err error) {
	data, err := o.get('o', id[:])
	if err == nil && len(data) < 3 {
		err = fmt.Errorf("git object %s is missing", id)
	}
	if err != nil {
		return e, err
	}
	return entry{data[0], kind(data[1]), data[2:]}, nil
}

// base returns the base object of a delta, or zero.
func (e entry) base() (id ID) {
	if kind(e.packed[0]>>4&7) == kindDelta {
		copy(id[:], e.packed[sizeOfHead(e.packed):])
	}
	return id
}

// sizeOfHead gives the length of the type and size that begin a packed entry.
func sizeOfHead(packed []byte) int {
	n := 1
	for packed[n-1]&0x80 != 0 {
		n++
	}
	return n
}

// content reads an object.
func (o *objects) content(id ID) (kind, []byte, error) {
	e, err := o.entry(id)
	if err != nil {
		return 0, nil, err
	}
	at, base := sizeOfHead(e.packed), e.base()
	if !base.IsZero() {
		at += len(base)
	}
	data, err := unpack(e.packed[at:])
	if err != nil {
		return 0, nil, fmt.Errorf("git object %s: %w", id, err)
	}
	if base.IsZero() {
		return e.kind, data, nil
	}
	_, from, err := o.content(base)
	if err != nil {
		return 0, nil, err
	}
	if data, err = packfile.PatchDelta(from, data); err != nil {
		return 0, nil, fmt.Errorf("git object %s: %w", id, err)
	}
	return e.kind, data, nil
}

// tagText returns the text of an annotated tag. It is empty if the store has no such tag.
func (o *objects) tagText(id ID) (string, error) {
	data, err := o.get('o', id[:])
	if err != nil || len(data) < 2 || kind(data[1]) != kindTag {
		return "", err
	}
	_, text, err := o.content(id)
	return string(text), err
}

// worthDelta is the smallest size of an object that is stored as a delta, in bytes.
const worthDelta = 512

// put stores an object, as a delta against base if that is much smaller. alone is true if the stored entry depends on no object
// other than base.
func (o *objects) put(k kind, content []byte, base ID) (id ID, alone bool, err error) {
	id = idOf(k, content)
	if data, err := o.get('o', id[:]); err != nil {
		return id, false, err
	} else if data != nil { // already stored, perhaps as a delta against an object of another branch
		needs := entry{packed: data[2:]}.base()
		return id, needs.IsZero() || needs == base, nil
	}
	if len(content) >= worthDelta {
		o.keep(id, content)
	}
	if !base.IsZero() && len(content) >= worthDelta {
		from, err := o.entry(base)
		if err != nil {
			return id, false, err
		}
		if from.deltas < maxDeltas {
			o.mu.Lock()
			old := o.recent[base]
			o.mu.Unlock()
			if old == nil {
				if _, old, err = o.content(base); err != nil {
					return id, false, err
				}
			}
			if delta := packfile.DiffDelta(old, content); len(delta) < len(content)/2 {
				return id, true, o.store(id, from.deltas+1, k, pack(kindDelta, delta, base[:]))
			}
		}
	}
	return id, true, o.store(id, 0, k, pack(k, content, nil))
}

func (o *objects) store(id ID, deltas byte, k kind, packed []byte) error {
	return o.set('o', id[:], append([]byte{deltas, byte(k)}, packed...))
}

// pack gives the entry of an object in a pack.
func pack(k kind, content, base []byte) []byte {
	var b bytes.Buffer
	size := len(content)
	c := byte(k)<<4 | byte(size&15)
	for size >>= 4; size > 0; size >>= 7 {
		b.WriteByte(c | 0x80)
		c = byte(size & 0x7f)
	}
	b.WriteByte(c)
	b.Write(base)
	z := packers.Get().(*zlib.Writer)
	defer packers.Put(z)
	z.Reset(&b)
	z.Write(content) // writing to a buffer cannot fail
	z.Close()
	return b.Bytes()
}

// packers pools compressors: creating one takes longer than compressing a block's header.
var packers = sync.Pool{New: func() any {
	z, _ := zlib.NewWriterLevel(nil, zlib.BestSpeed) // the level is valid
	return z
}}

var unpackers = sync.Pool{New: func() any { return nil }}

func unpack(packed []byte) ([]byte, error) {
	from := bytes.NewReader(packed)
	z, ok := unpackers.Get().(io.ReadCloser)
	var err error
	if ok {
		err = z.(zlib.Resetter).Reset(from, nil)
	} else {
		z, err = zlib.NewReader(from)
	}
	if err != nil {
		return nil, err
	}
	defer unpackers.Put(z)
	return io.ReadAll(z)
}

// part is an object that a commit needs and its first parent does not have.
type part struct {
	ID
	alone bool // its entry depends only on objects of the first parent
}

// setCommit notes the commit of a block.
func (o *objects) setCommit(block objectstore.Hash, commit ID, parts []part) error {
	record := bytes.Clone(commit[:])
	for _, p := range parts {
		record = append(record, p.ID[:]...)
		if p.alone {
			record = append(record, 1)
		} else {
			record = append(record, 0)
		}
	}
	if err := o.set('b', commit[:], block[:]); err != nil {
		return err
	}
	return o.set('c', block[:], record)
}

// commit gives the commit of a block with its parts, or zero.
func (o *objects) commit(block objectstore.Hash) (id ID, parts []part, err error) {
	record, err := o.get('c', block[:])
	if err != nil || len(record) < len(id) {
		return id, nil, err
	}
	id, record = ID(record), record[len(id):]
	for ; len(record) > len(id); record = record[len(id)+1:] {
		parts = append(parts, part{ID(record), record[len(id)] == 1})
	}
	return id, parts, nil
}

// blockOf gives the block of a commit, or zero.
func (o *objects) blockOf(commit ID) (objectstore.Hash, error) {
	data, err := o.get('b', commit[:])
	if err != nil || len(data) != objectstore.HashSize {
		return objectstore.Hash{}, err
	}
	return objectstore.Hash(data), nil
}
