package sqlcontract

import (
	"errors"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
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

// Said is the former name of Output, and the name of the field of this type in a Receipt.
//
// Deprecated: Use [Output].
type Said = Output

// Event is one EMIT, in order.
type Event = txformat.Event

// Cause returns the error of the value on which the transaction has failed, or nil. It has a method SQLState. Only a receipt that comes straight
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

// reasons explains the codes of receipts. %s stands for Text.
var reasons = map[string]string{
	fault.RowChangesForbidden:    "row changes are refused, because %s",
	fault.UnsupportedDatabase:    "%s",
	fault.NotDeployed:            "there is no such contract or action: %s",
	fault.CallerNotAllowed:       "this account cannot call the action, because of this restriction: %s",
	fault.Restricted:             "%s",
	fault.ArgumentMismatch:       "the arguments do not fit: %s",
	fault.ReentrantCall:          "contract %s was called again while it was running",
	fault.CallsTooDeep:           "actions call each other more than 16 levels deep: %s",
	fault.PinnedVersion:          "this version of a contract is not the current one: %s",
	fault.RequireFailed:          "%s",
	fault.CheckViolation:         "CHECK would break: %s",
	fault.UniqueViolation:        "this key is taken: %s",
	fault.KeyCollision:           "another row has the generated key already: %s",
	fault.KeysExhausted:          "the identity column %s has no keys left",
	fault.NotNullViolation:       "a value is missing: %s",
	fault.ForeignKeyViolation:    "a referenced row is missing, or still referenced: %s",
	fault.InvariantViolation:     "INVARIANT %s would break",
	fault.UnstorableValue:        "a value has the wrong type: %s",
	fault.NumericOverflow:        "an integer is larger than 64 bits, or the result is a REAL: %s",
	codeAppendOnly:               "the table %s is APPEND ONLY, so its rows can never be changed or deleted",
	fault.OutOfGas:               "out of gas",
	fault.TransactionLimit:       "a limit is exceeded: %s", // see exceeded
	fault.ChangesTooLarge:        "it changes more rows than the 64 MiB of one block can hold: only %s of them fit",
	fault.MergeBlockFull:         "the merge block was full",
	fault.InvalidJSON:            "a text is not valid JSON, or a JSON path is not valid",
	fault.FunctionFailed:         "a function failed: %s",
	fault.FunctionNotLoaded:      "the code of a function cannot be loaded: %s",
	fault.NeedsEngine2:           "it needs engine 2",
	fault.StatementFailed:        "SQLite refused a statement",
	fault.PreconditionFailed:     "a precondition is false",
	fault.Expired:                "it has expired",
	fault.AlreadyIncluded:        "it ran on this branch already",
	fault.WrongBranch:            "it was signed for another branch",
	fault.IdempotencyKeyReused:   "another transaction with the same idempotency key ran before",
	fault.ArgumentsErased:        "its arguments were erased",
	fault.PatchNotApplicable:     "it is a patch, but the rows here have other values than it expects: %s",
	fault.StrictMergeExcluded:    "it would have another effect here than on its own branch (--strict)",
	fault.ScratchOnly:            "it was made on a scratch branch",
	fault.DeployDoesNotCompile:   "the contract does not compile: %s",
	fault.DeployLosesRows:        "the new version would delete or change stored rows, or remove a permanent guarantee: %s",
	fault.DeployCallMismatch:     "a CALL or USE does not fit the deployed contracts: %s",
	fault.KeyRotated:             "the keys of its signer were changed later, so it must be signed again",
	fault.KeyRevoked:             "the key of its signer was revoked",
	fault.InvariantProtected:     "the branch protects its INVARIANTs, and this one would be removed or changed: %s",
	fault.InvariantRequired:      "the branch requires an INVARIANT, but this contract has none: %s",
	fault.SerializationFailure:   "its statements return other rows, or change another number of rows, than between its BEGIN and COMMIT",
	fault.PriceTooHigh:           "the price on this branch is higher than its signer agreed to",
	fault.InsufficientFunds:      "neither its signer nor a sponsor has the coins for its gas limit",
	fault.CoinUnusable:           "the coin of this branch cannot take fees",
	fault.FeeSpent:               "it would leave too few coins for its own fee",
	fault.ContractOwnerChanged:   "on this branch the contract %s belongs to another owner",
	fault.DeployOutdated:         "it was made for an older version than the current one, %s",
	fault.MeaningChanged:         "it would have another meaning here: %s",
	fault.DeployBreaksConstraint: "the stored rows break the new contract: %s",

	codeNoLink:       "no link authorizes this: %s",
	codeFrozen:       "the link is frozen: %s",
	codeNotPublished: "the link does not accept the block: %s",
	codeNoHead:       "the block %s has not been relayed to this ledger yet",
	codeNotProven:    "the argument is not proven: %s",
	codeOtherVersion: "the contract %s has another version than the link has pinned",
	codeDayLimit:     "the row is over the link's daily limit: %s",
}

// ExplainCall is Explain for a call of the contract c. If ad-hoc statements did not compile, the receipt has only the code of
// the compiler's error, so ExplainCall compiles them again to name the cause.
func ExplainCall(c *Contract, r Receipt, action string) string {
	if r.Code == fault.DeployDoesNotCompile && IsTyped(action) {
		_, err := compiler.CompileAdhoc(c, action, nil, compiler.WorkLimit(c.Dialect))
		if place, ok := errors.AsType[*aergosql.Place](err); ok && fault.Is(err, r.Text) {
			return "its statements do not fit contract " + c.Name + ": " + place.What
		}
	}
	return Explain(r)
}

// Explain says why a transaction was refused. Receipts have only codes and the contract's own text;
// this program supplies the words.
func Explain(r Receipt) string {
	form, ok := reasons[r.Code]
	switch {
	case r.Status == StatusOK:
		return "ok"
	case !ok && fault.ClassOf(r.Code) == fault.ClassDenied:
		return "its signer has no right to write on this branch"
	case !ok:
		return "refused with " + r.Code
	case r.Code == fault.CallerNotAllowed && r.Text == "typed":
		return "this account cannot write these rows with SQL"
	case r.Code == fault.OutOfGas && r.Gas > 0:
		return fmt.Sprintf("%s: the limit is %d", form, r.Gas)
	case r.Code == fault.TransactionLimit && !r.Erased():
		return fmt.Sprintf(form, exceeded(r.Text))
	case (r.Code == fault.NumericOverflow || r.Code == fault.UnstorableValue) && strings.Contains(r.Text, " "): // see valueFailure
		return r.Text
	case r.Code == codeNotPublished && r.Text == "it cannot be read":
		return fmt.Sprintf(form, r.Text) + " (if the other ledger has engine 2, this one needs it, too)"
	case r.Code == fault.RequireFailed && r.Text == "":
		return "a REQUIRE of the contract is false"
	case !strings.Contains(form, "%s"):
		return form
	case r.Text == "":
		return strings.TrimRight(strings.ReplaceAll(form, "%s", ""), ": ")
	}
	return fmt.Sprintf(form, r.Text)
}

// exceeded names the limit behind the text of an AG0421 receipt, and its size. The text is a fixed word, or the name of the table or
// INVARIANT whose key is too long. A table can have one of the fixed words as its name.
func exceeded(text string) string {
	key := fmt.Sprintf("a key of %s can have at most %d bytes, including the names of contract and table", text, wire.MaxKey)
	var limit string
	switch text {
	case "":
		return fmt.Sprintf("a text, BLOB or row can have at most %d KiB (%d bytes)", sqlfunc.MaxValue>>10, sqlfunc.MaxValue)
	case valueTooLong.text:
		return fmt.Sprintf("a text or BLOB can have at most %d MiB (%d bytes), and a row %d MiB", MaxValue>>20, MaxValue, maxLongRow>>20)
	case tooMuchMemory.text:
		return fmt.Sprintf("the values that a statement holds at once can have at most %d MiB", maxValueMemory>>20)
	case blockExhausted.text:
		return "the transactions of the block need too much work together"
	case "receipt":
		limit = fmt.Sprintf("the returned rows and events of a transaction can have at most %d KiB together", maxReceiptBody>>10)
	case "for":
		limit = fmt.Sprintf("the rows of all running FOR loops can have at most %d MiB", maxLoopRows>>20)
	case "answer":
		limit = fmt.Sprintf("the rows that the queries of a transaction read can have at most %d MiB", maxLoopRows>>20)
	default:
		return key
	}
	return fmt.Sprintf("%s (or, if a table is named %s, its key at most %d bytes)", limit, text, wire.MaxKey)
}
