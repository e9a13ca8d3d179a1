package commit

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/validator"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Kind is the kind of a new block.
type Kind int

const (
	Ordinary    Kind = iota // records failed transactions, which the other kinds exclude
	ReplayMerge             // an automatic merge
	CellMerge               // a consistent merge, which runs no constructors
	Pick                    // a cherry-pick or a rebase, which can run transactions that a merge has excluded
)

// Producer is the account that signs a block.
type Producer struct {
	Key     crypto.Signer
	Account objectstore.Account
	Keys    []byte // the descriptor by which the account signs
}

// Spec describes a block to build.
type Spec struct {
	Branch   branch.Record
	Producer Producer
	Kind     Kind
	Time     time.Time // the block gets a later time if a parent has one

	Onto   objectstore.Hash // the parent, if it is not the head. Storing such a block needs Exclusive, which Begin then takes.
	Source branch.Block     // the second parent of a merge
	// Round is set for a validator's proposal, and names its parent. The head moves only when the validators have agreed.
	Round *validator.BlockContext

	// Preview is set for a block that is never stored. It does not lock its branch, and PreviewAs needs no permission in it.
	Preview   bool
	PreviewAs objectstore.Account
	// Provisional is a view with provisional blocks, on which a preview builds. It may be nil.
	Provisional *ledger.Ledger

	// Authorize decides whether the block may follow parent. It is called while the branch is locked, but not for a preview.
	Authorize func(directory dd.State, parent branch.Block) error
	Observer  sqlcontract.Observer // may be nil
	Slow      func(why string)     // may be nil, see trees.go
}

// A Builder is a block under construction. It locks its branch from Begin until Finish or Abort, and is not safe for concurrent use.
type Builder struct {
	p      *Pipeline
	spec   Spec
	ledger *ledger.Ledger
	lane   *lane
	unlock func()
	ended  bool
	client context.Context // see ChargeTo; may be nil

	directory objectstore.Hash // the directory block whose permissions hold
	offer     uint64
	tree      *sqlcontract.Tree
	// parentStored waits until the parent is durable. It is nil outside a group commit, where the parent always is.
	parentStored func() error

	// The following fields belong to one block. A group commit resets them with next.
	head      objectstore.Hash
	parent    branch.Block
	block     sqlcontract.Block
	session   *sqlcontract.Session
	ranking   []byte       // see branch.Conduct
	guard     *merge.Guard // nil until it is needed
	rules     ruleChanges
	keyed     map[objectstore.Hash]KeyedCall
	writes    []func(objectstore.Batch) error
	promises  []pendingPromise
	sealed    branch.Block
	keepHead  bool
	unpin     func()               // of the state of a provisional block
	nodes     []objectstore.Loaded // that a provisional block adds to the state
	cut       bool
	strangers time.Duration // that the calls of strangers have taken
}

// Begin locks a branch and starts a block. Defer Abort.
func (p *Pipeline) Begin(spec Spec) (_ *Builder, err error) {
	b := &Builder{p: p, spec: spec, ledger: cmp.Or(spec.Provisional, p.ledger), keepHead: spec.Round != nil, keyed: map[objectstore.Hash]KeyedCall{}}
	if spec.Provisional != nil && !spec.Preview {
		return nil, errors.New("a block cannot be stored on provisional ones")
	}
	if spec.Preview {
		b.lane = p.lane(previewLane)
	} else {
		b.lane = p.lane(spec.Branch.ID)
	}
	if spec.Onto.IsZero() || spec.Preview || spec.Round != nil {
		b.unlock = p.lock(b.lane)
	} else {
		b.unlock = p.Exclusive() // a rebase looks at all branches
	}
	if err := b.start(); err != nil {
		b.end(nil)
		return nil, err
	}
	return b, nil
}

