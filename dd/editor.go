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

// CheckMayGrant fails for the role Editor, if it would allow nothing because the ledger is not the team's.
func (s State) CheckMayGrant(role Role) error {
	if role != Editor {
		return nil
	}
	isTeams, err := s.IsTeams()
	if err != nil || isTeams {
		return err
	}
	return fault.New(fault.StateConflict, "An admin makes it the team's with: aergo share\nA Go program sets Options.Team.",
		"nobody can become an editor, because this older ledger is not the team's yet")
}
