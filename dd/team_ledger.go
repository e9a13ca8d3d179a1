package dd

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// In a team's ledger, engine 3 asks the directory who has rights in the team's contracts. All of it is recorded as ordinary grants, so
// programs without that engine can still follow the directory.

const (
	// teamEngine is the first engine that asks.
	teamEngine = 3
	// TeamMark is the account of TeamGrant. No key signs for it.
	TeamMark object.Account = sign.TeamMark
	// adminPattern is to the admins of one contract what editorPattern is to its editors.
	adminPattern = "the-team/admins"
)

// TeamGrant returns the grant which says that a ledger of engine 3 is the team's.
func TeamGrant() Grant { return Grant{Role: Caller, Pattern: TeamName, Account: TeamMark} }

// IsTeams reports whether the ledger has engine 3 and its TeamGrant.
func (s State) IsTeams() (bool, error) {
	return remember(s, "is the team's", "", func() (bool, error) {
		engine, err := s.Engine()
		if err != nil || engine < teamEngine {
			return false, err
		}
		return s.HasGrant(TeamGrant())
	})
}

// MissingForTeam returns the changes that make the ledger the team's.
func (s State) MissingForTeam() (changes []Change, err error) {
	if changes, err = s.missingEngines(teamEngine); err != nil {
		return nil, err
	}
	isGranted, err := s.HasGrant(TeamGrant())
	if err != nil || isGranted {
		return changes, err
	}
	return append(changes, TeamGrant()), nil
}

// missingEngines returns the changes that raise the ledger's engine to at least a number.
func (s State) missingEngines(least uint64) (changes []Change, err error) {
	engine, err := s.Engine()
	if err != nil {
		return nil, err
	}
	for next := engine + 1; next <= least; next++ {
		changes = append(changes, SetEngine{Engine: next})
	}
	return changes, nil
}

// HasGrant reports whether exactly this grant is active.
func (s State) HasGrant(g Grant) (bool, error) {
	return s.hasRecord(keyRole(g.Role, g.Pattern, g.Account))
}

// ContractGrant returns the grant that makes an account an Admin or an Editor of one of the team's contracts.
func ContractGrant(role Role, contract string, account object.Account) Grant {
	pattern := editorPattern
	if role == Admin {
		pattern = adminPattern
	}
	return Grant{Role: Producer, Pattern: pattern + "/" + contract, Account: account}
}

// OfContract returns the arguments with which ContractGrant has made a grant. contract is "" for any other grant.
func (g Grant) OfContract() (role Role, contract string) {
	if g.Role != Producer {
		return "", ""
	}
	if contract, isAdmin := strings.CutPrefix(g.Pattern, adminPattern+"/"); isAdmin {
		return Admin, contract
	}
	if contract, isEditor := strings.CutPrefix(g.Pattern, editorPattern+"/"); isEditor {
		return Editor, contract
	}
	return "", ""
}

// RoleIn returns the role of an account in a contract of the team: Admin, Editor or "". The result belongs to engine 3.
func (s State) RoleIn(contract string, account object.Account) (Role, error) {
	return remember(s, "role in", contract+" "+string(account), func() (Role, error) {
		isAdmin, err := s.actsAsAdmin(account)
		if err != nil || isAdmin {
			return Admin, err
		}
		for _, role := range []Role{Admin, Editor} {
			isGranted, err := s.HasGrant(ContractGrant(role, contract, account))
			if err != nil || isGranted {
				return role, err
			}
		}
		isEditor, err := s.HasGrant(EditorGrant(account))
		if err != nil || !isEditor {
			return "", err
		}
		return Editor, nil
	})
}

// actsAsAdmin reports whether an account is an admin of everything, or only admins can sign for it. Work that they have signed for such
// an account may still wait when the ledger becomes the team's.
func (s State) actsAsAdmin(account object.Account) (bool, error) {
	isAdmin, err := s.holds(account, "*", Admin)
	if err != nil || isAdmin {
		return isAdmin, err
	}
	return s.isHeldByAdmins(account)
}
