package sqlcontract

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/analysis"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// MeaningChanged compares what a call does under the versions was with what it would do in this block. It names the first
// difference, or returns "" if the call depends on nothing that differs. was are versions of the state with the root state. If
// state is zero, they come from a Basis, and must be earlier versions of this block's state.
//
// A changed REQUIRE, CHECK or INVARIANT is no difference: it can refuse the call, but cannot give it another effect.
func (s *Session) MeaningChanged(t VerifiedTransaction, was []ContractVersion, state objectstore.Hash) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e, from := s.tree.engine, get(s.get)
	if !state.IsZero() {
		from = prolly.Load(e.nodes, state).Get
	}
	now, err := usedVersions(t.header.Contract, s.find)
	if err != nil {
		return "", err
	}
	was = slices.Clone(was)
	histories := make([][]version, len(was))
	for i, v := range was {
		if histories[i], err = historyOf(from, v); err != nil {
			return "", err
		}
		if n := len(histories[i]); n == 0 {
			return fmt.Sprintf("it was made for a version of contract %s that this branch does not have", v.Name), nil
		} else if was[i].contract, err = e.contract(v.Name, histories[i][n-1].source, false); err != nil {
			return "", err
		}
	}
	call, signedFor := analysis.Call{Contract: t.header.Contract, Action: t.header.Action, Args: t.args}, compiledVersions(was)
	before, after := analysis.DependenciesOf(call, signedFor, signedFor), analysis.DependenciesOf(call, compiledVersions(now), signedFor)
	for i, v := range was {
		present, err := versionsIn(s.get, v.Name)
		if err != nil {
			return "", err
		}
		if cause, err := e.migratedBetween(v.Name, histories[i], present, before); cause != "" || err != nil {
			return cause, err
		}
	}
	return before.Difference(after), nil
}

// historyOf gives the versions of a contract up to v, oldest first, or none if the state does not have v. If the numbers differ,
// because branches deployed in another order, the first version with the same source counts.
func historyOf(from get, v ContractVersion) ([]version, error) {
	all, err := versionsIn(from, v.Name)
	if v.Number > 0 && v.Number <= int64(len(all)) && all[v.Number-1].code == v.Code {
		return all[:v.Number], err
	}
	return all[:1+slices.IndexFunc(all, func(x version) bool { return x.code == v.Code })], err
}

// migratedBetween names a MIGRATION that has changed a table of a call in only one of two histories of a contract.
func (e *Engine) migratedBetween(name string, was, now []version, call *analysis.Dependencies) (string, error) {
	common := 0
	for common < min(len(was), len(now)) && was[common].code == now[common].code {
		common++
	}
	type migration struct {
		from        int
		table, text string
	}
	var ran [2][]migration
	for side, history := range [][]version{was, now} {
		for from := max(common, 1); from < len(history); from++ {
			c, err := e.contract(name, history[from].source, false)
			if err != nil {
				return "", err
			}
			m := c.Migration(from)
			if m == nil {
				continue
			}
			if table, ok := call.ChangedBy(name, m); ok {
				ran[side] = append(ran[side], migration{from, table, ir.BodyText(m.Body)})
			}
		}
	}
	for len(ran[0]) > 0 && len(ran[1]) > 0 && ran[0][0].text == ran[1][0].text {
		ran[0], ran[1] = ran[0][1:], ran[1][1:]
	}
	switch {
	case len(ran[1]) > 0:
		return fmt.Sprintf("it was made before MIGRATION FROM %d changed table %s.%s", ran[1][0].from, name, ran[1][0].table), nil
	case len(ran[0]) > 0:
		return fmt.Sprintf("it was made after MIGRATION FROM %d changed table %s.%s, and that MIGRATION has not run here", ran[0][0].from, name, ran[0][0].table), nil
	}
	return "", nil
}
