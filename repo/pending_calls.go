package repo

import (
	"context"
	"crypto"
	"errors"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/states"
)

// pendingState has the state of a branch after the transactions that wait here for its producer. No block
// has this state, and it is not stored: it is computed again when it is needed.
type pendingState struct {
	at      branch.Block       // the head of the branch, but with the state after the waiting transactions
	ids     []objectstore.Hash // ids of the waiting transactions
	answers []Answer
	engine  *sqlcontract.Engine
}

// pendingStates caches the last pending state of each branch.
type pendingStates struct {
	sync.Mutex
	last map[branch.ID]*pendingState
}

// Ahead returns a view of the same open repository. Its Query and CallReadOnly read the head of a
// branch as it will be after the transactions that wait here for the producer. If the branch has
// another producer, Revert and NewWriter store their transactions until Push sends them. Ask records in a call
// which rows of the waiting transactions it refers to, see sqlcontract.Basis.
func (r *Repository) Ahead() *Repository {
	v := r.view()
	v.includePending = true
	return v
}

// IsAhead reports whether the repository is a view of Ahead.
func (r *Repository) IsAhead() bool { return r.includePending }

// needsOtherProducer reports whether the transactions of a signer must wait for another producer. This happens
// only in a view of Ahead.
func (r *Repository) needsOtherProducer(by signer) (bool, error) {
	if !r.includePending {
		return false, nil
	}
	state, err := r.ledger.DD().Head()
	if err == nil {
		err = r.ledger.MayProduce(state, by.sealer.account, by.record)
	}
	if ledger.IsDenial(err) {
		return true, nil
	}
	return false, err
}

// CallAhead signs a call or a deploy for the producer of a branch, and tries it here after the
// transactions that wait already. If it succeeds, CallAhead stores it until Push sends it. The
// result names no block, because the producer has not made one yet. If the request needs more
// signatures, CallAhead does not try it, and its status is not Ready.
func (r *Repository) CallAhead(ctx context.Context, key crypto.Signer, what RequestBody) (st request.Status, res Result, err error) {
	if err := r.admitWrite(ctx); err != nil {
		return st, res, err
	}

	asks := r
	if _, ok := what.(Call); ok {
		asks = r.Ahead()
	}
	if st, err = asks.Ask(ctx, key, what, ""); err != nil || !st.Ready {
		return st, res, err
	}
	t, err := r.ledger.Verifier().Verify(st.Transaction())
	if err == nil {
		err = r.checkFilesStored(t.Arguments())
	}
	if err != nil {
		return st, res, err
	}

	call, _ := what.(Call)
	out, err := r.tryAfterPending(ctx, st.Branch, call, t)
	if err != nil {
		return st, res, err
	}
	if out.state != txDone || out.result.Repeated {
		return st, out.result, out.why
	}

	err = r.pipeline.Update(func(b objectstore.Batch) (err error) {
		if st, err = request.Keep(r.ledger, b, st.Request); err != nil {
			return err
		}
		return request.KeepAnswer(b, out.result.Receipt)
	})
	if err != nil {
		return st, out.result, err
	}
	if err := r.awaitProducer(ctx, []request.Request{st.Request}, &out); err != nil {
		return st, out.result, err
	}
	return st, out.result, out.why
}

// tryAfterPending returns the outcome that a signed call would have after the transactions that wait for the producer of a branch.
func (r *Repository) tryAfterPending(ctx context.Context, name string, call Call, t sqlcontract.VerifiedTransaction) (out outcome, err error) {
	h := t.Header()
	call.Args = t.Arguments() // as the types of SQL
	_, err = r.runPending(ctx, name, func(d *draft) (err error) {
		if out, err = d.runCall(call, h.Account, h.Salt, signedAlready(t)); err != nil {
			return err
		}
		if err := d.addChanges(&out, h.Account, call.maxChanges()); err != nil {
			return err
		}
		return out.deferred.addTo(&out.result)
	})
	return out, err
}

// Waiting returns the transactions that wait here for the producer of a branch (empty: the current
// one), with the answers that they would get on the present head. In a replica without all rows of the
// head, the error of each answer is AG0205.
func (r *Repository) Waiting(ctx context.Context, name string) ([]Answer, error) {
	a, err := r.pendingStateOf(ctx, name)
	if fault.Is(err, branch.ShallowCode) {
		return r.pendingWithoutResults(name, err)
	}
	if a == nil {
		return nil, err
	}
	return a.answers, err
}

func (r *Repository) pendingWithoutResults(name string, why error) ([]Answer, error) {
	rec, err := r.ledger.Record(name)
	if err != nil {
		return nil, err
	}
	waiting, err := request.Waiting(r.ledger, rec.ID)
	answers, _ := r.verifyAll(waiting)
	for i := range answers {
		answers[i].Err = why
	}
	return answers, err
}

// pendingStateOf returns the pending state of a branch, or nil if no transaction waits.
func (r *Repository) pendingStateOf(ctx context.Context, name string) (*pendingState, error) {
	r.pendingStates.Lock()
	defer r.pendingStates.Unlock()
	rec, err := r.ledger.Record(name)
	if err != nil {
		return nil, err
	}
	waiting, err := request.Waiting(r.ledger, rec.ID)
	if len(waiting) == 0 || err != nil {
		return nil, err
	}
	head, err := branch.Head(r.ledger.Store(), rec.ID)
	if err != nil {
		return nil, err
	}
	last := r.pendingStates.last[rec.ID]
	if last != nil && last.at.ID == head && slices.EqualFunc(last.ids, waiting, func(id objectstore.Hash, t sqlcontract.Transaction) bool { return id == t.ID() }) {
		return last, nil
	}
	a, err := r.runPending(ctx, name, nil)
	if err == nil {
		if r.pendingStates.last == nil {
			r.pendingStates.last = map[branch.ID]*pendingState{}
		}
		r.pendingStates.last[rec.ID] = a
	}
	return a, err
}

