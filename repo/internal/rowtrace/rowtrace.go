// Package rowtrace follows rows through the statements of a transaction. Signed row changes have only the net change under each key, and
// nobody can run their SQL again, so their signer records which rows have moved and which writes were indirect.
package rowtrace

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Trace has the statements whose net changes hide something. The zero value has none, and copies are independent.
type Trace struct {
	last   *statement
	writes int
	isLost bool // there were too many writes
}

type statement struct {
	from, to rowset.Log             // before and after it
	writes   []sqlcontract.RowWrite // without their values
	before   *statement
}

// Add notes the effect of a statement that has begun at a log.
func (t *Trace) Add(from rowset.Log, e sqlcontract.Effect) {
	t.writes += max(len(e.Writes), int(e.Receipt.Changed))
	if t.isLost || e.WritesUnlisted || t.writes > claims.MaxWrites {
		*t = Trace{isLost: true}
		return
	}
	if e.Writes == nil {
		return
	}

	t.last = &statement{from: from, to: e.Log, before: t.last}
	for _, w := range e.Writes {
		t.last.writes = append(t.last.writes, sqlcontract.RowWrite{OldKey: bytes.Clone(w.OldKey), NewKey: bytes.Clone(w.NewKey), Depth: w.Depth})
	}
}

// Claim describes the net changes that one contract has between two logs. It returns nil if they hide nothing, or if it cannot tell.
func (t Trace) Claim(from, to rowset.Log, contract string, net []rowset.Change) (claims.Rows, error) {
	if t.last == nil {
		return nil, nil
	}
	var statements []*statement
	for s := t.last; s != nil; s = s.before {
		statements = append(statements, s)
	}

	f, err := newFollower(contract)
	if err != nil {
		return nil, err
	}
	for _, s := range slices.Backward(statements) {
		if err := f.addChanges(from, s.from); err != nil {
			return nil, err
		}
		f.addStatement(s.writes)
		from = s.to
	}
	if err := f.addChanges(from, to); err != nil {
		return nil, err
	}
	return f.claim(net), nil
}
