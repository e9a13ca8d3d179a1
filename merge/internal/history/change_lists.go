package history

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The change list of a block has the old and new values of all rows that its transactions have changed. A merge asks for one transaction at
// a time, so this file caches the decoded lists. The list of a large import takes much memory, so the cache has a second, lower limit for
// large ones.

const (
	// keptBlocks is the number of decoded blocks in a cache, because the candidates of a merge come from few blocks.
	keptBlocks = 8
	// keptLarge is the number of large change lists among them. It is not one, because a step may be compared with another block.
	keptLarge = 2
	// largeLeaves is the number of full leaves from which a change list is large: some 10,000 small rows.
	largeLeaves = 20
)

// ChangeLists reads the change lists of blocks, with a cache for the last ones.
type ChangeLists struct {
	history *branch.History
	recent  []changeList // the one that was used last is at the end
}

// NewChangeLists returns a reader with an empty cache.
func NewChangeLists(history *branch.History) *ChangeLists { return &ChangeLists{history: history} }

// Of gives the rows that the transaction at a position of a block changed.
func (c *ChangeLists) Of(block objectstore.Hash, position int) ([]sqlcontract.RowChange, error) {
	if list, ok := c.find(block); ok {
		return list.rows[uint64(position)], nil
	}
	b, err := c.history.Read(block)
	if err != nil {
		return nil, err
	}

	c.makeRoom(hasLargeChanges(b))
	list, err := readChangeList(c.history, b)
	if err != nil {
		return nil, err
	}
	c.recent = append(c.recent, list)
	return list.rows[uint64(position)], nil
}

// find returns the list of a block, and notes its use.
func (c *ChangeLists) find(block objectstore.Hash) (changeList, bool) {
	i := slices.IndexFunc(c.recent, func(list changeList) bool { return list.block == block })
	if i < 0 {
		return changeList{}, false
	}
	list := c.recent[i]
	c.recent = append(slices.Delete(c.recent, i, i+1), list)
	return list, true
}

// makeRoom drops the lists that were used longest ago, before another one is read. A small list never takes the place of a large one
// while there is room for both.
func (c *ChangeLists) makeRoom(isLarge bool) {
	var large []objectstore.Hash
	for _, list := range c.recent {
		if list.isLarge {
			large = append(large, list.block)
		}
	}
	if isLarge && len(large) >= keptLarge {
		c.DropIfLarge(large[0])
	}
	if len(c.recent) >= keptBlocks {
		c.recent = slices.Delete(c.recent, 0, 1)
	}
}

// DropIfLarge frees the memory of a block's list.
func (c *ChangeLists) DropIfLarge(block objectstore.Hash) {
	c.recent = slices.DeleteFunc(c.recent, func(list changeList) bool { return list.isLarge && list.block == block })
}

// A changeList has the rows that a block has changed.
type changeList struct {
	block   objectstore.Hash
	rows    map[uint64][]sqlcontract.RowChange // by position
	isLarge bool
}

func hasLargeChanges(b branch.Block) bool { return b.Changes.Count >= b.Transactions.Count+largeLeaves }

func readChangeList(history *branch.History, b branch.Block) (changeList, error) {
	leaves, err := history.Leaves(b, objectstore.KindChangeList)
	if err != nil {
		return changeList{}, err
	}

	list := changeList{block: b.ID, rows: map[uint64][]sqlcontract.RowChange{}, isLarge: hasLargeChanges(b)}
	for _, leaf := range leaves {
		group, err := sqlcontract.DecodeChanges(leaf)
		if err != nil {
			return changeList{}, fmt.Errorf("block %s: %w", b.ID.Short(), err)
		}
		list.rows[group.Transaction] = append(list.rows[group.Transaction], group.Rows...)
	}
	return list, nil
}
