package files

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A store with a bucket also keeps each needle there, in one blob with the other needles of the same flush. Another machine that
// gets the index can read any file from the bucket on demand. So the local disk need not have room for all files.

// blob names an object in the bucket. Names are random, so that no machine deletes an object that another one has just written.
type blob [16]byte

func (b blob) String() string { return "blob/" + hex.EncodeToString(b[:]) }

// blobKey followed by the id of a needle is the index key of the needle's place in the bucket.
const blobKey = "blob/"

// bucketFailure marks an error of the bucket, so that nobody takes it for a denial or for a fault of this disk.
func bucketFailure(err error) error {
	return fault.Mark(err, fault.StoreUnreachable, "Check the store, the network and the credentials, and try again.")
}

func farKey(id objectstore.Hash) []byte { return append([]byte(blobKey), id[:]...) }

// findFar returns the place of a needle in the bucket, or objectstore.ErrNotFound.
func (s *Store) findFar(id objectstore.Hash) (place, error) {
	if s.bucket == nil {
		return place{}, objectstore.ErrNotFound
	}
	data, err := s.db.Index(farKey(id))
	if err != nil {
		return place{}, err
	}
	return decodeFar(data)
}

func (p place) encodeFar() []byte { return append(p.blob[:], p.encode()...) }

func decodeFar(data []byte) (p place, err error) {
	if len(data) != len(p.blob)+placeSize {
		return p, errors.New("the index of files is damaged")
	}
	p, err = decodePlace(data[len(p.blob):])
	copy(p.blob[:], data)
	return p, err
}

// needleFar reads a needle from the bucket.
func (s *Store) needleFar(p place) ([]byte, error) {
	data, err := s.bucket.Part(context.Background(), p.blob.String(), int64(p.offset), int64(p.length))
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, err
	}
	if objectstore.IsAltered(err) {
		return nil, nil // the caller treats it like any damaged needle
	}
	return data, bucketFailure(err)
}

// parcel holds concatenated needles that are about to be uploaded to the bucket.
type parcel struct {
	there   map[objectstore.Hash]place // without the name of the blob
	needles []byte
}

func (l *parcel) add(id objectstore.Hash, p place, needle []byte) {
	if l.there == nil {
		l.there = map[objectstore.Hash]place{}
	}
	p.volume, p.offset = 0, uint32(len(l.needles))
	l.there[id], l.needles = p, append(l.needles, needle...)
}

// send puts needles into one new blob, and returns their places there.
func (s *Store) send(l parcel) (map[objectstore.Hash]place, error) {
	if len(l.there) == 0 {
		return map[objectstore.Hash]place{}, nil
	}
	var b blob
	_, _ = rand.Read(b[:]) // it never fails
	err := s.bucket.Create(context.Background(), b.String(), l.needles)
	if err != nil && !errors.Is(err, objectstore.ErrExists) { // ErrExists means that an earlier attempt succeeded
		return nil, bucketFailure(fmt.Errorf("the bucket did not accept the contents of files: %w", err))
	}
	for id, p := range l.there {
		p.blob = b
		l.there[id] = p
	}
	return l.there, nil
}

// ReadFrom sets the bucket of a read-only store, whose index does not open the bucket itself.
func (s *Store) ReadFrom(b objectstore.Bucket) { s.bucket = objectstore.WithRetry(b) }

// Forget removes all places in the former bucket from the index, so that Send uploads everything to the next bucket. Call it
// while the store has no bucket.
func (s *Store) Forget() error {
	return s.db.Update(func(b objectstore.Batch) error {
		return s.db.ScanIndex([]byte(blobKey), func(key, _ []byte) error { return b.SetIndex(bytes.Clone(key), nil) })
	})
}

// Send uploads all needles that are only on this disk; with anew, it uploads all local needles. Call it when the store has just
// got a bucket. After an interruption, the next call continues.
func (s *Store) Send(ctx context.Context, anew bool) error {
	if s.bucket == nil {
		return nil
	}
	var only []objectstore.Hash
	if err := s.db.ScanIndex(s.key(chunkKey), func(key, _ []byte) error {
		id, ok := s.isPlace(key)
		if !ok {
			return ctx.Err()
		}
		_, err := s.findFar(id)
		if anew || errors.Is(err, objectstore.ErrNotFound) {
			only, err = append(only, id), nil
		}
		return errors.Join(err, ctx.Err())
	}); err != nil {
		return err
	}
	return s.sendAll(ctx, only)
}

// sendAll puts needles into new blobs, wherever they are now.
func (s *Store) sendAll(ctx context.Context, all []objectstore.Hash) error {
	if err := s.db.Writable(); err != nil && len(all) > 0 {
		return err
	}
	var l parcel
	flush := func() error {
		there, err := s.send(l)
		if err == nil && len(there) > 0 {
			err = s.db.Update(func(b objectstore.Batch) error { return setFar(b, there) })
		}
		l = parcel{needles: l.needles[:0]}
		return errors.Join(err, ctx.Err())
	}
	for i := 0; i < len(all); {
		id := all[i]
		p, err := s.find(id)
		if errors.Is(err, objectstore.ErrNotFound) {
			i++
			continue
		}
		if err != nil {
			return err
		}
		needle, err := s.needle(p)
		if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
			return fault.MarkOS(fmt.Errorf("reading a file: %w", err))
		}
		if _, _, err := decodeNeedle(id, needle); err != nil { // damaged; the bucket may have a good copy
			if err := s.forget(id, p); err != nil {
				return err
			}
			continue
		}
		l.add(id, p, needle)
		i++
		if len(l.needles) >= flushBytes {
			if err := flush(); err != nil {
				return err
			}
		}
	}
	return flush()
}

