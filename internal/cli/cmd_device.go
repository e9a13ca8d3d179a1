package cli

import (
	"crypto/ed25519"
	"errors"
	"slices"
	"strings"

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
	id := c.Args().First()
	places, failed := s.RemoveDevice(a.ctx, id)
	if len(places) == 0 {
		return failed
	}
	if failed == nil {
		a.Done("Device %s no longer signs for you on %s. It keeps the clones that it has.", id, s.Host.URL)
	} else {
		a.Say("Device %s no longer signs for you in %s.", id, human.Clean(strings.Join(places, ", ")))
	}

	for _, place := range slices.DeleteFunc(slices.Clone(places), hosting.IsOrg) {
		work, err := s.OwnWork(a.ctx, place)
		if err != nil {
			a.Note("Your unmerged work in %s cannot be listed: %s", human.Clean(place), human.Clean(err.Error()))
		} else if work.String() != "" {
			a.Say("  In %s, this work of yours was signed before, and is not merged yet: %s.", human.Clean(place), human.Clean(work.String()))
		}
	}
	return errors.Join(failed, a.document(map[string][]string{"ledgers": places}))
}
