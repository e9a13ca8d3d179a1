package cli

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
)

func orgCommand(a *app) *cmdline.Command {
	return &cmdline.Command{
		Name: "org", Usage: "create an organisation on a host", Category: "trust",
		RunsLocally: cmdline.Always,
		Subcommands: []*cmdline.Command{
			{Name: "create", Usage: "create an organisation, with you as its admin", ArgsUsage: "NAME", Flags: []ucli.Flag{onFlag("HOST")}, Action: a.inHostSession(createOrg)},
		},
	}
}

func createOrg(a *app, c *ucli.Context, s hostSession) error {
	name := c.Args().First()
	if err := s.CreateOrg(a.ctx, name); err != nil {
		return err
	}
	a.Done("You are the admin of the organisation %s.", name)
	a.Next("in the folder of a ledger: aergo publish %s/%s/NAME", s.Host.URL, name)
	return a.document(map[string]string{"host": s.Host.URL, "owner": name})
}
