package sqlcontract

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/personal"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// In engine 3, a contract can be given to the team, and the directory then decides who has its owner's rights and its role
// editor. The stored owner never changes. This file says which contracts are the team's, and rights.go what follows from that.

// A Standing is what the directory makes an account in one of the team's contracts.
type Standing uint8

// The standings, each with more rights than the one before it.
const (
	NoTeam   Standing = iota // the ledger is not a team's
	Outsider                 // has only the roles that the contract grants, except for editor
	Editor                   // also writes rows, and has the owner's rights in a contract that the account has created
	Admin                    // has the owner's rights
)

// A Team returns the standing of an account in a contract, should that be the team's. The answer must depend only on the directory
// of the block. A nil Team answers NoTeam.
type Team func(contract string, account objectstore.Account) (Standing, error)

// AllAdmins is the Team for running a transaction again that has succeeded in its block.
func AllAdmins(string, objectstore.Account) (Standing, error) { return Admin, nil }

// A contract is the team's while aergo_role has this grant for it.
const (
	TeamRole                       = "by_team"
	TeamHolder objectstore.Account = sign.TeamMark
)

// editorRole is the role that the directory gives in the team's contracts.
const editorRole = "editor"

// standing is t, also if that is nil. A personal contract is never the team's.
func (t Team) standing(contract string, account objectstore.Account) (Standing, error) {
	if t == nil || personal.Is(contract) {
		return NoTeam, nil
	}
	return t(contract, account)
}

// standingIn returns the standing of an account in a contract. It is NoTeam if the contract is not the team's.
func (t Team) standingIn(from get, contract string, account objectstore.Account) (Standing, error) {
	standing, err := t.standing(contract, account)
	if err != nil || standing == NoTeam {
		return NoTeam, err
	}
	isGiven, err := isGivenToTeam(from, contract)
	if err != nil || !isGiven {
		return NoTeam, err
	}
	return standing, nil
}

// has reports whether a contract is the team's.
func (t Team) has(from get, contract string) (bool, error) {
	standing, err := t.standingIn(from, contract, "")
	return standing != NoTeam, err
}

// isGivenToTeam reports whether a contract has the grant of TeamRole.
func isGivenToTeam(from get, contract string) (bool, error) {
	return HoldsRole(from, contract, []string{TeamRole}, TeamHolder)
}

// AreGivenToTeam reports whether each of some contracts has the grant of TeamRole in a state.
func (e *Engine) AreGivenToTeam(state objectstore.Hash, contracts ...string) (bool, error) {
	for _, name := range contracts {
		if isGiven, err := isGivenToTeam(prolly.Load(e.nodes, state).Get, name); err != nil || !isGiven {
			return false, err
		}
	}
	return true, nil
}

// checkOwner fails (AG0728) if a contract has another owner than a signer meant. A team's contract is identified by its name alone,
// because it does not matter which member has created it.
func (t Team) checkOwner(from get, d *deployed, meant objectstore.Account) error {
	mismatch := d.of(meant)
	if mismatch == nil {
		return nil
	}
	isTeams, err := t.has(from, d.contract.Name)
	if err != nil || isTeams {
		return err
	}
	return mismatch
}

// mayGrant reports whether an account may grant a role of a contract to a holder, or revoke it.
func (t Team) mayGrant(from get, d *deployed, account objectstore.Account, grant roleGrant) (bool, error) {
	rights, err := t.rightsIn(from, d, account)
	if err != nil {
		return false, err
	}
	standing, err := t.standing(d.contract.Name, account)
	if err != nil {
		return false, err
	}
	if standing == NoTeam || grant.role != TeamRole || grant.holder != TeamHolder {
		return rights.IsOwner, nil
	}

	switch {
	case grant.revokes: // otherwise an editor could take their tables along before they lose the role
		return standing == Admin, nil
	case rights.IsTeams:
		return standing >= Editor, nil
	case HasOwnRules(d.contract):
		return rights.IsOwner, nil
	}
	return standing == Admin || standing == Editor && rights.IsOwner, nil
}

// A roleGrant has the arguments of a call of aergo_role.
type roleGrant struct {
	role    string
	holder  objectstore.Account
	revokes bool
}

// HasOwnRules reports whether a contract is more than tables for its owner and the editors. Only its owner can give such a contract to
// the team. The result belongs to engine 3.
func HasOwnRules(c *Contract) bool {
	if c.Plain() != nil {
		return false
	}
	restricts := len(c.ReadRules)+len(c.Invariants)+len(c.OwnerMayNot) > 0
	hasCode := len(c.Functions)+len(c.Uses)+len(c.Links) > 0 || c.EVM != nil
	hasOwnRoles := slices.ContainsFunc(c.Roles(), func(role string) bool { return role != editorRole })
	hasOwnActions := slices.ContainsFunc(c.Actions, func(a *Action) bool { return !isTableAction(a) })
	return restricts || hasCode || hasOwnRoles || hasOwnActions
}

// isTableAction reports whether an action has the name and the visibility of those that an import generates.
func isTableAction(a *Action) bool {
	verb, _, _ := strings.Cut(a.Name, "_")
	isRestricted := a.Visibility == ir.Owner || a.Visibility == ir.Role
	return isRestricted && slices.Contains([]string{"load", "add", "change", "remove"}, verb)
}