// start finds and checks the parent, and opens the session.
func (b *Builder) start() error {
	l, spec := b.ledger, &b.spec
	directory, err := l.DD().Head()
	if err != nil {
		return err
	}
	engine, err := directory.Engine()
	if err == nil {
		err = ledger.NeedEngine(engine, "a block on "+string(spec.Branch.Name))
	}
	if err != nil {
		return err
	}
	if b.head, err = branch.Head(l.Store(), spec.Branch.ID); err != nil {
		return err
	}
	onto := spec.Onto
	if spec.Round != nil {
		onto = spec.Round.Parent
	}
	if b.parent, err = l.History().Read(cmp.Or(onto, b.head)); err != nil {
		return err
	}
	if !spec.Preview {
		if err := spec.Authorize(directory, b.parent); err != nil {
			return err
		}
		if err := checkClock(spec.Branch, b.parent, spec.Time); err != nil {
			return err
		}
	}
	if err := checkSource(spec.Source, b.parent, spec.Time); err != nil {
		return err
	}
	if b.parent.ID != b.lane.lastBuilt {
		if err := l.States().Complete(b.parent); err != nil {
			return err
		}
	}
	if err := b.borrowTree(); err != nil {
		return err
	}
	if err := b.applyDirectory(directory); err != nil {
		return err
	}
	if err := b.cutIfRulesPending(); err != nil {
		return err
	}
	return b.open(max(spec.Time.UnixMilli(), spec.Source.Time))
}

// applyDirectory takes the engine, the prices, the invariants and the permissions of the block from the directory.
func (b *Builder) applyDirectory(directory dd.State) (err error) {
	spec := &b.spec
	b.directory = directory.Block().ID
	b.block = sqlcontract.Block{Branch: spec.Branch.ID, Merge: spec.Kind != Ordinary, Cells: spec.Kind == CellMerge, Again: spec.Kind == Pick}
	if b.block.Engine, err = directory.Engine(); err != nil {
		return err
	}
	if b.offer, err = directory.Offer(spec.Branch.ID); err != nil {
		return err
	}
	if b.block.Invariants, err = audit.KeepsInvariants(directory, spec.Branch.ID); err != nil {
		return err
	}
	var seats *audit.Seats
	if spec.Round != nil {
		seats = spec.Round.Seats
	}
	if b.block.Price, err = audit.PriceOf(directory, spec.Branch.ID, seats); err != nil {
		return err
	}
	b.block.Team = ledger.TeamOf(directory)
	b.block.IsOpen = directory.IsOpen
	b.block.MayCall = ledger.AdmitsCalls(directory, spec.Branch.ID, b.block.Merge)
	b.block.MayRestrict = func(account objectstore.Account) (string, error) {
		if spec.Preview && account == spec.PreviewAs { // the dry run of a first deploy makes up its signer
			if known, err := directory.IsMember(account); !known {
				return "", err
			}
		}
		return ledger.MayRestrict(directory)(account)
	}
	b.block.May = func(account objectstore.Account, keys []byte) error {
		if spec.Preview && account == spec.PreviewAs {
			return nil
		}
		if spec.Kind != Ordinary {
			return ledger.Admits(directory, spec.Branch, true)(account, keys)
		}
		return b.ledger.MayRun(directory, account, keys, spec.Branch)
	}
	return nil
}

// open begins the session of a block on b.parent. at is the earliest time of the block, in ms.
func (b *Builder) open(at int64) error {
	b.block.Parent, b.block.Number, b.block.Time = b.parent.State, uint64(b.parent.Number)+1, max(at, b.parent.Time)
	s, err := b.tree.Begin(b.block)
	if err != nil {
		return err
	}
	if b.ranking, err = s.Ranking(); err != nil {
		return errors.Join(err, s.Rollback())
	}
	b.session, b.guard, b.rules = s, nil, ruleChanges{}
	s.Observe(b.spec.Observer)
	if b.client != nil {
		s.ChargeTo(b.client)
	}
	return nil
}

// next begins a block whose parent is sealed, but perhaps not yet stored.
func (b *Builder) next(parent branch.Block, at time.Time) error {
	if err := b.waitForRules(); err != nil {
		return err
	}
	b.head, b.parent = parent.ID, parent
	b.keyed, b.writes, b.promises, b.cut = map[objectstore.Hash]KeyedCall{}, nil, nil, false
	b.strangers = 0
	return b.open(at.UnixMilli())
}

// Session executes the transactions of the block. Only the Builder seals, commits and rolls it back.
func (b *Builder) Session() *sqlcontract.Session { return b.session }

// ChargeTo is [sqlcontract.Session.ChargeTo] for a block of one client. It also holds after Restart and Continue.
func (b *Builder) ChargeTo(ctx context.Context) {
	b.client = ctx
	b.session.ChargeTo(ctx)
}

// Parent returns the first parent of the block.
func (b *Builder) Parent() branch.Block { return b.parent }

