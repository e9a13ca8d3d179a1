package access

import (
	"cmp"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A member is an account with its roles, such as "editor" or "writer of eu/*".
type member struct {
	Name    string              `json:"name,omitempty"`
	Account objectstore.Account `json:"account"`
	Roles   []string            `json:"roles"`
}

// listAccess is aergo access without an argument.
func listAccess(a *command.Context, c *ucli.Context) error {
	_, inLedger, err := hosts.OriginAddress(a)
	if err != nil {
		return err
	}
	if !inLedger || c.IsSet("on") {
		return hosts.InHostSession(a, inOrg(listTeams))(c)
	}

	r, err := sending.OpenCurrent(a)
	if err != nil {
		return err
	}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	members, err := membersOf(state)
	if err != nil {
		return err
	}
	a.Columns(slicesx.Map(members, func(m member) []string {
		return []string{human.Clean(cmp.Or(m.Name, string(m.Account))), human.Clean(strings.Join(m.Roles, ", "))}
	}))
	return a.Document(map[string]any{"members": members})
}

// membersOf returns the owner and all who have a role, by name. It leaves out the accounts that the team holds, which are no people.
func membersOf(state dd.State) ([]member, error) {
	records, err := state.Roles()
	if err != nil {
		return nil, err
	}
	rolesOf := map[objectstore.Account][]string{state.Owner(): {"owner"}}
	for _, record := range records {
		if record.Grant() != dd.TeamGrant() {
			rolesOf[record.Account] = append(rolesOf[record.Account], roleText(record.Shown()))
		}
	}

	members := []member{}
	for account, held := range rolesOf {
		isTeams, err := state.IsHeldByTeam(account)
		if err != nil {
			return nil, err
		}
		if isTeams {
			continue
		}
		name, _, err := state.NameOf(account)
		if err != nil {
			return nil, err
		}
		if slices.Contains(held, string(dd.Editor)) || slices.Contains(held, string(dd.Admin)) { // an invitation gives both the role writer
			held = slices.DeleteFunc(held, func(role string) bool { return role == string(dd.Writer) })
		}
		members = append(members, member{Name: name, Account: account, Roles: held})
	}
	slices.SortFunc(members, func(a, b member) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Account, b.Account)) })
	return members, nil
}

func roleText(r dd.RoleRecord) string {
	if r.Pattern == "*" {
		return string(r.Role)
	}
	return string(r.Role) + " of " + r.Pattern
}
