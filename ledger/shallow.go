package ledger

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

var errFound = errors.New("found")

// Partial reports whether this copy has only the headers of some blocks.
func (r *Ledger) Partial() (bool, error) {
	err := branch.ShallowBlocks(r.db.ScanIndex, func(objectstore.Hash) error { return errFound })
	if errors.Is(err, errFound) {
		return true, nil
	}
	return false, err
}

// Unindexed reports whether the index lacks the transactions and changed rows of some blocks. That is so in a shallow clone, but not
// in a replica that has archived its blocks.
func (r *Ledger) Unindexed() (bool, error) {
	if some, err := r.Partial(); err != nil || !some {
		return false, err
	}
	indexed, err := r.history.OnlyArchived()
	return !indexed, err
}

// Since returns the newest shallow block on the line of b. ok is false if the line has no shallow block.
func (r *Ledger) Since(b branch.Block) (newest branch.Block, ok bool, err error) {
	if some, err := r.Partial(); err != nil || !some {
		return newest, false, err
	}
	for {
		if shallow, err := r.history.Shallow(b.ID); err != nil || shallow {
			return b, err == nil, err
		}
		if len(b.Parents) == 0 {
			return newest, false, nil
		}
		if b, err = r.history.Read(b.Parents[0]); err != nil {
			return newest, false, err
		}
	}
}

// known wraps a merge's lookup in the history of a transaction or block. In a shallow copy, an empty result may be wrong if the
// id is unknown here, because a shallow block may contain it. Then the wrapped lookup fails.
func (r *Ledger) known(ask func(id objectstore.Hash) ([]objectstore.Hash, error)) func(id objectstore.Hash) ([]objectstore.Hash, error) {
	return func(id objectstore.Hash) ([]objectstore.Hash, error) {
		list, err := ask(id)
		if err != nil || len(list) > 0 {
			return list, err
		}
		if some, err := r.Unindexed(); err != nil || !some {
			return nil, err
		}
		if places, err := r.BlocksOf(id); err != nil || len(places) > 0 {
			return nil, err
		}
		if whole, err := r.history.Whole(id); err != nil {
			return nil, err
		} else if shallow, err := r.history.Shallow(id); err != nil || whole && !shallow {
			return nil, err
		}
		return nil, fault.New(branch.ShallowCode, "To get the older blocks, too: aergo fetch --unshallow", "this replica cannot tell the outcome of %s, because it has only the headers of older blocks", id.Short())
	}
}

// Shallow describes the parts of the current branch that a shallow copy lacks.
type Shallow struct {
	Newest   uint64 // number of the newest block of which only the header is here
	Contract string // only the rows of this contract are here; empty: all rows, or none
	NoState  bool   // no rows are here
}

// Shallow returns the parts of the current branch that this copy lacks, or nil if the copy is complete.
func (l *Ledger) Shallow() (*Shallow, error) {
	head, err := l.blockOf("")
	if err != nil {
		return nil, err
	}
	b, some, err := l.Since(head)
	if err != nil || !some {
		return nil, err
	}
	s := &Shallow{Newest: uint64(b.Number)}
	if b.ID == head.ID {
		var received bool
		s.Contract, received, err = l.States().HasReceived(head.ID)
		s.NoState = !received
	}
	return s, err
}
