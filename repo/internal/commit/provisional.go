package commit

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
)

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

// NewNodes returns the nodes that the block of FinishProvisional has added to the state.
func (b *Builder) NewNodes() []objectstore.Loaded { return b.nodes }
