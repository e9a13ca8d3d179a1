package commit

import (
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A transaction may depend on earlier ones: by its idempotency key, or by the rows for which it was made. In a group commit these
// may be in the same block, or in a parent that the store does not have yet. The methods in this file hide that.

// KeyedCall is a call with an idempotency key, and its receipt.
type KeyedCall struct {
	Contract, Action string
	Args             map[string]any
	Receipt          sqlcontract.Receipt
}

// RecordKeyed remembers a call of this block for Keyed.
func (b *Builder) RecordKeyed(id objectstore.Hash, call KeyedCall) { b.keyed[id] = call }

// Keyed returns a call of this block that RecordKeyed got.
func (b *Builder) Keyed(id objectstore.Hash) (KeyedCall, bool) {
	call, ok := b.keyed[id]
	return call, ok
}

// WaitForParent waits until the store has the transactions of all earlier blocks.
func (b *Builder) WaitForParent() error {
	if b.parentStored == nil {
		return nil
	}
	return b.parentStored()
}

// Guard returns the guard that keeps calls whose meaning has changed out of the block.
func (b *Builder) Guard() *merge.Guard {
	if b.guard == nil {
		b.guard = NewGuard(b.ledger, b.parent.ID, b.parentStored)
	}
	return b.guard
}

// NewGuard returns a guard for a block on parent. stored may be nil, see merge.Sources.
func NewGuard(l *ledger.Ledger, parent objectstore.Hash, stored func() error) *merge.Guard {
	states := l.ContractStates()
	return merge.NewGuard(l.PastOf(parent), merge.Sources{Scan: l.Store().ScanIndex, Stored: stored,
		Contracts: func(block objectstore.Hash) (objectstore.Hash, error) {
			b, err := l.History().Read(block)
			if err != nil {
				return objectstore.Hash{}, err
			}
			return states.Of(b)
		}})
}
