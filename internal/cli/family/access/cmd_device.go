package access

import (
	"crypto/ed25519"
	"errors"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

func DeviceCommand(a *command.Context) *cmdline.Command {
	on := []ucli.Flag{hosts.OnFlag("HOST")}
	return &cmdline.Command{
		Name: "device", Usage: "manage the computers and browsers that sign for you on a host", ArgsUsage: "[list]", Category: "trust", Flags: on, Action: hosts.InHostSession(a, listDevices),
		RunsLocally: cmdline.Always,
		Description: `Each of your computers and browsers has a key of its own, and all of them sign under your name.`,
		Subcommands: []*cmdline.Command{
			{Name: "list", Usage: "list your devices", Flags: on, Action: hosts.InHostSession(a, listDevices)},
			{
				Name: "add", Usage: "make a link for another computer or a browser", Action: hosts.ChangingDevices(a, addDevice),
				Flags: append(on, &ucli.BoolFlag{Name: "open", Usage: "open the link in your browser"}),
			},
			{Name: "remove", Usage: "end the access of a lost or old device", ArgsUsage: "ID", Flags: on, Action: hosts.ChangingDevices(a, removeDevice)},
		},
	}
}

func listDevices(a *command.Context, _ *ucli.Context, s hosts.HostSession) error {
	list, err := s.Devices(a.Ctx)
	if err != nil {
		return err
	}
	a.Columns(slicesx.Map(list, func(d hosting.Device) []string {
		return []string{d.ID, d.Key, map[bool]string{true: "this device"}[d.This]}
	}))
	return a.Document(append([]hosting.Device{}, list...))
}

func addDevice(a *command.Context, c *ucli.Context, s hosts.HostSession) error {
	_, once, err := ed25519.GenerateKey(nil)
	if err != nil {
		return err
	}
	owner, err := s.InviteDevice(a.Ctx, once)
	if err != nil {
		return err
	}
	j := hosts.InvitationJSON{Link: s.Link(owner, once), Expires: s.Now.Add(hosting.DeviceLife).UTC()}
	a.Done("Run this on your other computer, or open the link in a browser. It is valid once, until %s.", a.Date(j.Expires))
	a.Say("  aergo join %s", human.Clean(j.Link))
	if c.Bool("open") {
		serving.OpenBrowser(j.Link)
	}
	return a.Document(j)
}

func removeDevice(a *command.Context, c *ucli.Context, s hosts.HostSession) error {
	id := c.Args().First()
	places, failed := s.RemoveDevice(a.Ctx, id)
	if len(places) == 0 {
		return failed
	}
	if failed == nil {
		a.Done("Device %s no longer signs for you on %s. It keeps the clones that it has.", id, s.Host.URL)
	} else {
		a.Say("Device %s no longer signs for you in %s.", id, human.Clean(strings.Join(places, ", ")))
	}

	for _, place := range slices.DeleteFunc(slices.Clone(places), hosting.IsOrg) {
		work, err := s.OwnWork(a.Ctx, place)
		if err != nil {
			a.LeftUndone("Your unmerged work in %s cannot be listed: %s", human.Clean(place), human.Clean(err.Error()))
		} else if work.String() != "" {
			a.SayNote("  In %s, this work of yours was signed before, and is not merged yet: %s.", human.Clean(place), human.Clean(work.String()))
		}
	}
	return errors.Join(failed, a.Document(map[string][]string{"ledgers": places}))
}
