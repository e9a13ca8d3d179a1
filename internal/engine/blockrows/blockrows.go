// Package blockrows finds the rows in which the states of two blocks differ, by reading the change lists of the blocks between them.
//
// Comparing two states reads every leaf of the Merkle map that has a changed row. If the changes are spread over a table, that is the whole
// table, once for each state. An old state may even have to be computed again. Change lists have only the changed rows, and are always
// stored. They lack the rows of aergo_seen.
//
// Where lists are not the better way, the functions say so, and the caller compares the states.
package blockrows

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const (
	// maxBlocks bounds the blocks that are read on the way to or from a common ancestor.
	maxBlocks = 100
	// maxBytes bounds the rows that are held in memory, see rowset.Change.Size. They fill about maxLeaves leaves.
	maxBytes  = 32 << 20
	maxLeaves = 512
	// largeLeaves is the number of full leaves, some thousand rows, from which the lists of two branches are faster than their states.
	largeLeaves = 4
)

// Between returns the net changes that lead from the state of one block to that of another, in key order. ok is false if the caller should
// compare the states. That is always so if a deploy lies between the blocks.
func Between(h *branch.History, from, to branch.Block) (rows []rowset.Change, ok bool, err error) {
	p, ok, err := pathBetween(h, from, to)
	if err != nil || !ok {
		return nil, false, err
	}
	if len(p.back) > 0 && p.fullLeaves < largeLeaves {
		return nil, false, nil
	}

	read, ok, err := p.read(h)
	if err != nil || !ok {
		return nil, false, err
	}
	if len(p.back) > 0 && read.hasErased { // a state may still have the value
		return nil, false, nil
	}
	return rowset.Net(read.rows), true, nil
}

// A path leads back from one block to an ancestor, and from there to another block. It follows first parents.
type path struct {
	back, forth []branch.Block // each with the newest block first, and without the ancestor
	fullLeaves  uint64         // at least so many leaves of their change lists are full
}

// pathBetween reads only headers. ok is false if the path is too long or too large, or the replica lacks one of its lists.
func pathBetween(h *branch.History, from, to branch.Block) (p path, ok bool, err error) {
	for from.ID != to.ID {
		newer, side := &to, &p.forth
		if from.Number > to.Number {
			newer, side = &from, &p.back
		}

		p.fullLeaves += newer.Changes.Count - min(newer.Changes.Count, newer.Transactions.Count)
		if len(newer.Parents) == 0 || len(*side) == maxBlocks || p.fullLeaves > maxLeaves {
			return p, false, nil
		}
		shallow, err := h.Shallow(newer.ID)
		if err != nil || shallow {
			return p, false, err
		}

		*side = append(*side, *newer)
		if *newer, err = h.Read(newer.Parents[0]); err != nil {
			return p, false, err
		}
	}
	return p, true, nil
}

// changes has the changes along a path, in the order of their time.
type changes struct {
	rows      []rowset.Change
	bytes     int
	hasErased bool
}

// read returns the changes along the path. ok is false if they are too large, or one of them is a deploy.
func (p path) read(h *branch.History) (all changes, ok bool, err error) {
	if ok, err := all.addBlocks(h, p.back); err != nil || !ok {
		return changes{}, false, err
	}
	slices.Reverse(all.rows)
	for i, c := range all.rows {
		all.rows[i].Old, all.rows[i].New = c.New, c.Old
	}

	ok, err = all.addBlocks(h, p.forth)
	return all, ok, err
}

// addBlocks adds the changes of blocks, of which the last is the oldest.
func (all *changes) addBlocks(h *branch.History, blocks []branch.Block) (ok bool, err error) {
	for _, b := range slices.Backward(blocks) {
		list, err := h.List(b, objectstore.KindChangeList)
		if err != nil {
			return false, err
		}
		for leaf, err := range list.Leaves() {
			if err != nil {
				return false, err
			}
			if ok, err := all.addLeaf(leaf); err != nil || !ok {
				return false, err
			}
		}
	}
	return true, nil
}

func (all *changes) addLeaf(leaf objectstore.Leaf) (ok bool, err error) {
	group, err := sqlcontract.DecodeChanges(leaf)
	if err != nil {
		return false, err
	}
	_, deploys, err := sqlcontract.DeploymentIn(group.Rows)
	if err != nil || deploys {
		return false, err
	}

	for _, row := range group.Rows {
		c := rowset.Change(row)
		all.rows = append(all.rows, c)
		all.bytes += c.Size()
		all.hasErased = all.hasErased || isErased(c.Old) || isErased(c.New)
	}
	return all.bytes <= maxBytes, nil
}

func isErased(value []byte) bool {
	_, erased := wire.ErasedHash(value)
	return erased
}
