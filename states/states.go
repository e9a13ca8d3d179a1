// Package states gives the states of a ledger's blocks. It is the one place that knows which states
// are stored.
//
// Only tools that manage a ledger's storage need it. To query an earlier state, start with package aergo, at
// github.com/aergo-git/aergo-git.
//
// A block is its record: header, seal, transactions, receipts and changes. The record is always
// stored. The nodes of the block's state are a cache: if one is missing or damaged, the state is
// made again from the nearest earlier state, by the changes of the blocks between. No hash depends
// on which states are stored.
//
// New nodes are held in memory. The states of the branches' heads are written periodically, each root after all
// nodes below it. So if a root is held or stored, all nodes of its state are, too, unless the disk has lost some.
package states

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A replay applies about 20,000 small transactions per second. mostAfterKill and mostAfterClose limit
// the transactions between the stored state and the head of a branch, after a kill and after Close.
// transactionBytes of changes count as one more transaction.
const (
	mostAfterKill    = 20_000
	mostAfterClose   = 500
	transactionBytes = 300
)

// longReplay is the number of blocks from which a replay makes Close store the heads' states. Each command and each arriving push
// begins with a replay, in which a small block takes a quarter of a millisecond.
const longReplay = 16

// mostTold is the largest number of entries in Store.told.
const mostTold = 100

// batchBytes is how much of a state goes into one batch of the store.
const batchBytes = 8 << 20

// Store reads objects like the store below it. It also returns every node of every state that a
// stored block has. It is safe for concurrent use.
type Store struct {
	objectstore.Store
	db      *objectstore.DB
	history *branch.History
	engine  *sqlcontract.Engine

	again  opaque.Map // states that are being computed, by root; see alone
	saving sync.Mutex // held while states are written; locked after again

	mu    sync.RWMutex // guards the following fields; locked after saving
	held  map[objectstore.Hash]object
	size  int                                   // bytes in held
	limit int                                   // bytes in held above which trim saves the heads' states and drops old nodes
	open  int                                   // transactions since the last save, larger ones counted as several
	long  bool                                  // a replay since the last save was long, or that save came before a head moved to a large block
	large bool                                  // the block of last alone makes a save due
	most  int                                   // size of held at which trim starts to work
	tips  map[objectstore.Hash]objectstore.Hash // roots of states in memory that have no later state in memory, with their blocks
	last  objectstore.Hash                      // root of the state that was held last
	batch int                                   // bytes of a batch of Save
	lose  func() bool                           // see Lose

	keepsOld bool // see KeepOld

	pinned map[objectstore.Hash]int // number of pins, by root

	// told has the blocks of the states that Need was last called for, by root. When it is full it becomes
	// toldBefore.
	told, toldBefore map[objectstore.Hash]objectstore.Hash
}

// object is a node or a large value.
type object struct {
	kind objectstore.Kind
	data []byte
}

// New gives the states of the blocks in a store.
func New(db *objectstore.DB) *Store {
	s := &Store{Store: db, db: db, history: branch.Distrusting(db), limit: db.Share(), most: db.Share(), batch: batchBytes, pinned: map[objectstore.Hash]int{},
		held: map[objectstore.Hash]object{}, tips: map[objectstore.Hash]objectstore.Hash{}, told: map[objectstore.Hash]objectstore.Hash{}}
	s.engine = sqlcontract.NewEngine(s)
	return s
}

// Engine executes and rebuilds blocks on the states.
func (s *Store) Engine() *sqlcontract.Engine { return s.engine }

// KeepOld lets earlier states stay in memory when the states of the heads are written, as long as all nodes fit the limit. Call it
// before receiving branches: each begins at an earlier state, which would otherwise be computed again from the last stored one.
func (s *Store) KeepOld() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.keepsOld = true
}

// Lose is for tests: reading a stored node or large value fails if lose returns true, and Save
// writes many small batches.
func (s *Store) Lose(lose func() bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lose = lose; lose != nil {
		s.batch = 4 << 10
	}
}

// Get returns an object from memory or the store. The caller must not modify it.
func (s *Store) Get(id objectstore.Hash) (objectstore.Kind, []byte, error) {
	return s.get(id, s.db.Get)
}

// Outgoing reads the objects of states for another copy. It does not compute their ids, because the other copy does.
type Outgoing struct{ *Store }

// Get is like Store.Get, but does not verify the object's id.
func (o Outgoing) Get(id objectstore.Hash) (objectstore.Kind, []byte, error) {
	return o.get(id, o.db.Unchecked)
}

type load = func(objectstore.Hash) (objectstore.Kind, []byte, error)

func (s *Store) get(id objectstore.Hash, stored load) (objectstore.Kind, []byte, error) {
	s.mu.RLock()
	_, held := s.held[id]
	lose := s.lose
	s.mu.RUnlock()
	if !held && lose != nil && lose() {
		return 0, nil, fmt.Errorf("a test has lost object %s: %w", id.Short(), objectstore.ErrNotFound)
	}
	return s.read(id, stored)
}

