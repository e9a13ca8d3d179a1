package repo

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// txState says how far a transaction has come.
type txState int

const (
	txWaiting txState = iota // it is stored for its producer, which has not answered yet
	txDone                   // it has taken effect
	txRefused                // it was not admitted, or has failed
)

// An outcome is what has become of a transaction. An error that a function returns beside it is never about the transaction, but about
// this machine or the block. The public methods translate an outcome with report or copyTo.
type outcome struct {
	state  txState
	why    error  // Invariant: it is set exactly if state is txRefused.
	result Result // empty unless the transaction was admitted

	isOmitted bool // it has failed, and its block leaves it out
	deferred  deferredChanges
}

// notAdmitted returns the outcome of a transaction that no block has.
func notAdmitted(why error) outcome { return outcome{state: txRefused, why: why} }

// outcomeOfResult returns the outcome of a transaction that has a receipt.
func outcomeOfResult(res Result) outcome {
	if why := res.ReceiptError(); why != nil {
		return outcome{state: txRefused, why: why, result: res}
	}
	return outcome{state: txDone, result: res}
}

// outcomeOfAnswer returns the outcome that the answer to a transaction describes.
func outcomeOfAnswer(a Answer) outcome {
	switch {
	case a.Waiting:
		return outcome{state: txWaiting}
	case a.Err != nil:
		return notAdmitted(a.Err)
	}
	return outcomeOfResult(a.Result)
}

// admitted reports whether the transaction has a receipt.
func (o *outcome) admitted() bool { return o.result.Receipt.Status != 0 }

// ranNow reports whether the transaction has a receipt of its own, and not that of an earlier call.
func (o *outcome) ranNow() bool { return o.admitted() && !o.result.Repeated }

// setBlock names the block of the transaction when that is durable. A repeated call keeps the earlier block of the first one.
func (o *outcome) setBlock(block objectstore.Hash) {
	if o.admitted() && !o.isOmitted && o.result.Block.IsZero() {
		o.result.Block = block
	}
}

// report returns the outcome as Call does, where every refusal is an error.
func (o *outcome) report() (Result, error) { return o.result, o.why }

// copyTo puts the outcome into an answer of Run, where a failed receipt is no error.
func (o *outcome) copyTo(a *Answer) {
	a.Result, a.Waiting, a.Err = o.result, o.state == txWaiting, nil
	if !o.admitted() {
		a.Err = o.why
	}
}

// deferredChanges gives the changed rows for a restricted signer, and is nil for others. See commit.Builder.DeferDiffs.
type deferredChanges func() ([]ledger.RowDiff, error)

func (changes deferredChanges) addTo(res *Result) (err error) {
	if changes != nil {
		res.Changes, err = changes()
	}
	return err
}

// ReceiptError returns the error that [Repository.Call] gives for a transaction that has failed or was excluded. It returns nil if the
// transaction has succeeded or has no receipt. So for an [Answer], check Err and Waiting first.
func (res Result) ReceiptError() error {
	if res.Receipt.Status == 0 || res.Receipt.Status == sqlcontract.StatusOK {
		return nil
	}
	why := receiptFault(res.Receipt)
	if res.Repeated && res.Receipt.Status == sqlcontract.StatusExcluded {
		why.Next = "A merge excluded the call, so repeating it has no effect. To run the call now: aergo cherry-pick --tx " + res.Transaction.Short()
	}
	return why
}

// receiptError is Result.ReceiptError for the receipt of a trial or of a READONLY action.
func receiptError(receipt sqlcontract.Receipt) error {
	if receipt.Status == sqlcontract.StatusOK {
		return nil
	}
	return receiptFault(receipt)
}

func receiptFault(receipt sqlcontract.Receipt) *fault.Error {
	f := &fault.Error{ID: receipt.Code, What: sqlcontract.Explain(receipt), Err: receipt.Cause()}
	if receipt.Code == fault.DeployDoesNotCompile && receipt.Text == fault.UnknownName { // it has compiled for its signer
		f.What = "its SQL uses a name that the contract does not have here: " + receipt.Text
		f.Next = "Somebody may have renamed or dropped a table or column. Write it again with the present names."
	}
	return f
}
