package sqlcontract

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/access"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/deployplan"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/query"
)

// Access says which rows and cells the read rules show to a restricted account. A nil Access sees everything. Its methods are documented
// with it: go doc ./sqlcontract/internal/access Access
type Access = access.Access

// mainRules has the read rules of one state.
type mainRules struct {
	*access.Rules
	state *prolly.Map
}

// Access is [Authority.Access] in a ledger that is not a team's.
func (e *Engine) Access(main objectstore.Hash, account objectstore.Account) (*Access, error) {
	return e.Under(nil).Access(main, account)
}

// Access returns what an account sees by the read rules and roles in a state of main, or nil if they hide nothing from it. The anonymous
// reader has the empty account. The directory exempts some accounts, which the caller must check.
func (a Authority) Access(main objectstore.Hash, account objectstore.Account) (*Access, error) {
	rules, err := a.engine.rulesAt(main)
	if err != nil || !rules.Any() {
		return nil, err
	}
	return rules.For(account, rules.state, func(c *Contract, owner objectstore.Account) (access.Rights, error) {
		rights, err := a.team.rightsIn(rules.state.Get, &deployed{contract: c, owner: owner}, account)
		return access.Rights{IsOwner: rights.IsOwner, IsGranted: rights.IsGranted}, err
	})
}

// HasReadRules reports whether a contract in a state has a read rule.
func (e *Engine) HasReadRules(state objectstore.Hash) (bool, error) {
	rules, err := e.rulesAt(state)
	return err == nil && rules.Any(), err
}

// Uncovered describes how the read rules of main would show more, if main took the deploys that lead from one state to another.
func (e *Engine) Uncovered(main, before, after objectstore.Hash) ([]string, error) {
	rules, err := e.rulesAt(main)
	if err != nil {
		return nil, err
	}
	var list []string
	for _, c := range rules.Contracts() {
		var versions [2]*Contract
		for i, state := range []objectstore.Hash{before, after} {
			if versions[i], err = e.ContractAt(state, c.Name); err != nil && !fault.Is(err, fault.NotDeployed) {
				return nil, err
			}
		}
		list = append(list, deployplan.Uncovered(c, versions[0], versions[1])...)
	}
	return list, nil
}

// rulesAt returns the rules of a state. It remembers the last state, which is nearly always main's head.
func (e *Engine) rulesAt(root objectstore.Hash) (_ *mainRules, err error) {
	last := opaque.Load(&e.lastRules)
	if last != nil && last.state.Root() == root {
		return last, nil
	}
	rules := &mainRules{state: prolly.Load(e.nodes, root)}
	if last != nil && e.SharesContracts(last.state.Root(), root) {
		rules.Rules = last.Rules
	} else if rules.Rules, err = e.readRules(rules.state); err != nil {
		return nil, fmt.Errorf("finding the read rules: %w", err)
	}
	opaque.Store(&e.lastRules, rules)
	return rules, nil
}

func (e *Engine) readRules(state *prolly.Map) (*access.Rules, error) {
	list, err := contractsOf(state)
	if err != nil {
		return nil, err
	}
	rules := access.NewRules(&e.queries.Evaluators, slicesx.Map(list, func(c ContractInfo) string { return c.Name }))
	for _, c := range list {
		v, err := findVersion(state.Get, c.Name, int64(c.Version))
		if err != nil {
			return nil, err
		}
		if v != nil && !mayHaveReadRules(v.source) {
			continue
		}
		contract, err := e.compileVersion(state.Get, c.Name, int64(c.Version))
		if err != nil {
			return nil, err
		}
		rules.Add(contract, c.Owner)
	}
	return rules, nil
}

// mayHaveReadRules saves compiling most contracts.
func mayHaveReadRules(source string) bool {
	_, rest, _ := strings.Cut(unicode15.ToUpper(source), "READ")
	return strings.Contains(rest, "RULE")
}

// states is Engine.states with the indexes of the tree or its origin. A Workspace changes its files without the lock, and perhaps while
// the rows of a query are still read, so they are no index for a restricted reader.
func (t *Tree) states(a *Access) query.States {
	states := t.engine.states()
	origin := t.origin()
	if origin == nil {
		return states
	}

	forks := stateForks{origin, t.engine}
	states.Forks = forks
	if a != nil && !t.unstored {
		states.Index = forks.search
	}
	return states
}

// search is an [access.Index]. It prefers a file with the wanted state, and otherwise reads the committed state of the origin.
func (f stateForks) search(ctx context.Context, s access.Search) (state *prolly.Map, steps int64, err error) {
	t, states := f.origin, f.engine.states()
	states.Forks, states.Index = f, f.search // for the subqueries of rules
	if s.State != t.Root() {
		wanted := states.At(s.State)
		steps, err = states.SearchForks(ctx, wanted, s)
		if !errors.Is(err, query.ErrNoFork) {
			return wanted.Map(), steps, err
		}
	}

	steps, err = states.Search(ctx, s, func(open func(query.Source) error) error {
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.closed {
			return ErrBusy
		}
		state = t.state
		return open(&headState{t.engine.pastState(state), t})
	})
	return state, steps, err
}
