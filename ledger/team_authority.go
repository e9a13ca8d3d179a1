package ledger

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An admin's key also signs for the accounts that the team holds, see package dd. It does so only where the admin's own account lacks
// the right. This file has that rule.

// SigningAccount returns the account that signs a transaction for which q.Account asks in a state. It is the owner of the contract, if
// the person lacks the right and can sign for that owner. Otherwise it is q.Account.
func (r *Ledger) SigningAccount(state objectstore.Hash, q sqlcontract.Request) (objectstore.Account, error) {
	directory, err := r.DD().Head()
	if err != nil {
		return "", err
	}
	held, err := directory.HeldBy(q.Account)
	if err != nil || len(held) == 0 {
		return q.Account, err
	}

	owner, err := r.neededOwner(state, q)
	if err != nil {
		return "", err
	}
	if slices.Contains(held, owner) {
		return owner, nil
	}
	return q.Account, nil
}

// neededOwner returns the owner whose rights a transaction needs, or "" if those of its own account suffice.
func (r *Ledger) neededOwner(state objectstore.Hash, q sqlcontract.Request) (objectstore.Account, error) {
	if q.Kind == sqlcontract.KindCall && q.Contract == RoleContract {
		return r.neededGrantor(state, q)
	}
	isNew, err := r.MakesTeamTable(state, q)
	if err != nil || isNew {
		return "", err
	}

	if q.Kind == sqlcontract.KindDeploy {
		contracts, err := r.engine.Contracts(state)
		if err != nil {
			return "", err
		}
		_, exists := contracts[q.Contract]
		if owner := ownerOfRules(contracts, q.Contract); owner != "" && !exists {
			return owner, nil
		}
	}
	return r.ProposedTo(state, q)
}

// neededGrantor is neededOwner for a call that grants or revokes a role.
func (r *Ledger) neededGrantor(state objectstore.Hash, q sqlcontract.Request) (objectstore.Account, error) {
	name, _ := q.Args["contract"].(string)
	rights, err := r.RightsIn(state, name, q.Account)
	if err != nil || rights.IsTeams || rights.Contract() == nil {
		return "", err
	}
	if joins := q.Args["account"] == string(sqlcontract.TeamHolder); joins && !sqlcontract.HasOwnRules(rights.Contract()) {
		return "", nil
	}
	contracts, err := r.engine.Contracts(state)
	return contracts[name].Owner, err
}

// SignsFor reports whether an account is a person's own, or is held by the team and has a key of that person.
func (r *Ledger) SignsFor(person, account objectstore.Account) (bool, error) {
	if person == account {
		return true, nil
	}
	directory, err := r.DD().Head()
	if err != nil {
		return false, err
	}
	held, err := directory.HeldBy(person)
	return slices.Contains(held, account), err
}

// AcceptingAccount returns the account with which a person can accept a proposal in a state: their own, or else the owner of its
// contract. It returns "" if there is none.
func (r *Ledger) AcceptingAccount(state objectstore.Hash, proposal sqlcontract.Header, person objectstore.Account) (objectstore.Account, error) {
	mayAccept, err := r.MayAccept(state, proposal, person)
	if err != nil || mayAccept {
		return person, err
	}
	signs, err := r.SignsFor(person, proposal.ProposedTo())
	if err != nil || !signs || person == proposal.ProposedTo() { // the creator of a team's contract may have lost their rights
		return "", err
	}
	return proposal.ProposedTo(), nil
}

// ApproverOf names in an advice who has the owner's rights in a contract of main.
func (r *Ledger) ApproverOf(contract string, owner objectstore.Account) string {
	state, err := r.StateOf(string(branch.Main))
	if err != nil {
		return r.Approver(owner) // only the advice is less exact
	}
	if rights, _ := r.RightsIn(state, contract, owner); rights.IsTeams {
		return "an admin"
	}
	return r.Approver(owner)
}

// Approver names in an advice who signs for an owner.
func (r *Ledger) Approver(owner objectstore.Account) string {
	directory, err := r.DD().Head()
	if err != nil {
		return r.Called(owner) // only the advice is less exact
	}
	if isHeld, _ := directory.IsHeldByTeam(owner); isHeld {
		return "an admin"
	}
	return r.Called(owner)
}

// SignedForTeam returns the person who has signed a transaction of a block for an account that the team holds, or "".
func (r *Ledger) SignedForTeam(b branch.Block, t Body) (objectstore.Account, error) {
	if _, isForTeam := sign.SoleSigner(t.Raw.Seal); !isForTeam || b.Ledger != r.ID() {
		return "", nil
	}
	directory, err := r.DD().At(b.Directory)
	if err != nil {
		return "", err
	}
	return directory.SignedForTeam(t.Raw.Seal)
}