func (s *Store) read(id objectstore.Hash, stored load) (objectstore.Kind, []byte, error) {
	s.mu.RLock()
	o, ok := s.held[id]
	s.mu.RUnlock()
	if ok {
		return o.kind, o.data, nil
	}
	return stored(id)
}

// whole tells whether all nodes of a state are in memory or stored. The caller holds mu.
func (s *Store) whole(root objectstore.Hash) (bool, error) {
	if _, ok := s.held[root]; ok || prolly.IsEmpty(root) {
		return true, nil
	}
	return s.db.Has(root)
}

// Hold takes the state of a new block. When the block is stored, the state may be dropped, because
// it can be computed again.
func (s *Store) Hold(parent, block branch.Block, made *sqlcontract.Sealed) error {
	for {
		s.mu.Lock()
		ok, err := s.whole(parent.State)
		if ok {
			_, err = s.hold(parent.State, step{block.ID, made, weightOf(made)}, objectstore.Hash{})
		}
		s.mu.Unlock()
		if ok && err == nil {
			s.trim()
		}
		if ok || err != nil {
			return err
		}
		if err := s.Need(parent); err != nil { // nodes that both states share were dropped
			return err
		}
	}
}

// hold takes the state of a block, which was computed from the complete state before. If one of the
// new objects is want, it returns that object. The caller holds mu.
func (s *Store) hold(before objectstore.Hash, made step, want objectstore.Hash) (found object, err error) {
	if made.State == before {
		return found, nil
	}
	err = made.WriteState(func(id objectstore.Hash, kind objectstore.Kind, data []byte) error {
		o, err := s.fullest(id, object{kind, data})
		if err != nil {
			return err
		}
		if id == want {
			found = o
		}
		s.size += len(o.data) - len(s.held[id].data)
		s.held[id] = o
		return nil
	})
	if err == nil {
		delete(s.tips, before)
		s.tips[made.State], s.last = made.block, made.State
		s.open, s.large = s.open+made.weight, made.weight > mostAfterKill
	}
	return found, err
}

// weightOf returns the cost of replaying a block, in small transactions.
func weightOf(made *sqlcontract.Sealed) int {
	return int(made.Count) + made.ChangeBytes()/transactionBytes
}

// fullest returns a new object, or the copy that the Store has if that lacks fewer values. An old state is computed without its erased
// values, and may share a leaf with the head of a branch that has written them again. The caller holds mu.
func (s *Store) fullest(id objectstore.Hash, o object) (_ object, err error) {
	erased := prolly.ErasedValues(o.kind, o.data)
	if erased == 0 {
		return o, nil
	}
	known, ok := s.held[id]
	if !ok {
		known.kind, known.data, err = s.db.Get(id)
	}
	if prolly.Lacks(err) || err == nil && prolly.ErasedValues(known.kind, known.data) >= erased {
		return o, nil
	}
	return known, err
}

// trim limits the memory, and the time of a replay after a crash. If another goroutine is writing
// states, it waits only if far too much memory is used.
func (s *Store) trim() {
	due := func(times int) bool {
		s.mu.RLock()
		defer s.mu.RUnlock()
		return s.size > times*s.most || s.open > times*mostAfterKill
	}
	if !due(1) {
		return
	}
	if !s.saving.TryLock() {
		if !due(2) {
			return
		}
		s.saving.Lock()
	}
	defer s.saving.Unlock()
	if due(1) {
		// Ignore the error: the block itself is stored. If the disk fails, the next block reports
		// it.
		_ = s.save(false, false)
	}
}

// Save writes the newest states in memory: the states of the branches' heads, and other states
// without a later state in memory.
func (s *Store) Save() error {
	s.saving.Lock()
	defer s.saving.Unlock()
	return s.saveTo(s.db, true, true, s.pinned)
}

// SaveTo is Save for a Store that reads through a result of db.Over. It writes to db, which must have the blocks already.
func (s *Store) SaveTo(db *objectstore.DB) error {
	s.saving.Lock()
	defer s.saving.Unlock()
	return s.saveTo(db, true, true, nil)
}

// Close writes the states of the branches' heads if it would take long to compute them again.
func (s *Store) Close() error {
	s.saving.Lock()
	defer s.saving.Unlock()
	s.mu.RLock()
	due := s.long || s.open > mostAfterClose
	s.mu.RUnlock()
	if !due {
		return nil
	}
	err := s.save(false, true)
	if fault.Is(err, fault.Fenced) || fault.Is(err, fault.StoreUnreachable) { // another machine writes the bucket, or it does not answer; no block is lost
		return nil
	}
	return err
}

// save drops the nodes that no newest state has. Then it writes the states of the branches' heads, and
// the other newest states if all is set. It skips the writing if the store is read-only, or if must is
// false and dropping freed enough memory. The caller holds saving.
func (s *Store) save(all, must bool) error {
	if must { // the deletion of stored states relies on old states being dropped
		return s.saveTo(s.db, all, must, nil)
	}
	return s.saveTo(s.db, all, must, s.pinned)
}

