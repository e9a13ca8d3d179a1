package ledger

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/personal"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file plans how a contract joins the team of a team's ledger.

// joinGrant gives a contract to the team.
var joinGrant = RoleChange{Grants: true, Role: sqlcontract.TeamRole, Account: sqlcontract.TeamHolder}

// A Joining is what it takes to give a contract to the team.
type Joining struct {
	Contract     string
	Owner        objectstore.Account
	NeedsConsent bool // of its owner, because it has rules of its own
	NeedsOwner   bool // the engine accepts only the signature of its owner

	// Keeps are the grants that keep rights which would lapse: those of an owner who is a writer but no editor, and of accounts to which
	// the owner has granted the role editor.
	Keeps []dd.Grant
	// Changes give the contract to the team, and then revoke the stored roles that no longer count.
	Changes []RoleChange
	// Source lets the editors call the actions of an import. It is "" if they can already, or if there are none.
	Source string
}

// OutsideTeam returns the contracts of a state that are not the team's, in the order of their names. It leaves out those that cannot
// join: they are personal, their owner may grant no role, or they have taken the name of another owner's merge rules.
func (r *Ledger) OutsideTeam(state objectstore.Hash) (list []Joining, err error) {
	contracts, err := r.engine.Contracts(state)
	if err != nil {
		return nil, err
	}
	roles, err := r.rolesIn(state)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(contracts)) {
		owner, ownerOfDatabase := contracts[name].Owner, ownerOfRules(contracts, name)
		if roles[name].isTeams() || personal.Is(name) || ownerOfDatabase != "" && ownerOfDatabase != owner {
			continue
		}
		c, err := r.engine.ContractAt(state, name)
		if err != nil {
			return nil, err
		}
		if !c.OwnerMay("GRANT " + sqlcontract.TeamRole) {
			continue
		}
		j, err := r.planJoining(c, owner, roles[name])
		if err != nil {
			return nil, err
		}
		list = append(list, j)
	}
	return list, nil
}

