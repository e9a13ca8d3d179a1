package commit

import (
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A groupCommit builds consecutive blocks on a branch, which it locks once. While earlier blocks are synced to disk, the next block
// runs on their unstored state. If a block cannot be stored, all later blocks fail too.
//
// Two goroutines share it: the queue's worker executes and seals, and the disk goroutine runs flush.
type groupCommit struct {
	queue   *queue
	disk    chan<- func() // to the disk goroutine
	builder *Builder
	began   time.Time
	entries []entry      // of the block under construction
	last    branch.Block // its parent
	long    longCalls

	mu       sync.Mutex    // guards the following fields, and is held while a block is sealed
	sealed   *group        // the blocks that wait for the disk, or nil
	stored   chan struct{} // closed when all sealed blocks are durable or have failed; only the worker replaces it
	err      error         // why a block could not be stored
	running  bool          // entries are running or about to run
	deferred func()        // responds to the callers of the last blocks, once the branch is unlocked
}

// sealedBlock is a block of a group, with the entries that wait for it.
type sealedBlock struct {
	id      objectstore.Hash
	entries []entry
}

// runGroupCommit builds blocks from entries and from later ones, until the queue is empty or MaxGroupTime has passed.
func (p *Pipeline) runGroupCommit(q *queue, disk chan<- func(), entries []entry) {
	c := &groupCommit{queue: q, disk: disk, began: time.Now(), stored: make(chan struct{}), running: true}
	close(c.stored)
	b, err := p.Begin(entries[0].Block)
	if err != nil {
		q.respond(entries, objectstore.Hash{}, err)
		return
	}
	c.builder, c.last, b.parentStored = b, b.parent, c.wait
	if c.build(entries) && c.long.pending() {
		c.serveLongCalls()
	}
	c.long.close(q)
	b.end(errors.Join(c.wait(), b.session.Rollback()))
	c.respondDeferred(false)
}

// build builds blocks, beginning with the open one. It stops early for long calls, and reports whether the group commit can go on.
func (c *groupCommit) build(entries []entry) bool {
	b, q := c.builder, c.queue
	for len(entries) > 0 {
		full, ok := c.execute(entries)
		if !ok {
			return false
		}
		// Add new entries to the block until the earlier blocks are stored, unless a caller wants a promise.
		if !full && len(c.entries) < BlockSize && len(b.promises) == 0 && !c.long.pending() {
			if entries = q.more(c.stored); len(entries) > 0 {
				continue
			}
		}
		q.gatherer.endBlock()
		empty := b.session.Len() == 0
		if ok := c.finishBlock(); !ok || empty || c.long.pending() || time.Since(c.began) > MaxGroupTime {
			return ok
		}
		if entries = q.next(c.stored); len(entries) > 0 {
			c.respondDeferred(true)
			if err := b.next(c.last, entries[0].Block.Time); err != nil {
				q.requeue(entries)
				return false
			}
		}
	}
	return true
}

// finishBlock seals the open block unless it is empty, and reports whether the group commit can go on.
func (c *groupCommit) finishBlock() (ok bool) {
	s := c.builder.session
	if s.Len() == 0 { // no new block, but a result may name an earlier block, so wait for the disk
		c.queue.respond(c.entries, objectstore.Hash{}, c.wait())
		c.entries = nil
		return true
	}
	c.last, ok = c.seal()
	return ok && s.Commit() == nil // SQLite commits now, usually before Pebble. The package comment explains why this is safe.
}

// reopen begins a block after a pause, and reports whether that has worked.
func (c *groupCommit) reopen() bool {
	b := c.builder
	c.began = time.Now()
	return b.session.Rollback() == nil && b.next(c.last, b.p.ledger.Now()) == nil
}

// execute runs entries, and reports whether the block is full. If an entry has a local error, the group commit ends (ok is false),
// and the other entries return to the queue.
func (c *groupCommit) execute(entries []entry) (full, ok bool) {
	b := c.builder
	if !b.p.verify(entries) {
		b.p.verifySinglyUntil.Store(entries[len(entries)-1].Block.Time.Add(time.Second).UnixMilli())
	}
	to, err := b.RunAll(0, len(entries), func(i int) (err error) {
		if entries[i].Account == dd.Strangers {
			defer b.countStranger(time.Now())
		}
		ran := true
		if !entries[i].failed() {
			ran, err = c.run(entries[i])
		}
		if ran && err == nil {
			c.entries = append(c.entries, entries[i])
		}
		return err
	})
	c.queue.requeue(entries[to:])
	if err == nil {
		return to < len(entries) || b.cut, true
	}
	if failed := entries[to-1 : to]; c.allStored() {
		c.queue.respond(failed, objectstore.Hash{}, err)
	} else { // the error may come from an unstored state, so the entry gets another try
		c.queue.requeue(failed)
	}
	c.queue.requeue(c.entries)
	return false, false
}

// allStored reports whether no sealed block waits for the disk.
func (c *groupCommit) allStored() bool {
	select {
	case <-c.stored:
		return true
	default:
		return false
	}
}

// wait waits until all sealed blocks are durable, or one has failed.
func (c *groupCommit) wait() error {
	<-c.stored
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}

// seal adds the block to the group that waits for the disk, and starts flush if it is idle. ok is false if the group commit has to end.
func (c *groupCommit) seal() (_ branch.Block, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		c.queue.respond(c.entries, objectstore.Hash{}, c.err)
		return branch.Block{}, false
	}
	b, idle, g := c.builder, c.allStored(), c.sealed
	if g == nil {
		g = b.newGroup()
	}
	err := b.seal(g, nil)
	if err == nil {
		err = b.deliverPromises(g)
	}
	if err != nil {
		b.p.breakPromises(g)
		c.sealed = nil
		if err = errors.Join(err, g.batch.Close()); idle {
			c.queue.respond(c.entries, objectstore.Hash{}, err)
			return branch.Block{}, false
		}
		c.queue.requeue(c.entries)
		for _, lost := range slices.Backward(g.blocks) {
			c.queue.requeue(lost.entries)
		}
		return branch.Block{}, false
	}
	g.blocks = append(g.blocks, sealedBlock{g.last.ID, c.entries})
	c.queue.timePerEntry.Store(int64(time.Since(c.began)) / int64(len(c.entries)))
	c.sealed, c.entries, c.running = g, nil, false
	if idle {
		done := make(chan struct{})
		c.stored = done
		c.disk <- func() { c.flush(done) }
	}
	return g.last, true
}

