package validator

import (
	"testing"

	"github.com/aergo-git/aergo-git/objectstore"
)

// TestUnitPool checks that a validator can neither displace the unit of another one, nor make the rounds grow for the same unit again.
func TestUnitPool(t *testing.T) {
	var p unitPool
	id := objectstore.Hash{1}
	large := pooledUnit{unitKey: unitKey{id, "mallory"}, bytes: maxPoolBytes}
	p.addForwarded(large)
	p.addForwarded(pooledUnit{unitKey: unitKey{objectstore.Hash{2}, "mallory"}, bytes: 1})
	p.addForwarded(pooledUnit{unitKey: unitKey{id, "alice"}, bytes: 1})
	if p.len() != 2 {
		t.Errorf("%d units are kept, want one of each validator", p.len())
	}

	p.countAttempt(large.unitKey)
	p.exhaust(large.unitKey)
	p.remove(large.unitKey)
	p.addForwarded(large)
	if first, _ := p.first(func(pooledUnit) bool { return true }); p.len() != 1 || first.from != "alice" {
		t.Errorf("after a unit was given up, %d are kept, and the first is from %s", p.len(), first.from)
	}
}
