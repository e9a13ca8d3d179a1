package ledger

import (
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// LacksEditorRole reports whether a call needs an editor, although a directory does not list its account as one. The engine admits such
// a call if it relies on a copied role, or if it changes stored files that are open to all. A merge by cell may also bring its rows.
//
// target is the state on which the call is to land. source is a state of the branch on which it has succeeded, or zero for a new call.
// The contract's owner, and an account to which the owner has granted the role directly, do not depend on the directory.
func (r *Ledger) LacksEditorRole(directory dd.State, h sqlcontract.Header, target, source objectstore.Hash) (bool, error) {
	if h.Kind != sqlcontract.KindCall || sqlcontract.IsSystem(h.Contract) {
		return false, nil
	}
	if isRefused, err := r.changesOpenFiles(directory, h, target, source); err != nil || isRefused {
		return isRefused, err
	}
	isFormer, isTeams, err := r.isOfFormerTeamEditor(directory, h, target, source)
	if err != nil || isTeams {
		return isFormer, err
	}
	team, err := teamAccountIn(directory)
	if err != nil || team == "" || team == h.Account {
		return false, err
	}
	isEditor, err := isEditorIn(directory, h.Account)
	if err != nil || isEditor {
		return false, err
	}

	holdsRole, err := r.holdsEditorRole(target, h)
	switch {
	case err != nil:
		return false, err
	case holdsRole:
		return r.needsTeamGrant(target, team, h)
	case source.IsZero(): // the engine refuses the call if it needs the role
		return false, nil
	}
	return r.needsTeamGrant(source, team, h)
}

// isOfFormerTeamEditor is LacksEditorRole if the contract is the team's. The engine refuses a new call by itself, but a merge by cell
// would bring the rows of an older one.
func (r *Ledger) isOfFormerTeamEditor(directory dd.State, h sqlcontract.Header, target, source objectstore.Hash) (isFormer, isTeams bool, err error) {
	if isTeams, err := directory.IsTeams(); err != nil || !isTeams {
		return false, false, err
	}
	authority := r.engine.Under(TeamOf(directory))
	rights, err := authority.Rights(prolly.Load(r.nodes, target).Get, h.Contract, h.Account)
	if err != nil || source.IsZero() || rights.IsEditor {
		return false, rights.IsTeams, err
	}
	onSource, err := authority.Rights(prolly.Load(r.nodes, source).Get, h.Contract, h.Account)
	if err != nil {
		return false, false, err
	}
	if rights.Contract() == nil { // the source has created it
		rights = onSource
	}
	if !rights.IsTeams || rights.IsEditor {
		return false, rights.IsTeams, nil
	}
	if onSource.IsTeams { // it may have granted a role of the contract, which a merge brings along
		rights = onSource
	}
	may, err := mayCall(rights, h.Action, false)
	return !may, true, err
}

// isEditorIn reports whether an account is an editor or an admin. It runs for each transaction, so it does not list all editors.
func isEditorIn(directory dd.State, account objectstore.Account) (bool, error) {
	editor := dd.EditorGrant(account)
	roles, err := directory.RolesOf(account)
	return slices.ContainsFunc(roles, func(r dd.RoleRecord) bool {
		isAdmin := r.Role == dd.Admin && r.Pattern == "*"
		return isAdmin || r.Role == editor.Role && r.Pattern == editor.Pattern
	}), err
}

func (r *Ledger) holdsEditorRole(state objectstore.Hash, h sqlcontract.Header) (bool, error) {
	get := prolly.Load(r.nodes, state).Get
	return sqlcontract.HoldsRole(get, h.Contract, []string{importactions.Editor}, h.Account)
}

// needsTeamGrant reports whether only a grant of the team can allow a call in a state.
func (r *Ledger) needsTeamGrant(state objectstore.Hash, team objectstore.Account, h sqlcontract.Header) (bool, error) {
	contracts, err := r.engine.Contracts(state)
	owner := contracts[h.Contract].Owner
	if err != nil || owner == "" || owner == h.Account {
		return false, err
	}
	c, err := r.engine.ContractAt(state, h.Contract)
	if err != nil {
		return false, err
	}
	if !needsEditorRole(c, h.Action, nil) { // most calls end here, before all roles are read
		return false, nil
	}
	roles, err := r.rolesIn(state)
	if err != nil {
		return false, err
	}

	held := roles[h.Contract][h.Account]
	isMarked := markAmong(held) != ""
	if isMarked {
		delete(held, importactions.Editor)
	}
	followsTeam := isMarked || roles[h.Contract].wasShared(c, owner, team)
	return followsTeam && needsEditorRole(c, h.Action, held), nil
}

// needsEditorRole reports whether an action, or one that it calls, admits the role editor and none of the held roles.
func needsEditorRole(c *sqlcontract.Contract, action string, held map[string]bool) bool {
	admitsOnlyAsEditor := func(admitted []string) bool {
		holdsOne := slices.ContainsFunc(admitted, func(role string) bool { return held[role] })
		return !holdsOne && slices.Contains(admitted, importactions.Editor)
	}
	if sqlcontract.IsTyped(action) {
		return admitsOnlyAsEditor(c.Writers)
	}
	return slices.ContainsFunc(reachableActions(c, action), func(name string) bool {
		a := c.Action(name)
		return a != nil && admitsOnlyAsEditor(a.Roles)
	})
}