func setFar(b objectstore.Batch, there map[objectstore.Hash]place) error {
	for id, p := range there {
		if err := b.SetIndex(farKey(id), p.encodeFar()); err != nil {
			return err
		}
	}
	return nil
}

// sendNew uploads the needles that flush has just made durable, except those already in the bucket. The caller holds mu.
func (s *Store) sendNew() (map[objectstore.Hash]place, error) {
	var l parcel
	for id, p := range s.pending {
		if s.bucket == nil || p.blob != (blob{}) {
			continue
		}
		if _, err := s.findFar(id); err == nil {
			continue
		} else if !errors.Is(err, objectstore.ErrNotFound) {
			return nil, err
		}
		needle, err := s.needle(p)
		if err != nil {
			return nil, err
		}
		l.add(id, p, needle)
	}
	return s.send(l)
}

// makeRoom removes the oldest volumes that are completely in the bucket, until enough reports that the disk has room. The caller
// holds mu.
func (s *Store) makeRoom(enough func() bool) error {
	ends, err := s.ends()
	if err != nil || s.bucket == nil {
		return err
	}
	for _, number := range slices.Sorted(maps.Keys(ends)) {
		if number == s.volume || enough() {
			return nil
		}
		there, sent := map[objectstore.Hash]place{}, true
		if err := s.db.ScanIndex(s.key(chunkKey), func(key, value []byte) error {
			id, ok := s.isPlace(key)
			p, err := decodePlace(value)
			if !ok || err != nil || p.volume != number {
				return err
			}
			there[id], err = s.findFar(id)
			if errors.Is(err, objectstore.ErrNotFound) {
				sent, err = false, nil
			}
			return err
		}); err != nil {
			return err
		}
		if !sent { // the next Send uploads the rest
			continue
		}
		if err := s.db.Update(func(b objectstore.Batch) error {
			err := errors.Join(b.SetIndex(s.endKey(number), nil), b.SetIndex(s.rewriteKey(number), nil))
			for id := range there {
				err = errors.Join(err, b.SetIndex(s.placeKey(id), nil))
			}
			return err
		}); err != nil {
			return err
		}
		for id, p := range there {
			if touched, ok := s.pending[id]; ok {
				p.written = touched.written
				s.pending[id] = p
			}
		}
		if err := s.fs.Remove(s.path(number)); err != nil {
			return err
		}
	}
	return nil
}

// collectFar rewrites each blob that is at least 40 % dead according to keep, or has a needle of an erased file. The caller
// holds mu.
func (s *Store) collectFar(ctx context.Context, keep func(id objectstore.Hash, p place) bool, erased map[objectstore.Hash]bool) error {
	if s.bucket == nil || s.db.Writable() != nil {
		return nil
	}
	type content struct {
		live, dead  []objectstore.Hash
		bytes, lost int64
		secret      bool
	}
	blobs := map[blob]*content{}
	if err := s.db.ScanIndex([]byte(blobKey), func(key, value []byte) error {
		p, err := decodeFar(value)
		if err != nil || len(key) != len(blobKey)+objectstore.HashSize {
			return errors.Join(err, ctx.Err())
		}
		c, id := blobs[p.blob], objectstore.Hash(key[len(blobKey):])
		if c == nil {
			c = &content{}
			blobs[p.blob] = c
		}
		if keep(id, p) {
			c.live, c.bytes = append(c.live, id), c.bytes+int64(p.length)
			return nil
		}
		c.dead, c.lost, c.secret = append(c.dead, id), c.lost+int64(p.length), c.secret || erased[id]
		return nil
	}); err != nil {
		return err
	}
	for _, c := range blobs {
		if len(c.live) > 0 && !c.secret && c.lost*10 < (c.lost+c.bytes)*4 {
			continue
		}
		if err := s.sendAll(ctx, c.live); err != nil {
			return err
		}
		if err := s.db.Update(func(batch objectstore.Batch) (err error) {
			for _, id := range c.dead {
				err = errors.Join(err, batch.SetIndex(farKey(id), nil))
			}
			return err
		}); err != nil {
			return err
		}
	}
	return s.sweepFar(ctx)
}

// sweepFar deletes the blobs that are not in the index: rewritten blobs, and blobs of failed flushes. Only the machine that has
// the turn may do so. It lists the blobs and then commits; a successful commit proves that no other machine wrote any of them.
func (s *Store) sweepFar(ctx context.Context) error {
	names, err := s.bucket.List(ctx, "blob/", "")
	if err != nil || len(names) == 0 {
		return bucketFailure(err)
	}
	if err := s.db.Update(func(b objectstore.Batch) error {
		return b.SetIndex([]byte("blobs-swept"), binary.BigEndian.AppendUint64(nil, uint64(s.now().UnixNano())))
	}); err != nil {
		return err
	}
	for i := 0; ; i++ { // with Remote.Behind, the commit reaches the bucket later
		if far, err := s.db.BucketStatus(); err != nil || far.Refused != nil {
			return err
		} else if far.Waiting == 0 {
			break
		} else if i == 100 {
			return nil // the next run does it
		}
		time.Sleep(50 * time.Millisecond)
	}
	known := map[string]bool{}
	if err := s.db.ScanIndex([]byte(blobKey), func(_, value []byte) error {
		p, err := decodeFar(value)
		known[p.blob.String()] = true
		return err
	}); err != nil {
		return err
	}
	// What lies deeper belongs to another ledger, which is kept below this one.
	return bucketFailure(s.bucket.Delete(ctx, slices.DeleteFunc(names, func(name string) bool { return known[name] || path.Dir(name) != "blob" })...))
}
