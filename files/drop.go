package files

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Drop removes files that other replicas keep, and returns those that it has removed. It leaves a file that is InUse, and each chunk that
// is also one of the files in keep, or belongs to another stored list.
//
// The bytes leave the disk at once, because a later erasure could not find them. Each call also completes a drop that was cut short.
func (s *Store) Drop(ctx context.Context, names, keep []objectstore.Hash) (dropped []objectstore.Hash, err error) {
	if s.bucket != nil {
		return nil, errors.New("a store with a bucket keeps all files")
	}

	choose := func() (named, erased []objectstore.Hash, err error) {
		isDropped := map[objectstore.Hash]bool{}
		for _, name := range names {
			parts, err := s.Parts(name)
			if errors.Is(err, objectstore.ErrNotFound) {
				continue
			}
			if err != nil {
				return nil, nil, err
			}
			if !slices.ContainsFunc(parts, s.InUse) {
				isDropped[name], dropped = true, append(dropped, name)
			}
		}
		lists, err := s.lists()
		if err != nil {
			return nil, nil, err
		}
		named = slices.DeleteFunc(slices.Concat(keep, names, lists), func(name objectstore.Hash) bool { return isDropped[name] })
		return named, dropped, nil
	}
	if _, err := s.collect(ctx, choose, 0, false); err != nil {
		return nil, err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.sweep(); err != nil { // collect skips a store whose last volume has left the index
		return nil, err
	}
	if s.end >= dropVolumeSize {
		return dropped, s.next()
	}
	return dropped, nil
}

// lists returns the names of the stored lists. They include those of uploads that no transaction names yet.
func (s *Store) lists() (names []objectstore.Hash, err error) {
	err = s.db.ScanIndex(s.key(chunkKey), func(key, value []byte) error {
		id, isPlace := s.isPlace(key)
		if !isPlace {
			return nil
		}
		p, err := decodePlace(value)
		if err == nil && p.kind == objectstore.KindFile {
			names = append(names, id)
		}
		return err
	})
	return names, err
}

// InUse reports whether somebody has lately read a file, or written a chunk that was stored already.
func (s *Store) InUse(id objectstore.Hash) bool { return s.used.has(id, s.now()) }

// FetchWith sets the function with which Fetch gets a file from other replicas. nil removes it.
func (s *Store) FetchWith(fetch func(name objectstore.Hash) error) { opaque.Store(&s.fetch, &fetch) }

// Fetch prepares a file for reading. If parts are missing, it calls the function of FetchWith. They may still be missing afterwards.
func (s *Store) Fetch(name objectstore.Hash) error {
	s.used.add(name, s.now())
	fetch := opaque.Load(&s.fetch)
	if fetch == nil || *fetch == nil {
		return nil
	}
	missing, err := s.Lacks(name)
	if err != nil || len(missing) == 0 {
		return err
	}
	return (*fetch)(name)
}

// recentUses remembers ids for the time usedFor.
type recentUses struct {
	mu     sync.Mutex // guards the following fields; no other lock is taken while it is held
	last   map[objectstore.Hash]time.Time
	pruned time.Time
}

func (u *recentUses) add(id objectstore.Hash, now time.Time) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.last == nil {
		u.last = map[objectstore.Hash]time.Time{}
	}
	if now.Sub(u.pruned) > usedFor {
		maps.DeleteFunc(u.last, func(_ objectstore.Hash, at time.Time) bool { return now.Sub(at) > usedFor })
		u.pruned = now
	}
	u.last[id] = now
}

func (u *recentUses) has(id objectstore.Hash, now time.Time) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	at, isKnown := u.last[id]
	return isKnown && now.Sub(at) <= usedFor
}
