package webui

import "github.com/aergo-git/aergo-git/objectstore"

// HasTeam reports whether the team holds an account, and the visitor can ask for an update of its keys.
func (v *visit) HasTeam() (bool, error) {
	held, err := v.heldAccounts()
	return len(held) > 0, err
}

func (v *visit) heldAccounts() ([]objectstore.Account, error) {
	if v.Account == "" || v.access != nil {
		return nil, nil
	}
	directory, err := v.Ledger.DD().Head()
	if err != nil {
		return nil, err
	}
	return directory.TeamAccounts()
}

// TeamKeys returns the keys that sign for the team, if the visitor is an admin. Each of their devices should have one of them.
func (v *visit) TeamKeys() ([]string, error) {
	held, err := v.heldAccounts()
	if err != nil || len(held) == 0 {
		return nil, err
	}
	isAdmin, err := v.IsAdmin()
	if err != nil || !isAdmin {
		return nil, err
	}

	team, _, err := v.Ledger.Identity(v.Ledger.Called(held[0])) // all held accounts get the same keys
	if err != nil {
		return nil, err
	}
	_, lines, _, err := v.KeysOf(team)
	return lines, err
}