// saveTo is save with the store that gets the batches. The pinned states, which mu guards, stay in memory.
func (s *Store) saveTo(db *objectstore.DB, all, must bool, pinned map[objectstore.Hash]int) error {
	var heads []branch.Block // a head that moves meanwhile is in s.tips
	err := s.heads(func(b branch.Block) error {
		heads = append(heads, b)
		return nil
	})
	if err != nil {
		return err
	}
	keepsOld, err := s.mayKeepOld()
	if err != nil {
		return err
	}
	writable := s.db.Writable() == nil
	type entry struct {
		id objectstore.Hash
		object
	}
	var nodes []entry // children first
	var made []stored
	left := 0 // bytes in newest
	s.mu.Lock()
	must = must || s.open > mostAfterKill
	newest := map[objectstore.Hash]object{}
	collect := func(root, block objectstore.Hash, write bool) error {
		before := left
		err := s.collect(root, newest, func(id objectstore.Hash, o object) {
			left += len(o.data)
			if write && writable {
				nodes = append(nodes, entry{id, o})
			}
		})
		if write && left > before {
			made = append(made, stored{root: root, bytes: int64(left - before), Block: branch.Block{ID: block}})
		}
		return err
	}
	for _, b := range heads {
		err = errors.Join(err, collect(b.State, b.ID, true))
	}
	// Keep other states while there is room, and always the last one, because it is being read.
	room := left + s.limit/2
	for _, root := range append([]objectstore.Hash{s.last}, slices.Collect(maps.Keys(s.tips))...) {
		if _, ok := s.held[root]; !ok || left > room && !all && root != s.last {
			delete(s.tips, root)
		} else if block, ok := s.tips[root]; ok {
			err = errors.Join(err, collect(root, block, all))
		}
	}
	must = must || left > s.limit
	for root := range pinned {
		err = errors.Join(err, collect(root, objectstore.Hash{}, false))
	}
	if err == nil {
		if !keepsOld {
			s.held, s.size = newest, left
		}
		s.most = max(s.limit, s.size+s.limit/2)
		if must {
			s.open, s.long = 0, s.large && !all && !slices.ContainsFunc(heads, func(b branch.Block) bool { return b.State == s.last })
		}
	}
	s.mu.Unlock()
	if err != nil || len(nodes) == 0 || !must {
		return err
	}
	// Readers can continue: the nodes stay in memory until all are stored.
	batch, size := db.NewBatch(), 0
	defer func() { _ = batch.Close() }()
	for _, e := range nodes {
		if size += len(e.data); size > s.batch {
			if err := errors.Join(batch.Commit(), batch.Close()); err != nil {
				return fmt.Errorf("storing states: %w", err)
			}
			batch, size = db.NewBatch(), len(e.data)
		}
		if err := errors.Join(batch.PutHashed(e.id, e.kind, e.data), Note(batch, e.id, e.kind, e.data)); err != nil {
			return fmt.Errorf("storing states: %w", err)
		}
	}
	for _, m := range made {
		if err := m.put(batch); err != nil {
			return err
		}
	}
	if err := batch.Commit(); err != nil {
		return fmt.Errorf("storing states: %w", err)
	}
	s.mu.Lock()
	for _, e := range nodes {
		s.size -= len(s.held[e.id].data)
		delete(s.held, e.id)
		delete(s.tips, e.id)
	}
	s.most = max(s.limit, s.size+s.limit/2)
	s.mu.Unlock()
	if keepsOld { // they may need the nodes of spare states
		return nil
	}
	keep, spare, err := s.ladder(nil)
	if err == nil && len(spare) > mostSpare {
		_, err = s.remove(keep, spare, false)
	}
	return err
}

// mayKeepOld reports whether a save may leave earlier states in memory, see KeepOld. It may not if spare states have to be deleted.
func (s *Store) mayKeepOld() (bool, error) {
	s.mu.RLock()
	hasRoom := s.keepsOld && s.size <= s.limit
	s.mu.RUnlock()
	if !hasRoom {
		return false, nil
	}

	_, spare, err := s.ladder(nil)
	return len(spare) <= mostSpare, err
}

// collect adds the objects of a state in memory to newest. It calls fn for each added object, after
// the objects that this object names. The caller holds mu.
func (s *Store) collect(id objectstore.Hash, newest map[objectstore.Hash]object, fn func(id objectstore.Hash, o object)) error {
	o, ok := s.held[id]
	if _, done := newest[id]; !ok || done {
		return nil
	}
	if o.kind != objectstore.KindValue {
		err := prolly.Links(o.kind, o.data, func(child objectstore.Hash, _ objectstore.Kind) error {
			return s.collect(child, newest, fn)
		})
		if err != nil {
			return err
		}
	}
	newest[id] = o
	fn(id, o)
	return nil
}
