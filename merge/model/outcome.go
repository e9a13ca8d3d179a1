package model

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Outcome is the verdict about one candidate and the rows that it changed on the target.
type Outcome struct {
	branch.Verdict
	Transaction sqlcontract.VerifiedTransaction
	Receipt     sqlcontract.Receipt
	Changes     []sqlcontract.RowChange // empty if excluded
	Restated    bool                    // Changes are those of the transactions that Planner.Restate has put in its place
	InPart      bool                    // it is restated, but some or all of its values were given up by choice
	IsNeedless  bool                    // it counts as restated, because the target has its change already, or because a revert cancels it
	Adopted     bool                    // it is restated only because of its signer, so Changes are those of a replay
	Converts    bool                    // it is a step of a migration, and the plan has found that it loses no value of the target
	Compared
}

// IsExcluded tells whether the transaction has no effect on the target.
func (o Outcome) IsExcluded() bool { return o.Code == branch.Excluded }

// Conflicting reports whether the transaction has row changes that do not fit the target. A merge by cell can show their conflicts.
func (o Outcome) Conflicting() bool {
	code := o.Receipt.Code
	return o.Code == branch.Excluded && o.Transaction.Arguments()[sqlcontract.RowsArg] != nil && fault.ClassOf(code) != fault.ClassDenied &&
		!slices.Contains([]string{verdict.StaysCode, fault.CallerNotAllowed, fault.RowChangesForbidden, fault.ContractOwnerChanged, sqlcontract.CodeMeaningChanged}, code)
}

// DeletesTwice tells whether the transaction is excluded only because an import has deleted a row that the target lacks too.
func (o Outcome) DeletesTwice() bool {
	return verdict.FindsNoRow(o.Receipt) && verdict.MayBeImport(o.Transaction.Header())
}

// Compared says how a transaction's effect on the target compares with that on the source. It is filled
// in with Options.Compare, for included transactions.
type Compared struct {
	Unlike    Unlike
	Different bool // it had another effect here
	NoEffect  bool // it changed rows on the source, and changes none here
}

// Unlike lists the cells of the target that a transaction overwrites although its author did not see their values. It maps the
// state key of a row to column names. The name "" stands for the whole row.
//
//	there    here
//	10 → 7    9 → 7   unlike: the 9 is overwritten
//	10 → 7    7 → 7   alike: the target has the value already
//	10 → 9    4 → 3   alike: a difference, as of a sale or a payment, adds up
//
// Times are alike if they are equally far from the times of the two blocks, and if both replace a time
// or none.
type Unlike map[string][]string

// Adoptions has the texts that RecordAdoptions has noted, by transaction.
type Adoptions map[objectstore.Hash]string

// Explain returns the receipt of an adopted transaction as that of a restated edit. It returns any other receipt as it is.
func (a Adoptions) Explain(receipt sqlcontract.Receipt) sqlcontract.Receipt {
	if text, ok := a[receipt.Transaction]; ok {
		receipt.Code, receipt.Said.Text = sqlcontract.CodeMeaningChanged, text
	}
	return receipt
}
