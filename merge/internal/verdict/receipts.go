package verdict

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Codes of transactions that the merge itself excludes.
const (
	StaleCode  = fault.PatchNotApplicable  // a revert of something that the target does not have
	StrictCode = fault.StrictMergeExcluded // Strict: it would change values in another way than on the source
	StaysCode  = fault.ScratchOnly         // made on a scratch branch, and bound to it
)

// IsRefusal tells whether the target excludes a transaction for another reason than its rows and its schema. No other way of merging may
// get round that.
func IsRefusal(code string) bool {
	codes := []string{StaysCode, StaleCode, StrictCode, fault.CallerNotAllowed, fault.ContractOwnerChanged, fault.Expired, fault.IdempotencyKeyReused, fault.ArgumentsErased}
	return slices.Contains(codes, code) || fault.ClassOf(code) == fault.ClassDenied
}

// IsStale tells whether a transaction was excluded because it had read other rows.
func IsStale(code string) bool {
	return code == fault.SerializationFailure || code == fault.PreconditionFailed
}

// BreaksConstraint tells whether a transaction has failed on a UNIQUE, CHECK, NOT NULL or foreign-key constraint.
func BreaksConstraint(r sqlcontract.Receipt) bool {
	return slices.Contains([]string{fault.UniqueViolation, fault.CheckViolation, fault.NotNullViolation, fault.ForeignKeyViolation}, r.Code)
}

// The texts of the receipts of edits that a plan has excluded. They are part of the format.
const (
	RestatedText            = "restated"
	RestatedWithChoicesText = "restated with choices"
	RestatedWithDropsText   = "restated without dropped columns"
	RestatedIdleText        = "restated without an effect"
	NeedlessText            = "not needed"
	LeftOutText             = "left out by choice"
)

// Restated tells whether a receipt is that of an excluded edit whose change has arrived in another transaction, or was not needed.
func Restated(r sqlcontract.Receipt) bool {
	return r.Code == sqlcontract.CodeMeaningChanged && IsRestatedText(r.Said.Text)
}

// IsRestatedText tells whether the text of a receipt says that its edit was restated, or was not needed.
func IsRestatedText(text string) bool {
	return text == RestatedText || text == NeedlessText || IsInPart(text)
}

// RestatedInPart tells whether a receipt is that of a restated edit, some or all of whose values may not have arrived.
func RestatedInPart(r sqlcontract.Receipt) bool { return Restated(r) && IsInPart(r.Said.Text) }

// IsInPart tells whether the text of a receipt says that values of its restated edit may not have arrived.
func IsInPart(text string) bool {
	return text == RestatedWithChoicesText || text == RestatedWithDropsText || text == RestatedIdleText
}

// IsLeftOut tells whether a receipt is that of a transaction that a plan has left out.
func IsLeftOut(r sqlcontract.Receipt) bool {
	return r.Code == sqlcontract.CodeMeaningChanged && r.Said.Text == LeftOutText
}

// IsOmission tells whether a receipt is that of an excluded transaction whose change has not arrived. The patch of a merge only repeats the
// changes of others.
func IsOmission(r sqlcontract.Receipt) bool {
	return r.Status == sqlcontract.StatusExcluded && !Restated(r) && r.Code != fault.PatchNotApplicable
}

// IsLost tells whether a merge has excluded work that its target lacks, although nobody has chosen to leave it out.
func IsLost(h sqlcontract.Header, r sqlcontract.Receipt) bool {
	deletesTwice := MayBeImport(h) && FindsNoRow(r)
	return IsOmission(r) && !IsLeftOut(r) && !deletesTwice
}

// IsRestatedWithChoices tells whether a receipt is that of an edit that was restated with people's choices.
func IsRestatedWithChoices(r sqlcontract.Receipt) bool {
	return Restated(r) && r.Said.Text == RestatedWithChoicesText
}

// FindsNoRow tells whether a transaction has failed as remove_T does for a missing row.
func FindsNoRow(receipt sqlcontract.Receipt) bool {
	return receipt.Code == fault.RequireFailed && receipt.Said.Text == importactions.NoSuchRow
}
