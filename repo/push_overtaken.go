package repo

import (
	"crypto"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Validators and relays cannot hold a branch for a push. There an edit may run after a write that its plan has not
// seen, and fail in a block, which uses up its salt. This file lets such an edit wait again.

// noteTried notes for some stored edits that their authors count on them, see request.Overtaken.
func (r *Repository) noteTried(heads map[objectstore.Hash]objectstore.Hash) error {
	if len(heads) == 0 {
		return nil
	}
	return r.pipeline.Update(func(b objectstore.Batch) error {
		for id, head := range heads {
			isStored, _, err := request.Has(r.ledger, id)
			if err != nil {
				return err
			}
			if !isStored {
				continue
			}
			if err := request.NoteTried(r.ledger, b, id, head); err != nil {
				return err
			}
		}
		return nil
	})
}

// isOvertaken is request.Overtaken for a request with its answer.
func isOvertaken(l *ledger.Ledger, q request.Request, a Answer) (bool, error) {
	if a.Block.IsZero() || a.Receipt.Status == sqlcontract.StatusOK {
		return false, nil
	}
	st, err := request.Look(l, q)
	if err != nil {
		return false, err
	}
	return request.Overtaken(l, st)
}

// renewOvertaken signs the key's overtaken edits among some stored requests with new salts, and makes the later edits need these instead. It
// replaces them in the store and in the list. The caller has the turn of the outbox.
func (r *Repository) renewOvertaken(key crypto.Signer, list []request.Status) error {
	account, err := r.ledger.AccountFor(key)
	if err != nil {
		return err
	}

	again := r.newSigningAgain(signer{})
	again.keepsNeeds = true
	replacements := map[int]request.Request{}
	for i, st := range list {
		overtaken, err := overtakenMembers(r.ledger, st)
		if err != nil {
			return err
		}
		again.overtaken = overtaken
		mayFollow := len(replacements) > 0 && st.Ready && st.Request.HasTransactions()
		if len(overtaken) == 0 && !mayFollow {
			continue
		}
		isOwn, err := r.ledger.SignsFor(account, st.Account)
		if err != nil {
			return err
		}
		if !isOwn {
			continue
		}

		if again.by, err = r.signer(key, st.Branch); err != nil {
			return err
		}
		q, isNew, err := again.request(st)
		if err != nil {
			return err
		}
		if isNew {
			replacements[i] = q
		}
	}
	return again.store(list, replacements)
}

// overtakenMembers returns the ids of the edits in a stored request whose salts a failure has used up. That is the edit's own failure, or that
// of its original, if a plan has replaced it while it was on its way. A returned contribution needs new salts too, because servers keep its rejection.
func overtakenMembers(l *ledger.Ledger, st request.Status) (ids []objectstore.Hash, err error) {
	isOvertaken, err := request.Overtaken(l, st)
	if err != nil {
		return nil, err
	}
	if isOvertaken {
		return []objectstore.Hash{st.ID}, nil
	}
	isReturned, err := request.Returned(l, st.ID)
	if err != nil {
		return nil, err
	}
	if isReturned && st.Ready {
		return slicesx.Map(st.Request.Transactions(), sqlcontract.Transaction.ID), nil
	}
	if !st.Ready || !waiting.IsEditRequest(st.Request) {
		return nil, nil
	}

	uses, err := waiting.SaltUses(l, st.Request)
	if err != nil {
		return nil, err
	}
	for _, use := range uses {
		if use.IsByOther && use.Status == sqlcontract.StatusFailed {
			ids = append(ids, use.Member)
		}
	}
	return ids, nil
}

// withNewSalt signs a transaction that has failed with another salt. That follows from the old one, so a restored copy of this replica
// makes the same, and the edit still runs only once.
func (s signingAgain) withNewSalt(t sqlcontract.VerifiedTransaction) (sqlcontract.VerifiedTransaction, error) {
	l, h := s.by.r.ledger, t.Header()
	reserved, err := h.Reservation()
	if err != nil {
		return t, err
	}
	by, err := s.by.identityFor(h.Account)
	if err != nil {
		return t, err
	}

	salt := objectstore.Sum(objectstore.KindSalt, h.Salt[:])
	copy(salt[:objectstore.HashSize/2], h.Salt[:]) // transactions of one millisecond run in the order of their salts
	renewed, err := l.Verifier().SignWithSalt(t, salt, reserved, by.keys, by.key)
	if err != nil {
		return t, err
	}
	s.newNeeds[h.Once()] = renewed.Header().Once()
	return renewed, nil
}
