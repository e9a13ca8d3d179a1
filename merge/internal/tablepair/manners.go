package tablepair

import (
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
)

// Two equal values are one change if both sides have set them, but two changes if both have computed them, as with stock = stock - 1. So
// the comparison of a cell must know the manner in which it was written. This file looks that up in the statements and triggers of the
// source, for a column of the target.

// Computing has the manners in which a value depends on the old one, and Assigning the others.
const (
	Computing = sqltype.Adds | sqltype.Computes
	Assigning = sqltype.Sets | sqltype.Derives
)

// Manner returns the ways in which the statements of a step assign the i-th value column.
func (p *Pair) Manner(e *incoming.Step, i int) sqltype.Manner {
	if e.Class != incoming.AdHoc {
		return 0
	}
	return p.programs.Of(p.Version, e.Header.Action).Manner(p.There.Name, p.NameOnSource(i))
}

// TriggerManner returns the ways in which the triggers of the source assign the i-th value column.
func (p *Pair) TriggerManner(i int) sqltype.Manner {
	return p.programs.Of(p.Version, "").TriggerManner(p.There.Name, p.NameOnSource(i))
}

// IsWrittenByTriggers tells whether triggers of the source write the table.
func (p *Pair) IsWrittenByTriggers() bool {
	return p.programs.Of(p.Version, "").TriggersWrite(p.There)
}

// MayHaveComputed tells whether a step may have computed a cell from its old value. Signed row changes do not say how they came about, so
// they may have; an import has not.
func (p *Pair) MayHaveComputed(e *incoming.Step, i int) bool {
	if e.Class != incoming.AdHoc {
		return e.AsWritten().Class == incoming.SignedRows
	}
	if p.IsConverted(i) && p.Source[i] < 0 {
		return e.SQL().ComputesAny()
	}
	return p.Manner(e, i)&Computing != 0
}

// AddsBlindly tells whether a step only adds to a cell, and nothing else in it depends on the cell's value.
func (p *Pair) AddsBlindly(e *incoming.Step, i int) bool {
	text, name := e.SQL(), p.NameOnSource(i)
	return p.Manner(e, i) == sqltype.Adds && !p.IsConverted(i) && !text.SelectsBy(name) && !text.DerivesFrom(name)
}
