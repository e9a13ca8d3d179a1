package vcs

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/merging"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
)

// configCareful is aergo config for these two settings.
func configCareful(a *command.Context, c *ucli.Context) error {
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
	if name == merging.HostCarefulSetting {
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
	if wanted != nil && name == merging.CarefulSetting && places.Hosted(a) {
		a.Next("for the merges of everybody, an admin runs: aergo config %s %t", merging.HostCarefulSetting, isCareful)
	}
	return a.Document(map[string]bool{name: isCareful})
}

// carefulHere changes the setting of this replica unless wanted is nil, and returns its value.
func carefulHere(a *command.Context, wanted *bool) (bool, error) {
	r, err := a.Open()
	if err != nil {
		return false, err
	}
	if wanted == nil {
		return r.MergesCarefully()
	}
	return *wanted, r.SetCarefulMerges(*wanted)
}

// carefulOnHost is carefulHere for the host.
func carefulOnHost(a *command.Context, wanted *bool) (isCareful bool, err error) {
	origin, _, err := hosts.OriginAddress(a)
	if err != nil {
		return false, err
	}
	if !command.IsServer(origin) {
		return false, fault.New(fault.NotHosted, "Run where the blocks are made: aergo config "+merging.CarefulSetting+" true", "this folder is not a clone of a hosted ledger")
	}
	at, err := hosts.LocateOnHost(a, "")
	if err != nil {
		return false, err
	}

	err = hosts.WithHost(a, at, func(s hosts.HostSession) (err error) {
		if wanted != nil {
			isCareful = *wanted
			return s.SetCareful(a.Ctx, s.Path(), isCareful)
		}
		isCareful, err = hosting.OpCareful.Do(a.Ctx, s.Client, hosting.Switch{Place: s.Path()})
		return err
	})
	return isCareful, err
}
