package commit

import (
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A lane has the lock, the queues and the working tree of one branch.
type lane struct {
	id        branch.ID
	building  sync.Mutex       // held while a block of the branch is built
	lastBuilt objectstore.Hash // the last block built here, whose state is therefore complete; guarded by building
	lineage   branch.Lineage   // guarded by building

	readyHead opaque.Pointer[objectstore.Hash] // see Pipeline.readyHead

	// Pipeline.mu guards the following fields.
	queues  map[string]*queue // by the producer that signs the blocks
	tree    *sqlcontract.Tree // nil if it is not open
	treeDir string            // empty if there is no tree, or it is in memory
	// Invariant: visibleHead is not zero exactly while the tree is borrowed. Queries then read this block.
	visibleHead   objectstore.Hash
	awaitsRelease bool // the branch was deleted while its tree was borrowed
}

// previewLane is a pseudo-branch with its own lock, so that previews do not block calls. It has a working tree only if trees are in
// memory, and otherwise uses that of Scratch.
var previewLane = branch.ID(objectstore.Sum(objectstore.KindMergeRequest, nil))

// SourceLane is a pseudo-branch for WithTree, on which a validator executes the sources of merges without delaying its own branch.
var SourceLane = branch.ID(objectstore.Sum(objectstore.KindMergeRequest, []byte("sources")))

// lane returns the lane of a branch.
func (p *Pipeline) lane(id branch.ID) *lane {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.laneLocked(id)
}

func (p *Pipeline) laneLocked(id branch.ID) *lane {
	l := p.lanes[id]
	if l == nil {
		l = &lane{id: id, queues: map[string]*queue{}}
		p.lanes[id] = l
	}
	return l
}

// Exclusive waits until no block is being built and no local name is changing. It prevents both until the caller calls unlock.
func (p *Pipeline) Exclusive() (unlock func()) {
	p.heads.Lock()
	p.names.Lock()
	return func() {
		p.names.Unlock()
		p.heads.Unlock()
	}
}

// Update runs a change of local names in its own batch. The caller must not hold Exclusive.
func (p *Pipeline) Update(change func(objectstore.Batch) error) error {
	p.names.Lock()
	defer p.names.Unlock()
	batch := p.ledger.Store().NewBatch()
	defer batch.Close()
	if err := change(batch); err != nil {
		return err
	}
	defer p.config.Changed.Send()
	return batch.Commit()
}

// lock waits until no other block of the lane is being built. It prevents other blocks until the caller calls unlock.
func (p *Pipeline) lock(l *lane) (unlock func()) {
	p.heads.RLock()
	l.building.Lock()
	release := p.acquireSlot()
	return func() {
		release()
		l.building.Unlock()
		p.heads.RUnlock()
	}
}

// acquireSlot waits while maxTrees blocks are being built, so that thousands of active branches can share a few working trees. If
// no block ends within slotTimeout, it admits one more.
func (p *Pipeline) acquireSlot() (release func()) {
	release = func() {
		p.slotsFreed.Add(1)
		<-p.slots
	}
	select {
	case p.slots <- struct{}{}: // the usual case needs no timer
		return release
	default:
	}
	for freed := p.slotsFreed.Load(); ; {
		select {
		case p.slots <- struct{}{}:
			return release
		case <-time.After(slotTimeout):
			now := p.slotsFreed.Load()
			if now == freed {
				return func() {}
			}
			freed = now
		}
	}
}
