package validatorset

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// FinalAnywhere reports whether a block is final on any branch.
func FinalAnywhere(l *ledger.Ledger, block objectstore.Hash) (bool, error) {
	list, err := l.Branches()
	for _, b := range list {
		if final, err := Final(l, b.ID, block); err != nil || final {
			return final, err
		}
	}
	return false, err
}

// Finalizes returns an error if no block of a branch (empty: the current one) will ever be final.
func Finalizes(l *ledger.Ledger, name string) error {
	rec, err := l.Record(name)
	if err != nil {
		return err
	}
	if together, err := Shared(l, rec.ID); err != nil || together {
		return err
	}
	return fault.New(fault.UnknownFlag, "Call without waiting for a final block: the answer then comes when the producer has stored the block. To make blocks final, let several producers agree: aergo branch protect "+string(rec.Name)+" --producers A,B,C,D",
		"no block of %s is ever final, because its single producer could replace the blocks", rec.Name)
}

// Shared tells whether several producers make the next block of a branch.
func Shared(l *ledger.Ledger, id branch.ID) (bool, error) {
	b, err := l.History().ReadHead(l.Store(), id)
	if err != nil {
		return false, err
	}
	_, ok, err := Next(l, id, b)
	return ok, err
}
