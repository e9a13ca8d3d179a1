package sqlcontract

import (
	"cmp"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/commitment"
)

// saltTables adapts the commitments of the stored rows to the new version.
func (d *deploy) saltTables(c *Contract) error {
	s := d.s
	if format, err := s.base.Format(); err != nil || format != prolly.Format2 || s.open != nil {
		return err
	}
	scan := func(prefix []byte, fn func(key, value []byte) error) error {
		return s.eachRow(prefix, func(key, value []byte) error {
			if d.meter.add(gasRowWritten + uint64(len(key)+len(value))*gasByteRead); d.meter.over() {
				return fail(fault.OutOfGas, "")
			} else if s.capture.full() {
				return d.tooLarge()
			}
			return fn(key, value)
		})
	}
	return commitment.State{Get: s.get, Put: s.put}.Deploy(cmp.Or(d.old, &deployed{}).contract, c, d.blind, scan)
}

// writeCommitments captures the commitments of rows that the running transaction has written. d is its deploy, or nil.
func (s *Session) writeCommitments(rows []RowChange, d *deploy) error {
	var ruled []*Contract
	if d != nil && d.fresh != nil {
		ruled = append(ruled, d.fresh.contract) // first, so that it hides the old version
	}
	for _, db := range s.touched {
		if len(db.contract.ReadRules) > 0 {
			ruled = append(ruled, db.contract)
		}
	}
	if ruled == nil || s.open != nil { // a workspace makes no block
		return nil
	}
	w := commitment.Writer{State: commitment.State{Get: s.get, Put: s.put}, Contracts: ruled}
	for _, r := range rows {
		if err := w.Write(r.Key, r.New); err != nil {
			return err
		}
	}
	return nil
}

// countChanged returns Receipt.Changed for net rows.
func countChanged(rows []RowChange) (n uint64) {
	for _, r := range rows {
		if !rowproof.IsEntry(r.Key) {
			n++
		}
	}
	return n
}

// RedactedRoot returns the root to which the proofs for restricted readers lead, or nil if the block's state has none.
func (e *Engine) RedactedRoot(block *Sealed) ([]byte, error) {
	redacted, ok, err := rowproof.Redact(e.stateOf(block))
	if err != nil || !ok {
		return nil, err
	}
	root, err := redacted.Root()
	return root[:], err
}
