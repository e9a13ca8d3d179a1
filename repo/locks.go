package repo

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/validator"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// openBranch has the locks and the working tree of a branch.
type openBranch struct {
	id     branch.ID
	making sync.Mutex       // held while a block of the branch is made
	made   objectstore.Hash // last block made here, so that all its rows are here; guarded by making

	// Repository.mu guards the following fields.
	lines  map[string]*line  // queues of calls, by the key that signs the blocks; see queue.go
	tree   *sqlcontract.Tree // nil: not open
	folder string            // of the working tree; "": none, or one in memory
	head   objectstore.Hash  // head for queries while a block is made; otherwise zero
}

// locks are the locks of a Repository, in the order in which a goroutine takes them. The package
// comment explains them.
type locks struct {
	steady     sync.RWMutex   // read-locked while a block is made
	names      sync.Mutex     // held while a branch or another local name changes
	places     chan struct{}  // has an element for each block that is being made, see enter
	fetching   chan struct{}  // has an element while a link fetches, see pair.turn
	made       atomic.Uint64  // counts the blocks that got a place
	beside     sync.WaitGroup // background runs of eraseDue and tidy
	tidied     atomic.Int64   // block time of the last tidy, in ms
	forged     atomic.Int64   // until this time, in ms, signatures are verified singly, see check
	place      place          // recognises a restored folder
	background background
	mu         sync.Mutex // guards the following fields; held only briefly

	branches  map[branch.ID]*openBranch
	trees     []*openBranch // branches with a working tree, most recently used first; see trees.go
	aheads    aheads
	seats     validator.Registry
	boot      boot         // of the promises
	settled   bool         // this process has checked the folder of the working trees
	temporary string       // folder of the working trees of an untouched repository; empty: none yet
	onErase   func() error // see OnErase; may be nil
}

// alone waits until no block is being made and no name changes. It prevents both until the caller
// calls done.
func (r *Repository) alone() (done func()) {
	r.steady.Lock()
	r.names.Lock()
	return func() {
		r.names.Unlock()
		r.steady.Unlock()
	}
}

// take waits until no other block of the branch is being made. It prevents other blocks until the
// caller calls done.
func (r *Repository) take(b *openBranch) (done func()) {
	r.steady.RLock()
	b.making.Lock()
	leave := r.enter()
	return func() {
		leave()
		b.making.Unlock()
		r.steady.RUnlock()
	}
}

// enter waits while openTrees blocks are being made. So thousands of branches that are written at
// the same time can share a few working trees. If a block waits for a person to touch a key, and no
// other block ends within maxTouch, enter admits one more block.
func (r *Repository) enter() (leave func()) {
	for done := r.made.Load(); ; {
		select {
		case r.places <- struct{}{}:
			return func() {
				r.made.Add(1)
				<-r.places
			}
		case <-time.After(maxTouch):
			now := r.made.Load()
			if now == done {
				return func() {}
			}
			done = now
		}
	}
}

// branch returns the locks and the working tree of a branch.
func (r *Repository) branch(id branch.ID) *openBranch {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.known(id)
}

// known is branch for a caller that holds mu.
func (r *Repository) known(id branch.ID) *openBranch {
	b := r.branches[id]
	if b == nil {
		b = &openBranch{id: id, lines: map[string]*line{}}
		r.branches[id] = b
	}
	return b
}

// lend gives the working tree of a branch for a new block on its head. Until giveBack, the tree
// stays open and queries read the state of that head.
func (r *Repository) lend(b *openBranch, head objectstore.Hash) (*sqlcontract.Tree, error) {
	near := r.near(b)
	r.mu.Lock()
	defer r.mu.Unlock()
	b.head = head
	return r.tree(b, near)
}

// moveOn makes queries read the new head of a branch. The working tree follows when the session
// commits; until then, they read the state map.
func (r *Repository) moveOn(b *openBranch, head objectstore.Hash) {
	r.mu.Lock()
	defer r.mu.Unlock()
	b.head = head
}

// giveBack ends lend. It closes a broken tree, and the next use builds the tree again.
func (r *Repository) giveBack(b *openBranch, broken bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	b.head = objectstore.Hash{}
	if broken {
		_ = b.close() // only a cache
	}
}

// read calls fn with a tree for a revision (empty: the current branch's head). For the head of a
// branch, this is the working tree of the branch. For other blocks, and if the working tree has
// another state or the disk is full, it is a tree that reads the state map. While a block is made,
// fn reads the head before that block.
func (r *Repository) read(rev string, fn func(t *sqlcontract.Tree, at branch.Block) error) error {
	if rec, err := r.ledger.Record(rev); err == nil {
		if r.ahead {
			a, err := r.aheadOf(context.Background(), rev)
			if a != nil {
				return a.read(r.ledger, fn)
			}
			if err != nil {
				return err
			}
		}
		t, at, err := r.atHead(rec.ID)
		if err == nil {
			err = fn(t, at)
		}
		if !errors.Is(err, sqlcontract.ErrBusy) && !refused(err) {
			return err
		}
	}
	id, err := r.ledger.Resolve(rev)
	if err != nil {
		return err
	}
	at, err := r.ledger.History().Read(id)
	if err != nil {
		return err
	}
	if head, err := branch.Head(r.ledger.Store(), at.Branch); err == nil && head == id { // named by its id, a tag or a day
		if t, now, err := r.atHead(at.Branch); err == nil && now.ID == id {
			if err = fn(t, at); !errors.Is(err, sqlcontract.ErrBusy) && !refused(err) {
				return err
			}
		}
	}
	t, err := r.ledger.TreeOf(at.State)
	if err != nil {
		return err
	}
	defer t.Close()
	return fn(t, at)
}

// readTree gives a tree that reads the state map of a revision. The caller closes it.
func (r *Repository) readTree(rev string) (*sqlcontract.Tree, error) {
	state, err := r.ledger.StateOf(rev)
	if err != nil {
		return nil, err
	}
	return r.ledger.TreeOf(state)
}

// atHead gives the head of a branch for queries, and the branch's working tree. The tree may have
// another state, so the caller passes the head's state to the tree's methods.
func (r *Repository) atHead(id branch.ID) (*sqlcontract.Tree, branch.Block, error) {
	b := r.branch(id)
	near := r.near(b)
	r.mu.Lock()
	head := b.head
	t, err := r.tree(b, near)
	r.mu.Unlock()
	if err == nil && head.IsZero() {
		head, err = branch.Head(r.ledger.Store(), id)
	}
	if err != nil {
		return nil, branch.Block{}, err
	}
	at, err := r.ledger.History().Read(head)
	return t, at, err
}

// refused tells whether the disk has no room for a working tree. Then queries read the state map.
func refused(err error) bool {
	f := fault.Shown(fault.MarkOS(err))
	return f != nil && f.ID == fault.DiskUnwritable
}