// Head returns the head of the branch, which is the parent unless the Spec names another one.
func (b *Builder) Head() objectstore.Hash { return b.head }

// Time returns the time of the block, in ms.
func (b *Builder) Time() int64 { return b.block.Time }

// Directory returns the directory block whose permissions hold in the block.
func (b *Builder) Directory() objectstore.Hash { return b.directory }

// Offer returns the price to which new transactions of the block agree.
func (b *Builder) Offer() uint64 { return b.offer }

// AlsoWrite adds a write to the batch that moves the head to the block.
func (b *Builder) AlsoWrite(write func(objectstore.Batch) error) { b.writes = append(b.writes, write) }

// Sealed returns the finished block. It is for the writes of AlsoWrite.
func (b *Builder) Sealed() branch.Block { return b.sealed }

// Cut makes the running transaction the last one of the block.
func (b *Builder) Cut() { b.cut = true }

// countStranger adds the time since began to that of the strangers' calls, and cuts the block when they have had their share.
func (b *Builder) countStranger(began time.Time) {
	if b.strangers += time.Since(began); b.strangers > maxStrangerTime {
		b.Cut()
	}
}

// Restart discards the executed transactions, and starts the same block again. In between it calls use, unless that is nil, with
// the idle working tree.
func (b *Builder) Restart(use func(*sqlcontract.Tree)) error {
	if err := b.session.Rollback(); err != nil {
		return err
	}
	if use != nil {
		use(b.tree)
	}
	return b.open(b.block.Time)
}

// RunAll calls run for the transactions from to n-1, until the block is full or cut. It returns the index of the first transaction
// that did not run. run returns sqlcontract.ErrFull if its transaction has to wait for the next block.
func (b *Builder) RunAll(from, n int, run func(i int) error) (to int, err error) {
	for to = from; to < n && err == nil && !b.cut; to++ {
		if err = run(to); err == nil {
			err = b.noteRuleChanges()
		}
	}
	if errors.Is(err, sqlcontract.ErrFull) && (to-1 > from || b.session.Len() > 0) { // otherwise it fits no block at all
		to, err = to-1, nil
	}
	return to, err
}

// Finish seals and stores the block, and unlocks the branch. record is set for a merge, whose source becomes the second parent,
// and for a cherry-pick.
func (b *Builder) Finish(record *branch.MergeRecord) (branch.Block, error) {
	defer b.Abort()
	g := b.newGroup()
	defer g.batch.Close()
	if err := b.seal(g, record); err != nil {
		return branch.Block{}, err
	}
	if err := b.store(g); err != nil {
		return branch.Block{}, err
	}
	b.end(b.session.Commit()) // The block is durable. An error means only that the working tree is behind.
	return g.last, nil
}

// Hold is Finish without moving the head, and without the writes of AlsoWrite. A later block, begun with Spec.Onto, moves the head.
func (b *Builder) Hold(record *branch.MergeRecord) (branch.Block, error) {
	b.keepHead = true
	return b.Finish(record)
}

// Continue stores the block without moving the head, and begins another one on top of it. The head moves once, when the last block
// is finished, and the writes of AlsoWrite wait until then. So an interrupted series of blocks changes nothing.
func (b *Builder) Continue(record *branch.MergeRecord) (*Builder, error) {
	block, err := b.Hold(record)
	if err != nil {
		return nil, err
	}
	spec := b.spec
	spec.Onto, spec.Time = block.ID, time.UnixMilli(block.Time)
	next, err := b.p.Begin(spec)
	if err != nil {
		return nil, err
	}
	if next.head != b.head {
		next.Abort()
		return nil, fault.New(fault.BranchChanged, "Run the command again.", "branch %s got another block meanwhile, so the block of this command was not stored", spec.Branch.Name)
	}
	next.writes = b.writes
	if b.client != nil {
		next.ChargeTo(b.client)
	}
	return next, nil
}

// Abort gives up the block, restores the working tree and unlocks the branch. After Finish it does nothing.
func (b *Builder) Abort() {
	if !b.ended {
		b.end(b.session.Rollback())
	}
}

// end unlocks the branch. After an error of the working tree, the next use rebuilds it.
func (b *Builder) end(treeErr error) {
	b.ended = true
	b.p.returnTree(b.lane, treeErr != nil)
	if treeErr != nil && b.spec.Preview {
		b.p.scratch.dropPreviewTree()
	}
	b.unlock()
}
