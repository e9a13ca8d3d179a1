package hostcmd

import (
	"cmp"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// RemoveCommand returns aergo remove for the ledgers of an organisation.
func (e Env) RemoveCommand() *ucli.Command {
	return &ucli.Command{
		Name: "remove", Usage: "end all access of a person", ArgsUsage: "WHO", Category: "trust", Flags: []ucli.Flag{onFlag("HOST/OWNER")}, Action: e.action(e.remove),
	}
}

func (e Env) remove(c *ucli.Context, s Session) error {
	who := c.Args().First()
	if c.IsSet("on") && s.Name != "" {
		return fault.New(fault.InvalidArgument, "Name the organisation: --on "+s.Host.URL+"/"+s.Owner+". For one ledger, run in its clone: aergo revoke ROLE --from WHO", "remove ends the access to all ledgers of an organisation")
	}
	done, err := s.Remove(e.Ctx, s.Owner, who)
	if len(done) == 0 {
		return err
	}
	if err == nil {
		e.Done("%s is removed from all ledgers of %s.", who, s.Owner)
	}
	for _, line := range hosting.Summary(who, done) {
		e.Say("  %s", human.Clean(line))
	}
	return cmp.Or(e.Document(done), err)
}
