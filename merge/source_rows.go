package merge

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const (
	// keptBlocks is the number of decoded blocks in a cache, because the candidates of a merge come from few blocks.
	keptBlocks = 8
	// keptBytes limits the size of the cached change lists, except for the last two: a step is often compared with another block.
	keptBytes = 16 << 20
)

// sourceRows reads the change lists of the source's blocks, with a cache for the last ones.
type sourceRows struct {
	*Past
	schemas bool         // a comparison matches columns by their storage names
	own     own          // cells with the target's own value, after the last comparison
	blocks  *changeLists // nil until it is needed
}

// of gives the rows that the transaction at a position of a block changed.
func (s *sourceRows) of(block objectstore.Hash, position int) ([]sqlcontract.RowChange, error) {
	if s.blocks == nil {
		s.blocks = &changeLists{}
	}
	if list, ok := s.blocks.find(block); ok {
		return list.rows[uint64(position)], nil
	}

	s.blocks.makeRoom()
	list, err := readChangeList(s.History, block)
	if err != nil {
		return nil, err
	}
	s.blocks.recent = append(s.blocks.recent, list)
	return list.rows[uint64(position)], nil
}

// A changeList has the rows that a block has changed.
type changeList struct {
	block objectstore.Hash
	rows  map[uint64][]sqlcontract.RowChange // by position
	bytes int                                // of the leaves, which the rows keep in memory
}

func readChangeList(history *branch.History, block objectstore.Hash) (changeList, error) {
	b, err := history.Read(block)
	if err != nil {
		return changeList{}, err
	}
	leaves, err := history.Leaves(b, objectstore.KindChangeList)
	if err != nil {
		return changeList{}, err
	}

	list := changeList{block: block, rows: map[uint64][]sqlcontract.RowChange{}}
	for _, leaf := range leaves {
		group, err := sqlcontract.DecodeChanges(leaf)
		if err != nil {
			return changeList{}, fmt.Errorf("block %s: %w", block.Short(), err)
		}
		list.rows[group.Transaction] = append(list.rows[group.Transaction], group.Rows...)
		list.bytes += len(leaf.Data) + len(leaf.Beside)
	}
	return list, nil
}

// changeLists is a cache of change lists. The zero value is empty.
type changeLists struct {
	recent []changeList // the one that was used last is at the end
}

// find returns the list of a block, and notes its use.
func (c *changeLists) find(block objectstore.Hash) (changeList, bool) {
	i := slices.IndexFunc(c.recent, func(list changeList) bool { return list.block == block })
	if i < 0 {
		return changeList{}, false
	}
	list := c.recent[i]
	c.recent = append(slices.Delete(c.recent, i, i+1), list)
	return list, true
}

// makeRoom drops the lists that were used longest ago, before another one is read.
func (c *changeLists) makeRoom() {
	for len(c.recent) >= keptBlocks || len(c.recent) > 1 && c.bytes() > keptBytes {
		c.recent = slices.Delete(c.recent, 0, 1)
	}
}

func (c *changeLists) bytes() int {
	var sum int
	for _, list := range c.recent {
		sum += list.bytes
	}
	return sum
}
