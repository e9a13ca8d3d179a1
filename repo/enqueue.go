package repo

import (
	"cmp"
	"context"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Every transaction takes the same path to the disk, whether it comes from Call, Deploy, Run or Accept. Only the bulk loader
// (Writer) and a revert build their own blocks.
//
//	enqueue -> commit.Pipeline.Submit -> draft.runTransaction -> group commit

// enqueue queues transactions for the group commit of the signer's branch, and waits until they are durable. It fills in the
// block and the function Run of s, for which it calls run.
func (r *Repository) enqueue(by signer, s commit.Submission, run func(d *draft, i int) error) (stored int, err error) {
	state, err := r.ledger.DD().Head()
	if err == nil {
		s.Account, err = state.ShareOf(s.Account, by.record.ID)
	}
	if err != nil {
		return 0, err
	}
	s.Block, s.WantsPromises = by.spec(commit.Ordinary), r.onPromise != nil
	s.Run = func(b *commit.Builder, i int) error {
		b.Session().Observe(r.observed()) // the block may be shared with other views of the repository
		return run(by.draftOf(b), i)
	}
	return r.pipeline.Submit(s)
}

// enqueueOwn is enqueue for one transaction that this process signs, whose signature therefore needs no check. run returns only
// local errors; those of the transaction are in the outcome. called is its contract if it is a call, or else "".
func (r *Repository) enqueueOwn(ctx context.Context, by signer, called string, run func(*draft) (outcome, error)) (Result, error) {
	var out outcome
	s := commit.Submission{Account: by.account, Len: 1, Contract: called, Stored: func(_ int, block objectstore.Hash) { out.setBlock(block) }}
	_, err := r.enqueue(by, s, func(d *draft, _ int) (err error) {
		if out = (outcome{err: ctx.Err()}); out.err != nil {
			return nil
		}
		if out, err = run(d); err != nil {
			return err
		}
		return d.addChanges(&out)
	})
	if err != nil {
		return Result{}, err
	}
	err = out.deferred.addTo(&out.res)
	return out.res, cmp.Or(out.err, err)
}

// calledContract returns the contract of a transaction if it is a call, or else "".
func calledContract(kind sqlcontract.TransactionKind, contract string) string {
	if kind != sqlcontract.KindCall {
		return ""
	}
	return contract
}

// outcome is what a caller gets for a transaction: its result, or the reason why it was not admitted or has failed.
type outcome struct {
	res    Result
	err    error
	signer objectstore.Account
	brief  bool // res.Changes is left out above maxListedRows

	deferred deferredChanges
}

// deferredChanges gives the changed rows for a restricted signer, and is nil for others. See commit.Builder.DeferDiffs.
type deferredChanges func() ([]ledger.RowDiff, error)

func (changes deferredChanges) addTo(res *Result) (err error) {
	if changes != nil {
		res.Changes, err = changes()
	}
	return err
}

// setBlock completes the outcome when the block is durable.
func (a *outcome) setBlock(block objectstore.Hash) {
	if a.res.Repeated && a.res.Block.IsZero() { // the first call with this idempotency key is in the same block
		a.res.Block = block
	}
	if a.err == nil && !a.res.Repeated {
		a.res.Block = block
		a.err = receiptError(a.res.Receipt)
	}
}

// runTransaction executes a transaction in an ordinary block, within a timeout unless that is zero. It returns only
// sqlcontract.ErrFull, a sqlcontract.LongCall and local errors. If the transaction is not admitted, the outcome says why.
func (d *draft) runTransaction(t sqlcontract.VerifiedTransaction, timeout time.Duration) (outcome, error) {
	if timeout != 0 {
		d.Session().SetTimeout(timeout)
		defer d.Session().SetTimeout(0)
	}
	receipt, err := d.runSigned(t)
	if err == nil || fault.Is(err, fault.IdempotencyKeyReused) {
		if err := d.updateCursors(t.Header(), receipt.Status != sqlcontract.StatusOK); err != nil {
			return outcome{}, err
		}
	}
	if sqlcontract.NotAdmitted(err) {
		// Nobody pays for the work on such a transaction, and its signer can send it again and again. So let other accounts go next.
		long := fault.Is(err, fault.OutOfGas) && t.Header().GasLimit >= sqlcontract.DefaultGas
		if long || fault.Is(err, fault.ExecutionTimeout) || fault.Is(err, evm.CodeMissing) {
			d.Cut()
		}
		return outcome{err: err}, nil
	}
	if err != nil {
		return outcome{}, err
	}
	return outcome{signer: t.Header().Account, res: Result{Transaction: t.ID(), Branch: string(d.record.Name), Receipt: receipt, Proposed: t.Header().ProposedTo() != ""}}, nil
}

// addChanges adds the changed rows to the outcome of the last transaction, if it was executed.
func (d *draft) addChanges(out *outcome) error {
	if out.err != nil || out.res.Repeated || out.brief && out.res.Receipt.Changed > maxListedRows {
		return nil
	}
	access, err := d.r.ledger.AccessOf(out.signer)
	if access != nil {
		out.deferred, err = d.DeferDiffs(out.signer)
	} else if err == nil {
		out.res.Changes, err = d.changes(out.signer)
	}
	return err
}

// QueueLength returns how many calls wait for a block that this repository makes alone, on all branches together.
func (s Node) QueueLength() int { return s.pipeline.Queued() }
