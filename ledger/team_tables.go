package ledger

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// RoleContract is the system contract that stores the roles of all contracts.
const RoleContract = "aergo_role"

// MakesTeamTable reports whether a transaction is the first deploy of a contract that its signer gives to the team.
func (r *Ledger) MakesTeamTable(state objectstore.Hash, q sqlcontract.Request) (bool, error) {
	if q.Kind != sqlcontract.KindDeploy {
		return false, nil
	}
	isTeams, err := r.IsTeams()
	if err != nil || !isTeams {
		return false, err
	}
	return r.joinsTeam(state, q)
}

// ownerOfRules returns the owner of the database whose merge rules are stored under a name, or "" if there is no such database. Such a
// store belongs to that owner, and editors cannot write it.
func ownerOfRules(contracts map[string]sqlcontract.ContractInfo, name string) objectstore.Account {
	database, isStore := plainrules.DatabaseOf(name)
	if !isStore {
		return ""
	}
	return contracts[database].Owner
}

// SourceToDeploy returns the source of a draft. The editors may write a new contract that has only tables.
func (r *Ledger) SourceToDeploy(d sqlcontract.Draft) (string, error) {
	if d.Replaces != 0 {
		return d.Source, nil
	}
	c, err := r.engine.Compile(d.Contract, d.Source)
	if err != nil || !isGenerated(c) {
		return d.Source, err
	}
	return importactions.Share(d.Source), nil
}

// isGenerated reports whether a contract is a plain database, or has nothing but a schema and the actions of an import.
func isGenerated(c *sqlcontract.Contract) bool {
	if c.Plain() != nil {
		return true
	}
	hasRules := len(c.Rules)+len(c.ReadRules)+len(c.Invariants)+len(c.OwnerMayNot)+len(c.Writers) > 0
	hasCode := len(c.Functions)+len(c.Uses)+len(c.Links) > 0 || c.EVM != nil
	if hasRules || hasCode {
		return false
	}
	actions := importactions.In(c.Source)
	return !slices.ContainsFunc(c.Actions, func(a *sqlcontract.Action) bool { return !actions.IsOfImport(a.Name) })
}

// FirstGrants returns the changes that follow a deploy for which MakesTeamTable is true. The tables of somebody who is no editor stay
// theirs until an admin gives them to the team. Stored files are the team's at once, because only their owner could give them later.
func (r *Ledger) FirstGrants(contract string, owner objectstore.Account) ([]RoleChange, error) {
	standing, err := r.Standing(contract, owner)
	if err != nil {
		return nil, err
	}
	if standing == sqlcontract.Outsider && contract != FilesContract {
		return nil, nil
	}
	return []RoleChange{joinGrant}, nil
}

// EditAdvice says how an account can get the right to write a contract of a state. It returns "" if the contract has rules of its own.
func (r *Ledger) EditAdvice(state objectstore.Hash, contract string, account objectstore.Account) (string, error) {
	contracts, err := r.engine.Contracts(state)
	if err != nil || contracts[contract].Owner == "" {
		return "", err
	}
	rights, err := r.RightsIn(state, contract, account)
	if err != nil {
		return "", err
	}
	admins, err := r.adminNames()
	if err != nil {
		return "", err
	}
	return teamAdvice(rights, r.Called(account), admins), nil
}

// adminNames returns the names of the admins who are people.
func (r *Ledger) adminNames() (names []string, err error) {
	directory, err := r.directory.Head()
	if err != nil {
		return nil, err
	}
	admins, err := directory.Admins()
	if err != nil {
		return nil, err
	}
	for _, admin := range admins {
		isHeld, err := directory.IsHeldByTeam(admin)
		if err != nil {
			return nil, err
		}
		if !isHeld {
			names = append(names, r.Called(admin))
		}
	}
	slices.Sort(names)
	return names, nil
}

// teamAdvice words EditAdvice.
func teamAdvice(rights sqlcontract.Rights, who string, admins []string) string {
	c := rights.Contract()
	switch {
	case hasOwnRules(c):
		return ""
	case !rights.IsTeams:
		return c.Name + " is not the team's here. An admin runs: aergo share\non an older branch, run: aergo merge main"
	case rights.IsEditor:
		return "only an admin can call this action\nyou can propose the change on a branch: aergo switch -c NAME"
	}
	return "you are not an editor; an admin (" + strings.Join(admins, ", ") + ") can make you one: aergo grant editor --to " + who +
		"\na writer can also propose the change on a branch: aergo switch -c NAME"
}
