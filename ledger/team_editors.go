package ledger

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The directory says who the team's editors are, and the role editor of each shared contract follows it. A second role, which no contract
// uses, marks each grant that the team has caused. So the team never revokes a grant of the owner's own, and never repeats one that the
// owner has revoked.

const (
	// teamMark is the mark of an editor. The team's account has it for a shared contract of another owner.
	teamMark = sqlcontract.TeamRole
	// invitedMark begins the mark of somebody whom the directory does not know yet. The last day of the invitation follows.
	invitedMark = "invited_until_"
	markDay     = "20060102"
)

// A RoleChange grants or revokes a role of a contract.
type RoleChange struct {
	Grants  bool
	Role    string
	Account objectstore.Account
}

// An Invitee is an account that becomes an editor if it joins in time.
type Invitee struct {
	Account objectstore.Account
	Until   time.Time
}

// teamEditors has who is to write the team's tables, and who does in a state.
type teamEditors struct {
	team  objectstore.Account            // "" if the ledger has no team, and so no editors
	marks map[objectstore.Account]string // has the editors and the invitees, each with the mark for a new grant
	roles map[string]contractRoles       // by contract
}

// contractRoles has the roles of each account in one contract.
type contractRoles map[objectstore.Account]map[string]bool

func (r *Ledger) teamEditors(state objectstore.Hash, invited []Invitee) (e teamEditors, err error) {
	if e.team, err = r.TeamAccount(); err != nil || e.team == "" {
		return e, err
	}
	if e.roles, err = r.rolesIn(state); err != nil {
		return e, err
	}
	directory, err := r.DD().Head()
	if err != nil {
		return e, err
	}

	e.marks = map[objectstore.Account]string{}
	if err := e.addInvitees(directory, invited, r.Now()); err != nil {
		return e, err
	}
	editors, err := directory.Editors()
	for _, account := range editors {
		e.marks[account] = teamMark
	}
	return e, err
}

// addInvitees adds new invitees and those whom a contract has marked, unless they have joined or their time is over.
func (e teamEditors) addInvitees(directory dd.State, invited []Invitee, now time.Time) error {
	markOf := func(t time.Time) string { return invitedMark + t.UTC().Format(markDay) }
	for _, invitee := range invited {
		e.marks[invitee.Account] = markOf(invitee.Until)
	}
	for _, accounts := range e.roles {
		for account, roles := range accounts {
			if mark := markAmong(roles); strings.HasPrefix(mark, invitedMark) && mark >= markOf(now) {
				e.marks[account] = mark
			}
		}
	}

	for account := range e.marks {
		_, hasJoined, err := directory.NameOf(account)
		if err != nil {
			return err
		}
		if hasJoined {
			delete(e.marks, account)
		}
	}
	return nil
}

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

func (e teamEditors) has(account objectstore.Account) bool { return e.marks[account] != "" }

// grants returns the grants that a shared contract lacks.
func (e teamEditors) grants(contract string, owner objectstore.Account) (changes []RoleChange) {
	held := e.roles[contract]
	if e.team != "" && owner != e.team && !held[e.team][teamMark] {
		changes = append(changes, RoleChange{Grants: true, Role: teamMark, Account: e.team})
	}
	for _, account := range slices.Sorted(maps.Keys(e.marks)) {
		isSettled := account == owner || held[account][importactions.Editor] || markAmong(held[account]) != ""
		if !isSettled {
			changes = append(changes,
				RoleChange{Grants: true, Role: e.marks[account], Account: account},
				RoleChange{Grants: true, Role: importactions.Editor, Account: account})
		}
	}
	return changes
}

// revocations returns the changes that end what the team has granted to those who are no longer its editors.
func (e teamEditors) revocations(contract string) (changes []RoleChange) {
	held := e.roles[contract]
	for _, account := range slices.Sorted(maps.Keys(held)) {
		mark := markAmong(held[account])
		if mark == "" || account == e.team || account == sqlcontract.TeamHolder || e.has(account) {
			continue
		}
		if held[account][importactions.Editor] {
			changes = append(changes, RoleChange{Role: importactions.Editor, Account: account})
		}
		changes = append(changes, RoleChange{Role: mark, Account: account})
	}
	return changes
}
