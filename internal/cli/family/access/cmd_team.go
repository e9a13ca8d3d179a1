package access

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

func TeamCommand(a *command.Context) *cmdline.Command {
	org, ledger := []ucli.Flag{hosts.OnFlag("HOST/OWNER")}, []ucli.Flag{hosts.OnFlag("HOST/OWNER/NAME")}
	list := hosts.InHostSession(a, inOrg(listTeams))
	changeMembers := hosts.ChangingOrg(a, inOrg(setMembers))
	changeTeamsRole := hosts.ChangingOrg(a, inOrg(setRole))
	return &cmdline.Command{
		Name: "team", Usage: "manage the teams of an organisation", ArgsUsage: "[list]", Category: "trust", Flags: org, Action: list,
		RunsLocally: cmdline.Always,
		Description: `A team gives several people the same role in several ledgers. Each command signs the change in every
ledger that it concerns, so you must be an admin of these and of the organisation.`,
		Subcommands: []*cmdline.Command{
			{Name: "list", Usage: "list the people and teams", Flags: org, Action: list},
			{
				Name: "add", Usage: "add people to a team, which is created if it is new", ArgsUsage: "TEAM PERSON…",
				Flags: org, Action: changeMembers, UpdatesTeam: true,
			},
			{Name: "remove", Usage: "take people out of a team", ArgsUsage: "TEAM PERSON…", Flags: org, Action: changeMembers, UpdatesTeam: true},
			{Name: "grant", Usage: "give a team a role in this ledger", ArgsUsage: "TEAM ROLE", Flags: ledger, Action: changeTeamsRole, UpdatesTeam: true},
			{Name: "revoke", Usage: "end the role of a team in this ledger", ArgsUsage: "TEAM", Flags: ledger, Action: changeTeamsRole, UpdatesTeam: true},
		},
	}
}

// inOrg makes an action that first reads the directory of the organisation.
func inOrg(fn func(*command.Context, *ucli.Context, hosts.HostSession, *hosting.Directory) error) hosts.SessionAction {
	return func(a *command.Context, c *ucli.Context, s hosts.HostSession) error {
		org, err := s.Org(a.Ctx, s.Owner)
		if err != nil {
			return err
		}
		return fn(a, c, s, org)
	}
}

func listTeams(a *command.Context, _ *ucli.Context, s hosts.HostSession, org *hosting.Directory) error {
	r, err := s.Roster(a.Ctx, org)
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
	a.Columns(lines)
	if err := hosts.WarnOfFewAdmins(a, org.State, org.Place); err != nil {
		return err
	}
	return a.Document(r)
}

func setMembers(a *command.Context, c *ucli.Context, s hosts.HostSession, org *hosting.Directory) error {
	team, in := c.Args().First(), c.Command.Name == "add"
	changes, err := s.SetMembers(a.Ctx, org, team, c.Args().Tail(), in)
	if err == nil {
		a.Done("Team %s %s %s.", team, map[bool]string{true: "has", false: "does not have"}[in], strings.Join(c.Args().Tail(), ", "))
	}
	return roleChanges(a, changes, err)
}

func setRole(a *command.Context, c *ucli.Context, s hosts.HostSession, org *hosting.Directory) error {
	if err := s.NeedLedger(); err != nil {
		return err
	}
	d, err := s.OwnDirectory(a.Ctx)
	if err != nil {
		return err
	}
	team, role := c.Args().First(), dd.Role(c.Args().Get(1))
	changes, err := s.SetRole(a.Ctx, org, d, team, role)
	if err == nil && role == "" {
		a.Done("Team %s has no role in %s.", team, d.Place)
	} else if err == nil {
		a.Done("Team %s is %s.", team, hosting.Position(role, d.Place))
	}
	return roleChanges(a, changes, err)
}

// roleChanges prints what a command has changed, also if it has failed in other ledgers.
func roleChanges(a *command.Context, changes []hosting.RoleChange, failed error) error {
	for _, c := range changes {
		a.Say("  %s is %s %s.", c.Name, map[bool]string{true: "now", false: "no longer"}[c.Granted], human.Clean(hosting.Position(c.Role, c.Place)))
	}
	if failed != nil && len(changes) == 0 {
		return failed
	}
	return cmp.Or(a.Document(changes), failed)
}
