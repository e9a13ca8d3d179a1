package repo

import (
	"context"
	"crypto"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// SignedCall is a call that a server has signed for its client. [Node.SignFor] makes it, and [Node.CallFor] runs it.
type SignedCall struct {
	request request.Request
	own     *batch // nil unless the node that has signed the call also makes its block
}

// Request returns the call in the form in which it is sent to another producer.
func (c SignedCall) Request() request.Request { return c.request }

// CallOptions say how [Node.CallFor] answers.
type CallOptions struct {
	// Brief allows to leave out Answer.Changes, Answer.Call and all of Answer.Summary but the id. That saves decoding the rows.
	Brief bool
	// NoQueue refuses a call for another producer (AG0809) instead of storing it. A validator still accepts the calls for its own branch.
	NoQueue bool
}

// SignFor signs a call with the key of a server's client. It neither runs nor stores the call.
func (s Node) SignFor(ctx context.Context, key crypto.Signer, c Call) (SignedCall, error) {
	if err := s.admit(ctx, &c.Branch); err != nil {
		return SignedCall{}, err
	}

	by, direct := s.directSigner(key, c)
	if !direct && c.isFirstTry {
		return SignedCall{}, notCommitted(errNoGate)
	}
	if !direct {
		st, err := s.Ask(ctx, key, c, "")
		return SignedCall{request: st.Request}, err
	}

	p, err := by.prepareRequest(ctx, c.request(), c.commitOf)
	if err != nil {
		return SignedCall{}, err
	}
	p.request.Basis = nil // only a call that waits needs one
	t, err := p.sign(nil)
	if err != nil {
		return SignedCall{}, err
	}
	q, err := request.OfCall(t)
	if err != nil {
		return SignedCall{}, err
	}
	return SignedCall{request: q, own: &batch{on: by.record, txs: []sqlcontract.Transaction{t.Raw()}, own: &t, commits: c.commitOf}}, nil
}

// CallFor is Accept for a call of SignFor, whose client is account. If the node makes the block, the call goes into the queue of its
// branch without being decoded or verified. After an error of this machine, pass the same SignedCall again: it takes effect only once.
func (s Node) CallFor(ctx context.Context, account objectstore.Account, call SignedCall, o CallOptions) (Answer, error) {
	if err := s.admitWrite(ctx); err != nil {
		return Answer{}, err
	}
	o.Brief = o.Brief || s.options.Brief
	o.NoQueue = o.NoQueue || s.options.NoQueue

	ac, err := s.directAcceptor(account, call, o)
	if err != nil {
		return Answer{}, err
	}
	if ac == nil {
		return onlyAnswer(s.accept(ctx, account, []request.Request{call.request}, o))
	}

	answers, err := ac.submitBatch(ctx, *call.own)
	if err != nil {
		return Answer{}, err
	}
	isAdmitted := len(answers) == 1 && answers[0].Err == nil
	isStale := len(answers) == 1 && fault.Is(answers[0].Err, fault.SerializationFailure) // another run would lack the checks of its commit
	if !isAdmitted && !isStale {
		answers, err = ac.acceptRefused(ctx, call.request)
	}
	ac.hideChanges(answers)
	return onlyAnswer(answers, err)
}

func onlyAnswer(answers []Answer, err error) (Answer, error) {
	if err != nil {
		return Answer{}, err
	}
	return answers[0], nil
}

// directAcceptor makes the checks of Accept for a call that can go into the queue as it is. It returns nil if the call has to take the
// way of any other request, which also words the refusals.
func (s Node) directAcceptor(account objectstore.Account, call SignedCall, o CallOptions) (*acceptor, error) {
	if call.own == nil || account == "" {
		return nil, nil
	}
	if err := s.checkSender(account); err != nil {
		return nil, err
	}
	state, err := s.ledger.DD().Head()
	if err != nil {
		return nil, err
	}

	ac := s.newAcceptor(account, o)
	way, err := ac.routeOf(state, call.request)
	if err != nil {
		return nil, err
	}
	if way == turnedAway || !ac.mayBatch(call.request) {
		return nil, nil
	}
	if way == withoutView {
		return ac.withoutView(), nil
	}
	return ac, nil
}

// acceptRefused answers a request that submitBatch has not admitted. It reveals only what the client may read, gives a repeated call its
// first answer, and stores the request if the branch has got another producer.
func (ac *acceptor) acceptRefused(ctx context.Context, q request.Request) ([]Answer, error) {
	a, err := ac.acceptOne(ctx, q)
	if err != nil {
		return nil, err
	}
	list, answers := []request.Request{q}, []Answer{a}
	if err := ac.storeWaiting(ctx, list, answers); err != nil {
		return nil, err
	}
	return answers, ac.answerAllRepeated(list, answers)
}

// directSigner returns the signer for a call that needs no request: the node makes the blocks of its branch alone, and the key is enough
// to call there. It reports false after an error, because Ask meets that error again.
func (s Node) directSigner(key crypto.Signer, c Call) (by signer, ok bool) {
	isPlainCall := !c.IsGroup() && c.transactionKind() == sqlcontract.KindCall
	if !isPlainCall || s.key == nil || s.includePending || !sign.IsSound(key) {
		return by, false
	}
	by, err := s.signer(key, c.Branch)
	if err != nil {
		return by, false
	}
	state, err := s.ledger.DD().Head()
	if err != nil {
		return by, false
	}
	producer, err := s.signerOn(s.key, by.record)
	if err != nil {
		return by, false
	}
	descriptor, err := sign.ParseDescriptor(by.keys)
	if err != nil {
		return by, false
	}

	produces := s.ledger.MayProduce(state, producer.sealer.account, by.record) == nil
	mayCall := dd.Decide(state, ledger.Question(dd.RightCall, by.account, by.record)) == nil
	signsAlone := descriptor.Threshold() == 1 && ledger.MaySign(state, by.account, by.keys) == nil
	return by, produces && mayCall && signsAlone
}
