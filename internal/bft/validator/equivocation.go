package validator

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
)

// reportEquivocation stores evidence of equivocation, and sends it to the others. This node's next block includes it.
func (n *node) reportEquivocation(set quorum.Set, evidence quorum.Equivocation) error {
	isNew, err := validatorset.StoreEquivocation(n.ledger, set, evidence)
	if err != nil {
		return fmt.Errorf("the proof that a validator has equivocated: %w", err)
	}
	if !isNew {
		return nil
	}
	n.log(fmt.Errorf("%s has equivocated: it has signed two conflicting ballots in round %d of epoch %d. It is removed from the validator set when the epoch ends", evidence.By, evidence.Ballots[0].Round, evidence.Ballots[0].Epoch))
	data, err := evidence.Encode()
	if err == nil {
		n.sendToSet(-1, envelope{Lie: data})
	}
	return err
}

// pendingEvidence returns evidence of equivocation for the next block, or nil.
func (n *node) pendingEvidence(next quorum.Set) []byte {
	list, err := validatorset.Equivocations(n.ledger, n.rec.ID)
	if err != nil {
		n.log(err)
	}
	for _, evidence := range list {
		if next.CheckEquivocation(evidence) == nil {
			data, err := evidence.Encode()
			if err != nil {
				n.log(err)
			}
			return data
		}
	}
	return nil
}
