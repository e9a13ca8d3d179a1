package repo

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Answer is the result of one request.
type Answer struct {
	Result                          // if the request was a transaction; for a unit, that of its last member
	Summary   ledger.CallSummary    // the request in one line; empty if the signature of a transaction is invalid
	Call      *Call                 // if the request was a call
	Operation dd.Entry              // if the request was a change of the directory: the change and its block
	Approval  *request.KeptApproval // if the request was an approval, which is stored for the merge
	Merge     *MergeResult          // if the request was a merge
	Chosen    []ledger.Chosen       // if the request was a merge: the choices for its conflicts
	Err       error                 // why the request was not admitted; then no block has it
	Waiting   bool                  // the other replica stores the request for its producer, see Push
	Ahead     *sqlcontract.Output   // the earlier answer of CallAhead, if the producer's answer differs

	refusal     []byte // see sync.Verdict
	isOvertaken bool   // see request.Overtaken
	// IsUnit is set for a request with several transactions. Its Changes are at most those of the last one.
	IsUnit bool
}

// Run runs requests in order. Neighbouring transactions for one branch share blocks. A change of
// the directory gets a directory block, and a merge its own blocks. So does a unit, which is not
// admitted if any of its members fails. An approval is stored for the merge.
// If a request lacks signatures, Run stores it together with the signatures of earlier
// copies (AG0505). Answer i belongs to request i. Run stops at a local error, and at a
// block that key may not make (AG0502, AG0503). Then it returns the error and the answers so far.
func (r *Repository) Run(ctx context.Context, key crypto.Signer, list ...request.Request) ([]Answer, error) {
	if err := r.admitWrite(ctx); err != nil {
		return nil, err
	}

	return runInParts(ctx, key, list, r.checkingContributions(r.isReceived, r.runLeading))
}

// A partRunner answers at least the first request of a list.
type partRunner func(ctx context.Context, key crypto.Signer, list []request.Request) ([]Answer, error)

// runInParts calls run until each request has its answer. After an error it returns the answers so far.
func runInParts(ctx context.Context, key crypto.Signer, list []request.Request, run partRunner) ([]Answer, error) {
	answers := make([]Answer, 0, len(list))
	for len(answers) < len(list) {
		if err := ctx.Err(); err != nil {
			return answers, err
		}
		more, err := run(ctx, key, list[len(answers):])
		answers = append(answers, more...)
		if err != nil {
			return answers, err
		}
	}
	return answers, nil
}

// runLeading runs the transactions at the beginning of a list that can share a block, or else the first request.
func (r *Repository) runLeading(ctx context.Context, key crypto.Signer, list []request.Request) ([]Answer, error) {
	txs, on, err := leadingTransactions(r.ledger, list[:min(DefaultBlockSize, len(list))])
	if err != nil {
		return nil, err
	}
	if len(txs) > 0 {
		return r.submit(ctx, key, batch{on: on, txs: txs})
	}
	a, err := r.runOne(ctx, key, list[0])
	if err != nil {
		return nil, err
	}
	return []Answer{a}, nil
}

// leadingTransactions returns the transactions at the beginning of a list that are for one branch and have all
// signatures.
func leadingTransactions(l *ledger.Ledger, list []request.Request) (txs []sqlcontract.Transaction, on branch.Record, err error) {
	state, err := l.DD().Head()
	if err != nil {
		return nil, on, err
	}
	rejected, err := request.Rejected(l)
	if err != nil {
		return nil, on, err
	}
	var scope []byte
	for _, q := range list {
		t, quick, err := q.Quick(state)
		if !quick || err != nil || q.Refused != nil || len(rejected) > 0 && rejected[q.ID()] != "" {
			break
		}
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil || txs != nil && !bytes.Equal(h.Branch, scope) {
			break
		}
		if txs == nil {
			if scope, on = h.Branch, l.SignedFor(h.Branch); on.Name == "" {
				break
			}
		}
		txs = append(txs, t)
	}
	return txs, on, nil
}

