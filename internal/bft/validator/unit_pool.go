package validator

import (
	"bytes"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// unitPool has the units that this validator can propose, in the order of their arrival: its own after their trial, and those that others
// have forwarded. Like callPool, it is only in memory.
type unitPool struct {
	mu       sync.Mutex
	units    []pooledUnit
	attempts map[unitKey]int // how often this validator has tried to propose a unit; it outlasts the unit, which may be forwarded again
}

// unitKey names a unit. Different units can have the same id, so each validator's unit is kept apart from those of the others.
type unitKey struct {
	id   objectstore.Hash
	from objectstore.Account
}

type pooledUnit struct {
	unitKey
	members []sqlcontract.Transaction
	bytes   int // of the forwarded request; zero for an own unit
}

// addForwarded keeps a unit of another validator, unless it is known, was given up, or there is no room.
func (p *unitPool) addForwarded(u pooledUnit) {
	p.mu.Lock()
	defer p.mu.Unlock()
	used := 0
	for _, other := range p.units {
		if other.unitKey == u.unitKey {
			return
		}
		if other.from == u.from {
			used += other.bytes
		}
	}
	if used+u.bytes <= maxPoolBytes && p.attempts[u.unitKey] < maxUnitAttempts {
		p.units = append(p.units, u)
	}
}

// addOwn keeps a stored unit that has passed its trial.
func (p *unitPool) addOwn(u pooledUnit) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.attempts, u.unitKey)
	p.units = append(p.units, u)
}

// removeIf removes the units that satisfy a condition.
func (p *unitPool) removeIf(gone func(pooledUnit) bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.units = slices.DeleteFunc(p.units, gone)
}

func (p *unitPool) remove(key unitKey) {
	p.removeIf(func(u pooledUnit) bool { return u.unitKey == key })
}

// first returns the oldest unit that satisfies a condition.
func (p *unitPool) first(wanted func(pooledUnit) bool) (u pooledUnit, found bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.IndexFunc(p.units, wanted)
	if i < 0 {
		return u, false
	}
	return p.units[i], true
}

func (p *unitPool) has(wanted func(pooledUnit) bool) bool {
	_, found := p.first(wanted)
	return found
}

func (p *unitPool) len() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.units)
}

// countAttempt notes that this validator tries to propose a unit, and returns how often it has done so before.
func (p *unitPool) countAttempt(key unitKey) (earlier int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.attempts == nil || len(p.attempts) > maxRefusals {
		p.attempts = map[unitKey]int{}
	}
	earlier = p.attempts[key]
	p.attempts[key]++
	return earlier
}

// exhaust allows no further attempt for a unit, if there was one already. The unit is not accepted again from the same validator.
func (p *unitPool) exhaust(key unitKey) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.attempts[key] > 0 {
		p.attempts[key] = maxUnitAttempts
	}
}

// is tells whether a stored unit has the same members.
func (u pooledUnit) is(stored request.Step) bool {
	sameHeader := func(a, b sqlcontract.Transaction) bool { return bytes.Equal(a.Data, b.Data) }
	return u.id == stored.ID && slices.EqualFunc(u.members, stored.Transactions, sameHeader)
}
