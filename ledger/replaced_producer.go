package ledger

import (
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/objectstore"
)

// ExportReplacement returns the file of ExportDirectory up to the last block that has replaced an account as a producer. It returns nil if no
// block after known has done that.
//
// The account needs no right, because a replaced server has often lost all of them, and must still learn that it may make no more blocks. It
// gets no block that was made after its replacement.
func (r *Ledger) ExportReplacement(account objectstore.Account, known objectstore.Hash) ([]byte, error) {
	head, err := r.directory.Head()
	if err != nil {
		return nil, err
	}
	later, err := producedBy(head, account)
	if err != nil {
		return nil, err
	}

	for b := head.Block(); b.ID != known && !b.Parent.IsZero(); {
		before, err := r.directory.At(b.Parent)
		if err != nil {
			return nil, err
		}
		earlier, err := producedBy(before, account)
		if err != nil {
			return nil, err
		}
		isLost := func(id objectstore.Hash) bool { return !slices.Contains(later, id) }
		if slices.ContainsFunc(earlier, isLost) {
			return r.exportChain(b.ID, nil)
		}
		b, later = before.Block(), earlier
	}
	return nil, nil
}

// IsSoleProducer reports whether an account makes the blocks of the directory, or of a registered branch, without validators.
func (r *Ledger) IsSoleProducer(account objectstore.Account) (bool, error) {
	head, err := r.directory.Head()
	if err != nil {
		return false, err
	}
	produced, err := producedBy(head, account)
	return len(produced) > 0, err
}

// producedBy returns the ids of the registered branches that an account produces alone. The ledger's id stands for the directory.
func producedBy(state dd.State, account objectstore.Account) (ids []objectstore.Hash, err error) {
	if state.Producer() == account {
		ids = append(ids, state.Ledger())
	}
	branches, err := state.Branches()
	if err != nil {
		return nil, err
	}
	for _, b := range branches {
		hasValidators := b.Protection != nil && len(b.Protection.Council) > 0
		if b.Producer == account && !hasValidators {
			ids = append(ids, b.ID)
		}
	}
	return ids, nil
}