// JoiningFor returns the contracts of main that a person gives to the team: those without rules of their own, and those that consents
// names. It fails if a named one cannot join.
func (r *Ledger) JoiningFor(person objectstore.Account, consents []string) (list []Joining, err error) {
	state, err := r.StateOf(string(branch.Main))
	if err != nil {
		return nil, err
	}
	outside, err := r.OutsideTeam(state)
	if err != nil {
		return nil, err
	}
	directory, err := r.directory.Head()
	if err != nil {
		return nil, err
	}
	isAdmin := dd.Decide(directory, dd.Question{Account: person, Right: dd.RightAdmin, Name: "*"}) == nil

	for _, j := range outside {
		isNamed := slices.Contains(consents, j.Contract)
		refusal := r.checkMayJoin(j, person, isAdmin, isNamed)
		if refusal != nil && (isNamed || fault.Of(refusal) == nil) {
			return nil, refusal
		}
		if refusal == nil {
			list = append(list, j)
		}
	}
	for _, name := range consents {
		if slices.ContainsFunc(outside, func(j Joining) bool { return j.Contract == name }) {
			continue
		}
		if err := r.checkIsTeams(state, name); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// checkMayJoin says why a person cannot give a contract to the team.
func (r *Ledger) checkMayJoin(j Joining, person objectstore.Account, isAdmin, consents bool) error {
	if !j.NeedsOwner {
		if isAdmin {
			return nil
		}
		return fault.New(fault.PermissionDenied, "Ask an admin for: aergo share", "only an admin can give %s to the team", j.Contract)
	}

	signsForOwner, err := r.SignsFor(person, j.Owner)
	switch {
	case err != nil:
		return err
	case !signsForOwner || j.NeedsConsent && !consents:
		return fault.New(fault.PermissionDenied, r.Approver(j.Owner)+" can consent: aergo share "+j.Contract,
			"%s has rules of its own, so it joins the team only with the consent of its owner", j.Contract)
	case len(j.Keeps) > 0 && !isAdmin:
		grant := "aergo grant editor --to " + r.Called(j.Keeps[0].Account)
		return fault.New(fault.PermissionDenied, "Revoke that role, or ask an admin for: "+grant,
			"%s would lose the role editor of %s", r.Called(j.Keeps[0].Account), j.Contract)
	}
	return nil
}

// checkIsTeams says why a contract that OutsideTeam has left out is not the team's.
func (r *Ledger) checkIsTeams(state objectstore.Hash, name string) error {
	if _, err := r.engine.ContractAt(state, name); err != nil {
		return err
	}
	isGiven, err := r.engine.AreGivenToTeam(state, name)
	if err != nil || isGiven {
		return err
	}
	if personal.Is(name) {
		return fault.New(fault.PermissionDenied, "Deploy its source under another name.", "%s is a personal contract, which cannot join the team", name)
	}
	return fault.New(fault.PermissionDenied, "", "%s cannot join the team: its owner may grant no role, or it has taken the name of another database's merge rules", name)
}

func (held contractRoles) isTeams() bool { return held[sqlcontract.TeamHolder][sqlcontract.TeamRole] }

func (r *Ledger) planJoining(c *sqlcontract.Contract, owner objectstore.Account, held contractRoles) (Joining, error) {
	j := Joining{Contract: c.Name, Owner: owner, Changes: []RoleChange{joinGrant}}
	j.NeedsConsent, j.NeedsOwner = hasOwnRules(c), sqlcontract.HasOwnRules(c)
	directory, err := r.directory.Head()
	if err != nil {
		return j, err
	}
	if !j.NeedsOwner {
		j.Source = sourceForEditors(c)
		if err := j.keep(directory, dd.Admin, owner); err != nil {
			return j, err
		}
	}

	for _, account := range slices.Sorted(maps.Keys(held)) {
		isGranted := held[account][importactions.Editor] && isAccount(account) && c.OwnerMay("GRANT "+importactions.Editor)
		mark := markAmong(held[account])
		if isGranted && mark == "" {
			if err := j.keep(directory, dd.Editor, account); err != nil {
				return j, err
			}
		}
		if isGranted {
			j.Changes = append(j.Changes, RoleChange{Role: importactions.Editor, Account: account})
		}
		if mark != "" {
			j.Changes = append(j.Changes, RoleChange{Role: mark, Account: account})
		}
	}
	return j, nil
}

// keep adds the grant of a role in the contract, if an account can write now and would lose that.
func (j *Joining) keep(directory dd.State, role dd.Role, account objectstore.Account) error {
	present, err := directory.RoleIn(j.Contract, account)
	if err != nil || present != "" {
		return err
	}
	roles, err := directory.RolesOf(account)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(roles, func(r dd.RoleRecord) bool { return r.Role == dd.Writer || r.Role == dd.Producer }) {
		j.Keeps = append(j.Keeps, dd.ContractGrant(role, j.Contract, account))
	}
	return nil
}

// sourceForEditors returns [Joining.Source].
func sourceForEditors(c *sqlcontract.Contract) string {
	isForOwner := func(a *sqlcontract.Action) bool { return a.Visibility == sqlcontract.Owner }
	if len(c.Writers) > 0 || !slices.ContainsFunc(c.Actions, isForOwner) {
		return ""
	}
	return importactions.Share(c.Source)
}

// joinsTeam reports whether a request is the first deploy of a contract that its signer gives to the team.
func (r *Ledger) joinsTeam(state objectstore.Hash, q sqlcontract.Request) (bool, error) {
	contracts, err := r.engine.Contracts(state)
	if _, exists := contracts[q.Contract]; err != nil || exists || personal.Is(q.Contract) {
		return false, err
	}
	if database, isStore := plainrules.DatabaseOf(q.Contract); isStore && contracts[database].Owner != "" {
		return r.engine.AreGivenToTeam(state, database)
	}

	source, _ := q.Args["source"].(string)
	c, err := r.engine.Compile(q.Contract, source)
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) { // the deploy reports it
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return !hasOwnRules(c), nil
}

// isAccount tells an account from a contract, which can hold roles too.
func isAccount(holder objectstore.Account) bool {
	_, _, err := sign.ParseAccount(string(holder))
	return err == nil
}
