package keepers

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file says which files a replica has, and which of them can be spread.

func isComplete(r *repo.Repository, name objectstore.Hash) (bool, error) {
	missing, err := r.Files().Lacks(name)
	return len(missing) == 0, err
}

// mainHistory finds the files of main's history. Only these are spread: another branch may be deleted on a keeper, or never reach it.
type mainHistory struct {
	ledger *ledger.Ledger
	head   objectstore.Hash // zero if the replica lacks main
	blocks map[objectstore.Hash]bool
}

func readMain(l *ledger.Ledger) (*mainHistory, error) {
	head, err := l.Resolve(string(branch.Main))
	if err != nil && !fault.Is(err, fault.NoSuchBranch) {
		return nil, err
	}
	return &mainHistory{ledger: l, head: head, blocks: map[objectstore.Hash]bool{}}, nil
}

// names reports whether a block of main's history names a file, and whether any other block does.
func (m *mainHistory) names(file objectstore.Hash) (inMain, outside bool, err error) {
	blocks, err := m.ledger.FileBlocks(file)
	if err != nil {
		return false, false, err
	}
	for _, id := range blocks {
		isAncestor, isKnown := m.blocks[id]
		if !isKnown && !m.head.IsZero() {
			if isAncestor, err = ledger.Before(m.ledger.History(), id, m.head); err != nil {
				return false, false, err
			}
			m.blocks[id] = isAncestor
		}
		inMain, outside = inMain || isAncestor, outside || !isAncestor
	}
	return inMain, outside, nil
}

// inventory divides the files of a replica.
type inventory struct {
	own     []objectstore.Hash // it must keep them
	foreign []objectstore.Hash // it may leave them to their keepers
	waiting []objectstore.Hash // requests name them; they are never foreign
}

func takeInventory(n *Network, self objectstore.Account) (inv inventory, err error) {
	l := n.repo.Ledger()
	isWaiting := map[objectstore.Hash]bool{}
	err = request.Each(l, func(_ objectstore.Hash, data []byte) error {
		for _, name := range sqlcontract.NamesIn(data) {
			isWaiting[name], inv.waiting = true, append(inv.waiting, name)
		}
		return nil
	})
	if err != nil {
		return inv, err
	}
	names, err := ledger.LiveFiles(l)
	if err != nil {
		return inv, err
	}

	// A shallow replica does not know all blocks that name a file, and other machines share a bucket.
	isShallow, err := l.Partial()
	if err != nil {
		return inv, err
	}
	if isShallow || l.Store().Bucket() != nil || !slices.Contains(n.Peers, self) {
		inv.own = names
		return inv, nil
	}

	main, err := readMain(l)
	if err != nil {
		return inv, err
	}
	for _, name := range names {
		_, isOutside, err := main.names(name)
		if err != nil {
			return inv, err
		}
		if !isOutside && !isWaiting[name] && n.IsSpare(self, name) {
			inv.foreign = append(inv.foreign, name)
		} else {
			inv.own = append(inv.own, name)
		}
	}
	return inv, nil
}
