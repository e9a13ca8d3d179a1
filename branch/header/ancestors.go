package header

import (
	"fmt"
	"math/bits"

	"github.com/transparency-dev/merkle/proof"
	"github.com/transparency-dev/merkle/rfc6962"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// AncestorsKey is the extension of a header that has its [Ancestors]. It is even, so version 1 refuses a block of engine 2 as newer.
const AncestorsKey = 4

// PeaksEvery is the distance between two trees whose peaks the headers list.
const PeaksEvery = 32

// Ancestors commits a header of engine 2 or later to its first-parent history, so that a path of a few hashes proves any block of
// it. The leaves of the tree (RFC 6962) are the ids of the ancestors, the oldest first. They begin with the last block of engine 1,
// if there is one. docs/formats/block.md describes the bytes.
type Ancestors struct {
	_    struct{} `cbor:",toarray"`
	Size uint64   // number of leaves
	Root object.Hash
	// Peaks has at most one peak, that is the root of a largest perfect subtree. From each multiple of PeaksEvery on, the headers list
	// the peaks of that tree from left to right. So a few headers are enough to extend the tree, and each fits into a QR code.
	Peaks []object.Hash
}

// PeakIndex returns the position of the peak that a header with this Size lists, if it lists one.
func (a Ancestors) PeakIndex() (i int, listed bool) {
	i = int(a.Size % PeaksEvery)
	return i, i < bits.OnesCount64(a.Size/PeaksEvery)
}

// HasAncestors tells whether the header commits to its history.
func (h Header) HasAncestors() bool { return h.Extensions[AncestorsKey] != nil }

// Ancestors returns the commitment of the header to its history. It is zero if the header has none.
func (h Header) Ancestors() (a Ancestors, err error) {
	data, ok := h.Extensions[AncestorsKey]
	if !ok {
		return a, nil
	}
	if err := wire.Unmarshal(data, &a); err != nil {
		return a, fmt.Errorf("the root of its ancestors: %w", err)
	}
	want := 0
	if _, listed := a.PeakIndex(); listed {
		want = 1
	}
	if a.Size > uint64(h.Number) || len(a.Peaks) != want {
		return a, fmt.Errorf("block %d cannot have a tree of %d ancestors with %d peaks", h.Number, a.Size, len(a.Peaks))
	}
	return a, nil
}

// OldestAncestor returns the number of the first block in the header's tree of ancestors: 0, or that of the last block of engine 1.
// Without ancestors, it is the header's own number.
func (h Header) OldestAncestor() (Number, error) {
	a, err := h.Ancestors()
	return h.Number - Number(a.Size), err
}

// VerifyAncestor checks that the block with this id and number is in the first-parent history of b. The path is the audit path
// of RFC 6962, from the leaf upwards. That of b itself is empty.
func (b Block) VerifyAncestor(id object.Hash, number Number, path []object.Hash) error {
	if id == b.ID && number == b.Number && len(path) == 0 {
		return nil
	}
	a, err := b.Ancestors()
	if err != nil {
		return err
	}
	oldest, hasher := b.Number-Number(a.Size), rfc6962.DefaultHasher
	hashes := slicesx.Map(path, func(h object.Hash) []byte { return h[:] })
	if number < oldest || proof.VerifyInclusion(hasher, uint64(number-oldest), a.Size, hasher.HashLeaf(id[:]), hashes, a.Root[:]) != nil {
		return fmt.Errorf("block #%d %s is not proven to be in the history of block #%d %s", number, id.Short(), b.Number, b.ID.Short())
	}
	return nil
}
