package ledger

import (
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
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
	source, _ := q.Args["source"].(string)
	isForTeam := q.Kind == sqlcontract.KindDeploy && (plaindb.Is(source) || importactions.IsShared(source))
	if !isForTeam {
		return false, nil
	}
	team, err := r.TeamAccount()
	if err != nil || team == "" {
		return false, err
	}

	contracts, err := r.engine.Contracts(state)
	_, exists := contracts[q.Contract]
	return !exists, err
}
