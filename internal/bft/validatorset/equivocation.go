package validatorset

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// refEvidence, with the id of a branch and an account, is a ref with the proof that the account has equivocated.
const refEvidence = "lie/"

// Equivocations returns the stored proofs against current and earlier validators of a branch.
func Equivocations(l *ledger.Ledger, id branch.ID) (list []quorum.Equivocation, err error) {
	err = l.Store().Refs(refEvidence+id.String()+"/", func(_ string, data []byte) error {
		evidence, err := quorum.DecodeEquivocation(data)
		list = append(list, evidence)
		return err
	})
	return list, err
}

// StoreEquivocation verifies evidence and stores it, once for each validator. It returns false if there was evidence
// already.
func StoreEquivocation(l *ledger.Ledger, c quorum.Set, evidence quorum.Equivocation) (bool, error) {
	if err := c.CheckEquivocation(evidence); err != nil {
		return false, err
	}
	data, err := evidence.Encode()
	if err != nil {
		return false, err
	}
	name := refEvidence + c.Branch().String() + "/" + string(evidence.By)
	was, err := l.Store().Ref(name)
	if err == nil {
		if old, err := quorum.DecodeEquivocation(was); err == nil && c.CheckEquivocation(old) == nil {
			return false, nil
		}
	} else if !errors.Is(err, objectstore.ErrNotFound) {
		return false, err
	}
	b := l.Store().NewBatch()
	defer b.Close()
	if err := b.SetRef(name, was, data); err != nil {
		return false, err
	}
	return true, b.Commit()
}
