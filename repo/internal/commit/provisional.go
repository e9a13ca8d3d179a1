package commit

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
)

// borrowTree takes the working tree of the block's lane. It notes if that will hold a provisional state.
func (b *Builder) borrowTree() (err error) {
	head := b.head
	if b.spec.Provisional != nil {
		if head, err = branch.Head(b.p.ledger.Store(), b.spec.Branch.ID); err != nil {
			return err
		}
		b.p.provisionalOn.Store(&b.spec.Branch.ID)
	}
	b.tree, err = b.p.borrowTree(b.lane, head, b.spec.Slow)
	return err
}

// FinishProvisional seals the block of a preview, and adds it to Spec.Provisional without moving the head. Its state stays in memory until
// unpin is called.
func (b *Builder) FinishProvisional() (_ branch.Block, unpin func(), err error) {
	defer b.Abort()
	b.keepHead, b.unpin = true, func() {}
	g := b.newGroup()
	defer g.batch.Close()

	err = b.seal(g, nil)
	if err == nil {
		err = g.batch.Commit()
	}
	if err != nil {
		b.unpin()
		return branch.Block{}, nil, err
	}
	b.end(b.session.Commit())
	return g.last, b.unpin, nil
}

// leaveProvisionalStates moves the working trees to real states, if they may hold provisional ones. The next process could not compute
// those, and would have to build the trees anew. The caller holds mu.
func (p *Pipeline) leaveProvisionalStates() {
	previewed := p.provisionalOn.Load()
	if previewed == nil {
		return
	}
	for _, l := range p.trees {
		var state objectstore.Hash
		var err error
		if l.id == previewLane {
			state, err = p.ledger.HeadState(*previewed)
		} else {
			state, err = p.ledger.HeadState(l.id)
		}
		if l.tree != nil && err == nil { // a tree is only a cache
			l.tree.Refresh(state)
		}
	}
}
