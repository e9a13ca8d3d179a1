package dd

import "github.com/aergo-git/aergo-git/internal/base/fault"

// Editor is the word that commands and pages use for EditorGrant. It is not a role of the directory, so ParseRole refuses it.
const Editor Role = "editor"

// Shown returns the record as listings show it, where an EditorGrant is the role Editor on all branches, and a ContractGrant
// names its contract.
func (r RoleRecord) Shown() RoleRecord {
	if r.Grant() == EditorGrant(r.Account) {
		r.Role, r.Pattern = Editor, "*"
	}
	if role, contract := r.Grant().OfContract(); contract != "" {
		r.Role, r.Pattern = role, "contract "+contract
	}
	return r
}

// MissingTeamAccount returns the changes of NewTeamAccount, or none if the directory has that account. They precede each EditorGrant.
// A team's ledger needs no such account.
func (s State) MissingTeamAccount() ([]Change, error) {
	if isTeams, err := s.IsTeams(); err != nil || isTeams {
		return nil, err
	}
	team, exists, err := s.Identity(TeamName)
	if err != nil {
		return nil, err
	}
	if !exists {
		return s.NewTeamAccount()
	}

	isHeld, err := s.IsHeldByTeam(team.Account)
	if err != nil || isHeld {
		return nil, err
	}
	return nil, fault.New(fault.StateConflict, "Grant the roles of each contract instead: aergo grant ROLE --contract C --to WHO",
		"this ledger cannot have editors, because the name %s belongs to somebody else", TeamName)
}
