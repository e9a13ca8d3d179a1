package repo

import (
	"bytes"
	"crypto"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A transaction names the keys of its account, and those of the team change with each admin who comes or goes. That is no reason to refuse the
// waiting migration of another admin, together with all edits that need it.

// renewTeamSignatures signs with the team's present keys what the key has signed for the team with earlier ones. The later requests follow
// the new ids. The caller has the turn of the outbox.
func (r *Repository) renewTeamSignatures(key crypto.Signer) (hasRenewed bool, err error) {
	if key == nil {
		return false, nil
	}
	account, err := r.ledger.AccountFor(key)
	if err != nil {
		return false, err
	}
	directory, err := r.ledger.DD().Head()
	if err != nil {
		return false, err
	}
	held, err := directory.HeldBy(account)
	if err != nil || len(held) == 0 {
		return false, err
	}
	kept, err := request.Kept(r.ledger)
	if err != nil {
		return false, err
	}

	again := r.newSigningAgain(signer{})
	again.keepsNeeds = true
	replacements := map[int]request.Request{}
	for i, st := range kept {
		if again.rekeyed, err = rekeyedMembers(st, key); err != nil {
			return false, err
		}
		isOwn, err := r.ledger.SignsFor(account, st.Account)
		if err != nil {
			return false, err
		}
		mayFollow := len(replacements) > 0 && st.Ready && st.Request.HasTransactions()
		if !isOwn || len(again.rekeyed) == 0 && !mayFollow {
			continue
		}

		if again.by, err = r.signer(key, st.Branch); err != nil {
			return false, err
		}
		q, isNew, err := again.request(st)
		if err != nil {
			return false, err
		}
		if isNew {
			replacements[i] = q
		}
	}
	return len(replacements) > 0, again.store(kept, replacements)
}

// rekeyedMembers returns the transactions that a key has signed for the team, if their request cannot run because of a change of keys. What
// another key has signed stays as it is, because that key may be the one that has left.
func rekeyedMembers(st request.Status, key crypto.Signer) (ids []objectstore.Hash, err error) {
	if !fault.Is(st.Problem, fault.KeyRotated) || !st.Request.HasTransactions() || st.Request.Refused != nil {
		return nil, nil
	}
	own, err := sign.KeyOf(key)
	if err != nil {
		return nil, err
	}

	members := st.Request.Members()
	if st.Request.Kind == request.Transaction {
		members = append(members, st.Transaction())
	}
	for _, t := range members {
		if signer, isForTeam := sign.SoleSigner(t.Seal); isForTeam && bytes.Equal(signer, own) {
			ids = append(ids, t.ID())
		}
	}
	return ids, nil
}

// withPresentKeys signs one of the rekeyedMembers again.
func (s signingAgain) withPresentKeys(t sqlcontract.Transaction) (sqlcontract.Transaction, error) {
	h, err := sqlcontract.DecodeHeader(t.Data)
	if err != nil {
		return t, err
	}
	by, err := s.by.identityFor(h.Account)
	if err != nil {
		return t, err
	}
	return s.by.r.ledger.Verifier().SignWithKeys(t, by.keys, by.key)
}
