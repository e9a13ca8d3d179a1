package gc

import (
	"cmp"
	"context"
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A Cut divides the history into the blocks to archive and those that stay.
//
// Invariant: Blocks has the proper ancestors of one block, the edge, except shallow ones and the empty first one. The edge is in the
// first-parent history of each of headNeeds. Merge bases would not be enough: to see whether a row has different keys on two branches, a merge
// reads their first-parent histories back to where these part.
type Cut struct {
	Blocks       []objectstore.Hash
	Transactions int
	First, Last  uint64   // the lowest and the highest generation in Blocks
	HeldBy       []string // what needs blocks that were asked for
}

// A need is a block whose first-parent history must have the edge.
type need struct {
	block objectstore.Hash
	by    string
}

// CutBefore returns the ancestors of a block that can be archived.
func CutBefore(ctx context.Context, l *ledger.Ledger, before objectstore.Hash) (cut Cut, err error) {
	history := l.History()
	heads, err := headNeeds(l)
	if err != nil {
		return cut, err
	}
	edge, err := cut.lower(history, before, heads)
	if err != nil {
		return cut, err
	}
	merges, err := mergeNeeds(history, edge, heads)
	if err == nil {
		edge, err = cut.lower(history, edge, merges)
	}
	if err != nil {
		return cut, err
	}
	for b, err := range history.Walk(false, edge) {
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return cut, err
		}
		if shallow, err := history.Shallow(b.ID); err != nil {
			return cut, err
		} else if !shallow && len(b.Parents) > 0 && b.ID != edge {
			cut.Blocks = append(cut.Blocks, b.ID)
			cut.Transactions += int(b.Transactions.Count)
			cut.First, cut.Last = b.Generation, max(cut.Last, b.Generation)
		}
	}
	return cut, nil
}

// headNeeds returns the heads of the branches that can be merged, and the sources of their open merges.
func headNeeds(l *ledger.Ledger) (list []need, err error) {
	records, err := branch.Branches(l.Store())
	if err != nil {
		return nil, err
	}
	for _, rec := range records {
		if _, registered, err := l.DD().Branch(rec.ID); err != nil {
			return nil, err
		} else if registered && rec.Name == branch.MergeRequests {
			continue
		}
		head, err1 := branch.Head(l.Store(), rec.ID)
		open, _, merging, err2 := l.Opened(rec.ID)
		if err := errors.Join(err1, err2); err != nil {
			return nil, err
		}
		if list = append(list, need{head, "branch " + string(rec.Name)}); merging {
			list = append(list, need{open.Source, "the open merge into " + string(rec.Name)})
		}
	}
	return list, nil
}

// mergeNeeds returns the sources of the merges after the edge, so that these can still be verified. The same is not done for the older
// merges that stay as a result: where branches overlap in time, that would reach back to the first block.
func mergeNeeds(history *branch.History, edge objectstore.Hash, heads []need) (list []need, err error) {
	known := set{edge: true}
	for _, head := range heads {
		later, err := history.Offer(head.block, known)
		if err != nil {
			return nil, err
		}
		for _, id := range later {
			if b, err := history.Read(id); err != nil {
				return nil, err
			} else if len(b.Parents) > 1 {
				list = append(list, need{b.Parents[1], "merge " + id.Short()})
			}
		}
	}
	return list, nil
}

// lower returns the newest block in the first-parent histories of a block and of all needs. It adds those that are in the way to HeldBy.
func (c *Cut) lower(history *branch.History, asked objectstore.Hash, needs []need) (edge objectstore.Hash, err error) {
	edge = asked
	for _, n := range needs {
		if on, err := history.OnLine(asked, n.block); err != nil {
			return edge, err
		} else if on {
			continue
		}
		c.HeldBy = append(c.HeldBy, n.by)
		if edge, err = history.Fork(edge, n.block); err != nil {
			return edge, err
		}
	}
	return edge, nil
}
