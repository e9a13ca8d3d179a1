package commit

import (
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/branch"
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
	entries []entry // of the block under construction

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
	c.builder, b.parentStored = b, c.wait
	defer func() {
		b.end(errors.Join(c.wait(), b.session.Rollback()))
		c.respondDeferred(false)
	}()
	for len(entries) > 0 {
		full, ok := c.execute(entries)
		if !ok {
			return
		}
		// Add new entries to the block until the earlier blocks are stored, unless a caller wants a promise.
		if !full && len(c.entries) < BlockSize && len(b.promises) == 0 {
			if entries = q.next(c.stored); len(entries) > 0 {
				continue
			}
		}
		if b.session.Len() == 0 { // no new block, but a result may name an earlier block, so wait for the disk
			q.respond(c.entries, objectstore.Hash{}, c.wait())
			return
		}
		block, ok := c.seal()
		if !ok {
			return
		}
		// SQLite commits now, usually before Pebble. The package comment explains why this is safe.
		if err := b.session.Commit(); err != nil || time.Since(c.began) > MaxGroupTime {
			return
		}
		if entries = q.next(c.stored); len(entries) > 0 {
			c.respondDeferred(true)
			if err := b.next(block, entries[0].Block.Time); err != nil {
				q.requeue(entries)
				return
			}
		}
	}
}

// execute runs entries, and reports whether the block is full. If an entry has a local error, the group commit ends (ok is false),
// and the other entries return to the queue.
func (c *groupCommit) execute(entries []entry) (full, ok bool) {
	b := c.builder
	if !b.p.verify(entries) {
		b.p.verifySinglyUntil.Store(entries[len(entries)-1].Block.Time.Add(time.Second).UnixMilli())
	}
	last := 0
	to, err := b.RunAll(0, len(entries), func(i int) error {
		if entries[i].failed() {
			return nil
		}
		last = i
		return entries[i].Run(b, entries[i].i)
	})
	if err == nil {
		c.queue.requeue(entries[to:])
		c.entries = append(c.entries, entries[:to]...)
		return to < len(entries) || b.cut, true
	}
	if c.allStored() { // otherwise the error may come from an unstored state, so the entry gets another try
		c.queue.respond(entries[last:last+1], objectstore.Hash{}, err)
		entries = slices.Delete(slices.Clone(entries), last, last+1)
	}
	c.queue.requeue(append(c.entries, entries...))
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
