package access

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
)

func OrgCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "org", Usage: "create an organisation on a host", Category: "trust",
		RunsLocally: cmdline.Always,
		Subcommands: []*cmdline.Command{
			{Name: "create", Usage: "create an organisation, with you as its admin", ArgsUsage: "NAME", Flags: []ucli.Flag{hosts.OnFlag("HOST")}, Action: hosts.InHostSession(a, createOrg)},
		},
	}
}

func createOrg(a *command.Context, c *ucli.Context, s hosts.HostSession) error {
	name := c.Args().First()
	create := func() error { return s.CreateOrg(a.Ctx, name) }
	if err := s.Exclusively(a.Ctx, "", create); err != nil {
		return err
	}
	a.Done("You are the admin of the organisation %s.", name)
	a.Next("in the folder of a ledger: aergo publish %s/%s/NAME", s.Host.URL, name)
	return a.Document(map[string]string{"host": s.Host.URL, "owner": name})
}
