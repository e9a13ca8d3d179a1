package cli

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
)

// The settings that make every merge a careful one: in this replica, and on the host of the ledger.
const (
	carefulSetting     = "merge.careful"
	hostCarefulSetting = "host." + carefulSetting
)

// configCareful is aergo config for these two settings.
func configCareful(a *app, c *ucli.Context) error {
	name := c.Args().First()
	var wanted *bool // nil if the user only asks
	if c.NArg() > 1 {
		value := c.Args().Get(1)
		if value != "true" && value != "false" && value != "" {
			return fault.New(fault.InvalidArgument, "aergo config "+name+" true", "%s is true or false, and cannot be %q", name, value)
		}
		wanted = new(value == "true")
	}

	where, change := "in this replica", carefulHere
	if name == hostCarefulSetting {
		where, change = "on the host", carefulOnHost
	}
	isCareful, err := change(a, wanted)
	if err != nil {
		return err
	}

	switch {
	case wanted == nil:
		a.Say("%t", isCareful)
	case isCareful:
		a.Done("Every merge %s is now a careful one.", where)
	default:
		a.Done("A merge %s is now careful only with --careful, or in the pages.", where)
	}
	if wanted != nil && name == carefulSetting && a.hosted() {
		a.Next("for the merges of everybody, an admin runs: aergo config %s %t", hostCarefulSetting, isCareful)
	}
	return a.document(map[string]bool{name: isCareful})
}

// carefulHere changes the setting of this replica unless wanted is nil, and returns its value.
func carefulHere(a *app, wanted *bool) (bool, error) {
	r, err := a.open()
	if err != nil {
		return false, err
	}
	if wanted == nil {
		return r.MergesCarefully()
	}
	return *wanted, r.SetCarefulMerges(*wanted)
}

// carefulOnHost is carefulHere for the host.
func carefulOnHost(a *app, wanted *bool) (isCareful bool, err error) {
	origin, _, err := a.originAddress()
	if err != nil {
		return false, err
	}
	if !isServer(origin) {
		return false, fault.New(fault.NotHosted, "Run where the blocks are made: aergo config "+carefulSetting+" true", "this folder is not a clone of a hosted ledger")
	}
	at, err := a.locateOnHost("")
	if err != nil {
		return false, err
	}

	err = a.withHost(at, func(s hostSession) (err error) {
		if wanted != nil {
			isCareful = *wanted
			return s.SetCareful(a.ctx, s.Path(), isCareful)
		}
		isCareful, err = hosting.OpCareful.Do(a.ctx, s.Client, hosting.Switch{Place: s.Path()})
		return err
	})
	return isCareful, err
}
