package repo

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// signingAgain signs waiting transactions again without their needs that are gone. They get new ids, so the later ones whose basis names them
// are signed again too. Each request keeps its kind.
type signingAgain struct {
	by     signer
	lookup *waiting.NeedLookup
	newIDs map[objectstore.Hash]objectstore.Hash

	overtaken  []objectstore.Hash                    // the members of the next request that get new salts
	newNeeds   map[sqlcontract.Once]sqlcontract.Once // for the transactions that have got new salts
	rekeyed    []objectstore.Hash                    // the members of the next request whose account has got other keys
	keepsNeeds bool                                  // also those that are gone, because no plan has judged that yet
}

func (r *Repository) newSigningAgain(by signer) signingAgain {
	return signingAgain{
		by: by, lookup: waiting.NewNeedLookup(r.ledger),
		newIDs: map[objectstore.Hash]objectstore.Hash{}, newNeeds: map[sqlcontract.Once]sqlcontract.Once{},
	}
}

// request returns the request that is to be sent for a stored one. isNew tells whether the two differ.
func (s signingAgain) request(st request.Status) (q request.Request, isNew bool, err error) {
	transactions := st.Request.Members()
	if st.Request.Kind == request.Transaction {
		transactions = []sqlcontract.Transaction{st.Transaction()}
	}
	originals := slicesx.Map(transactions, sqlcontract.Transaction.ID)
	for i, t := range transactions {
		if !slices.Contains(s.rekeyed, t.ID()) {
			continue
		}
		if transactions[i], err = s.withPresentKeys(t); err != nil {
			return q, false, err
		}
	}
	verified, err := verifyMembers(s.by.r.ledger, transactions)
	if err != nil {
		return q, false, err
	}

	for i, t := range verified {
		signed, err := s.transaction(t)
		if err != nil {
			return q, false, err
		}
		if slices.Contains(s.overtaken, t.ID()) {
			if signed, err = s.withNewSalt(signed); err != nil {
				return q, false, err
			}
		}
		if signed.ID() != originals[i] {
			transactions[i], s.newIDs[originals[i]], isNew = signed.Raw(), signed.ID(), true
		}
	}
	q, err = request.OfUnit(transactions)
	return q, isNew, err
}

// transaction returns the transaction that is to be sent for t, which may be t itself.
func (s signingAgain) transaction(t sqlcontract.VerifiedTransaction) (sqlcontract.VerifiedTransaction, error) {
	needs, err := t.Header().Needs()
	if err != nil {
		return t, err
	}
	var remaining []sqlcontract.Once
	for _, need := range needs {
		found, err := s.lookup.Find(waiting.BranchNeed{Branch: s.by.record.ID, Once: need})
		if err != nil {
			return t, err
		}
		if found.Fate != waiting.NeedGone || s.keepsNeeds {
			remaining = append(remaining, cmp.Or(s.newNeeds[need], need))
		}
	}

	basis, err := s.changedBasis(t)
	if err != nil || basis == nil && slices.Equal(remaining, needs) {
		return t, err
	}
	if s.by.preview {
		return t, s.by.lacksKeyError()
	}
	by, err := s.by.identityFor(t.Header().Account)
	if err != nil {
		return t, err
	}
	return s.by.r.ledger.Verifier().SignAgain(t, basis, remaining, by.keys, by.key)
}

// changedBasis returns the basis of a transaction with the new ids, or nil if it names no transaction that has one.
func (s signingAgain) changedBasis(t sqlcontract.VerifiedTransaction) (changed *sqlcontract.Basis, err error) {
	basis, _, err := t.Basis()
	if err != nil {
		return nil, err
	}
	for i, row := range basis.Rows {
		if id, isNew := s.newIDs[row.By]; isNew {
			basis.Rows[i].By, changed = id, &basis
		}
	}
	return changed, nil
}

// store replaces some of the requests of a push, which are given by their positions.
func (s signingAgain) store(ready []request.Status, replacements map[int]request.Request) error {
	if len(replacements) == 0 {
		return nil
	}
	r := s.by.r
	var old []objectstore.Hash
	var list []request.Request
	for i, q := range replacements {
		old, list = append(old, ready[i].ID), append(list, q)
	}
	err := r.pipeline.Update(func(b objectstore.Batch) error {
		for i, q := range replacements {
			if err := noteSuccessors(b, ready[i].Request.Transactions(), q.Transactions()); err != nil {
				return err
			}
		}
		return request.Replace(r.ledger, b, old, list)
	})
	if err != nil {
		return err
	}

	for i, q := range replacements {
		st, err := request.Look(r.ledger, q)
		if err != nil {
			return err
		}
		ready[i] = st
	}
	return nil
}
