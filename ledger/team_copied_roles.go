package ledger

import (
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// In a ledger that was not the team's, the role editor of the directory was copied into each shared contract. A second role, which no
// contract uses, marks each copy, and so tells it from a grant of the owner's own. This file finds the copies that such a ledger stores.

const (
	// teamMark is the mark of an editor. The account dd.TeamName has it for a shared contract of another owner.
	teamMark = sqlcontract.TeamRole
	// invitedMark begins the mark of somebody who was invited, and had not joined yet.
	invitedMark = "invited_until_"
)

// A RoleChange grants or revokes a role of a contract.
type RoleChange struct {
	Grants  bool
	Role    string
	Account objectstore.Account
}

// contractRoles has the roles of each account in one contract.
type contractRoles map[objectstore.Account]map[string]bool

// rolesIn returns the roles of all contracts in a state.
func (r *Ledger) rolesIn(state objectstore.Hash) (map[string]contractRoles, error) {
	prefix, err := wire.AppendKey(nil, RoleContract, "role")
	if err != nil {
		return nil, err
	}
	all := map[string]contractRoles{}
	err = prolly.Load(r.nodes, state).Scan(prefix, wire.KeyPrefixEnd(prefix), func(key, _ []byte) error {
		const columns = 3
		cells, err := wire.DecodeKey(key[len(prefix):])
		if err != nil || len(cells) != columns {
			return err
		}
		contract, _ := cells[0].(string)
		role, _ := cells[1].(string)
		holder, _ := cells[2].(string)

		account := objectstore.Account(holder)
		if all[contract] == nil {
			all[contract] = contractRoles{}
		}
		if all[contract][account] == nil {
			all[contract][account] = map[string]bool{}
		}
		all[contract][account][role] = true
		return nil
	})
	return all, err
}

// IsTeamMark reports whether a role of a contract only marks a grant as the team's. It gives no right.
func IsTeamMark(role string) bool { return role == teamMark || strings.HasPrefix(role, invitedMark) }

// markAmong returns the mark among the roles of an account, or "".
func markAmong(roles map[string]bool) string {
	for _, role := range slices.Sorted(maps.Keys(roles)) {
		if IsTeamMark(role) {
			return role
		}
	}
	return ""
}

// CopiedRoles are the copies of the role editor in a contract that is not the team's.
type CopiedRoles struct {
	Contract    string
	Owner       objectstore.Account
	Holders     []objectstore.Account
	Revocations []RoleChange // of the copies and of their marks
}

// CopiedRolesIn returns the contracts of a state that have copied roles which their owners can revoke, in the order of their names.
func (r *Ledger) CopiedRolesIn(state objectstore.Hash) (list []CopiedRoles, err error) {
	contracts, err := r.engine.Contracts(state)
	if err != nil {
		return nil, err
	}
	roles, err := r.rolesIn(state)
	if err != nil {
		return nil, err
	}

	for _, name := range slices.Sorted(maps.Keys(contracts)) {
		copies := roles[name].copies()
		if len(copies.Holders) == 0 || roles[name].isTeams() {
			continue
		}
		c, err := r.engine.ContractAt(state, name)
		if err != nil {
			return nil, err
		}
		if c.OwnerMay("GRANT " + importactions.Editor) {
			copies.Contract, copies.Owner = name, contracts[name].Owner
			list = append(list, copies)
		}
	}
	return list, nil
}

func (held contractRoles) copies() (c CopiedRoles) {
	for _, account := range slices.Sorted(maps.Keys(held)) {
		mark := markAmong(held[account])
		if mark == "" || !held[account][importactions.Editor] {
			continue
		}
		c.Holders = append(c.Holders, account)
		c.Revocations = append(c.Revocations, RoleChange{Role: importactions.Editor, Account: account}, RoleChange{Role: mark, Account: account})
	}
	return c
}

// wasShared reports whether the role editor was copied into a contract. team is the account dd.TeamName.
func (held contractRoles) wasShared(c *sqlcontract.Contract, owner, team objectstore.Account) bool {
	isSharedBySource := c.Plain() == nil && importactions.IsShared(c.Source)
	isMeantForTeam := owner == team || held[team][teamMark] || isSharedBySource
	return isMeantForTeam && slices.Contains(c.Writers, importactions.Editor)
}

// teamAccountIn returns the account dd.TeamName, or "" if the directory has none. Only a ledger with that account has copied roles.
func teamAccountIn(directory dd.State) (objectstore.Account, error) {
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
