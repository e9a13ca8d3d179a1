package hostcmd

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// TeamCommand returns aergo team.
func (e Env) TeamCommand() *ucli.Command {
	org, ledger := []ucli.Flag{onFlag("HOST/OWNER")}, []ucli.Flag{onFlag("HOST/OWNER/NAME")}
	return &ucli.Command{
		Name: "team", Usage: "manage the teams of an organisation", ArgsUsage: "[list]", Category: "trust", Flags: org, Action: e.inOrg(e.roster),
		Subcommands: []*ucli.Command{
			{Name: "list", Usage: "list the people and teams", Flags: org, Action: e.inOrg(e.roster)},
			{Name: "add", Usage: "add people to a team, which is created if it is new", ArgsUsage: "TEAM PERSON…", Flags: org, Action: e.inOrg(e.setMembers)},
			{Name: "remove", Usage: "take people out of a team", ArgsUsage: "TEAM PERSON…", Flags: org, Action: e.inOrg(e.setMembers)},
			{Name: "grant", Usage: "give a team a role in this ledger", ArgsUsage: "TEAM ROLE", Flags: ledger, Action: e.inOrg(e.setRole)},
			{Name: "revoke", Usage: "end the role of a team in this ledger", ArgsUsage: "TEAM", Flags: ledger, Action: e.inOrg(e.setRole)},
		},
	}
}

// inOrg makes an action that first reads the directory of the organisation.
func (e Env) inOrg(fn func(*ucli.Context, Session, *hosting.Directory) error) ucli.ActionFunc {
	return e.action(func(c *ucli.Context, s Session) error {
		org, err := s.Org(e.Ctx, s.Owner)
		if err != nil {
			return err
		}
		return fn(c, s, org)
	})
}

func (e Env) roster(_ *ucli.Context, s Session, org *hosting.Directory) error {
	r, err := s.Roster(e.Ctx, org)
	if err != nil {
		return err
	}
	lines := [][]string{{"people of " + s.Owner, strings.Join(r.People, ", ")}, {"admins", strings.Join(r.Admins, ", ")}}
	for _, t := range r.Teams {
		roles := slicesx.Map(slices.Sorted(maps.Keys(t.Roles)), func(place string) string {
			if !strings.Contains(place, "/") {
				return string(t.Roles[place]) + " of a ledger that is deleted or hidden from you"
			}
			return human.Clean(hosting.Position(t.Roles[place], place))
		})
		lines = append(lines, []string{"team " + t.Name, cmp.Or(strings.Join(t.Members, ", "), "nobody"), strings.Join(roles, ", ")})
	}
	e.Columns(lines)
	return e.Document(r)
}

func (e Env) setMembers(c *ucli.Context, s Session, org *hosting.Directory) error {
	team, in := c.Args().First(), c.Command.Name == "add"
	changes, err := s.SetMembers(e.Ctx, org, team, c.Args().Tail(), in)
	if err == nil {
		e.Done("Team %s %s %s.", team, map[bool]string{true: "has", false: "does not have"}[in], strings.Join(c.Args().Tail(), ", "))
	}
	return e.roleChanges(changes, err)
}

func (e Env) setRole(c *ucli.Context, s Session, org *hosting.Directory) error {
	if err := s.NeedLedger(); err != nil {
		return err
	}
	d, err := s.directory(e.Ctx)
	if err != nil {
		return err
	}
	team, role := c.Args().First(), dd.Role(c.Args().Get(1))
	changes, err := s.SetRole(e.Ctx, org, d, team, role)
	if err == nil && role == "" {
		e.Done("Team %s has no role in %s.", team, d.Place)
	} else if err == nil {
		e.Done("Team %s is %s.", team, hosting.Position(role, d.Place))
	}
	return e.roleChanges(changes, err)
}

// roleChanges prints what a command has changed, also if it has failed in other ledgers.
func (e Env) roleChanges(changes []hosting.RoleChange, failed error) error {
	for _, c := range changes {
		e.Say("  %s is %s %s.", c.Name, map[bool]string{true: "now", false: "no longer"}[c.Granted], human.Clean(hosting.Position(c.Role, c.Place)))
	}
	if failed != nil && len(changes) == 0 {
		return failed
	}
	return cmp.Or(e.Document(changes), failed)
}
