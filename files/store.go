package files

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Store keeps files in a folder. Several goroutines may use it.
type Store struct {
	dir   string
	fs    vfs.FS
	db    *objectstore.DB
	now   func() time.Time
	grows int64 // maximum size of a volume
	own   opaque.Pointer[folderID]

	bucket objectstore.Bucket // has all needles, too; nil: only this disk has them

	used  recentUses                                   // see InUse
	fetch opaque.Pointer[func(objectstore.Hash) error] // see FetchWith

	mu      sync.Mutex                 // serializes writers and guards the following fields
	volume  uint32                     // to which needles are appended; 0: not known yet
	end     int64                      // end of the volume, including buffer
	file    vfs.File                   // the volume; nil: not open
	buffer  []byte                     // needles that are not written yet
	synced  int64                      // length of the volume that is durable and indexed
	pending map[objectstore.Hash]place // needles that are not in the index yet
	failed  int                        // how often pending was lost
}

// folderID identifies a folder in the index keys, because the index may move to another machine without the folder; see
// objectstore.Remote.
type folderID [16]byte

// place is the location of a needle.
type place struct {
	volume, offset, length uint32
	written                uint32 // in seconds since 1970
	kind                   objectstore.Kind
	blob                   blob // if the needle lies in the bucket; then volume is 0
}

// The index has the place of each needle, and for each volume how far it is written.
const (
	chunkKey  = "chunk/"
	volumeKey = "volume/"
	placeSize = 4*4 + 1

	rewritePrefix = "rewrite/" // see rewriteKey
)

// New returns the store in a folder, which is made when something is written. db has the index. A nil
// file system means the disk, and a nil clock the machine's.
func New(dir string, on vfs.FS, db *objectstore.DB, now func() time.Time) *Store {
	if on == nil {
		on = vfs.Default
	}
	if now == nil {
		now = time.Now
	}
	return &Store{dir: dir, fs: on, db: db, now: now, grows: volumeSize, bucket: objectstore.WithRetry(db.Bucket()), pending: map[objectstore.Hash]place{}}
}

func (p place) encode() []byte {
	b := make([]byte, 0, placeSize)
	for _, n := range []uint32{p.volume, p.offset, p.length, p.written} {
		b = binary.BigEndian.AppendUint32(b, n)
	}
	return append(b, byte(p.kind))
}

func decodePlace(b []byte) (p place, err error) {
	if len(b) != placeSize {
		return p, errors.New("the index of files is damaged")
	}
	for i, n := range []*uint32{&p.volume, &p.offset, &p.length, &p.written} {
		*n = binary.BigEndian.Uint32(b[4*i:])
	}
	p.kind = objectstore.Kind(b[placeSize-1])
	return p, nil
}

// key returns a prefix of this folder's index keys. A folder without an id has no index entries, and uses the zero id.
func (s *Store) key(kind string) []byte {
	id := opaque.Load(&s.own)
	if id == nil {
		id = &folderID{}
		if err := s.readID(id); err == nil {
			opaque.Store(&s.own, id)
		}
	}
	return append([]byte(kind), id[:]...)
}

func (s *Store) readID(id *folderID) error {
	f, err := s.fs.Open(s.fs.PathJoin(s.dir, "id"))
	if err != nil {
		return err
	}
	var read folderID
	if _, err = io.ReadFull(f, read[:]); err == nil {
		*id = read
	}
	return errors.Join(err, f.Close())
}

// begin gives the folder an id before anything is written there.
func (s *Store) begin() error {
	if opaque.Load(&s.own) != nil {
		return nil
	}
	id := folderID{}
	err := s.readID(&id)
	if missing(err) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) { // a crash can leave a truncated id file
		err = s.makeID(&id)
	}
	if err == nil {
		opaque.Store(&s.own, &id)
	}
	return err
}

func (s *Store) makeID(id *folderID) error {
	if err := s.db.Writable(); err != nil {
		return err
	}
	if err := s.fs.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}
	f, err := s.fs.Create(s.fs.PathJoin(s.dir, "id"), vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, _ = rand.Read(id[:]) // it never fails
	if _, err = f.Write(id[:]); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = errors.Join(s.syncFolder(s.dir), s.syncFolder(s.fs.PathDir(s.dir)))
	}
	return err
}

func (s *Store) placeKey(id objectstore.Hash) []byte { return append(s.key(chunkKey), id[:]...) }

func (s *Store) endKey(volume uint32) []byte {
	return binary.BigEndian.AppendUint32(s.key(volumeKey), volume)
}

// find returns the place of a needle that is in the index, or objectstore.ErrNotFound.
func (s *Store) find(id objectstore.Hash) (place, error) {
	data, err := s.db.Index(s.placeKey(id))
	if errors.Is(err, objectstore.ErrNotFound) {
		return s.findFar(id)
	}
	if err != nil {
		return place{}, err
	}
	return decodePlace(data)
}

func (s *Store) path(volume uint32) string {
	return filepath.Join(s.dir, fmt.Sprintf("%06d.vol", volume))
}

