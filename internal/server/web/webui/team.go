package webui

import "github.com/aergo-git/aergo-git/dd"

// HasTeam reports whether the ledger has the team's account, and the visitor can ask for an update of what that holds.
func (v *visit) HasTeam() (bool, error) {
	if v.Account == "" || v.access != nil {
		return false, nil
	}
	team, err := v.TeamAccount()
	return team != "", err
}

// TeamKeys returns the keys that sign for the team, if the visitor is an admin. Each of their devices should have one of them.
func (v *visit) TeamKeys() ([]string, error) {
	hasTeam, err := v.HasTeam()
	if err != nil || !hasTeam {
		return nil, err
	}
	isAdmin, err := v.IsAdmin()
	if err != nil || !isAdmin {
		return nil, err
	}

	team, _, err := v.Ledger.Identity(dd.TeamName)
	if err != nil {
		return nil, err
	}
	_, lines, _, err := v.KeysOf(team)
	return lines, err
}