// flush stores groups until none waits, and then closes done.
func (c *groupCommit) flush(done chan struct{}) {
	for {
		c.mu.Lock()
		g, err := c.sealed, c.err
		c.sealed = nil
		if g == nil {
			close(done)
			c.mu.Unlock()
			return
		}
		c.mu.Unlock()
		if err == nil {
			err = c.builder.store(g)
		}
		if err != nil {
			c.builder.p.breakPromises(g)
		}
		respond := func() {
			c.queue.gatherer.expectCallers()
			for _, block := range g.blocks {
				c.queue.respond(block.entries, block.id, err)
			}
			_ = g.batch.Close() // it is stored, or has failed
		}
		c.mu.Lock()
		c.err = err
		if c.sealed == nil && !c.running && c.queue.waiting.Len() == 0 { // the callers should find the branch unlocked
			c.deferred = respond
			close(done)
			c.mu.Unlock()
			return
		}
		c.mu.Unlock()
		respond()
	}
}

// respondDeferred sends the responses that flush has deferred. running tells whether the group commit continues.
func (c *groupCommit) respondDeferred(running bool) {
	c.mu.Lock()
	respond := c.deferred
	c.deferred, c.running = nil, running
	c.mu.Unlock()
	if respond != nil {
		respond()
	}
}
