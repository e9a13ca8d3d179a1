package merge

import (
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge/internal/rules"
	"github.com/aergo-git/aergo-git/merge/model"
)

// This file has the exported types of merge rules and conflicts. Package rules applies a rule to a cell.

// Rule says how to settle a cell that both sides changed. It is a row of the system
// contract aergo_merge.
type Rule struct {
	By       string // SAME OURS THEIRS MAX MIN DELTA ACTION MANUAL; "" means MANUAL
	FromZero bool   // DELTA takes 0 as the base of rows that both sides inserted
	Action   string // for ACTION

	typ sqlvalue.Type // of the column
}

// Kind says why a cell or a row is in conflict.
type Kind = model.Kind

// The kinds of conflicts.
const (
	KindCell       = model.KindCell       // both sides changed the cell, and no rule settles it
	KindRow        = model.KindRow        // one side deleted the row, the other changed or deleted it
	KindKey        = model.KindKey        // each side inserted a row of its own under the same key of an identity column
	KindOverflow   = model.KindOverflow   // the result of DELTA does not fit the column
	KindTwice      = model.KindTwice      // the same transaction wrote the cell on both sides
	KindCrissCross = model.KindCrissCross // the merge bases have different values, or the value was erased
	KindDenied     = model.KindDenied     // the signer on the source has no right to write on the target
)

// Cell is a cell in the base, on our side and on their side. Absent says on which sides
// the row does not exist; the value is nil there.
type Cell struct {
	Base, Ours, Theirs any
	BaseAbsent         bool
}

// runAction runs the PRIVATE READONLY action of a USING ACTION rule.
type runAction = rules.RunAction

// settle is rules.Rule.Settle for the exported types.
func (r Rule) settle(c Cell, mark Kind, run runAction) (any, Kind, error) {
	rule := rules.Rule{By: r.By, FromZero: r.FromZero, Action: r.Action, Type: r.typ}
	return rule.Settle(rules.Cell(c), mark, run)
}
