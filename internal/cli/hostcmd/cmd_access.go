package hostcmd

import (
	"cmp"
	"fmt"
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// AccessCommand returns aergo access for the ledgers of an organisation.
func (e Env) AccessCommand() *ucli.Command {
	return &ucli.Command{
		Name: "access", Usage: "show what a person may do, and who has allowed it", ArgsUsage: "WHO", Category: "trust", Flags: []ucli.Flag{onFlag("HOST/OWNER")},
		Action: e.action(func(c *ucli.Context, s Session) error {
			list, err := s.Access(e.Ctx, s.Owner, c.Args().First())
			if err != nil {
				return err
			}
			return e.PrintAccess(c.Args().First(), "the ledgers of "+s.Owner+" that you can read", list)
		}),
	}
}

// rights says what each role allows.
var rights = map[dd.Role]string{
	dd.Reader: "read", dd.Writer: "read, call, propose, approve", dd.Producer: "read, call, propose, approve, merge",
	dd.Admin: "read, grant roles, and merge if also writer", dd.Machine: "read, make blocks", dd.Registrar: "add people", dd.Caller: "call",
}

// PrintAccess prints the roles of a person with their sources. where names the ledgers that were searched.
func (e Env) PrintAccess(who, where string, list []hosting.Access) error {
	if len(list) == 0 {
		e.Say("%s has no role in %s.", human.Clean(who), where)
	}
	for _, a := range list {
		var lines [][]string
		if hosting.IsOrg(a.Place) {
			e.Say("organisation %s", human.Clean(hosting.OwnerOf(a.Place)))
			lines = membership(a.Roles)
		} else {
			e.Say("%s", human.Clean(a.Place))
			lines = slicesx.Map(a.Roles, func(r hosting.Role) []string {
				source := fmt.Sprintf("%s, by %s, %s", cmp.Or(human.Subject(r.Source), "grant"), r.By, e.Date(r.Since))
				return []string{"  " + string(r.Role) + " of " + human.Branches(r.Branches), rights[r.Role], source}
			})
		}
		if a.Owner {
			lines = [][]string{{"  owner", "every right"}}
		}
		if a.Public {
			lines = append(lines, []string{"  everybody", rights[dd.Reader], "the ledger is public"})
		}
		for _, i := range a.Invited {
			lines = append(lines, []string{"  invited", "nothing yet", human.Clean(fmt.Sprintf("to be %s, by %s, until %s", hosting.Position(i.Role, a.Place), i.By, e.Date(i.Expires)))})
		}
		e.Columns(lines)
	}
	return e.Document(map[string]any{"who": who, "ledgers": append([]hosting.Access{}, list...)})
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
