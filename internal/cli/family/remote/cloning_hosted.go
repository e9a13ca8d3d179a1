package remote

import (
	"errors"
	"io/fs"
	"net/url"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/sync"
)

// cloneSource returns the address to clone for an invitation, which it accepts, and for OWNER/NAME on the user's host. A folder or file of that
// name comes first. It returns any other source unchanged.
func cloneSource(a *command.Context, given string) (string, error) {
	if places.IsInvitation(given) {
		return joinToClone(a, given)
	}

	_, missing := a.Disk.Stat(a.Path(given))
	if !tenant.IsPlace(given) || sync.IsName(given) || !errors.Is(missing, fs.ErrNotExist) {
		return given, nil
	}
	hosts, err := places.KnownHosts(a).Read()
	if err != nil || len(hosts) == 0 {
		return given, err
	}
	if len(hosts) > 1 {
		return "", fault.New(fault.InvalidArgument, "Name the host: aergo clone "+hosts[0].URL+"/"+given, "there is no folder %s, and you have joined several hosts", given)
	}
	return hosts[0].URL + "/" + given, nil
}

// joinToClone accepts an invitation, and returns the address of its ledger. It leaves a link unused if no clone can follow.
func joinToClone(a *command.Context, link string) (string, error) {
	joined, _, err := hosts.Join(a, link, "", func(i hosting.Invitation) error {
		isForDevice := i.Role == "" && len(i.Steps) > 0
		if i.Ledger() == "" && !isForDevice || i.Role == dd.Caller {
			return fault.New(fault.InvalidArgument, "It is still valid. To accept it: aergo join LINK", "this invitation is not to a ledger that you can clone")
		}
		return nil
	})
	if err != nil {
		return "", err
	}
	if joined.Clone == "" {
		if joined.Clone, err = onlyLedgerOn(a, joined.Host); err != nil {
			return "", err
		}
	}
	a.Say("  The link is used now. To clone again: aergo clone %s", human.ShellWord(human.Clean(joined.Clone)))
	return joined.Clone, nil
}

// onlyLedgerOn returns the address of the ledger that the user can read on a host which they have just joined. It fails unless there is one.
func onlyLedgerOn(a *command.Context, host string) (string, error) {
	at, err := hosts.LocateOnHost(a, host)
	if err != nil {
		return "", err
	}
	var all hosting.Listing
	err = hosts.WithHost(a, at, func(s hosts.HostSession) (err error) {
		all, err = hosting.OpList.Do(a.Ctx, s.Client, "")
		return err
	})
	if err != nil {
		return "", err
	}

	ledgers := all.Ordinary().Ledgers
	if len(ledgers) != 1 {
		return "", fault.New(fault.InvalidArgument, "The link is used now. List the ledgers with aergo db list, then: aergo clone OWNER/NAME",
			"the link of a device names no ledger, and you can read %d on this host", len(ledgers))
	}
	return host + "/" + ledgers[0].Place, nil
}

// withJoinedHost adds advice to the error of a lookup of DOMAIN:PORT/NAME, if the user has joined a host with this port under another name.
func withJoinedHost(a *command.Context, name string, failure error) error {
	f := fault.Of(failure)
	if f == nil || f.ID == fault.LedgerNameChanged {
		return failure
	}
	hosts, err := places.KnownHosts(a).Read()
	if err != nil {
		return errors.Join(failure, err)
	}

	domain, path, _ := strings.Cut(name, "/")
	_, port, hasPort := strings.Cut(domain, ":")
	for _, host := range hosts {
		at, err := url.Parse(host.URL)
		if err == nil && hasPort && at.Port() == port {
			return fault.New(f.ID, "If you mean the host that you have joined, use the same name: aergo clone "+human.ShellWord(host.URL+"/"+path), "%w", failure)
		}
	}
	return failure
}
