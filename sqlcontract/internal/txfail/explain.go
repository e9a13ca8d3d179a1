package txfail

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/sqlcontract/txformat"
)

// reasons explains the codes of receipts. %s stands for Text.
var reasons = map[string]string{
	fault.RowChangesForbidden:    "row changes are refused, because %s",
	fault.UnsupportedDatabase:    "%s",
	fault.NotDeployed:            "there is no such contract or action: %s",
	fault.CallerNotAllowed:       "this account cannot call the action, because of this restriction: %s",
	fault.PersonalContract:       "this is a personal contract, and %s",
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
	fault.AppendOnlyViolation:    "the table %s is APPEND ONLY, so its rows can never be changed or deleted",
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

	fault.NoLink:                "no link authorizes this: %s",
	fault.LinkFrozen:            "the link is frozen: %s",
	fault.LinkBlockNotPublished: "the link does not accept the block: %s",
	fault.LinkBlockUnknown:      "the block %s has not been relayed to this ledger yet",
	fault.LinkRowNotProven:      "the argument is not proven: %s",
	fault.LinkVersionChanged:    "the contract %s has another version than the link has pinned",
	fault.LinkDailyLimit:        "the row is over the link's daily limit: %s",
}

// Limits has the sizes that explanations name, in bytes.
type Limits struct {
	Value, Row  int // on engine 2
	ValueMemory int // of one statement
	ReceiptBody int
	LoopRows    int
}

// mergeDecisions explains the texts of AG0750 that record a decision of a merge, and no fault of the transaction.
var mergeDecisions = map[string]string{
	"restated":                         "its change has arrived in another transaction",
	"restated with choices":            "it had conflicts, so only the values that were chosen have arrived",
	"restated without dropped columns": "its values for dropped columns were given up, and only its other changes have arrived",
	"restated without an effect":       "it was signed again, but has changed nothing here",
	"not needed":                       "it was not needed, because its change was here already, or was reverted",
	"left out by choice":               "it was left out by choice",
}

// recreated follows "was dropped" in a receipt of AG0750, whether or not anybody has created the table or column again.
const recreated = " and created again"

// migratedColumn matches a receipt of AG0750 about a column. That says "changed" even if the MIGRATION has only read the column.
var migratedColumn = regexp.MustCompile(`before MIGRATION FROM \d+ changed .* \(column .*\)$`)

// Explain says why a transaction was refused. Receipts have only codes and the contract's own text;
// this program supplies the words.
func Explain(r txformat.Receipt, limits Limits) string {
	form, ok := reasons[r.Code]
	limit, isAtLimit := errors.AsType[limitError](r.Local().Cause)
	switch {
	case r.Status == txformat.StatusOK:
		return "ok"
	case !ok && fault.ClassOf(r.Code) == fault.ClassDenied:
		return "its signer has no right to write on this branch"
	case !ok:
		return "refused with " + r.Code
	case isAtLimit:
		return fmt.Sprintf(reasons[fault.TransactionLimit], limit)
	case r.Code == fault.MeaningChanged && mergeDecisions[r.Text] != "":
		return mergeDecisions[r.Text]
	case r.Code == fault.MeaningChanged && strings.Contains(r.Text, recreated):
		return fmt.Sprintf(form, strings.Replace(r.Text, recreated, "", 1))
	case r.Code == fault.MeaningChanged && migratedColumn.MatchString(r.Text):
		return fmt.Sprintf(form, r.Text+" or computed from it")
	case r.Code == fault.CallerNotAllowed && r.Text == "typed":
		return "this account cannot write these rows with SQL"
	case r.Code == fault.Restricted && !r.Erased() && !strings.Contains(r.Text, " "): // see sqltype.HiddenFunction
		return "this account cannot change a row of " + r.Text + ", because read rules hide cells of it that the change needs"
	case r.Code == fault.OutOfGas && r.Gas > 0:
		return fmt.Sprintf("%s: the limit is %d", form, r.Gas)
	case r.Code == fault.TransactionLimit && !r.Erased():
		return fmt.Sprintf(form, limits.exceeded(r.Text))
	case (r.Code == fault.NumericOverflow || r.Code == fault.UnstorableValue) && strings.Contains(r.Text, " "): // see OfValue
		return r.Text
	case r.Code == fault.LinkBlockNotPublished && r.Text == "it cannot be read":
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
func (l Limits) exceeded(text string) string {
	key := fmt.Sprintf("a key of %s can have at most %d bytes, including the names of contract and table", text, wire.MaxKey)
	var limit string
	switch text {
	case "":
		return fmt.Sprintf("a text, BLOB or row can have at most %d KiB (%d bytes)", sqlfunc.MaxValue>>10, sqlfunc.MaxValue)
	case ValueTooLong.Text:
		return fmt.Sprintf("a text or BLOB can have at most %d MiB (%d bytes), and a row %d MiB", l.Value>>20, l.Value, l.Row>>20)
	case TooMuchMemory.Text:
		return fmt.Sprintf("the values that a statement holds at once can have at most %d MiB", l.ValueMemory>>20)
	case BlockExhausted.Text:
		return "the transactions of the block need too much work together"
	case "receipt":
		limit = fmt.Sprintf("the returned rows and events of a transaction can have at most %d KiB together", l.ReceiptBody>>10)
	case "for":
		limit = fmt.Sprintf("the rows of all running FOR loops can have at most %d MiB", l.LoopRows>>20)
	case "answer":
		limit = fmt.Sprintf("the rows that the queries of a transaction read can have at most %d MiB", l.LoopRows>>20)
	default:
		return key
	}
	return fmt.Sprintf("%s (or, if a table is named %s, its key at most %d bytes)", limit, text, wire.MaxKey)
}
