package ledger

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// ProposedTo returns the owner to whom a transaction has to be proposed, because its account lacks the right to make it in a state. It
// returns "" if the account has the right, or if the owner's rights would not help.
func (r *Ledger) ProposedTo(state objectstore.Hash, q sqlcontract.Request) (objectstore.Account, error) {
	if sqlcontract.IsSystem(q.Contract) {
		return "", nil
	}
	contracts, err := r.engine.Contracts(state)
	owner := contracts[q.Contract].Owner
	if err != nil || owner == "" || owner == q.Account {
		return "", err
	}
	may := false
	switch q.Kind {
	case sqlcontract.KindCall:
		may, err = r.mayCall(state, q.Contract, q.Action, q.Account, false)
	case sqlcontract.KindPatch:
		may, err = r.engine.MayRevert(state, q.Args, q.Account)
	}
	if may || err != nil {
		return "", err
	}
	return owner, nil
}

// MayAccept reports whether an account could have made a proposal's change itself, in a state: it is the contract's owner, or has a role
// for the action and for all that the action calls.
func (r *Ledger) MayAccept(state objectstore.Hash, h sqlcontract.Header, account objectstore.Account) (bool, error) {
	if account == h.ProposedTo() || h.Kind != sqlcontract.KindCall {
		return account == h.ProposedTo(), nil
	}
	if contracts, err := r.engine.Contracts(state); err != nil || contracts[h.Contract].Owner != h.ProposedTo() {
		return false, err
	}
	return r.mayCall(state, h.Contract, h.Action, account, true)
}

// callWord finds ad-hoc statements that may call an action. A false match only means that the owner has to approve.
var callWord = lazyregexp.New(`(?i)\bCALL\b`)

// mayCall reports whether the roles of an account, which is not the owner, allow an action. With nested they must also allow every action
// of the same contract that it can reach.
func (r *Ledger) mayCall(state objectstore.Hash, contract, action string, account objectstore.Account, nested bool) (bool, error) {
	c, err := r.engine.ContractAt(state, contract)
	if err != nil {
		return false, err
	}
	get := prolly.Load(r.nodes, state).Get
	if sqlcontract.IsTyped(action) {
		if nested && callWord().MatchString(action) {
			return false, nil
		}
		return sqlcontract.HoldsRole(get, contract, c.Writers, account)
	}
	names := []string{action}
	if nested {
		names = reachableActions(c, action)
	}
	for _, name := range names {
		a := c.Action(name)
		if a == nil || a.Visibility == sqlcontract.Owner {
			return a == nil && !nested, nil // the call of an unknown action fails by itself
		}
		if a.Visibility == sqlcontract.Role {
			if holds, err := sqlcontract.HoldsRole(get, contract, a.Roles, account); !holds {
				return false, err
			}
		}
	}
	return true, nil
}

// reachableActions returns the name of an action, and those of all actions of the same contract that it can call.
func reachableActions(c *sqlcontract.Contract, action string) []string {
	names := []string{action}
	for i := 0; i < len(names); i++ {
		a := c.Action(names[i])
		if a == nil {
			continue
		}
		for st := range a.Statements() {
			if st.Call != nil && st.Call.Use == nil && !slices.Contains(names, st.Call.Action) {
				names = append(names, st.Call.Action)
			}
		}
	}
	return names
}