// runPending runs the waiting transactions of a branch, and then more, in a block that it discards.
func (r *Repository) runPending(ctx context.Context, name string, more func(*draft) error) (*pendingState, error) {
	by, err := r.previewSigner(name)
	if err != nil {
		return nil, err
	}
	waiting, err := request.Waiting(r.ledger, by.record.ID)
	if err != nil {
		return nil, err
	}
	a := &pendingState{}
	var verified []sqlcontract.VerifiedTransaction
	a.answers, verified = r.verifyAll(waiting)
	d, err := r.begin(by, r.ledger.Now(), commit.Ordinary)
	if err != nil {
		return nil, err
	}
	defer d.Abort()
	for i, t := range verified {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		a.ids = append(a.ids, t.ID())
		if a.answers[i].Err != nil {
			continue
		}
		receipt, err := d.runSigned(t)
		if errors.Is(err, sqlcontract.ErrFull) {
			err = pendingFullError()
		}
		if err != nil && (fault.Is(err, fault.MergeBlockFull) || isNotAdmitted(err)) {
			a.answers[i].Err = err
			continue
		}
		if err != nil {
			return nil, err
		}
		a.answers[i].Summary = ledger.Summary(d.Session(), ledger.Body{Id: t.ID(), Header: t.Header(), Args: t.Arguments()}, receipt)
		a.answers[i].Result = Result{Transaction: t.ID(), Branch: string(by.record.Name), Receipt: receipt}
		if a.answers[i].Changes, err = d.changes(t.Header().Account); err != nil {
			return nil, err
		}
		d.RecordKeyed(t.ID(), commit.KeyedCall{Contract: t.Header().Contract, Action: t.Header().Action, Args: t.Arguments(), Receipt: receipt})
	}
	if more != nil {
		if err = more(d); errors.Is(err, sqlcontract.ErrFull) {
			err = pendingFullError()
		}
		return a, err
	}
	made, err := d.Session().Seal()
	if err != nil {
		return nil, err
	}
	nodes := &pendingNodes{Unstored: states.NewUnstored(r.ledger.States()), base: d.Parent().State}
	if err := made.WriteState(nodes.Add); err != nil {
		return nil, err
	}
	a.at, a.engine = d.Parent(), r.ledger.Engine().Over(nodes)
	a.at.State = made.State
	return a, nil
}

func pendingFullError() error {
	return fault.New(fault.MergeBlockFull, "This replica tries each new call after your unsent ones. Send the waiting calls first: aergo push", "this call could not be tried here, because the calls that wait for the producer fill a block already")
}

// read is like Repository.read, but reads the state after the waiting transactions.
func (a *pendingState) read(l *ledger.Ledger, fn func(t *sqlcontract.Tree, at branch.Block) error) error {
	t, err := sqlcontract.OpenTree(sqlcontract.Options{Engine: a.engine, Ledger: l.ID(), Owner: l.Owner(), Root: a.at.State})
	if err != nil {
		return err
	}
	defer t.Close()
	return fn(t, a.at)
}

// pendingNodes reads the states of the ledger, and also the nodes of a pending state, which no block has.
type pendingNodes struct {
	*states.Unstored
	base objectstore.Hash // the stored state from which the pending state was computed
}

// Restore computes the stored state again if a node of it was dropped from memory.
func (n *pendingNodes) Restore(_, id objectstore.Hash) (objectstore.Kind, []byte, error) {
	return n.Store.Restore(n.base, id)
}

// CallFinal calls CallAhead and Push, and returns the answer on which the validators have agreed. If the
// call lacks signatures, it is only stored here, as after CallAhead.
func (r *Repository) CallFinal(ctx context.Context, key crypto.Signer, call Call, to Target) (st request.Status, res Result, err error) {
	if st, res, err = r.CallAhead(ctx, key, call); err != nil || !st.Ready || res.Repeated {
		return st, res, err
	}
	did, cut := r.Push(ctx, key, to, nil, FetchOptions{})
	effects := changeReader{l: r.ledger}
	defer effects.close()
	a, ran, err := priorAnswer(r.ledger, st.Request, effects.read)
	if err != nil || ran {
		return st, a.Result, errors.Join(err, receiptError(a.Receipt))
	}
	for _, a := range did.Answers {
		if a.Summary.Transaction == st.ID && a.Err != nil {
			return st, a.Result, a.Err
		}
	}
	if cut == nil {
		cut = fault.New(fault.OutcomeUnknown, "The server keeps the call. To get its block later: aergo fetch", "the validators have not agreed on a block with the call yet")
	}
	return st, res, cut
}

type awaitFunc = func(ctx context.Context, list []request.Request, answers []Answer) error

// awaitProducer replaces the results of local trials by the producer's answers, as far as Options.Await gets them. trials[i] belongs to
// list[i], which is stored for the producer.
func (r *Repository) awaitProducer(ctx context.Context, list []request.Request, trials ...*outcome) error {
	if r.await == nil {
		return nil
	}
	answers := slices.Repeat([]Answer{{Waiting: true}}, len(list))
	if err := r.await(ctx, list, answers); err != nil {
		return err
	}
	for i, a := range answers {
		if out := outcomeOfAnswer(a); out.state != txWaiting {
			*trials[i] = out
		}
	}
	return nil
}
