package access

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// AccessCommand returns aergo access for the ledgers of an organisation.
func AccessCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "access", Usage: "list everybody's roles, or show all that a person may do", ArgsUsage: "[WHO]", Category: "trust", Flags: []ucli.Flag{hosts.OnFlag("HOST/OWNER")},
		Action: func(c *ucli.Context) error {
			if c.NArg() == 0 {
				return listAccess(a, c)
			}
			return withContractRoles(a, orLocal(a, hosts.InHostSession(a, hostedAccess), localAccess))(c)
		},
		RunsLocally: namesHost,
		Description: `Without WHO, lists everybody who has a role in this ledger. Outside of a ledger, or with --on, it
lists the people of the organisation, as aergo team does.

With WHO, lists roles, teams and devices. An admin also sees roles of contracts, owned contracts,
tokens and unmerged work. On a host, the list covers the ledgers of the organisation in which you
have a role. Elsewhere it covers this ledger.`,
	}
}

func hostedAccess(a *command.Context, c *ucli.Context, s hosts.HostSession) error {
	list, err := s.Access(a.Ctx, s.Owner, c.Args().First())
	if err != nil {
		return err
	}
	replica := "" // withContractRoles prints the roles of its contracts
	if a.Repo != nil && !c.IsSet("on") {
		replica = s.Path()
	}
	return printAccess(a, c.Args().First(), "the ledgers of "+s.Owner+" that you can read", replica, list)
}

// rightsOnHost says what each role allows.
var rightsOnHost = map[dd.Role]string{
	dd.Reader: "read", dd.Writer: "read, call, propose, approve", dd.Producer: "read, call, propose, approve, merge",
	dd.Editor: "edit the team's tables", dd.Admin: "read, grant roles, and merge if also writer",
	dd.Machine: "read, make blocks", dd.Registrar: "add people", dd.Caller: "call",
}

// printAccess prints all that a person has. where names the ledgers that were searched. It leaves out the contract roles of the place replica.
func printAccess(a *command.Context, who, where, replica string, list []hosting.Access) error {
	if len(list) == 0 {
		a.Say("%s has no role in %s.", human.Clean(who), where)
	}
	for _, access := range list {
		if access.Place == replica {
			access.ContractRoles = nil
		}
		sayAccessIn(a, access)
	}
	return a.Document(map[string]any{"who": who, "ledgers": append([]hosting.Access{}, list...)})
}

// sayAccessIn prints what a person has in one ledger or organisation.
func sayAccessIn(a *command.Context, access hosting.Access) {
	var lines [][]string
	if hosting.IsOrg(access.Place) {
		a.Say("organisation %s", human.Clean(hosting.OwnerOf(access.Place)))
		lines = membership(access.Roles)
	} else {
		a.Say("%s", human.Clean(access.Place))
		lines = slicesx.Map(access.Roles, func(r hosting.Role) []string {
			source := fmt.Sprintf("%s, by %s, %s", cmp.Or(human.Subject(r.Source), "grant"), r.By, a.Date(r.Since))
			return []string{"  " + string(r.Role) + " of " + human.Branches(r.Branches), rightsOnHost[r.Role], source}
		})
	}
	if access.Owner {
		lines = [][]string{{"  owner", "every right"}}
	}
	if access.Public {
		lines = append(lines, []string{"  everybody", rightsOnHost[dd.Reader], "the ledger is public"})
	}
	for _, i := range access.Invited {
		terms := fmt.Sprintf("to be %s, by %s, until %s", hosting.Position(i.Role, access.Place), i.By, a.Date(i.Expires))
		lines = append(lines, []string{"  invited", "nothing yet", human.Clean(terms)})
	}
	a.Columns(lines)

	for _, line := range holdingLines(access) {
		a.Say("  %s", human.Clean(line))
	}
}

// holdingLines returns the lines for all that a person has beside the roles of the directory.
func holdingLines(access hosting.Access) (lines []string) {
	add := func(label string, names ...string) {
		if list := strings.Join(names, ", "); list != "" {
			lines = append(lines, label+": "+list)
		}
	}
	if access.HandedOver {
		lines = append(lines, "no access: the admins hold this account, with all that it owns")
	}
	for _, role := range access.ContractRoles {
		lines = append(lines, fmt.Sprintf("role %s of contract %s, on %s", role.Role, role.Contract, strings.Join(role.Branches, ", ")))
	}
	add("owns the contracts", access.Contracts...)
	add("makes the blocks of", access.Produces...)
	add("knows the tokens", access.Tokens...)
	add("not merged yet", access.Work.String())
	add("contracts and their roles cannot be read", access.Unknown)
	if hosting.IsOrg(access.Place) {
		add("devices", access.Devices...)
	}
	return lines
}

// membership returns the lines for the roles in an organisation.
func membership(roles []hosting.Role) (lines [][]string) {
	if slices.ContainsFunc(roles, func(r hosting.Role) bool { return r.Role == dd.Admin }) {
		lines = [][]string{{"  admin", "manage its people, teams and ledgers"}}
	} else if len(roles) > 0 {
		lines = [][]string{{"  member", "see its people and teams"}}
	}
	for _, team := range hosting.Teams(roles) {
		lines = append(lines, []string{"  team " + team})
	}
	return lines
}

func localAccess(a *command.Context, r *repo.Repository, who string, account objectstore.Account) error {
	here, err := accessHere(a, r, account)
	if err != nil {
		return err
	}
	return printAccess(a, who, here.Place, here.Place, slices.DeleteFunc([]hosting.Access{here}, hosting.Access.IsEmpty))
}

// withContractRoles adds to the output of aergo access the roles that a person has in the contracts of this replica.
func withContractRoles(a *command.Context, action ucli.ActionFunc) ucli.ActionFunc {
	return func(c *ucli.Context) error {
		return a.Extended(func() (any, error) {
			if err := action(c); err != nil || a.Repo == nil || c.IsSet("on") {
				return nil, err
			}
			if err := sending.RefreshIfHosted(a); err != nil {
				return nil, err
			}
			account, err := a.AccountOf(c.Args().First())
			if err != nil {
				return nil, nil //nolint:nilerr // the person is only in other ledgers
			}
			if rules, err := a.Repo.Ledger().AccessOf(account); err != nil {
				return nil, err
			} else if rules != nil {
				a.Say("In this ledger: restricted by read rules, so no role allows cloning, branching, proposing, approving or merging")
			}
			is, _, err := roles.AccessOf(a.Ctx, a.Repo, account)
			for _, role := range is.ContractRoles {
				a.Say("In this ledger: role %s of contract %s, on %s", role.Role, role.Contract, strings.Join(role.Branches, ", "))
			}
			return map[string]any{"contract_roles": is.ContractRoles}, err
		})
	}
}
