package cli

import (
	"crypto/ed25519"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

func deviceCommand(a *app) *cmdline.Command {
	on := []ucli.Flag{onFlag("HOST")}
	return &cmdline.Command{
		Name: "device", Usage: "manage the computers and browsers that sign for you on a host", ArgsUsage: "[list]", Category: "trust", Flags: on, Action: a.inHostSession(listDevices),
		RunsLocally: cmdline.Always,
		Description: `Each of your computers and browsers has a key of its own, and all of them sign under your name.`,
		Subcommands: []*cmdline.Command{
			{Name: "list", Usage: "list your devices", Flags: on, Action: a.inHostSession(listDevices)},
			{
				Name: "add", Usage: "make a link for another computer or a browser", Action: a.inHostSession(addDevice),
				Flags: append(on, &ucli.BoolFlag{Name: "open", Usage: "open the link in your browser"}),
			},
			{Name: "remove", Usage: "end the access of a lost or old device", ArgsUsage: "ID", Flags: on, Action: a.inHostSession(removeDevice)},
		},
	}
}

func listDevices(a *app, _ *ucli.Context, s hostSession) error {
	list, err := s.Devices(a.ctx)
	if err != nil {
		return err
	}
	a.Columns(slicesx.Map(list, func(d hosting.Device) []string {
		return []string{d.ID, d.Key, map[bool]string{true: "this device"}[d.This]}
	}))
	return a.document(append([]hosting.Device{}, list...))
}

func addDevice(a *app, c *ucli.Context, s hostSession) error {
	_, once, err := ed25519.GenerateKey(nil)
	if err != nil {
		return err
	}
	owner, err := s.InviteDevice(a.ctx, once)
	if err != nil {
		return err
	}
	j := invitationJSON{Link: s.link(owner, once), Expires: s.Now.Add(hosting.DeviceLife).UTC()}
	a.Done("Run this on your other computer, or open the link in a browser. It is valid once, until %s.", a.Date(j.Expires))
	a.Say("  aergo join %s", human.Clean(j.Link))
	if c.Bool("open") {
		openBrowser(j.Link)
	}
	return a.document(j)
}

func removeDevice(a *app, c *ucli.Context, s hostSession) error {
	places, err := s.RemoveDevice(a.ctx, c.Args().First())
	if err != nil {
		return err
	}
	a.Done("Device %s no longer signs for you on %s. It keeps the clones that it has.", c.Args().First(), s.Host.URL)
	return a.document(map[string][]string{"ledgers": places})
}
