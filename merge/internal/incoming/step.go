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

// Class says what a transaction is to the plan. All classes but action are edits.
type Class uint8

const (
	Action     Class = iota // a call of a hand-written action, a revert, or a transaction whose arguments were erased
	AdHoc                   // SQL statements
	Imported                // a call that an import has made
	SignedRows              // row changes of a contract
	Tracked                 // a commit of a plain database
	Deployment
)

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
func (e *Step) Contract() string { return e.Header.Contract }

// canBeCancelled tells whether a step changes only rows, and is an edit or a commit.
func (e *Step) canBeCancelled() bool {
	return e.EditsRows() || e.Class == Tracked && e.Header.Kind == sqlcontract.KindCall
}

// EditsRows tells whether a step is an edit that can be restated as changes of rows.
func (e *Step) EditsRows() bool {
	return e.Class == AdHoc || e.Class == Imported || e.Class == SignedRows
}

// IsGenerated tells whether an import or a merge has made a step in its author's place. No merge may lose such a step unasked, because nobody
// has written SQL whose result could be meant.
func (e *Step) IsGenerated() bool {
	_, restates := e.Header.Restates()
	return e.Class == Imported || e.Class == SignedRows && (restates || e.Header.GasLimit == sqlcontract.MaxGas-importactions.RowsMark)
}

// MayBringBack tells whether a merge has made a step, and its changes insert a row. That row may be one that somebody had deleted.
func (e *Step) MayBringBack(changes []sqlcontract.RowChange) bool {
	_, restates := e.Header.Restates()
	return e.Class == SignedRows && restates && slices.ContainsFunc(changes, func(c sqlcontract.RowChange) bool { return len(c.Old) == 0 })
}

// AsWritten returns the call of an import in place of the step that restates it.
func (e *Step) AsWritten() *Step { return cmp.Or(e.Original, e) }

// RestatedClaims returns the claims of a step that also hold for a transaction with its merged change.
func (e *Step) RestatedClaims() claims.Set {
	kept := e.Claims
	kept.Rows = nil // they are positions among other changes
	if !kept.Undoes() {
		kept.Reverts = e.Header.TakenBack()
	}
	return kept
}

// Removes tells whether an imported step deletes a row.
func (e *Step) Removes() bool { return strings.HasPrefix(e.Header.Action, "remove_") }

// loadedBytes returns the size of the rows of a call of load_T.
func (e *Step) loadedBytes() int {
	rows, _ := e.Args["rows"].(string)
	return len(rows)
}

// Origin identifies the SQL transaction of a step, whose parts share their signer and their time.
func (e *Step) Origin() (objectstore.Account, int64) {
	h := e.Header
	if original, ok := h.Restates(); ok {
		return original.Account, original.Created
	}
	return h.Account, h.Created
}

// AddsOnConflict tells whether a step may be an upsert that computes from the row which it finds.
func (e *Step) AddsOnConflict() bool {
	return e.Class == AdHoc && e.SQL().Upserts && e.SQL().ComputesAny()
}

// ExcludedOutcome returns an outcome that has only what Outcome.Conflicting and people need.
func (e *Step) ExcludedOutcome(receipt sqlcontract.Receipt) model.Outcome {
	excluded := branch.Verdict{Transaction: e.Transaction.ID(), Block: e.Block, Code: branch.Excluded}
	return model.Outcome{Verdict: excluded, Transaction: e.Transaction, Receipt: receipt}
}
