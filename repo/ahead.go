package repo

import (
	"cmp"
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

// ahead has the state of a branch after the transactions that wait here for its producer. No block
// has this state, and it is not stored: it is computed again when it is needed.
type ahead struct {
	at      branch.Block       // the head of the branch, but with the state after the waiting transactions
	ids     []objectstore.Hash // ids of the waiting transactions
	answers []Answer
	engine  *sqlcontract.Engine
}

// aheads caches the last ahead of each branch.
type aheads struct {
	sync.Mutex
	last map[branch.ID]*ahead
}

// Ahead returns a view of the same open repository. Its Query and CallReadOnly read the head of a
// branch as it will be after the transactions that wait here for the producer. If the branch has
// another producer, Revert and NewWriter store their transactions until Push sends them. Ask records in a call
// which rows of the waiting transactions it refers to, see sqlcontract.Basis.
func (r *Repository) Ahead() *Repository {
	v := r.view()
	v.ahead = true
	return v
}

// IsAhead tells whether the repository is a view of Ahead.
func (r *Repository) IsAhead() bool { return r.ahead }

// waits tells whether the transactions of a signer must wait for another producer. This happens
// only in a view of Ahead.
func (r *Repository) waits(by signer) (bool, error) {
	if !r.ahead {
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
func (r *Repository) CallAhead(ctx context.Context, key crypto.Signer, what Matter) (st request.Status, res Result, err error) {
	asks := r
	if _, ok := what.(Call); ok {
		asks = r.Ahead()
	}
	if st, err = asks.Ask(ctx, key, what, ""); err != nil || !st.Ready {
		return st, res, err
	}
	t, err := r.ledger.Verifier().Verify(st.Transaction())
	if err == nil {
		err = r.stored(t.Arguments())
	}
	if err != nil {
		return st, res, err
	}
	call, _ := what.(Call)
	call.Args = t.Arguments() // as the types of SQL
	var a answer
	_, err = r.runAhead(ctx, st.Branch, func(d *draft) (err error) {
		a, err = d.line(call, t.Header().Account, t.Header().Salt, func() (sqlcontract.VerifiedTransaction, error) { return t, nil })
		if err == nil {
			err = d.addChanges(&a)
		}
		return err
	})
	if err != nil {
		return st, res, err
	}
	if a.settle(objectstore.Hash{}); a.err == nil && !a.res.Repeated {
		a.err = r.pipeline.Update(func(b objectstore.Batch) (err error) {
			if st, err = request.Keep(r.ledger, b, st.Request); err != nil {
				return err
			}
			return request.KeepAnswer(b, a.res.Receipt)
		})
		if a.err == nil {
			err = r.confirm(ctx, []request.Request{st.Request}, &a)
		}
	}
	return st, a.res, cmp.Or(err, a.err)
}

// Waiting returns the transactions that wait here for the producer of a branch (empty: the current
// one), with the answers that they would get on the present head. In a copy without all rows of the
// head, the error of each answer is AG0205.
func (r *Repository) Waiting(ctx context.Context, name string) ([]Answer, error) {
	a, err := r.aheadOf(ctx, name)
	if fault.Is(err, branch.ShallowCode) {
		return r.untried(name, err)
	}
	if a == nil {
		return nil, err
	}
	return a.answers, err
}

func (r *Repository) untried(name string, why error) ([]Answer, error) {
	rec, err := r.ledger.Record(name)
	if err != nil {
		return nil, err
	}
	waiting, err := request.Waiting(r.ledger, rec.ID)
	answers, _ := r.verified(waiting)
	for i := range answers {
		answers[i].Err = why
	}
	return answers, err
}

// aheadOf returns the ahead of a branch, or nil if no transaction waits.
func (r *Repository) aheadOf(ctx context.Context, name string) (*ahead, error) {
	r.aheads.Lock()
	defer r.aheads.Unlock()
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
	last := r.aheads.last[rec.ID]
	if last != nil && last.at.ID == head && slices.EqualFunc(last.ids, waiting, func(id objectstore.Hash, t sqlcontract.Transaction) bool { return id == t.ID() }) {
		return last, nil
	}
	a, err := r.runAhead(ctx, name, nil)
	if err == nil {
		if r.aheads.last == nil {
			r.aheads.last = map[branch.ID]*ahead{}
		}
		r.aheads.last[rec.ID] = a
	}
	return a, err
}

// runAhead runs the waiting transactions of a branch, and then more, in a block that it discards.
func (r *Repository) runAhead(ctx context.Context, name string, more func(*draft) error) (*ahead, error) {
	by, err := r.previewer(name)
	if err != nil {
		return nil, err
	}
	waiting, err := request.Waiting(r.ledger, by.record.ID)
	if err != nil {
		return nil, err
	}
	a := &ahead{}
	var verified []sqlcontract.VerifiedTransaction
	a.answers, verified = r.verified(waiting)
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
			err = tooManyWait()
		}
		if err != nil && (fault.Is(err, fault.MergeBlockFull) || sqlcontract.NotAdmitted(err)) {
			a.answers[i].Err = err
			continue
		}
		if err != nil {
			return nil, err
		}
		a.answers[i].Summary = ledger.Summary(d.Session(), ledger.Body{Id: t.ID(), Header: t.Header(), Args: t.Arguments()}, receipt)
		a.answers[i].Result = Result{Transaction: t.ID(), Branch: string(by.record.Name), Receipt: receipt}
		if a.answers[i].Changes, err = d.changes(); err != nil {
			return nil, err
		}
		d.RecordKeyed(t.ID(), commit.KeyedCall{Contract: t.Header().Contract, Action: t.Header().Action, Args: t.Arguments(), Receipt: receipt})
	}
	if more != nil {
		if err = more(d); errors.Is(err, sqlcontract.ErrFull) {
			err = tooManyWait()
		}
		return a, err
	}
	made, err := d.Session().Seal()
	if err != nil {
		return nil, err
	}
	nodes := &aheadNodes{Unstored: states.NewUnstored(r.ledger.States()), base: d.Parent().State}
	if err := made.WriteState(nodes.Add); err != nil {
		return nil, err
	}
	a.at, a.engine = d.Parent(), r.ledger.Engine().Over(nodes)
	a.at.State = made.State
	return a, nil
}

func tooManyWait() error {
	return fault.New(fault.MergeBlockFull, "Send the waiting calls first: aergo push", "this call could not be tried here, because the calls that wait for the producer fill a block already")
}

// read is like Repository.read, but reads the state after the waiting transactions.
func (a *ahead) read(l *ledger.Ledger, fn func(t *sqlcontract.Tree, at branch.Block) error) error {
	t, err := sqlcontract.OpenTree(sqlcontract.Options{Engine: a.engine, Ledger: l.ID(), Owner: l.Owner(), Root: a.at.State})
	if err != nil {
		return err
	}
	defer t.Close()
	return fn(t, a.at)
}

// aheadNodes reads the states of the ledger, and also the nodes of an ahead, which no block has.
type aheadNodes struct {
	*states.Unstored
	base objectstore.Hash // the stored state from which the ahead was computed
}

// Restore computes the stored state again if a node of it was dropped from memory.
func (n *aheadNodes) Restore(_, id objectstore.Hash) (objectstore.Kind, []byte, error) {
	return n.Store.Restore(n.base, id)
}
