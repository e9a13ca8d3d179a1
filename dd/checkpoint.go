package dd

import (
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// indexExtension is the key of the index's root in Header.Extensions.
const indexExtension = 2

// index returns the root of the block's index (index.go), or zero if it has none.
func (h Header) index() (root object.Hash) {
	if data := h.Extensions[indexExtension]; data == nil || wire.Unmarshal(data, &root) != nil {
		return object.Hash{}
	}
	return root
}

func (h *Header) setIndex(root object.Hash) (err error) {
	h.Extensions, err = wire.Extensions(h.Extensions).With(indexExtension, root)
	return err
}

// roots returns the roots of the block's maps.
func (h Header) roots() []object.Hash {
	if index := h.index(); !index.IsZero() {
		return []object.Hash{h.State, index}
	}
	return []object.Hash{h.State}
}

// checkpoint describes a block without its operations. For a block without an index, it has only the id and the number.
type checkpoint struct {
	Block  object.Hash `cbor:"1,keyasint"`
	Number uint64      `cbor:"2,keyasint"`
	Parent object.Hash `cbor:"3,keyasint,omitzero"`
	Time   int64       `cbor:"4,keyasint,omitempty"`
	Index  object.Hash `cbor:"5,keyasint,omitzero"`
}

func (b Block) checkpoint() checkpoint {
	c := checkpoint{Block: b.ID, Number: b.Number, Index: b.index()}
	if !c.Index.IsZero() {
		c.Parent, c.Time = b.Parent, b.Time
	}
	return c
}

// signed returns the hash that the block's producer signs: that of the checkpoint or, without an index, the block's id.
func (b Block) signed() (object.Hash, error) {
	c := b.checkpoint()
	if c.Index.IsZero() {
		return b.ID, nil
	}
	data, err := wire.Marshal(c)
	return object.Sum(object.KindCheckpoint, data), err
}

// checkpointAt returns the checkpoint of the state's own block or an earlier one. The state must have an index.
func (s State) checkpointAt(number uint64) (checkpoint, error) {
	if number == s.block.Number {
		return s.block.checkpoint(), nil
	}
	c, _, err := fromIndex[checkpoint](s, checkpointKey(number))
	return c, err
}

// confirms reports whether a block is the state's own or an earlier one. Unlike Includes it compares the whole checkpoint,
// because a former producer can sign a false checkpoint with a true id.
func (s State) confirms(b Block) (bool, error) {
	if s.block.index().IsZero() {
		ok, err := s.Includes(b.ID)
		return ok && b.index().IsZero(), err
	}
	c, err := s.checkpointAt(b.Number)
	return c == b.checkpoint(), err
}

// EarlierAnchoring returns the next block to visit in a search, back from the state's own block to the block end, for those
// that have anchored or protected a branch. It returns end or zero if there are no more. With an index, it skips the blocks
// in between.
func (s State) EarlierAnchoring(branch, end object.Hash) (object.Hash, error) {
	if s.block.index().IsZero() || s.block.Parent == end {
		return s.block.Parent, nil
	}
	b, registered, err := s.Branch(branch)
	if err != nil {
		return end, err
	}
	if !registered {
		if _, deleted, err := s.Deleted(branch); err != nil || deleted {
			return s.block.Parent, err
		}
	}
	if b.Anchor == nil {
		return end, nil
	}
	if b.Anchor.Since >= s.block.Number {
		return s.block.Parent, nil
	}
	if number, ok, err := s.numberOf(end); err != nil || ok && number >= b.Anchor.Since {
		return end, err
	}
	c, err := s.checkpointAt(b.Anchor.Since)
	return c.Block, err
}
