package merge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Two sides can revert the same transaction by different reverts, and a merge must not undo it twice. So each revert names the transactions
// that it reverts. This file computes that list. The list is in the revert itself, because a node may lack the block for which
// the revert was made.

// TakesBack gives the list that a revert names. position -1 stands for a revert of the whole block: the block id, then,
// ascending, the transactions that the block brought to its first-parent line and did not exclude. For the patch of a merge the
// list is the patch and all transactions that the merge brought, and the block of that patch has the same list, because
// reverting either has the same effect. For any other transaction the list is just the transaction.
func TakesBack(graph *branch.History, b branch.Block, position int) ([]objectstore.Hash, error) {
	entries, err := history.ReadBlock(graph, b)
	if err != nil {
		return nil, err
	}
	if last := len(entries) - 1; position < 0 && last >= 0 && entries[last].OfMerge && entries[last].OK() {
		position = last
	}
	named := b.ID
	if position >= 0 {
		named = entries[position].Transaction.ID()
		if !entries[position].OfMerge {
			return []objectstore.Hash{named}, nil
		}
	}
	return takenBackSince(graph, b.ID, b.Parents[0], named)
}

// TakesBackRange is TakesBack for all blocks after since, up to and including last.
func TakesBackRange(graph *branch.History, since, last objectstore.Hash) ([]objectstore.Hash, error) {
	return takenBackSince(graph, last, since, last)
}

// takenBackSince returns named and then, ascending, the other transactions that are in effect at last and came after since.
func takenBackSince(graph *branch.History, last, since, named objectstore.Hash) ([]objectstore.Hash, error) {
	blocks, err := history.ReadLine(graph, last, since)
	if err != nil {
		return nil, err
	}
	list, err := history.Candidates(graph, blocks)
	if err != nil {
		return nil, err
	}
	var brought []objectstore.Hash
	for _, c := range list {
		if id := c.Transaction.ID(); id != named {
			brought = append(brought, id)
		}
	}
	slices.SortFunc(brought, func(a, b objectstore.Hash) int { return bytes.Compare(a[:], b[:]) })
	return append([]objectstore.Hash{named}, slices.Compact(brought)...), nil
}
