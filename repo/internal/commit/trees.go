package commit

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The number of working trees is small, however many branches there are. A branch without a tree takes over the tree of another
// branch if few rows differ, so the first call on a new branch copies nothing. Otherwise it gets a new tree, whose files begin as
// copies. A borrowed tree stays with its branch, so branches that are written concurrently have separate trees. Only writing gives a
// branch other than the current one a tree; until then, its queries read forks (see origins.go).
//
// Methods that may open a tree take a function slow, which may be nil. They call it with the reason if all trees must be rebuilt.

// Head returns the head of a branch for queries, and the branch's working tree. The tree may have another state, so the caller
// passes the head's state to the tree's methods. If all trees are in use, the error is sqlcontract.ErrBusy.
func (p *Pipeline) Head(id branch.ID, slow func(why string)) (*sqlcontract.Tree, branch.Block, error) {
	l := p.lane(id)
	donor := p.findDonor(l, slow)
	p.mu.Lock()
	head := l.visibleHead
	t, err := p.treeLocked(l, donor)
	p.mu.Unlock()
	if err == nil && head.IsZero() {
		head, err = branch.Head(p.ledger.Store(), id)
	}
	if err != nil {
		return nil, branch.Block{}, err
	}
	at, err := p.ledger.History().Read(head)
	return t, at, err
}

// WithTree locks the branch on and calls fn with its working tree. Meanwhile queries read the head of the branch of, which differs
// from on only if that is SourceLane.
func (p *Pipeline) WithTree(on, of branch.ID, slow func(why string), fn func(*sqlcontract.Tree) error) error {
	l := p.lane(on)
	defer p.lock(l)()
	head, err := branch.Head(p.ledger.Store(), of)
	if err != nil {
		return err
	}
	tree, err := p.borrowTree(l, head, slow)
	if err == nil {
		err = fn(tree)
	}
	p.returnTree(l, err != nil)
	return err
}

// borrowTree returns the working tree of a lane for a new block on head. Until returnTree, the tree stays open and queries read
// the state of that head.
func (p *Pipeline) borrowTree(l *lane, head objectstore.Hash, slow func(why string)) (*sqlcontract.Tree, error) {
	donor := p.findDonor(l, slow)
	p.mu.Lock()
	defer p.mu.Unlock()
	l.visibleHead = head
	return p.treeLocked(l, donor)
}

// showHead makes queries read the new head of a branch. They read the state map or a fork while the working tree has another state.
func (p *Pipeline) showHead(l *lane, head objectstore.Hash) {
	p.mu.Lock()
	defer p.mu.Unlock()
	l.visibleHead = head
}

// returnTree ends borrowTree. It closes a broken tree, which the next use rebuilds.
func (p *Pipeline) returnTree(l *lane, broken bool) {
	p.mu.Lock()
	l.visibleHead = objectstore.Hash{}
	if broken {
		_ = l.closeTree() // only a cache
	}
	awaitsRelease := l.awaitsRelease
	l.awaitsRelease = false
	p.mu.Unlock()

	if awaitsRelease {
		p.releaseTrees()
	}
}

// findDonor returns a lane whose working tree l can take over because few rows differ, or nil if there is none or l has a tree. It
// may have to compute states, so the caller must not hold mu, which would block other branches.
func (p *Pipeline) findDonor(l *lane, slow func(why string)) *lane {
	p.mu.Lock()
	err := p.prepareTreeDir(slow) // treeLocked returns the error
	hasTree := slices.Contains(p.trees, l)
	var idle []*lane
	if !hasTree {
		idle = slices.DeleteFunc(slices.Clone(p.trees), (*lane).borrowed)
	}
	p.mu.Unlock()
	if err != nil {
		return nil
	}
	at, err := p.ledger.History().ReadHead(p.ledger.Store(), l.id)
	if err == nil {
		err = p.readyHead(l, at) // otherwise the state would be computed while the tree is locked
	}
	if err != nil || hasTree {
		return nil
	}
	for _, other := range idle {
		state, err := p.ledger.HeadState(other.id)
		if err != nil || p.ledger.States().Making(state) {
			continue // the branch was deleted, or its state is not ready
		}
		if similar, err := p.ledger.Engine().Near(state, at.State); similar && err == nil {
			return other
		}
	}
	return nil
}

// readyHead computes the state of a lane's head if it is missing. It asks the store once for each head, because a head keeps its state.
func (p *Pipeline) readyHead(l *lane, head branch.Block) error {
	if ready := opaque.Load(&l.readyHead); ready != nil && *ready == head.ID {
		return nil
	}
	if err := p.ledger.States().Ready(head); err != nil {
		return err
	}
	id := head.ID
	opaque.Store(&l.readyHead, &id)
	return nil
}

// treeLocked returns the working tree of a lane, and opens it first if necessary. donor is the result of findDonor.
func (p *Pipeline) treeLocked(l, donor *lane) (*sqlcontract.Tree, error) {
	if l.tree != nil && p.trees[0] == l {
		return l.tree, nil
	}
	if err := p.prepareTreeDir(nil); err != nil {
		return nil, err
	}
	var template *sqlcontract.Tree
	hadDir := l.treeDir != ""
	if i := slices.Index(p.trees, l); i >= 0 {
		p.trees = slices.Delete(p.trees, i, i+1)
	} else if i := p.evictable(donor); i >= 0 {
		other := p.trees[i]
		l.tree, l.treeDir, other.tree, other.treeDir = other.tree, other.treeDir, nil, ""
		p.trees = slices.Delete(p.trees, i, i+1)
	} else if len(p.trees) >= maxTrees && !l.borrowed() {
		return nil, sqlcontract.ErrBusy // the query reads the state map instead
	} else if p.treeDir != "" {
		if len(p.trees) > 0 {
			template, _ = p.openTree(p.trees[0], nil) // without it, the files are built from the state
		}
		var err error
		if l.treeDir, err = p.newTreeDir(); err != nil {
			return nil, err
		}
	}
	p.trees = slices.Insert(p.trees, 0, l)
	if !hadDir {
		if err := l.nameTreeDir(); err != nil {
			return nil, err
		}
	}
	return p.openTree(l, template)
}

// openTree opens the working tree in a lane's folder, unless it is open.
func (p *Pipeline) openTree(l *lane, template *sqlcontract.Tree) (_ *sqlcontract.Tree, err error) {
	if l.tree == nil {
		l.tree, err = sqlcontract.OpenTree(sqlcontract.Options{
			Engine: p.ledger.Engine(), Ledger: p.ledger.ID(), Owner: p.ledger.Owner(), Dir: l.treeDir, From: template})
	}
	return l.tree, err
}

// evictable returns the index in p.trees of the working tree that another lane takes over, or -1. This is the donor's tree, or the
// least recently used one if no more trees may be opened.
func (p *Pipeline) evictable(donor *lane) int {
	last := -1
	for i, other := range p.trees {
		if other.borrowed() {
			continue
		}
		if last = i; other == donor {
			return i
		}
	}
	if len(p.trees) < maxTrees {
		return -1
	}
	return last
}

// borrowed reports whether a block is being built in the lane's tree. The caller holds Pipeline.mu.
func (l *lane) borrowed() bool { return !l.visibleHead.IsZero() }

// closeTree closes the working tree. The caller holds Pipeline.mu.
func (l *lane) closeTree() error {
	if l.tree == nil {
		return nil
	}
	err := l.tree.Close()
	l.tree = nil
	return err
}
