package hostcmd

import (
	"crypto/ed25519"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// DeviceCommand returns aergo device.
func (e Env) DeviceCommand() *ucli.Command {
	on := []ucli.Flag{onFlag("HOST")}
	return &ucli.Command{
		Name: "device", Usage: "manage the computers and browsers that sign for you on a host", ArgsUsage: "[list]", Category: "trust", Flags: on, Action: e.action(e.devices),
		Subcommands: []*ucli.Command{
			{Name: "list", Usage: "list your devices", Flags: on, Action: e.action(e.devices)},
			{
				Name: "add", Usage: "make a link for another computer or a browser", Action: e.action(e.addDevice),
				Flags: append(on, &ucli.BoolFlag{Name: "open", Usage: "open the link in your browser"}),
			},
			{Name: "remove", Usage: "end the access of a lost or old device", ArgsUsage: "ID", Flags: on, Action: e.action(e.removeDevice)},
		},
	}
}

func (e Env) devices(_ *ucli.Context, s Session) error {
	list, err := s.Devices(e.Ctx)
	if err != nil {
		return err
	}
	e.Columns(slicesx.Map(list, func(d hosting.Device) []string {
		return []string{d.ID, d.Key, map[bool]string{true: "this device"}[d.This]}
	}))
	return e.Document(append([]hosting.Device{}, list...))
}

func (e Env) addDevice(c *ucli.Context, s Session) error {
	_, once, err := ed25519.GenerateKey(nil)
	if err != nil {
		return err
	}
	owner, err := s.InviteDevice(e.Ctx, once)
	if err != nil {
		return err
	}
	j := linkJSON{Link: s.link(owner, once), Expires: s.Now.Add(hosting.DeviceLife).UTC()}
	e.Done("Run this on your other computer, or open the link in a browser. It is valid once, until %s.", e.Date(j.Expires))
	e.Say("  aergo join %s", human.Clean(j.Link))
	if c.Bool("open") {
		e.Browse(j.Link)
	}
	return e.Document(j)
}

func (e Env) removeDevice(c *ucli.Context, s Session) error {
	places, err := s.RemoveDevice(e.Ctx, c.Args().First())
	if err != nil {
		return err
	}
	e.Done("Device %s no longer signs for you on %s. It keeps the clones that it has.", c.Args().First(), s.Host.URL)
	return e.Document(map[string][]string{"ledgers": places})
}
