package repo

import (
	"context"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A restored server may give the key of a lost row to another one. Waiting work that refers to the lost row would then succeed, and
// attach its own rows to that other one.

// retakenKeys returns those of the lost inserts under whose state keys a head has other rows than the dropped head.
func (r *Repository) retakenKeys(isLost map[string]bool, dropped, head objectstore.Hash) (map[string]bool, error) {
	earlier, err := r.ledger.History().Read(dropped)
	if err != nil {
		return nil, err
	}
	present, err := r.ledger.History().Read(head)
	if err != nil {
		return nil, err
	}
	then, now := prolly.Load(r.ledger.Nodes(), earlier.State), prolly.Load(r.ledger.Nodes(), present.State)

	retaken := map[string]bool{}
	for key, isInserted := range isLost {
		if !isInserted {
			continue
		}
		was, existed, err := then.Hash([]byte(key))
		if err != nil {
			return nil, err
		}
		is, exists, err := now.Hash([]byte(key))
		if err != nil {
			return nil, err
		}
		if existed && exists && was != is {
			retaken[key] = true
		}
	}
	return retaken, nil
}

// checkRefersToNone runs steps on a dropped head, and fails if one of them refers to a row with a retaken key.
func (r *Repository) checkRefersToNone(
	ctx context.Context, rec branch.Record, dropped objectstore.Hash, steps []request.Step, retaken map[string]bool,
) error {
	if len(retaken) == 0 {
		return nil
	}
	blocks := r.newProvisionalBlocks()
	defer blocks.release()

	var references sqlcontract.References
	return blocks.eachStep(ctx, rec, dropped, steps, func(step request.Step, last branch.Block, changes []sqlcontract.RowChange) error {
		isChecked := map[string]bool{} // by contract
		for _, t := range step.Transactions {
			h, args, err := t.Read()
			if err != nil {
				return err
			}
			if h.Kind != sqlcontract.KindCall || len(changes) == 0 || isChecked[h.Contract] {
				continue
			}
			isChecked[h.Contract] = true
			versions, err := blocks.r.ledger.Engine().VersionsAt(last.State, h.Contract, nil)
			if err != nil {
				return err
			}
			rows, err := references.Of(versions, h, args, changes)
			if err != nil {
				return err
			}
			for key, isReferred := range rows {
				if isReferred && retaken[key] {
					return lostChangeError(rec.Name, step.ID)
				}
			}
		}
		return nil
	})
}
