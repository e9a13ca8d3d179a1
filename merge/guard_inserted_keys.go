package merge

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// For each row to which a call refers, the guard asks whether one of the branches has inserted it since they diverged. The index of the
// store answers that for one row, but a search costs more than the call. For many calls it is cheaper to read the blocks once. This file is
// that shortcut, and changes no result: false means that the search can be skipped, and true that it is needed.

// sourceMayHave reports whether the first-parent history of a source block may have inserted a row since it left the target's.
func (g *Guard) sourceMayHave(block objectstore.Hash, key string) (bool, error) {
	if g.last.IsZero() {
		return true, nil
	}
	if g.onSource == nil {
		g.onSource = &insertedKeys{next: g.last, keys: map[string]bool{},
			shared: func(b branch.Block) (bool, error) { return g.past.History.OnLine(b.ID, g.past.Target) }}
	}
	if may, err := g.mayHave(g.onSource, key); may || err != nil {
		return may, err
	}
	on, err := g.past.History.OnLine(block, g.last)
	return !on, err
}

// targetMayHave reports whether the target may have inserted a row in a block that the block of a replayed call does not include.
func (g *Guard) targetMayHave(block objectstore.Hash, key string) (bool, error) {
	if g.onTarget == nil {
		if g.blocks.Stored != nil {
			if err := g.blocks.Stored(); err != nil {
				return false, err
			}
		}
		g.first, g.onTarget = block, &insertedKeys{next: g.past.Target, keys: map[string]bool{},
			shared: func(b branch.Block) (bool, error) { return g.past.History.IsAncestor(b.ID, block) }}
	}
	if may, err := g.mayHave(g.onTarget, key); may || err != nil {
		return may, err
	}
	later, err := g.past.History.IsAncestor(g.first, block)
	return !later, err
}

// insertedKeys collects the numbered rows that the last blocks of a first-parent history have inserted. It reads the blocks newest
// first, and only as fast as it is asked. So a few calls do not pay for a long history.
type insertedKeys struct {
	next   objectstore.Hash                 // the block to read next; zero when all are read
	shared func(branch.Block) (bool, error) // tells whether a block is the first one not to read
	keys   map[string]bool
	credit int  // how many transactions may be read now; each question adds readsPerSearch
	price  int  // the cost of reading the block next, in transactions; 0 if it is not known yet
	failed bool // this replica lacks a block
}

// An index search costs about as much as reading readsPerSearch transactions, and a full leaf of changes as much as readsPerLeaf.
const (
	readsPerSearch = 16
	readsPerLeaf   = 500
)

// mayHave reports whether the blocks may have inserted a row. It returns true as long as it has not read all of them.
func (g *Guard) mayHave(in *insertedKeys, key string) (bool, error) {
	for in.credit += readsPerSearch; !in.next.IsZero() && !in.failed && in.credit >= in.price; {
		if err := g.readNext(in); fault.Is(err, branch.ShallowCode) {
			in.failed = true
		} else if err != nil {
			return false, err
		}
	}
	return !in.next.IsZero() || in.keys[key], nil
}

// readNext reads the next block if the credit is enough, and otherwise notes its price.
func (g *Guard) readNext(in *insertedKeys) error {
	b, err := g.past.History.Read(in.next)
	if err != nil {
		return err
	}
	if shared, err := in.shared(b); shared || len(b.Parents) == 0 || err != nil {
		if err == nil {
			in.next = objectstore.Hash{}
		}
		return err
	}
	if g.NoInserts[b.ID] {
		in.next, in.credit, in.price = b.Parents[0], in.credit-1, 0
		return nil
	}
	if in.price = readsPerSearch + int(b.Transactions.Count) + readsPerLeaf*max(int(b.Changes.Count)-int(b.Transactions.Count), 0); in.price > in.credit {
		return nil
	}
	o, err := g.blockInsertions(b.ID)
	if err != nil {
		return err
	}
	for key := range o.inserted {
		in.keys[key] = true
	}
	in.next, in.credit, in.price = b.Parents[0], in.credit-in.price, 0
	return nil
}
