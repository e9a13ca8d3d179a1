package ledger

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/fault"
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

// Since gives the newest block on the line of a block of which only the header is here. ok is false if there is
// none: then the whole line is here.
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

// known wraps a question about the past of a transaction or block for a merge. What has no place here may have one
// in a block of which only the header is here.
func (r *Ledger) known(ask func(id objectstore.Hash) ([]objectstore.Hash, error)) func(id objectstore.Hash) ([]objectstore.Hash, error) {
	return func(id objectstore.Hash) ([]objectstore.Hash, error) {
		list, err := ask(id)
		if err != nil || len(list) > 0 {
			return list, err
		}
		if some, err := r.Partial(); err != nil || !some {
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
		return nil, fault.New(branch.ShallowCode, "To get the older blocks, too: aergo fetch --unshallow", "this copy cannot tell what became of %s, because it has only the headers of older blocks", id.Short())
	}
}
