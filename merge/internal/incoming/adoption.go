package incoming

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file tells which transactions a merge must adopt, that is, sign again with the merging account. The simple case is a signer whom the
// target does not admit. The other case follows from it. Ann deploys a new contract on a branch, and Bob calls it. If Carol's merge adopts
// Ann's deploy, Carol owns the contract on the target. Bob's signed header still names Ann as the owner, so that call would be excluded
// unless it is adopted too.

// OrphanOf returns the signer of a transaction if the terms ask to adopt it, or nil. The patch of a merge and a transaction that is bound
// to a scratch branch are never adopted.
func OrphanOf(t model.Terms, tx sqlcontract.VerifiedTransaction) (*model.Orphan, error) {
	if t.Orphan == nil || tx.Header().OfMerge() || tx.Header().Stays {
		return nil, nil
	}
	return t.Orphan(tx)
}

// An ownedContract names a contract as a transaction does.
type ownedContract struct {
	name  string
	owner objectstore.Account
}

func ownedContractOf(h sqlcontract.Header) ownedContract { return ownedContract{h.Contract, h.Owner()} }

// AdoptedContracts tells which contracts have another owner on the target because they were adopted.
type AdoptedContracts struct {
	Sides
	isAdopted map[ownedContract]bool
}

// NewAdoptedContracts returns the adopted contracts of a merge. It reads the target when it is asked.
func NewAdoptedContracts(s Sides) *AdoptedContracts {
	return &AdoptedContracts{Sides: s, isAdopted: map[ownedContract]bool{}}
}

// NoteAdopted notes that this merge adopts the deploy with a header.
func (a *AdoptedContracts) NoteAdopted(h sqlcontract.Header) { a.isAdopted[ownedContractOf(h)] = true }

// FollowsAdoptedContract tells whether a transaction is for a contract that has another owner in s only because it was adopted. It is
// false if the target does not admit the signer, because Terms.Orphan decides about such transactions.
func (a *AdoptedContracts) FollowsAdoptedContract(s *sqlcontract.Session, t sqlcontract.VerifiedTransaction) (bool, error) {
	h := t.Header()
	meant := ownedContractOf(h)
	if meant.owner == "" || h.OfMerge() || h.Stays || !s.MergesSchemas() || a.Terms.Admits == nil {
		return false, nil
	}
	_, owner, _, err := s.Contract(meant.name)
	if fault.Is(err, fault.NotDeployed) {
		return false, nil
	}
	if err != nil || owner == meant.owner {
		return false, err
	}
	rights, err := s.Rights(meant.name, h.Account)
	if err != nil || rights.IsTeams { // its name alone identifies it
		return false, err
	}

	if _, isKnown := a.isAdopted[meant]; !isKnown {
		if a.isAdopted[meant], err = a.Source.hasAdoptedDeploy(meant); err != nil {
			return false, err
		}
	}
	if !a.isAdopted[meant] {
		return false, nil
	}
	return a.Terms.Admits(t)
}

// hasAdoptedDeploy tells whether a block of the target has adopted a deploy of a contract.
func (w *Work) hasAdoptedDeploy(contract ownedContract) (found bool, err error) {
	err = w.past.EachMerge(w.past.Target, objectstore.Hash{}, func(b branch.Block, record branch.MergeRecord) error {
		adoptions := history.AdoptionsOf(record)
		for position, v := range record.Verdicts {
			text := adoptions[v.Transaction]
			hasArrived := text == verdict.RestatedText || text == verdict.NeedlessText
			if found || !hasArrived {
				continue
			}
			entry, err := w.entryAt(b, position)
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
