package sqlcontract

import (
	"context"
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/txfail"
	"github.com/aergo-git/aergo-git/sqlcontract/txformat"
)

// Status is the result of a transaction. aergo_seen has the same numbers.
type Status = txformat.Status

// The statuses of a receipt.
const (
	StatusOK       = txformat.StatusOK
	StatusFailed   = txformat.StatusFailed
	StatusExcluded = txformat.StatusExcluded // by a merge
)

// Receipt is the answer to one transaction. [txformat.Receipt] describes its fields.
type Receipt txformat.Receipt

// Output is what the contracts of a transaction return, emit, or give as the reason for a refusal.
type Output = txformat.Output

// Event is one EMIT, in order.
type Event = txformat.Event

// Cause returns the error of the value or the limit on which the transaction has failed, or nil. It has a method SQLState. Only a receipt that comes straight
// from running the transaction on engine 2 has one.
func (r Receipt) Cause() error { return r.local().Cause }

func (r *Receipt) local() *txformat.Local { return (*txformat.Receipt)(r).Local() }

func (r *Receipt) setOutput(said Output, blind []byte) error {
	return (*txformat.Receipt)(r).SetOutput(said, blind)
}

// Erased tells whether the receipt had an answer that was erased.
func (r Receipt) Erased() bool { return txformat.Receipt(r).Erased() }

// Encode gives the canonical bytes, the hashed data of the leaf.
func (r Receipt) Encode() ([]byte, error) { return txformat.Receipt(r).Encode() }

// Leaf gives the receipt as a leaf of a block's list.
func (r Receipt) Leaf() (objectstore.Leaf, error) { return txformat.Receipt(r).Leaf() }

// DecodeReceipt decodes a receipt and refuses every encoding but the canonical one. Said must match
// the hash in the receipt.
func DecodeReceipt(l objectstore.Leaf) (Receipt, error) {
	r, err := txformat.DecodeReceipt(l)
	return Receipt(r), err
}

// ExplainCall is Explain for a call of the contract c. If ad-hoc statements did not compile, the receipt has only the code of
// the compiler's error, so ExplainCall compiles them again to name the cause.
func ExplainCall(c *Contract, r Receipt, action string) string {
	if r.Code == fault.DeployDoesNotCompile && IsTyped(action) {
		_, err := compiler.CompileAdhoc(context.Background(), c, action, nil, compiler.WorkLimit(c.Dialect))
		if place, ok := errors.AsType[*aergosql.Place](err); ok && fault.Is(err, r.Text) {
			return "its statements do not fit contract " + c.Name + ": " + place.What
		}
	}
	return Explain(r)
}

// Explain says why a transaction was refused. Receipts have only codes and the contract's own text;
// this program supplies the words.
func Explain(r Receipt) string {
	return txfail.Explain(txformat.Receipt(r), txfail.Limits{
		Value: MaxValue, Row: maxLongRow, ValueMemory: maxValueMemory, ReceiptBody: maxReceiptBody, LoopRows: maxLoopRows,
	})
}