// runOne runs a request alone, or returns an error that says what is missing.
func (r *Repository) runOne(ctx context.Context, key crypto.Signer, q request.Request) (a Answer, err error) {
	st, err := request.Look(r.ledger, q)
	if err != nil {
		return a, err
	}
	if !st.Ready && st.Problem == nil { // together with the stored signatures it may be complete
		if kept, err := r.Keep(q); err == nil {
			st = kept
		} else if fault.Of(err) == nil || fault.IsLocalFailure(err) {
			return a, err
		}
	}
	a.Summary, a.Operation = ledger.CallSummary{Transaction: st.ID, Account: st.Account, Text: st.Text(r.ledger.Called)}, st.Change
	if a.Err = cmp.Or(request.CheckRejected(r.ledger, st.ID), st.Whole(r.ledger)); a.Err != nil {
		return a, nil
	}
	switch q.Kind {
	case request.Transaction:
		return r.runSignedTransaction(ctx, key, st)
	case request.Unit:
		return r.runUnit(ctx, key, st)
	case request.Merge:
		a.Chosen = st.Chosen
		err = r.runMerge(ctx, key, st, &a)
	case request.Approval:
		a.Approval, err = r.storeApproval(st.Approval(), st.ID)
	default:
		err = r.runChange(ctx, key, st, &a)
	}
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) && !fault.Is(err, fault.NotProducer) && !fault.Is(err, fault.NotDirectoryProducer) {
		a.Err, err = err, nil
	}
	return a, err
}

// runSignedTransaction runs a transaction whose signatures had to be collected. Its errors stop Run, as those of any
// other transaction do.
func (r *Repository) runSignedTransaction(ctx context.Context, key crypto.Signer, st request.Status) (Answer, error) {
	rec, err := r.ledger.Record(st.Branch)
	if err != nil {
		return Answer{}, err
	}
	answers, err := r.submit(ctx, key, batch{on: rec, txs: []sqlcontract.Transaction{st.Transaction()}})
	if err != nil {
		return Answer{}, err
	}
	return answers[0], nil
}

func (r *Repository) runChange(ctx context.Context, key crypto.Signer, st request.Status, a *Answer) error {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return err
	}
	if state, err = r.ledger.StateFor(state, st.Change.Change); err != nil {
		return err
	}
	op, err := st.Operation(state)
	if err != nil {
		return err
	}
	done, err := r.commitOperation(ctx, key, r.ledger.Now().UnixMilli(), op, func(b objectstore.Batch) error { return request.Drop(r.ledger, b, st.ID) })
	if err == nil {
		a.Operation = done
	} else if state.HasValidators() && fault.Is(err, fault.OutcomeUnknown) { // it must outlast a restart
		refused, failed := r.storeForeignRequests([]request.Request{st.Request})
		return errors.Join(err, failed, refused[0])
	}
	return err
}

// A batch has signed transactions for one branch.
type batch struct {
	on    branch.Record
	txs   []sqlcontract.Transaction
	own   *sqlcontract.VerifiedTransaction // the only one of txs, if this process has signed it
	brief bool                             // see CallOptions

	isDirect bool     // the transactions have not waited anywhere, and their author gets the answers
	commits  commitOf // of own
}

// header returns the header of a transaction. It is empty if it is invalid, which verifying it reports.
func (b batch) header(i int) sqlcontract.Header {
	if b.own != nil {
		return b.own.Header()
	}
	h, _ := sqlcontract.DecodeHeader(b.txs[i].Data)
	return h
}

