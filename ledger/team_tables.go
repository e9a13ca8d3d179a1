package ledger

import (
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// RoleContract is the system contract that stores the roles of all contracts.
const RoleContract = "aergo_role"

// TeamAccount returns the account that owns the tables which admins make, or "" if the ledger has none.
func (r *Ledger) TeamAccount() (objectstore.Account, error) {
	directory, err := r.DD().Head()
	if err != nil {
		return "", err
	}
	return teamAccountIn(directory)
}

func teamAccountIn(directory dd.State) (objectstore.Account, error) {
	team, exists, err := directory.Identity(dd.TeamName)
	if err != nil || !exists {
		return "", err
	}
	isHeld, err := directory.IsHeldByTeam(team.Account)
	if err != nil || !isHeld {
		return "", err
	}
	return team.Account, nil
}

// MakesTeamTable reports whether a transaction is the first deploy of a contract that the team's editors are to write.
func (r *Ledger) MakesTeamTable(state objectstore.Hash, q sqlcontract.Request) (bool, error) {
	if q.Kind != sqlcontract.KindDeploy {
		return false, nil
	}
	isTeams, err := r.IsTeams()
	if err != nil {
		return false, err
	}
	if isTeams {
		return r.joinsTeam(state, q)
	}

	source, _ := q.Args["source"].(string)
	if !plaindb.Is(source) && !importactions.IsShared(source) {
		return false, nil
	}
	team, err := r.TeamAccount()
	if err != nil || team == "" {
		return false, err
	}

	contracts, err := r.engine.Contracts(state)
	_, exists := contracts[q.Contract]
	return !exists && ownerOfRules(contracts, q.Contract) == "", err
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

// SourceToDeploy returns the source of a draft. In a ledger with a team, the editors may write a new contract.
func (r *Ledger) SourceToDeploy(d sqlcontract.Draft) (string, error) {
	if d.Replaces != 0 {
		return d.Source, nil
	}
	hasEditors, err := r.HasEditors()
	if err != nil || !hasEditors {
		return d.Source, err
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

// A TeamTable is a contract as the team sees it.
type TeamTable struct {
	Name  string
	Owner objectstore.Account
	// Contract is its active version.
	Contract *sqlcontract.Contract
	// IsShared says that the role editor of the contract follows the team's editors.
	IsShared bool
	// MayBeShared says that it is not shared, and has no rules of its own. Source is then what has to be deployed for it, or "".
	MayBeShared bool
	Source      string
	// Changes bring the roles in line with the directory. For a contract that MayBeShared, they share it.
	Changes []RoleChange
}

// Awaits reports whether an account gets the role editor by the Changes.
func (t TeamTable) Awaits(account objectstore.Account) bool {
	return slices.Contains(t.Changes, RoleChange{Grants: true, Role: importactions.Editor, Account: account})
}

// AwaitsGrants reports whether the Changes grant a role. A revocation is in effect without them, see [Ledger.IsOfFormerEditor].
func (t TeamTable) AwaitsGrants() bool {
	return slices.ContainsFunc(t.Changes, func(c RoleChange) bool { return c.Grants })
}

// TeamTables returns the contracts of a state in the order of their names, except for those whose rights follow the directory by
// themselves. invited become editors when they join.
func (r *Ledger) TeamTables(state objectstore.Hash, invited ...Invitee) ([]TeamTable, error) {
	editors, err := r.teamEditors(state, invited)
	if err != nil {
		return nil, err
	}
	contracts, err := r.engine.Contracts(state)
	if err != nil {
		return nil, err
	}

	var tables []TeamTable
	for _, name := range slices.Sorted(maps.Keys(contracts)) {
		rights, err := r.RightsIn(state, name, "")
		if err != nil {
			return nil, err
		}
		if !rights.IsTeams {
			tables = append(tables, editors.tableOf(rights.Contract(), contracts[name].Owner))
		}
	}
	return tables, nil
}

func (e teamEditors) tableOf(c *sqlcontract.Contract, owner objectstore.Account) TeamTable {
	t := TeamTable{Name: c.Name, Owner: owner, Contract: c}
	isPlain := c.Plain() != nil
	t.IsShared = e.isShared(c, owner)
	t.MayBeShared = !t.IsShared && isGenerated(c)

	if t.MayBeShared && !isPlain {
		t.Source = importactions.Share(c.Source)
	}
	if t.IsShared || t.MayBeShared {
		t.Changes = e.grants(c.Name, owner)
	}
	if c.OwnerMay("GRANT " + importactions.Editor) {
		t.Changes = append(t.Changes, e.revocations(c.Name)...)
	} else {
		t.Changes = nil
	}
	return t
}

// isShared reports whether the role editor of a contract follows the team's editors.
func (e teamEditors) isShared(c *sqlcontract.Contract, owner objectstore.Account) bool {
	isSharedBySource := c.Plain() == nil && importactions.IsShared(c.Source)
	isMeantForTeam := owner == e.team || e.roles[c.Name][e.team][teamMark] || isSharedBySource
	return e.team != "" && isMeantForTeam && slices.Contains(c.Writers, importactions.Editor)
}

// FirstGrants returns the changes that let the team's editors write a contract which an owner makes after a state.
func (r *Ledger) FirstGrants(state objectstore.Hash, contract string, owner objectstore.Account) ([]RoleChange, error) {
	standing, err := r.Standing(contract, owner)
	switch {
	case err != nil || standing == sqlcontract.Outsider: // it stays theirs until an admin gives it to the team
		return nil, err
	case standing != sqlcontract.NoTeam:
		return []RoleChange{joinGrant}, nil
	}

	editors, err := r.teamEditors(state, nil)
	if err != nil {
		return nil, err
	}
	return editors.grants(contract, owner), nil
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
	isTeams, err := r.IsTeams()
	if err != nil {
		return "", err
	}
	if isTeams {
		admins, err := r.adminNames()
		return teamAdvice(rights, r.Called(account), admins), err
	}
	editors, err := r.teamEditors(state, nil)
	if err != nil {
		return "", err
	}

	t := editors.tableOf(rights.Contract(), contracts[contract].Owner)
	grant := "aergo grant editor --to " + r.Called(account)
	share := r.Approver(t.Owner) + " runs: aergo share " + t.Name
	switch {
	case t.IsShared && t.Awaits(account):
		return "you are an editor, and get the role in " + t.Name + " at the next pull or push of its owner, or when " + share, nil
	case t.Awaits(account) && t.MayBeShared:
		return "you are an editor, and can write " + t.Name + " when " + share, nil
	case editors.has(account) || !t.IsShared && !t.MayBeShared: // the owner has revoked this one role, or has written rules
		return "", nil
	case t.IsShared:
		return "an admin can make you an editor of the team's tables: " + grant +
			"\na writer can also propose the change on a branch: aergo switch -c NAME", nil
	case editors.team == "" && t.Owner == r.Owner():
		return "its owner can make you an editor of the team's tables: " + grant, nil
	}
	return "an admin can make you an editor of the team's tables: " + grant + "\nyou can write " + t.Name + " when " + share, nil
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

// teamAdvice is EditAdvice in a team's ledger.
func teamAdvice(rights sqlcontract.Rights, who string, admins []string) string {
	c := rights.Contract()
	switch {
	case sqlcontract.HasOwnRules(c):
		return ""
	case !rights.IsTeams:
		return c.Name + " is not the team's here. An admin runs: aergo share --team\non an older branch, run: aergo merge main"
	case rights.IsEditor:
		return "only an admin can call this action\nyou can propose the change on a branch: aergo switch -c NAME"
	}
	return "you are not an editor; an admin (" + strings.Join(admins, ", ") + ") can make you one: aergo grant editor --to " + who +
		"\na writer can also propose the change on a branch: aergo switch -c NAME"
}
