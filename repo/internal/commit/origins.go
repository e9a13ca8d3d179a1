package commit

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Open transactions, previews and the queries of other states run on forks of a working tree, their origin. A missing origin is no error:
// without one, they build their own files or read the state map.

// Origin returns the working tree of a branch, for forks near its head, or nil.
func (p *Pipeline) Origin(id branch.ID, slow func(why string)) *sqlcontract.Tree {
	if tree := p.borrowedTree(id); tree != nil {
		return tree
	}
	tree, head, err := p.Head(id, slow)
	if err != nil {
		return nil
	}
	_ = tree.MoveTo(head.State) // if a block is being made, the tree is at its parent
	return tree
}

// borrowedTree returns the working tree of a branch while blocks are built in it, and otherwise nil. It does not wait for their commits.
func (p *Pipeline) borrowedTree(id branch.ID) *sqlcontract.Tree {
	p.mu.Lock()
	defer p.mu.Unlock()
	if l := p.laneLocked(id); l.borrowed() {
		return l.tree
	}
	return nil
}

// NearestOrigin is Origin, but takes the tree of the most recently used branch if this one has none. It computes no state.
func (p *Pipeline) NearestOrigin(id branch.ID, slow func(why string)) *sqlcontract.Tree {
	for _, l := range p.lanesWithTrees(id, slow) {
		head, err := p.ledger.History().ReadHead(p.ledger.Store(), l.id)
		if err != nil {
			continue // the branch has been deleted
		}

		tree, isBorrowed := p.treeOf(l)
		if tree == nil {
			continue
		}
		if !isBorrowed {
			_ = tree.MoveTo(head.State) // as in Origin
		}
		return tree
	}
	return p.Origin(id, slow)
}

// treeOf opens the working tree that a lane has, or returns nil.
func (p *Pipeline) treeOf(l *lane) (tree *sqlcontract.Tree, isBorrowed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.Contains(p.trees, l) {
		return nil, false
	}
	tree, _ = p.openTree(l, nil)
	return tree, l.borrowed()
}

// HasTree reports whether a branch has a working tree of its own.
func (p *Pipeline) HasTree(id branch.ID, slow func(why string)) bool {
	lanes := p.lanesWithTrees(id, slow)
	return len(lanes) > 0 && lanes[0].id == id
}

// lanesWithTrees lists the lanes that have a working tree: first that of the preferred branch, and then the most recently used.
func (p *Pipeline) lanesWithTrees(preferred branch.ID, slow func(why string)) []*lane {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.prepareTreeDir(slow); err != nil {
		return nil // Head returns the error
	}

	lanes := slices.Clone(p.trees)
	if i := slices.IndexFunc(lanes, func(l *lane) bool { return l.id == preferred }); i > 0 {
		lanes[0], lanes[i] = lanes[i], lanes[0]
	}
	return lanes
}

// borrowTree takes the tree for the block: that of its branch, or for a preview a fork of that.
func (b *Builder) borrowTree() (err error) {
	if !b.spec.Preview || b.p.config.TreeDir == "" {
		b.tree, err = b.p.borrowTree(b.lane, b.head, b.spec.Slow)
		return err
	}

	origin := b.p.Origin(b.spec.Branch.ID, b.spec.Slow)
	if b.tree, err = b.p.scratch.previewTree(); err != nil {
		return err
	}
	return b.tree.ForkFrom(origin)
}