// Has reports whether a chunk or list is stored. The chunks of a stored list may still be missing; see Lacks.
func (s *Store) Has(id objectstore.Hash) (bool, error) {
	_, err := s.find(id)
	if errors.Is(err, objectstore.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// Get returns a chunk or list. It fails with objectstore.ErrNotFound if it is not here. Bytes that the disk has damaged are
// forgotten, so that the next copy that arrives replaces them.
func (s *Store) Get(id objectstore.Hash) (kind objectstore.Kind, data []byte, err error) {
	for {
		p, err := s.find(id)
		if err != nil {
			return 0, nil, err
		}
		needle, err := s.needle(p)
		if err == nil {
			if kind, data, err = decodeNeedle(id, needle); err == nil {
				return kind, data, nil
			}
		} else if far := p.blob != (blob{}); far && !errors.Is(err, objectstore.ErrNotFound) || !far && !errors.Is(err, io.EOF) && !missing(err) {
			return 0, nil, fault.MarkOS(fmt.Errorf("reading a file: %w", err))
		}
		if now, e := s.find(id); e != nil || now.blob != p.blob || now.volume != p.volume || now.offset != p.offset {
			if e != nil {
				return 0, nil, e
			}
			continue // Collect has moved it
		}
		if !missing(err) {
			if err := s.forget(id, p); err != nil {
				return 0, nil, err
			}
			if now, err := s.find(id); err == nil && now.blob != p.blob {
				continue // the bucket has it
			}
		}
		return 0, nil, fault.Mark(fmt.Errorf("part %s of a file is damaged on this disk: %w", id.Short(), err), fault.Damaged, "Get it from another replica: aergo fetch --files")
	}
}

func (s *Store) needle(p place) ([]byte, error) {
	if p.blob != (blob{}) {
		return s.needleFar(p)
	}
	f, err := s.fs.Open(s.path(p.volume))
	if err != nil {
		return nil, err
	}
	needle := make([]byte, p.length)
	_, err = f.ReadAt(needle, int64(p.offset))
	return needle, errors.Join(err, f.Close())
}

// forget removes the place of a damaged needle. The next Collect rewrites its volume.
func (s *Store) forget(id objectstore.Hash, at place) error {
	if s.db.Writable() != nil {
		return nil
	}
	return s.db.Update(func(b objectstore.Batch) error {
		if at.blob != (blob{}) {
			return b.SetIndex(farKey(id), nil)
		}
		return errors.Join(b.SetIndex(s.placeKey(id), nil), b.SetIndex(s.rewriteKey(at.volume), []byte{}))
	})
}

// put appends a chunk or list, unless it is stored.
func (s *Store) put(id objectstore.Hash, kind objectstore.Kind, data []byte) error {
	now := uint32(s.now().Unix())
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.begin(); err != nil {
		return s.fail(err)
	}
	if known, err := s.touch(id, now); known || err != nil {
		return err
	}
	s.mu.Unlock() // others write while this needle is made
	needle, err := encodeNeedle(id, kind, data)
	s.mu.Lock()
	if err != nil {
		return err
	}
	if known, err := s.touch(id, now); known || err != nil { // erasing relies on each needle being stored only once
		return err
	}
	return s.append(id, needle, now)
}

// touch reports whether a needle is stored. If it is old, it counts as written now. The caller holds mu.
func (s *Store) touch(id objectstore.Hash, now uint32) (bool, error) {
	if _, known := s.pending[id]; known {
		return true, nil
	}
	p, err := s.find(id)
	if errors.Is(err, objectstore.ErrNotFound) {
		return false, nil
	}
	if err == nil && now > p.written && time.Duration(now-p.written)*time.Second > touchAfter {
		p.written = now
		s.pending[id] = p
	}
	return err == nil, err
}

// append adds a needle to the volume. The caller holds mu.
func (s *Store) append(id objectstore.Hash, needle []byte, written uint32) error {
	if err := s.place(int64(len(needle))); err != nil {
		return s.fail(err)
	}
	s.pending[id] = place{volume: s.volume, offset: uint32(s.end), length: uint32(len(needle)), written: written, kind: objectstore.Kind(needle[objectstore.HashSize])}
	s.buffer = append(s.buffer, needle...)
	s.end += int64(len(needle))
	if len(s.buffer) >= writeBytes {
		if err := s.write(); err != nil {
			return s.fail(err)
		}
	}
	if s.end-s.synced >= flushBytes {
		return s.flush()
	}
	return nil
}

// newest finds the volume to which needles are appended.
func (s *Store) newest() error {
	if s.volume != 0 {
		return nil
	}
	ends, err := s.ends()
	if err != nil {
		return err
	}
	for number := range ends {
		s.volume = max(s.volume, number)
	}
	s.end, s.synced = ends[s.volume], ends[s.volume]
	s.volume = max(s.volume, 1)
	return nil
}

// place finds a volume with room for a needle, and opens it.
func (s *Store) place(size int64) error {
	if err := errors.Join(s.db.Writable(), s.newest()); err != nil {
		return err
	}
	if s.end > 0 && s.end+size > s.grows {
		if err := s.next(); err != nil {
			return err
		}
	}
	if s.file != nil {
		return nil
	}
	enough := func() bool {
		use, err := s.fs.GetDiskUsage(s.dir)
		return err != nil || use.TotalBytes == 0 || use.AvailBytes >= min(keepFree, use.TotalBytes/20)+flushBytes
	}
	if !enough() {
		if err := s.makeRoom(enough); err != nil {
			return err
		}
		if !enough() {
			return fmt.Errorf("%w: the rest is left to the ledger", syscall.ENOSPC)
		}
	}
	file, err := s.fs.OpenReadWrite(s.path(s.volume), vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	s.file = file
	return nil
}

// next begins a new volume.
func (s *Store) next() error {
	if err := s.flush(); err != nil {
		return err
	}
	s.volume, s.end, s.synced = s.volume+1, 0, 0
	return nil
}

// write writes the buffer to the volume.
func (s *Store) write() error {
	if len(s.buffer) == 0 {
		return nil
	}
	n, err := s.file.WriteAt(s.buffer, s.end-int64(len(s.buffer)))
	if err == nil && n < len(s.buffer) {
		err = errors.New("the disk wrote only a part of the data")
	}
	s.buffer = s.buffer[:0]
	return err
}

// flush makes the appended needles durable: first their bytes, then their places.
func (s *Store) flush() error {
	if len(s.pending) == 0 {
		return nil
	}
	if s.file != nil {
		if err := s.write(); err != nil {
			return s.fail(err)
		}
		if err := s.file.Sync(); err != nil {
			return s.fail(err)
		}
		if s.synced == 0 { // the volume is new
			if err := errors.Join(s.syncFolder(s.dir), s.syncFolder(s.fs.PathDir(s.dir))); err != nil {
				return s.fail(err)
			}
		}
	}
	there, err := s.sendNew()
	if err != nil {
		return s.fail(err)
	}
	if err := s.db.Update(func(b objectstore.Batch) error {
		for id, p := range s.pending {
			if p.blob != (blob{}) {
				there[id] = p // only its time was renewed
			} else if err := b.SetIndex(s.placeKey(id), p.encode()); err != nil {
				return err
			}
		}
		if err := setFar(b, there); err != nil {
			return err
		}
		if s.file == nil { // no needle was appended, only times were renewed
			return nil
		}
		return b.SetIndex(s.endKey(s.volume), binary.BigEndian.AppendUint64(nil, uint64(s.end)))
	}); err != nil {
		return s.fail(err)
	}
	clear(s.pending)
	s.synced = s.end
	return s.closeVolume()
}

func (s *Store) syncFolder(dir string) error {
	d, err := s.fs.OpenDir(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

func (s *Store) closeVolume() error {
	if s.file == nil {
		return nil
	}
	f := s.file
	s.file = nil
	return f.Close()
}

// fail drops all needles that are not durable yet. Each Writer gets the error from its next Flush.
func (s *Store) fail(err error) error {
	_ = s.closeVolume() // keep the first error
	clear(s.pending)
	s.buffer, s.volume, s.end, s.synced = nil, 0, 0, 0
	s.failed++
	if fault.IsLocalFailure(err) || fault.Of(err) != nil {
		return fmt.Errorf("writing a file: %w", err)
	}
	return fault.MarkOS(fmt.Errorf("writing a file: %w", err))
}

// Empty tells whether there is no file, neither on this disk nor in the bucket.
func (s *Store) Empty() (bool, error) {
	size, err := s.Size()
	if err != nil || size > 0 || s.bucket == nil {
		return size == 0, err
	}
	err = s.db.ScanIndex([]byte(blobKey), func(_, _ []byte) error { return errAny })
	if errors.Is(err, errAny) {
		return false, nil
	}
	return true, err
}

var errAny = errors.New("there is one")

// Size returns how many bytes the volumes have.
func (s *Store) Size() (total int64, err error) {
	ends, err := s.ends()
	for _, end := range ends {
		total += end
	}
	return total, err
}

// Away returns about how many bytes only the bucket has. It reads the index entry of each needle there.
func (s *Store) Away() (total int64, err error) {
	here, err := s.Size()
	err = errors.Join(err, s.db.ScanIndex([]byte(blobKey), func(_, value []byte) error {
		p, err := decodeFar(value)
		total += int64(p.length)
		return err
	}))
	return max(total-here, 0), err
}

// missing reports whether an error says that a volume is not there.
func missing(err error) bool { return errors.Is(err, fs.ErrNotExist) }

// isPlace reports whether an index key is that of a needle, and returns its id.
func (s *Store) isPlace(key []byte) (id objectstore.Hash, ok bool) {
	rest, ok := bytes.CutPrefix(key, s.key(chunkKey))
	if !ok || len(rest) != objectstore.HashSize {
		return id, false
	}
	return objectstore.Hash(rest), true
}
