package ledger

import (
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// In a team's ledger, the engine takes the rights in the team's contracts from the directory. No role is copied, and nobody signs for
// another account. This file connects the two.

// TeamOf returns the [sqlcontract.Block.Team] for a state of the directory.
func TeamOf(directory dd.State) sqlcontract.Team {
	return func(contract string, account objectstore.Account) (sqlcontract.Standing, error) {
		isTeams, err := directory.IsTeams()
		if err != nil || !isTeams {
			return sqlcontract.NoTeam, err
		}
		role, err := directory.RoleIn(contract, account)
		switch role {
		case dd.Admin:
			return sqlcontract.Admin, err
		case dd.Editor:
			return sqlcontract.Editor, err
		}
		return sqlcontract.Outsider, err
	}
}

// Standing is the [sqlcontract.Team] of the newest directory.
func (r *Ledger) Standing(contract string, account objectstore.Account) (sqlcontract.Standing, error) {
	directory, err := r.directory.Head()
	if err != nil {
		return sqlcontract.NoTeam, err
	}
	return TeamOf(directory)(contract, account)
}

// IsTeams reports whether the ledger is a team's, see [dd.State.IsTeams].
func (r *Ledger) IsTeams() (bool, error) {
	directory, err := r.directory.Head()
	if err != nil {
		return false, err
	}
	return directory.IsTeams()
}

// Authority answers questions about the rights in contracts by the newest directory.
func (r *Ledger) Authority() sqlcontract.Authority { return r.engine.Under(r.Standing) }

// RightsIn returns the rights of an account in a contract of a state, by the newest directory.
func (r *Ledger) RightsIn(state objectstore.Hash, contract string, account objectstore.Account) (sqlcontract.Rights, error) {
	return r.Authority().Rights(prolly.Load(r.nodes, state).Get, contract, account)
}
