package repo

import (
	"context"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// In a block of this replica, transactions take one path to the disk, whether they come from Call, Deploy, Run, Accept or CallFor:
//
//	enqueue -> commit.Pipeline.Submit -> draft.runTransaction -> draft.runSigned -> group commit
//
// A Writer, a group, a revert, a restating merge and a validator need the branch for themselves, and build their own blocks. They
// too execute each transaction with draft.runSigned, which applies the rules of write_rules.go.

// enqueue queues transactions for the group commit of the signer's branch, and waits until they are durable. It fills in the
// block and the function Run of s, for which it calls run.
func (r *Repository) enqueue(ctx context.Context, by signer, s commit.Submission, run func(d *draft, i int) error) (stored int, err error) {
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
		b.Session().ChargeTo(ctx)
		defer b.Session().ChargeTo(context.Background())
		return run(by.draftOf(b), i)
	}
	return r.pipeline.Submit(s)
}

// enqueueOwn is enqueue for one transaction that this process signs, whose signature therefore needs no check. called is its contract
// if it is a call, or else "". The result lists the changed rows if they are at most maxChanges.
func (r *Repository) enqueueOwn(ctx context.Context, by signer, called string, maxChanges uint64, run func(*draft) (outcome, error)) (Result, error) {
	var out outcome
	s := commit.Submission{Account: by.account, Len: 1, Contract: called, Stored: func(_ int, block objectstore.Hash) { out.setBlock(block) }}
	_, err := r.enqueue(ctx, by, s, func(d *draft, _ int) (err error) {
		if why := ctx.Err(); why != nil {
			out = notAdmitted(why)
			return nil
		}
		if out, err = run(d); err != nil {
			return err
		}
		return d.addChanges(&out, d.account, maxChanges)
	})
	if err != nil {
		return Result{}, err
	}

	err = out.deferred.addTo(&out.result)
	if out.state == txRefused {
		return out.report()
	}
	return out.result, err
}

// calledContract returns the contract of a transaction if it is a call, or else "".
func calledContract(kind sqlcontract.TransactionKind, contract string) string {
	if kind != sqlcontract.KindCall {
		return ""
	}
	return contract
}

// runTransaction executes a transaction in an ordinary block, within a timeout unless that is zero. It returns only
// sqlcontract.ErrFull, a sqlcontract.LongCall and local errors. If the transaction is not admitted, the outcome says why.
func (d *draft) runTransaction(t sqlcontract.VerifiedTransaction, timeout time.Duration) (outcome, error) {
	if timeout != 0 {
		d.Session().SetTimeout(timeout)
		defer d.Session().SetTimeout(0)
	}
	if d.omitsFailure(t.Header()) {
		d.Session().OmitUnpaidFailures(true)
		defer d.Session().OmitUnpaidFailures(false)
	}
	recorded := d.Session().Len()
	receipt, err := d.runSigned(t)
	if err == nil || fault.Is(err, fault.IdempotencyKeyReused) {
		if err := d.updateCursors(t.Header(), receipt.Status != sqlcontract.StatusOK); err != nil {
			return outcome{}, err
		}
	}
	if isNotAdmitted(err) {
		// Nobody pays for the work on such a transaction, and its signer can send it again and again. So let other accounts go next.
		long := fault.Is(err, fault.OutOfGas) && t.Header().GasLimit >= sqlcontract.DefaultGas
		if long || fault.Is(err, fault.ExecutionTimeout) || fault.Is(err, evm.CodeMissing) {
			d.Cut()
		}
		return notAdmitted(err), nil
	}
	if err != nil {
		return outcome{}, err
	}
	proposed := t.Header().ProposedTo() != ""
	out := outcomeOfResult(Result{Transaction: t.ID(), Branch: string(d.record.Name), Receipt: receipt, Proposed: proposed})
	out.isOmitted = d.Session().Len() == recorded
	if out.isOmitted && receipt.Gas >= sqlcontract.DefaultGas { // as above
		d.Cut()
	}
	return out, nil
}

// omitsFailure reports whether the block leaves out a transaction that fails. That holds for edits, whose refused values would otherwise
// reach every reader. The call of an action keeps its receipt, even if it has a name that imports use.
func (d *draft) omitsFailure(h sqlcontract.Header) bool {
	isRecorded := d.recordsFailures || d.r.recordsRefusals || d.preview
	return !isRecorded && waiting.IsEditHeader(h) && !merge.MayBeImport(h)
}

// addChanges adds the changed rows to the outcome of the last transaction, as its signer may see them. It leaves them out if they are
// more than maxChanges.
func (d *draft) addChanges(out *outcome, signer objectstore.Account, maxChanges uint64) error {
	if !out.ranNow() || out.result.Receipt.Changed > maxChanges {
		return nil
	}
	access, err := d.r.ledger.AccessOf(signer)
	if access != nil {
		out.deferred, err = d.DeferDiffs(signer)
	} else if err == nil {
		out.result.Changes, err = d.changes(signer)
	}
	return err
}

// QueueLength returns how many calls wait for a block that this repository makes alone, on all branches together.
func (s Node) QueueLength() int { return s.pipeline.Queued() }
