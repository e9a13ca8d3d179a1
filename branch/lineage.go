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

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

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
	all[header.AncestorsKey], h.Extensions = data, all
	return nil
}

// Check verifies the Ancestors of a header whose first parent was verified.
func (l *Lineage) Check(h Header, history *History, parent Header) error {
	if h.Engine < 2 {
		return nil // Header.Check refuses the extension
	}
	want, err := l.extension(h, history, parent)
	if err == nil && !bytes.Equal(h.Extensions[header.AncestorsKey], want) {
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
	l.root = rootOf(l.peaks)
	a := Ancestors{Size: l.size, Root: l.root}
	if i, listed := a.PeakIndex(); listed {
		a.Peaks = l.peaks[i : i+1]
	}
	data, err := wire.Marshal(a)
	l.encoded = string(data)
	return data, err
}

// load makes the tree that of a header's ancestors.
func (l *Lineage) load(history *History, h Header) error {
	if l.encoded != "" && l.encoded == string(h.Extensions[header.AncestorsKey]) && l.size <= uint64(h.Number) {
		return nil
	}
	var later, peaks []objectstore.Hash
	for {
		a, err := h.Ancestors()
		if err != nil {
			return err
		}
		if a.Size == l.size && a.Root == l.root {
			break
		}
		if peaks = slices.Insert(peaks, 0, a.Peaks...); a.Size%header.PeaksEvery == 0 {
			if len(peaks) == bits.OnesCount64(a.Size) {
				l.size, l.peaks = a.Size, peaks
				break
			}
			peaks = nil // the others are in later headers
		}
		if len(later) == 2*header.PeaksEvery || len(h.Parents) == 0 {
			return errBrokenLineage
		}
		parent, err := history.Read(h.Parents[0])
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

// AncestorPath returns the path that Block.VerifyAncestor checks, for the block with a number from head.OldestAncestor to head's own.
// It reads at most 2*PeaksEvery headers for each hash, and nothing else of a block, so it also works in a shallow clone.
func (h *History) AncestorPath(head Block, number Number) (path []objectstore.Hash, err error) {
	oldest, err := head.OldestAncestor()
	if err != nil || number == head.Number {
		return nil, err
	}
	if number < oldest || number > head.Number {
		return nil, fmt.Errorf("block #%d is not in the tree of ancestors of block #%d %s", number, head.Number, head.ID.Short())
	}
	for from, to := oldest, head.Number; to-from > 1; {
		var sibling objectstore.Hash
		if middle := from + 1<<(bits.Len64(uint64(to-from-1))-1); number < middle {
			sibling, err = h.subtree(head.ID, middle, to)
			to = middle
		} else {
			sibling, err = h.subtree(head.ID, from, middle)
			from = middle
		}
		if err != nil {
			return nil, err
		}
		path = append(path, sibling)
	}
	slices.Reverse(path)
	return path, nil
}

// subtree returns the hash of the node over the blocks [from, to) in head's tree of ancestors. The last of these blocks knows the
// others as its own last peaks.
func (h *History) subtree(head objectstore.Hash, from, to Number) (node objectstore.Hash, err error) {
	id, err := h.AtNumber(head, to-1)
	if err != nil {
		return node, err
	}
	last, err := h.Read(id)
	if err != nil {
		return node, err
	}
	var l Lineage
	if err := l.load(h, last.Header); err != nil {
		return node, err
	}
	first := len(l.peaks) - bits.OnesCount64(uint64(to-1-from))
	if first < 0 {
		return node, errBrokenLineage
	}
	return rootOf(append(l.peaks[first:], treeHash(0, id[:]))), nil
}

var errBrokenLineage = errors.New("the roots of ancestors in its history do not continue each other")

// rootOf joins subtrees from right to left.
func rootOf(peaks []objectstore.Hash) objectstore.Hash {
	if len(peaks) == 0 {
		return sha256.Sum256(nil)
	}
	root := peaks[len(peaks)-1]
	for _, peak := range slices.Backward(peaks[:len(peaks)-1]) {
		root = treeHash(1, peak[:], root[:])
	}
	return root
}

// treeHash is the hash of a leaf (prefix 0) or of a node (prefix 1) of RFC 6962.
func treeHash(prefix byte, parts ...[]byte) objectstore.Hash {
	return objectstore.Sum(objectstore.Kind(prefix), parts...)
}
