package files

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Garbage counts the data that Collect removes.
type Garbage struct {
	Parts int   // chunks and lists
	Bytes int64 // their total size
}

// Collect removes the chunks and lists that belong to no named file and are older than Unnamed. Parts that belong only to erased
// files are removed at once, and their bytes are deleted from the disk. With dry it only counts. Writers wait until Collect is
// done. names is called while they wait, so a writer that has found a chunk here and called Flush can safely name it.
func (s *Store) Collect(ctx context.Context, names func() (named, erased []objectstore.Hash, err error), dry bool) (g Garbage, err error) {
	return s.collect(ctx, names, uint32(s.now().Add(-Unnamed).Unix()), dry)
}

// A fileLister returns the files that a collection keeps, and those that it removes at once.
type fileLister = func() (named, erased []objectstore.Hash, err error)

// collect is Collect. It keeps the unnamed parts that were written after the time old, in seconds since 1970.
func (s *Store) collect(ctx context.Context, names fileLister, old uint32, dry bool) (g Garbage, err error) {
	if empty, err := s.Empty(); err != nil || empty {
		return g, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !dry {
		if err := s.newest(); err != nil {
			return g, err
		}
		if err := s.flush(); err != nil {
			return g, err
		}
	}
	named, erased, err := names()
	if err != nil {
		return g, err
	}
	live, err := s.parts(named)
	if err != nil {
		return g, err
	}
	gone, err := s.parts(erased)
	if err != nil {
		return g, err
	}
	recent := map[objectstore.Hash]bool{}
	volumes := map[uint32]*volume{}
	var dead []objectstore.Hash
	if err := s.db.ScanIndex(s.key(chunkKey), func(key, value []byte) error {
		id, ok := s.isPlace(key)
		p, err := decodePlace(value)
		if !ok || err != nil {
			return errors.Join(err, ctx.Err())
		}
		v := volumes[p.volume]
		if v == nil {
			v = &volume{}
			volumes[p.volume] = v
		}
		if live[id] || !gone[id] && p.written > old {
			if !live[id] {
				recent[id] = true
			}
			v.live = append(v.live, id)
			v.bytes += int64(p.length)
			return nil
		}
		v.secret = v.secret || gone[id]
		dead = append(dead, id)
		g.Parts++
		g.Bytes += int64(p.length)
		return nil
	}); err != nil || dry {
		return g, err
	}
	// Mark volumes with erased bytes in the batch that deletes their places, so that the next run rewrites them after a crash.
	var rewrite []uint32
	for n, v := range volumes {
		if v.secret {
			rewrite = append(rewrite, n)
		}
	}
	if len(rewrite) > 0 { // the newest volume may have bytes of a killed upload after its end
		rewrite = append(rewrite, s.volume)
	}
	for chunk := range slices.Chunk(dead, 10_000) {
		if err := s.db.Update(func(b objectstore.Batch) error {
			for _, n := range rewrite {
				if err := b.SetIndex(s.rewriteKey(n), []byte{}); err != nil {
					return err
				}
			}
			for _, id := range chunk {
				if err := b.SetIndex(s.placeKey(id), nil); err != nil {
					return err
				}
			}
			return nil
		}); err != nil {
			return g, err
		}
	}
	if err := s.compact(ctx, volumes); err != nil {
		return g, err
	}
	return g, s.collectFar(ctx, func(id objectstore.Hash, p place) bool {
		return live[id] || recent[id] || !gone[id] && p.written > old
	}, gone)
}

// volume is the result of Collect's scan of one volume.
type volume struct {
	live   []objectstore.Hash
	bytes  int64 // total size of the live needles
	secret bool  // has bytes of an erased file
}

// rewriteKey is the index key of a volume that has erased or damaged bytes.
func (s *Store) rewriteKey(volume uint32) []byte {
	return binary.BigEndian.AppendUint32(s.key(rewritePrefix), volume)
}

// parts returns the ids of the given files and of their chunks.
func (s *Store) parts(names []objectstore.Hash) (map[objectstore.Hash]bool, error) {
	all := make(map[objectstore.Hash]bool, len(names))
	for _, name := range names {
		all[name] = true
		parts, err := s.Parts(name)
		for _, id := range parts {
			all[id] = true
		}
		if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
			return nil, err
		}
	}
	return all, nil
}

// compact rewrites each volume that is at least 40 % dead, or has erased or damaged bytes.
func (s *Store) compact(ctx context.Context, volumes map[uint32]*volume) error {
	ends, err := s.ends()
	if err != nil {
		return err
	}
	var old []uint32
	for number, end := range ends {
		_, err := s.db.Index(s.rewriteKey(number))
		if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
			return err
		}
		if v := volumes[number]; err == nil || v == nil || v.bytes*10 < end*6 {
			old = append(old, number)
		}
	}
	if slices.Contains(old, s.volume) { // do not move needles into a volume that will be removed
		if err := s.next(); err != nil {
			return err
		}
	}
	for _, number := range old {
		var live []objectstore.Hash
		if v := volumes[number]; v != nil {
			live = v.live
		}
		if err := s.move(ctx, number, live); err != nil {
			return fmt.Errorf("rewriting volume %d: %w", number, err)
		}
	}
	return s.sweep()
}

// sweep removes the volume files that are not in the index: moved volumes, and leftovers of a crash.
func (s *Store) sweep() error {
	ends, err := s.ends()
	if err != nil {
		return err
	}
	names, err := s.fs.List(s.dir)
	if missing(err) {
		return nil
	}
	known := map[string]bool{s.fs.PathBase(s.path(s.volume)): true}
	for number := range ends {
		known[s.fs.PathBase(s.path(number))] = true
	}
	for _, name := range names {
		if strings.HasSuffix(name, ".vol") && !known[name] {
			err = errors.Join(err, s.fs.Remove(s.fs.PathJoin(s.dir, name)))
		}
	}
	return err
}

// ends returns for each volume how far it is written.
func (s *Store) ends() (map[uint32]int64, error) {
	ends, prefix := map[uint32]int64{}, s.key(volumeKey)
	return ends, s.db.ScanIndex(prefix, func(key, value []byte) error {
		if len(key) != len(prefix)+4 || len(value) != 8 {
			return errors.New("the index of volumes is damaged")
		}
		ends[binary.BigEndian.Uint32(key[len(prefix):])] = int64(binary.BigEndian.Uint64(value))
		return nil
	})
}

// move appends the needles of a volume to the newest one, and removes the volume.
func (s *Store) move(ctx context.Context, from uint32, ids []objectstore.Hash) error {
	for _, id := range ids {
		p, err := s.find(id)
		if err != nil {
			return err
		}
		needle, err := s.needle(p)
		if err != nil && !errors.Is(err, io.EOF) {
			return fault.MarkOS(err)
		}
		if _, _, err := decodeNeedle(id, needle); err != nil { // treat a damaged needle as missing; the next fetch restores it
			if err := s.forget(id, p); err != nil {
				return err
			}
			continue
		}
		if err := errors.Join(ctx.Err(), s.append(id, needle, p.written)); err != nil {
			return err
		}
	}
	if err := s.flush(); err != nil {
		return err
	}
	return s.db.Update(func(b objectstore.Batch) error {
		return errors.Join(b.SetIndex(s.endKey(from), nil), b.SetIndex(s.rewriteKey(from), nil))
	})
}
