package branch

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"math/bits"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// ancestorsKey is the extension of a header that has its [Ancestors]. It is even, so version 1 refuses a block of engine 2 as newer.
const ancestorsKey = 4

// peaksEvery is the distance between two headers that list their peaks.
const peaksEvery = 32

// Ancestors commits a header of engine 2 or later to its first-parent history, so that a path of a few hashes proves any block of
// it. The leaves of the tree (RFC 6962) are the ids of the ancestors, the oldest first. They begin with the last block of engine 1,
// if there is one. docs/formats/block.md describes the bytes.
type Ancestors struct {
	_    struct{} `cbor:",toarray"`
	Size uint64   // number of leaves
	Root objectstore.Hash
	// Peaks has the roots of the largest perfect subtrees from left to right, if Size is a multiple of peaksEvery. So a few headers
	// are enough to extend the tree.
	Peaks []objectstore.Hash
}

// HasAncestors tells whether the header commits to its history.
func (h Header) HasAncestors() bool { return h.Extensions[ancestorsKey] != nil }

// Ancestors returns the commitment of the header to its history. It is zero if the header has none.
func (h Header) Ancestors() (a Ancestors, err error) {
	data, ok := h.Extensions[ancestorsKey]
	if !ok {
		return a, nil
	}
	if err := wire.Unmarshal(data, &a); err != nil {
		return a, fmt.Errorf("the root of its ancestors: %w", err)
	}
	want := 0
	if a.Size%peaksEvery == 0 {
		want = bits.OnesCount64(a.Size)
	}
	if a.Size > uint64(h.Number) || len(a.Peaks) != want {
		return a, fmt.Errorf("block %d cannot have a tree of %d ancestors with %d peaks", h.Number, a.Size, len(a.Peaks))
	}
	return a, nil
}

// A Lineage computes the Ancestors of headers. It remembers the last tree, so it reads no headers while each block is the child of
// the one before. The zero value is ready. It is not safe for concurrent use.
type Lineage struct {
	size    uint64
	peaks   []objectstore.Hash
	root    objectstore.Hash
	encoded string // the Ancestors of this tree, or ""
}

// Commit adds the Ancestors to a header that needs them. parent is its first parent, and zero for a genesis.
func (l *Lineage) Commit(h *Header, history *History, parent Header) error {
	if h.Engine < 2 {
		return nil
	}
	data, err := l.extension(*h, history, parent)
	if err != nil {
		return err
	}
	all := map[uint64]cbor.RawMessage{}
	maps.Copy(all, h.Extensions)
	all[ancestorsKey], h.Extensions = data, all
	return nil
}

// Check verifies the Ancestors of a header whose first parent was verified.
func (l *Lineage) Check(h Header, history *History, parent Header) error {
	if h.Engine < 2 {
		return nil // Header.Check refuses the extension
	}
	want, err := l.extension(h, history, parent)
	if err == nil && !bytes.Equal(h.Extensions[ancestorsKey], want) {
		err = errors.New("its root of ancestors is missing, or is not that of its first-parent history")
	}
	return err
}

// extension returns the encoded Ancestors that a header must have.
func (l *Lineage) extension(h Header, history *History, parent Header) ([]byte, error) {
	if err := l.load(history, parent); err != nil {
		*l = Lineage{}
		return nil, err
	}
	if len(h.Parents) > 0 {
		l.add(h.Parents[0])
	}
	l.root = sha256.Sum256(nil)
	for i, peak := range slices.Backward(l.peaks) {
		if i == len(l.peaks)-1 {
			l.root = peak
		} else {
			l.root = treeHash(1, peak[:], l.root[:])
		}
	}
	a := Ancestors{Size: l.size, Root: l.root}
	if l.size%peaksEvery == 0 {
		a.Peaks = l.peaks
	}
	data, err := wire.Marshal(a)
	l.encoded = string(data)
	return data, err
}

// load makes the tree that of a header's ancestors.
func (l *Lineage) load(history *History, h Header) error {
	if l.encoded != "" && l.encoded == string(h.Extensions[ancestorsKey]) && l.size <= uint64(h.Number) {
		return nil
	}
	var later []objectstore.Hash
	for {
		a, err := h.Ancestors()
		if err != nil {
			return err
		}
		if a.Size == l.size && a.Root == l.root {
			break
		}
		if a.Size%peaksEvery == 0 {
			l.size, l.peaks = a.Size, a.Peaks
			break
		}
		if len(later) == peaksEvery {
			return errors.New("the roots of ancestors in its history do not continue each other")
		}
		parent, err := history.Read(h.Parents[0]) // Size is positive, and so is Number
		if err != nil {
			return err
		}
		h, later = parent.Header, append(later, parent.ID)
	}
	for _, id := range slices.Backward(later) {
		l.add(id)
	}
	return nil
}

// add appends a leaf. It does not update root.
func (l *Lineage) add(id objectstore.Hash) {
	peak := treeHash(0, id[:])
	for n := l.size; n%2 == 1; n /= 2 {
		last := len(l.peaks) - 1
		peak, l.peaks = treeHash(1, l.peaks[last][:], peak[:]), l.peaks[:last]
	}
	l.size, l.peaks = l.size+1, append(l.peaks, peak)
}

// treeHash is the hash of a leaf (prefix 0) or of a node (prefix 1) of RFC 6962.
func treeHash(prefix byte, parts ...[]byte) objectstore.Hash {
	return objectstore.Sum(objectstore.Kind(prefix), parts...)
}
