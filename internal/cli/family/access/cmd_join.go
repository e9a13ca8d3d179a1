package access

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
)

func JoinCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "join", Usage: "accept an invitation to a host", ArgsUsage: "LINK", Category: "start", Action: a.Action(runJoin),
		Flags:       []ucli.Flag{&ucli.StringFlag{Name: "name", Usage: "your `NAME`, if you are the first admin of the host"}},
		RunsLocally: cmdline.Always,
		Description: `LINK comes from aergo invite, from aergo device add, or from a new host. It is valid once, and also
opens in a browser. If you have no key, join makes one. Your private key stays on this machine.`,
	}
}

func runJoin(a *command.Context, c *ucli.Context) error {
	_, peers, err := hosts.CutPeers(c.Args().First())
	if err != nil {
		return err
	}
	if peers != nil {
		return fault.New(fault.InvalidArgument, "It is still valid. To use it: aergo clone LINK", "this link makes you a peer, which needs a clone")
	}
	joined, next, err := hosts.Join(a, c.Args().First(), c.String("name"), func(hosting.Invitation) error { return nil })
	if err != nil {
		return err
	}
	a.Next("%s", next)
	return a.Document(joined)
}
