package ledger

import (
	"slices"

	"github.com/aergo-git/aergo-git/dd"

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
	if err != nil || owner == "" {
		return "", err
	}
	rights, err := r.RightsIn(state, q.Contract, q.Account)
	if err != nil || rights.IsOwner {
		return "", err
	}

	may := false
	switch q.Kind {
	case sqlcontract.KindCall:
		may, err = mayCall(rights, q.Action, false)
	case sqlcontract.KindPatch:
		may, err = r.Authority().MayRevert(state, q.Args, q.Account)
	}
	if err != nil {
		return "", err
	}
	if !may {
		return owner, nil
	}

	directory, err := r.directory.Head()
	if err != nil {
		return "", err
	}
	isBarred, err := barsFromOpenFiles(directory, rights.Contract(), q.Account)
	if err != nil || !isBarred {
		return "", err
	}
	return owner, nil
}

// MayAccept is MayAcceptAt by the newest directory.
func (r *Ledger) MayAccept(state objectstore.Hash, h sqlcontract.Header, account objectstore.Account) (bool, error) {
	directory, err := r.directory.Head()
	if err != nil {
		return false, err
	}
	return r.MayAcceptAt(directory, state, h, account)
}

// MayAcceptAt reports whether an account could have made a proposal's change itself, in a state: it has the rights of the contract's
// owner, or a role for the action and for all that the action calls.
func (r *Ledger) MayAcceptAt(directory dd.State, state objectstore.Hash, h sqlcontract.Header, account objectstore.Account) (bool, error) {
	rights, err := r.engine.Under(TeamOf(directory)).Rights(prolly.Load(r.nodes, state).Get, h.Contract, account)
	if err != nil {
		return false, err
	}
	actsAsOwner := account == h.ProposedTo()
	if rights.IsTeams {
		actsAsOwner = rights.IsOwner
	}
	if actsAsOwner || h.Kind != sqlcontract.KindCall {
		return actsAsOwner, nil
	}

	contracts, err := r.engine.Contracts(state)
	if err != nil || contracts[h.Contract].Owner != h.ProposedTo() {
		return false, err
	}
	return mayCall(rights, h.Action, true)
}

// ActsAsOwner reports whether a person can do what the owner of a contract may, under their own name or by signing for that owner.
func (r *Ledger) ActsAsOwner(state objectstore.Hash, contract string, person objectstore.Account) (bool, error) {
	rights, err := r.RightsIn(state, contract, person)
	if err != nil || rights.IsTeams || rights.IsOwner {
		return rights.IsOwner, err
	}
	contracts, err := r.engine.Contracts(state)
	if err != nil {
		return false, err
	}
	return r.SignsFor(person, contracts[contract].Owner)
}

// callWord finds ad-hoc statements that may call an action. A false match only means that the owner has to approve.
var callWord = lazyregexp.New(`(?i)\bCALL\b`)

// mayCall reports whether the rights of an account, which is not the owner, allow an action. With nested they must also allow every action
// of the same contract that it can reach.
func mayCall(rights sqlcontract.Rights, action string, nested bool) (bool, error) {
	c := rights.Contract()
	if sqlcontract.IsTyped(action) {
		if nested && callWord().MatchString(action) {
			return false, nil
		}
		if rights.IsEditor {
			return true, nil
		}
		return rights.IsGranted(c.Writers...)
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
			if isGranted, err := rights.IsGranted(a.Roles...); !isGranted {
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
