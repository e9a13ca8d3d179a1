package hostcmd

import ucli "github.com/urfave/cli/v2"

// OrgCommand returns aergo org.
func (e Env) OrgCommand() *ucli.Command {
	return &ucli.Command{
		Name: "org", Usage: "create an organisation on a host", Category: "trust",
		Subcommands: []*ucli.Command{
			{Name: "create", Usage: "create an organisation, with you as its admin", ArgsUsage: "NAME", Flags: []ucli.Flag{onFlag("HOST")}, Action: e.action(e.createOrg)},
		},
	}
}

func (e Env) createOrg(c *ucli.Context, s Session) error {
	name := c.Args().First()
	if err := s.CreateOrg(e.Ctx, name); err != nil {
		return err
	}
	e.Done("You are the admin of the organisation %s.", name)
	e.Next("in the folder of a ledger: aergo publish %s/%s/NAME", s.Host.URL, name)
	return e.Document(map[string]string{"host": s.Host.URL, "owner": name})
}
