package merge

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A contract that an adopted deploy creates belongs to the account that has adopted it. But a transaction signs the owner of its contract, so
// the work of colleagues on that contract no longer fits it. A merge adopts their work too.

// An ownedContract names a contract as a transaction does.
type ownedContract struct {
	name  string
	owner objectstore.Account
}

func ownedContractOf(h sqlcontract.Header) ownedContract { return ownedContract{h.Contract, h.Owner()} }

// followsAdoptedContract tells whether a transaction is for a contract that has another owner in s only because it was adopted. The
// target must admit its signer, because Terms.Orphan decides about all others.
func (j *judge) followsAdoptedContract(s *sqlcontract.Session, t sqlcontract.VerifiedTransaction) (bool, error) {
	h := t.Header()
	meant := ownedContractOf(h)
	if meant.owner == "" || h.OfMerge() || h.Stays || !s.MergesSchemas() || j.terms.Admits == nil {
		return false, nil
	}
	_, owner, _, err := s.Contract(meant.name)
	if fault.Is(err, fault.NotDeployed) {
		return false, nil
	}
	if err != nil || owner == meant.owner {
		return false, err
	}

	if _, isKnown := j.adoptedContracts[meant]; !isKnown {
		if j.adoptedContracts[meant], err = j.hasAdoptedDeploy(meant); err != nil {
			return false, err
		}
	}
	if !j.adoptedContracts[meant] {
		return false, nil
	}
	return j.terms.Admits(t)
}

// hasAdoptedDeploy tells whether a block of the target has adopted a deploy of a contract.
func (j *judge) hasAdoptedDeploy(contract ownedContract) (found bool, err error) {
	err = j.eachMerge(j.Target, objectstore.Hash{}, func(b branch.Block, record branch.MergeRecord) error {
		adoptions := adoptionsOf(record)
		for position, v := range record.Verdicts {
			if found || adoptions[v.Transaction] != restatedText && adoptions[v.Transaction] != needlessText {
				continue
			}
			entry, err := j.entryAt(b, position)
			if err != nil {
				return err
			}
			h, err := sqlcontract.DecodeHeader(entry.Transaction.Data)
			if err != nil {
				return err
			}
			found = h.Kind == sqlcontract.KindDeploy && ownedContractOf(h) == contract
		}
		return nil
	})
	if errors.Is(err, objectstore.ErrNotFound) { // the older blocks are archived, or were never cloned
		return found, nil
	}
	return found, err
}

// findAdoptedContract returns a finding if a replay has excluded a transaction for which followsAdoptedContract holds. Otherwise it returns nil.
func (p *Planner) findAdoptedContract(s *sqlcontract.Session, outcomes []Outcome) (*Finding, error) {
	for _, o := range outcomes {
		if o.Receipt.Code != fault.ContractOwnerChanged {
			continue
		}
		follows, err := p.judge.followsAdoptedContract(s, o.Transaction)
		if err != nil {
			return nil, err
		}
		if follows {
			cause := o.Transaction.Header().Contract + " has a new owner on " + p.terms.Target
			return &Finding{Kind: Orphaned, Text: "transactions must be signed again, because " + cause}, nil
		}
	}
	return nil, nil
}
