package commit

import (
	"errors"
	"io"
	"sync"
	"sync/atomic"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/base/tempdir"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Config connects a Pipeline to its repository.
type Config struct {
	Ledger  *ledger.Ledger
	Random  io.Reader      // must be safe for concurrent use
	Changed *notify.Signal // is sent after each Update

	// TreeDir is the folder of the working trees. If it is empty, they are in memory. With TempTrees, they are in a temporary
	// folder instead, which Close removes.
	TreeDir   string
	TempTrees bool

	// Approaching reports whether open transactions on a branch will soon commit without waiting for the open block. It may be nil.
	Approaching func(branch.ID) bool
	// Stalled returns how many transactions on a branch wait for a row, and a channel that is closed when they may be more. It may be nil.
	Stalled func(branch.ID) (n int, more <-chan struct{})
	// ChangesErased reports whether a sealed block changes a row with an erased value.
	ChangesErased func(*sqlcontract.Session) bool
	// Stored is called with the last block of each batch when the batch is durable. changesErased is true if ChangesErased was
	// true for a block of the batch. The branch is still locked, so Stored must not block.
	Stored func(last branch.Block, changesErased bool)
}

// Pipeline builds and stores the blocks of one open repository. It is safe for concurrent use.
type Pipeline struct {
	config Config
	ledger *ledger.Ledger

	// The locks, in the order of the package comment.
	heads sync.RWMutex
	slots chan struct{} // has an element for each block that is being built
	names sync.Mutex

	slotsFreed        atomic.Uint64 // counts the blocks that have given up a slot
	verifySinglyUntil atomic.Int64  // in ms, see verify
	promises          promiseCounter

	mu         sync.Mutex // guards the following fields, and some of each lane
	lanes      map[branch.ID]*lane
	trees      []*lane      // the lanes with a working tree, most recently used first
	treeDir    string       // with Config.TempTrees, it is empty until the first tree is opened
	tempTrees  *tempdir.Dir // is treeDir with Config.TempTrees, and otherwise nil
	treesReady bool         // this process has checked treeDir

	scratch Scratch
}

// New returns the pipeline of a ledger. It touches no file yet.
func New(c Config) *Pipeline {
	p := &Pipeline{config: c, ledger: c.Ledger, slots: make(chan struct{}, maxTrees), lanes: map[branch.ID]*lane{}}
	p.scratch.p, p.scratch.shared = p, map[any]sharedObject{}
	if !c.TempTrees {
		p.treeDir = c.TreeDir
	}
	return p
}

// Close closes the working trees. The caller holds Exclusive.
func (p *Pipeline) Close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	errs := []error{p.scratch.clear()}
	for _, l := range p.trees {
		errs = append(errs, l.closeTree())
	}
	errs = append(errs, p.tempTrees.Remove())
	return errors.Join(errs...)
}

// Ledger returns the ledger that the pipeline writes. It checks no reader's permissions.
func (p *Pipeline) Ledger() *ledger.Ledger { return p.ledger }
