package states

import (
	"cmp"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
)

// storedKey, with the id of a block, is the index key of a stored state. The value is the root and
// the number of written bytes.
const storedKey = "stored/"

// largeKey, with the id of a leaf, is the index key of a stored leaf that names large values. It saves
// remove from reading the other leaves, which are most of a state.
const largeKey = "large/"

func largeIndex(leaf objectstore.Hash) []byte { return append([]byte(largeKey), leaf[:]...) }

// Note notes in a batch whether a node is a leaf that names large values. The node must not be stored before the note.
func Note(b objectstore.Batch, id objectstore.Hash, kind objectstore.Kind, data []byte) error {
	if kind != objectstore.KindLeaf {
		return nil
	}
	large := false
	err := prolly.Links(kind, data, func(objectstore.Hash, objectstore.Kind) error {
		large = true
		return nil
	})
	if err != nil || !large {
		return err
	}
	return b.SetIndex(largeIndex(id), []byte{})
}

// mostSpare is how many stored states may exist besides the necessary ones. If there are more, save
// deletes them.
const mostSpare = 32

// Stored counts stored states, and their bytes before compression.
type Stored struct {
	States int
	Bytes  int64
}

// stored is a state that was written.
type stored struct {
	root         objectstore.Hash
	bytes        int64
	branch.Block // only its ID, if the block is gone
}

func (o stored) key() []byte { return append([]byte(storedKey), o.ID[:]...) }

func (o stored) put(b objectstore.Batch) error {
	return b.SetIndex(o.key(), binary.BigEndian.AppendUint64(o.root[:], uint64(o.bytes)))
}

func (s *Store) each(fn func(stored) error) error {
	return s.db.ScanIndex([]byte(storedKey), func(key, value []byte) error {
		if len(key) != len(storedKey)+objectstore.HashSize || len(value) != objectstore.HashSize+8 {
			return errors.New("the index of stored states is damaged")
		}
		return fn(stored{objectstore.Hash(value), int64(binary.BigEndian.Uint64(value[objectstore.HashSize:])), branch.Block{ID: objectstore.Hash(key[len(storedKey):])}})
	})
}

// Size returns the number of stored states, and their size before compression.
func (s *Store) Size() (size Stored, err error) {
	err = s.each(func(o stored) error {
		size.States++
		size.Bytes += o.bytes
		return nil
	})
	return size, err
}

// Stored calls fn for each block whose state is stored. The block itself may be gone.
func (s *Store) Stored(fn func(block objectstore.Hash) error) error {
	return s.each(func(o stored) error { return fn(o.ID) })
}

// Thin removes stored states. It keeps the states of the branches' heads, and for each branch the newest state of each hour
// of the last day, of each day of the last month, and of each earlier month. Deleted branches count as one branch. Ages are
// relative to the newest stored state. The states of the blocks in gone are removed. If dry is set, Thin only counts.
func (s *Store) Thin(gone map[objectstore.Hash]bool, dry bool) (Stored, error) {
	s.saving.Lock()
	defer s.saving.Unlock()
	keep, spare, err := s.ladder(gone)
	if err != nil {
		return Stored{}, err
	}
	return s.remove(keep, spare, dry)
}

// Forget deletes all stored states for which has returns true, and all nodes in memory, because
// values were erased. has gets a function that returns the hash of a row's value. The head of a
// branch must not have such a state. If a deleted state is needed again, it is computed without the
// erased values. Received states stay, see EraseReceived.
func (s *Store) Forget(has func(hash func(key []byte) (objectstore.Hash, bool, error)) (bool, error)) error {
	s.saving.Lock()
	defer s.saving.Unlock()
	if err := s.save(false, true); err != nil {
		return err
	}
	s.dropHeld()
	bases, err := s.bases()
	if err != nil {
		return err
	}
	nodes, keep := prolly.NewCache(getter{s}, batchBytes), slices.Clone(bases)
	var drop []stored
	if err := s.heads(func(b branch.Block) error { keep = append(keep, b.State); return nil }); err != nil {
		return err
	}
	if err := s.each(func(one stored) error {
		old, err := has(prolly.Load(nodes, one.root).Hash)
		if old && !slices.Contains(bases, one.root) || prolly.Lacks(err) {
			drop = append(drop, one)
			return nil
		}
		keep = append(keep, one.root)
		return err
	}); err != nil {
		return err
	}
	_, err = s.remove(keep, drop, false)
	return err
}

