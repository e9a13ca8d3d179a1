package repo

import (
	"bytes"
	"cmp"
	"context"
	"crypto"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// ownCall is a call that a Node has signed for a branch that it produces.
type ownCall struct {
	sqlcontract.VerifiedTransaction
	on branch.Record
}

// SignCall is Ask for a call that a server signs for its client. Pass the request to Accept of the returned node. If that node makes the
// block, it neither decodes the request nor verifies its signature.
func (s Node) SignCall(ctx context.Context, key crypto.Signer, c Call) (Node, request.Request, error) {
	if err := s.admit(ctx, &c.Branch); err != nil {
		return Node{}, request.Request{}, err
	}

	q := c.request()
	by, err := s.signer(key, c.Branch)
	if err != nil || c.IsGroup() || q.Kind != sqlcontract.KindCall || !s.runsAtOnce(by) {
		st, err := s.Ask(ctx, key, c, "")
		return s, st.Request, err
	}
	if q, err = by.completeAhead(ctx, q); err != nil {
		return s, request.Request{}, err
	}
	q.Basis = nil // only a call that waits needs one
	t, err := s.ledger.Verifier().Sign(q, key, s.random)
	if err == nil {
		err = c.announce(t.ID())
	}
	if err != nil {
		return s, request.Request{}, err
	}
	s.own = &ownCall{t, by.record}
	signed, err := request.OfCall(t)
	return s, signed, err
}

// runsAtOnce reports whether the node makes the blocks of the signer's branch alone, and the signer's key is enough to call there.
// It ignores errors, because Ask and Accept meet them again.
func (s Node) runsAtOnce(by signer) bool {
	if s.key == nil || s.includePending || !sign.IsSound(by.key) {
		return false
	}
	state, err1 := s.ledger.DD().Head()
	producer, err2 := s.signerOn(s.key, by.record)
	account, err3 := sign.ParseDescriptor(by.keys)
	return cmp.Or(err1, err2, err3) == nil && account.Threshold() == 1 &&
		s.ledger.MayProduce(state, producer.sealer.account, by.record) == nil &&
		dd.Decide(state, ledger.Question(dd.RightCall, by.account, by.record)) == nil && ledger.MaySign(state, by.account, by.keys) == nil
}

// batchOf is leadingTransactions, but knows the call of SignCall.
func (s Node) batchOf(list []request.Request) (batch, error) {
	if s.own != nil && bytes.Equal(s.own.Raw().Data, list[0].Data) {
		return batch{on: s.own.on, txs: []sqlcontract.Transaction{s.own.Raw()}, own: &s.own.VerifiedTransaction}, nil
	}
	txs, on, err := s.leadingTransactions(list)
	return batch{on: on, txs: txs}, err
}
