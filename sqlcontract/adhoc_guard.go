package sqlcontract

import (
	"cmp"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/guard"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// Guard writes the read rules of a restricted account into the action of a call, if that is the text of ad-hoc statements. On main's
// head they then see and change only what the rules show. Guard fails (AG0574) if it cannot ensure that. It returns its own results
// unchanged, so a producer can check a signed text by comparing. a may be nil.
func (e *Engine) Guard(a *Access, contract, action string) (string, error) {
	switch {
	case a == nil || !IsTyped(action):
		return action, nil
	case action == RowChanges && a.Restricts(contract): // they have the old values of their rows
		return "", a.Refuse("sign row changes of " + contract)
	case action == RowChanges:
		return action, nil
	}
	rules, err := e.guardRules(a, contract)
	if err != nil {
		return "", err
	}
	return rules.Apply(action)
}

// CheckGuardHolds fails (AG0444) unless the results of Guard are as safe on an earlier state as on main's head.
func (e *Engine) CheckGuardHolds(a *Access, state objectstore.Hash, contract string) error {
	if a == nil || state == a.Main() {
		return nil
	}
	if c, err := e.ContractAt(state, contract); err != nil || !a.Restricts(contract) && len(c.Uses) == 0 {
		return err
	}
	rules, err := e.guardRules(a, contract)
	if err != nil {
		return err
	}
	then, now := prolly.Load(e.nodes, state), prolly.Load(e.nodes, a.Main())
	same, err := e.sameCode(then, now, contract)
	for _, name := range rules.Deciding() {
		if prefix := statetable.TablePrefix(contract, rules.Contract.Table(name).StoredAs()); same {
			same, err = prolly.Same(then, now, prefix, wire.KeyPrefixEnd(prefix))
		}
	}
	if same {
		return err
	}
	return cmp.Or[error](err, fault.New(fault.SerializationFailure, "Run the transaction again, on main.", "the head of main has another version of %s, or other rows that its read rules depend on", contract))
}

func (e *Engine) guardRules(a *Access, contract string) (guard.Rules, error) {
	c, err := e.ContractAt(a.Main(), contract)
	if fault.Is(err, fault.NotDeployed) {
		err = a.Refuse("write " + contract + ", which is not deployed on main")
	}
	if err != nil {
		return guard.Rules{}, err
	}
	rules := guard.Rules{Contract: c, Hidden: map[*Table][]ReadRule{}}
	for _, t := range c.Tables {
		if a.Hides(contract, t) {
			rules.Hidden[t] = a.Rules(contract, t)
		}
	}
	return rules, nil
}
