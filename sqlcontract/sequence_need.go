package sqlcontract

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/analysis"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/sequence"
)

// KeyNeed is what a call does with a sequence.
type KeyNeed = sequence.Need

// KeyNeeds tells a signer which keys to reserve for a call.
type KeyNeeds struct {
	// Sequences has an entry for each sequence from which the call generates keys, and for each one whose table it changes in
	// another way that matters to the choice of the next key.
	Sequences []KeyNeed
	// Trial is set if the counts depend on the stored rows. They are all zero then, and a KeyTrial finds them.
	Trial bool
	// Varies is set if the stored rows can decide which row gets which key. Unlike Trial, it also covers UUIDs.
	Varies bool
}

// drawCache has the results of analysis.DrawsOf, by contract and action.
type drawCache struct {
	mu    sync.Mutex
	draws map[drawKey]*analysis.Draws
}

type drawKey struct {
	codeKey
	action string
}

// drawsOf analyses an action, or ad-hoc statements. A call that cannot run draws nothing.
func (e *Engine) drawsOf(c *Contract, q Request) *analysis.Draws {
	action := q.Action
	key := drawKey{codeKey{name: c.Name, code: c.Code}, action}
	e.draws.mu.Lock()
	d := e.draws.draws[key]
	e.draws.mu.Unlock()
	if d != nil {
		return d
	}
	if IsTyped(action) {
		var err error
		if c, err = e.compileAdhoc(context.Background(), c, action, q.Args, cmp.Or(q.GasLimit, DefaultGas)); err != nil {
			return &analysis.Draws{}
		}
	}
	d = analysis.DrawsOf(c, action)
	e.draws.mu.Lock()
	defer e.draws.mu.Unlock()
	if e.draws.draws == nil || len(e.draws.draws) >= maxAdhoc {
		e.draws.draws = map[drawKey]*analysis.Draws{}
	}
	e.draws.draws[key] = d
	return d
}

// KeysNeeded tells which keys a call of a contract generates, as far as that is known without running it. c is the contract in the
// state. q must have been completed by Complete.
func (e *Engine) KeysNeeded(state objectstore.Hash, c *Contract, q Request) (needs KeyNeeds, err error) {
	if c.Dialect < 2 && len(c.Uses) == 0 || q.Action == RowChanges {
		return needs, nil
	}
	d := e.drawsOf(c, q)
	needs.Trial, needs.Varies = d.Trial, d.Varies
	if err := e.followCalls(state, slices.Clip(d.Calls), &needs); err != nil {
		return needs, err
	}
	for _, draw := range d.Columns {
		need := KeyNeed{Count: draw.Count, Explicit: draw.Explicit}
		need.Sequence, _ = sequence.Of(c, draw.Table, draw.Column)
		needs.Trial = needs.Trial || need.Explicit && need.Count > 0 // a generated key must avoid the explicit ones
		needs.Sequences = append(needs.Sequences, need)
	}
	for i := range needs.Sequences {
		if needs.Trial {
			needs.Sequences[i].Count = 0
		}
	}
	return needs, nil
}

// followCalls notes in needs whether actions of other contracts, or those that they call in turn, generate keys.
func (e *Engine) followCalls(state objectstore.Hash, calls []analysis.Callee, needs *KeyNeeds) error {
	for i := 0; i < len(calls) && !needs.Trial; i++ {
		callee, err := e.find(prolly.Load(e.nodes, state).Get, calls[i].Contract, "")
		if err != nil {
			return err
		}
		if callee == nil {
			continue
		}
		d := e.drawsOf(callee.contract, Request{Action: calls[i].Action})
		needs.Trial, needs.Varies = d.Counts(), needs.Varies || d.Counts() || d.UUIDs
		for _, next := range d.Calls {
			if !slices.Contains(calls, next) {
				calls = append(calls, next)
			}
		}
	}
	return nil
}

// KeyTrial counts the keys that a transaction generates beyond its reservation, see Session.CountKeys.
type KeyTrial struct {
	next  func(Sequence) (int64, error)
	draws *sequence.Draws // of the last run
}

// CountKeys makes the following transactions of the session, until stop is called, generate the keys that their reservation lacks by
// counting up from next. Where next returns 0, they take them from their seeds as usual. It serves Try and Written: no such transaction may be recorded.
func (s *Session) CountKeys(next func(Sequence) (int64, error)) (trial *KeyTrial, stop func()) {
	set := func(t *KeyTrial) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.keyTrial = t
	}
	trial = &KeyTrial{next: next}
	set(trial)
	return trial, func() { set(nil) }
}

// Needs returns the keys that the transaction's reservation lacks.
func (t *KeyTrial) Needs() []KeyNeed {
	if t.draws == nil {
		return nil
	}
	return t.draws.Lacking()
}
