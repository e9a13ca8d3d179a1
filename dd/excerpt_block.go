package dd

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// BlockExcerpt begins an excerpt for a verifier that already trusts the id of a block. It has that block in place of the genesis and
// the signatures, so it does not depend on the directory's producers. The block must have an index, as those of engine 2 do.
func (d *Directory) BlockExcerpt(block object.Hash) (*Excerpt, error) {
	data, err := readObject(d.store, block, object.KindDirectoryBlock)
	if err != nil {
		return nil, err
	}
	x := &Excerpt{file: excerptFile{Version: 1, Steps: []step{{Block: data}}}, from: d, paths: prolly.Record(d.cache)}
	return x, x.beginAt(block)
}

// OpenBlockExcerpt verifies the foreign bytes of a [Directory.BlockExcerpt] against the trusted id of its block. It has no Genesis.
func OpenBlockExcerpt(data []byte, block object.Hash) (*Excerpt, error) {
	x := &Excerpt{}
	if err := wire.UnmarshalVersion1(data, &x.file, MaxExcerpt); err != nil {
		return nil, fmt.Errorf("excerpt of the directory: %w", err)
	}
	f := x.file
	hasOnlyBlock := len(f.Genesis)+len(f.Seal) == 0 && len(f.Steps) == 1 && f.Steps[0].isOnlyBlock()
	if f.Version != 1 || !hasOnlyBlock || !slices.IsSortedFunc(f.Earlier, earlierBlock.compare) {
		return nil, errors.New("the excerpt of the directory has a wrong form")
	}
	var err error
	if x.paths, err = prolly.Replay(f.Nodes); err != nil {
		return nil, fmt.Errorf("excerpt of the directory: %w", err)
	}
	return x, x.beginAt(block)
}

func (st step) isOnlyBlock() bool {
	return st.Checkpoint == checkpoint{} && len(st.Seal) == 0 && st.Takeover == nil
}

// beginAt makes the excerpt's only step its state.
func (x *Excerpt) beginAt(block object.Hash) error {
	b, err := DecodeBlock(x.file.Steps[0].Block)
	if err != nil {
		return err
	}
	if b.ID != block || b.index().IsZero() {
		return fmt.Errorf("the excerpt does not begin with directory block %s, or that block has no index", block.Short())
	}
	if x.from != nil {
		x.from.old.ask(b)
	}
	s, err := State{block: b, excerpt: x}.withLedger()
	x.states, x.read = []State{s}, map[object.Hash]earlierBlock{}
	return err
}
