package incoming

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file defines the step, and the questions that its header, class and SQL answer. Those that read the ledger are in step_readers.go.

// A Step is a transaction of the source.
type Step struct {
	model.Pick
	ID     objectstore.Hash
	Header sqlcontract.Header
	Claims claims.Set
	Args   map[string]any // nil if they are erased

	Index    int // among the steps
	Position int // in Block; it may be UnknownPosition before Locate

	Class    Class
	Unit     *Unit
	Table    string // that an imported step writes
	Original *Step  // the call of an import that it restates, or nil
	Restores bool   // it is no transaction of the source, but gives rows the values of earlier choices

	work  *Work
	texts Texts
	text  *sqltype.Usage // nil until SQL is called
}

// UnknownPosition is the position of a picked transaction in its source block.
const UnknownPosition = -1

// Contract returns the name of the contract that a step calls or deploys.
func (step *Step) Contract() string { return step.Header.Contract }

// EditsRows tells whether a step is an edit that can be restated as changes of rows.
func (step *Step) EditsRows() bool {
	return step.Class == AdHoc || step.Class == Imported || step.Class == SignedRows || step.Class == StoredFile
}

// IsGenerated tells whether an import or a merge has made a step in its author's place.
func (step *Step) IsGenerated() bool {
	_, restates := step.Header.Restates()
	return step.Class == Imported || step.Class == SignedRows && (restates || step.Header.GasLimit == sqlcontract.MaxGas-importactions.RowsMark)
}

// MayBringBack tells whether a merge has made a step, and its changes insert a row. That row may be one that somebody had deleted.
func (step *Step) MayBringBack(changes []sqlcontract.RowChange) bool {
	_, restates := step.Header.Restates()
	return step.Class == SignedRows && restates && slices.ContainsFunc(changes, func(c sqlcontract.RowChange) bool { return len(c.Old) == 0 })
}

// AsWritten returns the step as its author has made it: the call of an import if the step restates one, and otherwise the step itself.
func (step *Step) AsWritten() *Step { return cmp.Or(step.Original, step) }

// RestatedClaims returns the claims of a step that also hold for a transaction with its merged change.
func (step *Step) RestatedClaims() claims.Set {
	kept := step.Claims
	kept.Rows, kept.Returns = nil, nil // they are positions among other changes
	if !kept.Undoes() {
		kept.Reverts = step.Header.TakenBack()
	}
	return kept
}

// Removes tells whether an imported step deletes a row.
func (step *Step) Removes() bool { return strings.HasPrefix(step.Header.Action, "remove_") }

// Origin returns who has first signed the change of a step, and when. The parts of one SQL transaction share both.
func (step *Step) Origin() (objectstore.Account, int64) {
	h := step.Header
	if original, ok := h.Restates(); ok {
		return original.Account, original.Created
	}
	return h.Account, h.Created
}

// AddsOnConflict tells whether a step may be an upsert that computes from the row which it finds.
func (step *Step) AddsOnConflict() bool {
	return step.Class == AdHoc && step.SQL().Upserts && step.SQL().ComputesAny()
}

// ExcludedOutcome returns an outcome that has only what Outcome.Conflicting and people need.
func (step *Step) ExcludedOutcome(receipt sqlcontract.Receipt) model.Outcome {
	excluded := branch.Verdict{Transaction: step.Transaction.ID(), Block: step.Block, Code: branch.Excluded}
	return model.Outcome{Verdict: excluded, Transaction: step.Transaction, Receipt: receipt}
}