// dropHeld drops all nodes in memory. The caller holds saving.
func (s *Store) dropHeld() {
	s.mu.Lock()
	clear(s.held)
	clear(s.tips)
	s.size = 0
	s.mu.Unlock()
	s.engine.Forget()
}

// ladder divides the stored states in those that Thin keeps and those that it removes.
func (s *Store) ladder(gone map[objectstore.Hash]bool) (keep []objectstore.Hash, spare []stored, err error) {
	live := map[branch.ID]bool{}
	heads := map[objectstore.Hash]bool{}
	records, err := branch.Branches(s.db)
	if err != nil {
		return nil, nil, err
	}
	for _, r := range records {
		live[r.ID] = true
	}
	stays := func(b branch.Block) error {
		heads[b.State] = true
		keep = append(keep, b.State)
		return nil
	}
	err = s.Lasting(func(b branch.Block, _ string) error { return stays(b) })
	if err != nil {
		return nil, nil, err
	}
	var all []stored
	err = s.each(func(one stored) error {
		b, err := s.history.Read(one.ID)
		if errors.Is(err, objectstore.ErrNotFound) || gone[one.ID] {
			spare = append(spare, one)
			return nil
		}
		one.Block = b
		all = append(all, one)
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	slices.SortFunc(all, func(a, b stored) int { return cmp.Compare(b.Time, a.Time) })
	type step struct {
		branch branch.ID
		size   time.Duration
		number int64
	}
	taken := map[step]bool{}
	for _, one := range all {
		const day = 24 * time.Hour
		at := step{size: 30 * day}
		if age := time.Duration(all[0].Time-one.Time) * time.Millisecond; age < day {
			at.size = time.Hour
		} else if age < 30*day {
			at.size = day
		}
		at.number = one.Time / at.size.Milliseconds()
		if live[one.Branch] {
			at.branch = one.Branch
		}
		switch {
		case heads[one.root]:
		case taken[at]:
			spare = append(spare, one)
			continue
		default:
			keep = append(keep, one.root)
		}
		taken[at] = true
	}
	return keep, spare, nil
}

// remove deletes the nodes that only the given states have. It keeps nodes that a state in memory
// needs. The caller holds saving.
func (s *Store) remove(keep []objectstore.Hash, spare []stored, dry bool) (Stored, error) {
	if len(spare) == 0 {
		return Stored{}, nil
	}
	s.mu.RLock()
	keep = slices.AppendSeq(keep, maps.Keys(s.tips))
	s.mu.RUnlock()
	var removed Stored
	batch, size := s.db.NewBatch(), 0
	defer func() { _ = batch.Close() }()
	commit := func() error {
		if dry {
			return nil
		}
		err := errors.Join(batch.Commit(), batch.Close())
		batch, size = s.db.NewBatch(), 0
		return err
	}
	drop := slicesx.Map(spare, func(one stored) objectstore.Hash { return one.root })
	large := map[objectstore.Hash]bool{}
	err := s.db.ScanIndex([]byte(largeKey), func(key, _ []byte) error {
		large[objectstore.Hash(key[len(largeKey):])] = true
		return nil
	})
	if err != nil {
		return removed, err
	}
	reads := func(leaf objectstore.Hash) bool {
		s.mu.RLock()
		defer s.mu.RUnlock()
		_, held := s.held[leaf]
		return held || large[leaf]
	}
	// Delete the root before the nodes below it. So a state whose root is stored is complete.
	err = prolly.Sweep(getter{s}, keep, drop, reads, func(id objectstore.Hash, _ []byte) error {
		if size++; size > s.batch/objectstore.HashSize {
			if err := commit(); err != nil {
				return err
			}
		}
		if large[id] {
			return errors.Join(batch.Erase(id), batch.SetIndex(largeIndex(id), nil))
		}
		return batch.Erase(id)
	})
	for _, one := range spare {
		removed.States++
		removed.Bytes += one.bytes
		err = errors.Join(err, batch.SetIndex(one.key(), nil))
	}
	if err != nil {
		return removed, err
	}
	return removed, commit()
}

// getter reads nodes from memory or the store. It ignores the function that simulates losses in
// tests.
type getter struct{ s *Store }

func (g getter) Get(id objectstore.Hash) (objectstore.Kind, []byte, error) {
	return g.s.read(id, g.s.db.Get)
}

func (s *Store) heads(fn func(branch.Block) error) error {
	return s.db.Refs("head/", func(_ string, head []byte) error {
		b, err := s.history.Read(objectstore.Hash(head))
		if err != nil {
			return err
		}
		return fn(b)
	})
}
