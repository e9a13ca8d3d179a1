package validatorset

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// FinalAnywhere reports whether a block is final on any branch.
func FinalAnywhere(l *ledger.Ledger, block objectstore.Hash) (bool, error) {
	list, err := l.Branches()
	for _, b := range list {
		if final, err := IsFinal(l, b.ID, block); err != nil || final {
			return final, err
		}
	}
	return false, err
}

// CheckCanFinalize returns an error if no block of a branch (empty: the current one) will ever be final.
func CheckCanFinalize(l *ledger.Ledger, name string) error {
	rec, err := l.Record(name)
	if err != nil {
		return err
	}
	if active, err := Active(l, rec.ID); err != nil || active {
		return err
	}
	return fault.New(fault.UnknownFlag, "Call without waiting for a final block: the response then comes when the producer has stored the block. To make blocks final, give the branch a BFT validator set: aergo branch protect "+string(rec.Name)+" --producers A,B,C,D",
		"no block of %s is ever final, because its single producer could replace the blocks", rec.Name)
}

// Active tells whether a validator set, and not a single producer, makes the next block of a branch.
func Active(l *ledger.Ledger, id branch.ID) (bool, error) {
	b, err := l.History().ReadHead(l.Store(), id)
	if err != nil {
		return false, err
	}
	_, ok, err := Next(l, id, b)
	return ok, err
}

// IsFinal reports whether a quorum has signed a block of a branch, or a later one in its first-parent history. Then nothing replaces it.
func IsFinal(l *ledger.Ledger, id branch.ID, block objectstore.Hash) (bool, error) {
	data, err := Certificate(l, id)
	if err != nil || data == nil {
		return false, err
	}
	x, err := quorum.DecodeCertificate(data)
	if err != nil {
		return false, err
	}
	return ledger.OnLine(l.History(), block, objectstore.Hash(x.Block))
}

// Certified is IsFinal for a ledger that nobody has verified: it checks the certificate, too. Any error means no.
func Certified(l *ledger.Ledger, id branch.ID, block objectstore.Hash) bool {
	data, _ := Certificate(l, id)
	x, err := quorum.DecodeCertificate(data)
	if err != nil {
		return false
	}
	b, err := l.History().Read(objectstore.Hash(x.Block))
	if err != nil || !b.Together(id) {
		return false
	}
	if _, err := HeadSigners(l, b); err != nil {
		return false
	}
	final, err := IsFinal(l, id, block)
	return final && err == nil
}

// CheckFinal returns AG0736 if a validator set has made a block, and it can still be replaced.
func CheckFinal(l *ledger.Ledger, b branch.Block) error {
	if b.Round == 0 || b.Ledger != l.ID() {
		return nil
	}
	if final, err := IsFinal(l, b.Branch, b.ID); err != nil || final {
		return err
	}
	return fault.New(fault.NotFinal, "Name a block that is final. The head of a branch always is.", "block %s is not final: no quorum of its validators has signed it", b.ID.Short())
}

// CheckMerge calls CheckFinal for each block that a merge of source into target would bring.
func CheckMerge(l *ledger.Ledger, source, target objectstore.Hash) error {
	blocks, err := l.History().Only(source, target)
	for _, id := range blocks {
		b, err := l.History().Read(id)
		if err == nil {
			err = CheckFinal(l, b)
		}
		if err != nil {
			return err
		}
	}
	return err
}