// submit runs a batch in order, in blocks of the producer, which it may share with other callers. It
// first verifies what others have signed, and the signer must have the right to write on the branch.
// Answer i belongs to transaction i. If the contract refused the transaction, the answer has a
// failed receipt. If the transaction was not admitted, the answer has an Err, and no block has the
// transaction. If no transaction is admitted, there is no block. If submit returns an error, it
// also returns the answers of the earlier blocks.
func (r *Repository) submit(ctx context.Context, producer crypto.Signer, b batch) ([]Answer, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	by, err := r.signerOn(producer, b.on)
	if err != nil {
		return nil, err
	}

	if len(b.txs) > 1 {
		release, err := by.awaitTurnOf(ctx, b)
		if err != nil {
			return nil, busyAfterTimeout(err)
		}
		defer release()
		return r.submitInTurn(ctx, by, b, nil)
	}

	var answers []Answer
	err = by.runInTurn(ctx, b.txs[0].ID(), b.header(0).Contract, b.commits, func(gate *rowGate) (err error) {
		answers, err = r.submitInTurn(ctx, by, b, gate)
		if err == nil && errors.Is(answers[0].Err, errRowsLocked) {
			err, answers = answers[0].Err, nil
		}
		return err
	})
	return answers, busyAfterTimeout(err)
}

// submitInTurn is submit for a batch that has its turn. gate is nil unless it has one transaction.
func (r *Repository) submitInTurn(ctx context.Context, by signer, b batch, gate *rowGate) ([]Answer, error) {
	h, txs := b.header(0), b.txs
	answers, verified := make([]Answer, len(txs)), make([]sqlcontract.VerifiedTransaction, len(txs))
	isOmitted := make([]bool, len(txs))
	called := ""
	if len(txs) == 1 {
		called = calledContract(h.Kind, h.Contract)
	}
	s := commit.Submission{
		Account: h.Account, Len: len(txs), Contract: called, Unverified: txs,
		Verified: func(i int, t sqlcontract.VerifiedTransaction, err error) {
			if verified[i] = t; b.brief && err == nil {
				answers[i].Summary.Transaction = t.ID()
			} else {
				answers[i] = initialAnswer(t, err)
			}
		},
		Stored: func(i int, block objectstore.Hash) {
			if answers[i].Err == nil && !isOmitted[i] {
				answers[i].Block = block
			}
		},
	}
	if b.own != nil {
		s.Unverified = nil
		s.Verified(0, *b.own, nil)
	}
	deferred := make([]deferredChanges, len(txs))
	stored, err := r.enqueue(ctx, by, s, func(d *draft, i int) error {
		a := &answers[i]
		if a.Err != nil {
			return nil
		}
		d.gate, d.recordsFailures = gate, !b.isDirect
		out, err := d.runTransaction(verified[i], r.timeout)
		if err != nil {
			return err
		}
		if !b.brief {
			if err := d.addChanges(&out, verified[i].Header().Account, allRows); err != nil {
				return err
			}
		}

		out.copyTo(a)
		deferred[i], isOmitted[i] = out.deferred, out.isOmitted
		if out.admitted() && !out.isOmitted && r.onPromise != nil {
			promised := *a
			d.Promise(func(block objectstore.Hash, promise []byte) {
				promised.Block = block
				r.onPromise(Ordered{promised, promise})
			})
		}
		return nil
	})
	for i := range stored {
		err = cmp.Or(err, deferred[i].addTo(&answers[i].Result))
	}
	return answers[:stored], err
}

func verifyAll(l *ledger.Ledger, txs []sqlcontract.Transaction) ([]Answer, []sqlcontract.VerifiedTransaction) {
	verified, errs := l.Verifier().VerifyAll(txs)
	answers := make([]Answer, len(txs))
	for i, t := range verified {
		answers[i] = initialAnswer(t, errs[i])
	}
	return answers, verified
}

// initialAnswer returns the initial answer to a transaction. err is the result of verifying its signatures.
func initialAnswer(t sqlcontract.VerifiedTransaction, err error) Answer {
	if err != nil {
		return Answer{Err: err}
	}
	h := t.Header()
	a := Answer{Summary: ledger.CallSummary{Transaction: t.ID(), Account: h.Account, Text: ledger.KindName(h.Kind) + " " + h.Contract, Message: h.Message()}}
	if h.Kind == sqlcontract.KindCall {
		a.Summary.Text = ledger.CallText(h.Contract, h.Action, nil, t.Arguments())
		a.Call = &Call{Contract: h.Contract, Action: h.Action, Args: t.Arguments()}
	}
	return a
}
