package cli

import (
	"cmp"
	"fmt"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

func joinCommand(a *app) *cmdline.Command {
	return &cmdline.Command{
		Name: "join", Usage: "accept an invitation to a host", ArgsUsage: "LINK", Category: "start", Action: a.action(runJoin),
		Flags:       []ucli.Flag{&ucli.StringFlag{Name: "name", Usage: "your `NAME`, if you are the first admin of the host"}},
		RunsLocally: cmdline.Always,
		Description: `LINK comes from aergo invite, from aergo device add, or from a new host. It is valid once, and also
opens in a browser. If you have no key, join makes one. Your private key stays on this machine.`,
	}
}

type joinedJSON struct {
	Host  string  `json:"host"`
	Owner string  `json:"owner"`
	Name  string  `json:"name"`
	Role  dd.Role `json:"role,omitempty"`
	Clone string  `json:"clone,omitempty"`
}

func runJoin(a *app, c *ucli.Context) error {
	_, peers, err := cutPeers(c.Args().First())
	if err != nil {
		return err
	}
	if peers != nil {
		return fault.New(fault.InvalidArgument, "It is still valid. To use it: aergo clone LINK", "this link makes you a peer, which needs a clone")
	}
	joined, next, err := a.join(c.Args().First(), c.String("name"), func(hosting.Invitation) error { return nil })
	if err != nil {
		return err
	}
	a.Next("%s", next)
	return a.document(joined)
}

// join accepts the invitation of a link, unless check fails. adminName is the user's name if they become the first admin of the host.
// next is the command with which to go on.
func (a *app) join(text, adminName string, check func(hosting.Invitation) error) (j joinedJSON, next string, err error) {
	link, err := hosting.ParseLink(text)
	if err != nil {
		return j, "", err
	}
	key, err := a.keyOrNew()
	if err != nil {
		return j, "", err
	}
	err = a.withHostAs(key, hostPlace{Host: link.Host}, func(s hostSession) error {
		i, err := s.Invitation(a.ctx, link.Owner, link.Key)
		if err != nil {
			return err
		}
		if err := check(i); err != nil {
			return err
		}
		if i.IsToSingle() {
			s.Client = s.AsSingle()
		}
		if i, err = s.Join(a.ctx, i, link.Key, adminName); err != nil {
			return err
		}
		a.joinTeamAccounts(s, i)

		name := human.Clean(i.Name)
		j, next = joinedJSON{Host: s.Host.URL, Owner: i.Owner, Name: i.Name, Role: i.Role}, "aergo db list"
		switch {
		case len(i.Steps) == 0:
			a.Done("You are %s, the first admin of %s.", name, j.Host)
			next = fmt.Sprintf("in the folder of a ledger: aergo publish %s/%s/NAME", j.Host, name)
		case i.Role == "":
			a.Done("This device signs for %s on %s.", cmp.Or(name, "you"), j.Host)
		default:
			a.Done("You are %s, %s.", name, human.Clean(hosting.Position(i.Role, i.Steps[0].Place)))
		}
		if i.Ledger() != "" {
			j.Clone = j.Host + "/" + i.Ledger()
			if i.IsToSingle() { // the user's list of hosts does not have its ids
				j.Clone = sync.Address{URL: j.Clone, Ledger: i.Steps[0].Ledger(), Server: s.Host.Server}.String()
			}
			next = "aergo clone " + human.ShellWord(human.Clean(j.Clone))
			if i.Role == dd.Caller || joinRestricted(a, s, j.Host+"/"+i.Ledger()) {
				next = "aergo call CONTRACT.ACTION --server " + human.ShellWord(human.Clean(j.Clone))
				if i.Role == dd.Reader {
					next = `aergo query "SELECT …" --server ` + human.ShellWord(human.Clean(j.Clone))
				}
			}
		}
		return nil
	})
	return j, next, err
}

// joinRestricted reports whether read rules keep the user from cloning a ledger. It asks for no files, which needs the same right.
func joinRestricted(a *app, s hostSession, ledgerURL string) bool {
	conn := &sync.Client{Address: sync.Address{URL: ledgerURL, Server: s.Host.Server}, Key: s.Key}
	defer conn.Close()
	err := conn.Files(a.ctx, nil, func(objectstore.Kind, []byte) error { return nil })
	return fault.Is(err, fault.Restricted) // aergo clone reports any other error
}
