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
	link, err := hosting.ParseLink(c.Args().First())
	if err != nil {
		return err
	}
	key, err := a.keyOrNew()
	if err != nil {
		return err
	}
	return a.withHostAs(key, hostPlace{Host: link.Host}, func(s hostSession) error {
		i, err := s.Invitation(a.ctx, link.Owner, link.Key)
		if err == nil {
			i, err = s.Join(a.ctx, i, link.Key, c.String("name"))
		}
		if err != nil {
			return err
		}
		j, name, next := joinedJSON{Host: s.Host.URL, Owner: i.Owner, Name: i.Name, Role: i.Role}, human.Clean(i.Name), "aergo db list"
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
			next = "aergo clone " + human.ShellWord(human.Clean(j.Clone))
			if i.Role == dd.Caller || joinRestricted(a, s, j.Clone) {
				next = "aergo call CONTRACT.ACTION --server " + human.ShellWord(human.Clean(j.Clone))
				if i.Role == dd.Reader {
					next = `aergo query "SELECT …" --server ` + human.ShellWord(human.Clean(j.Clone))
				}
			}
		}
		a.Next("%s", next)
		return a.document(j)
	})
}

// joinRestricted reports whether read rules keep the user from cloning a ledger. It asks for no files, which needs the same right.
func joinRestricted(a *app, s hostSession, ledgerURL string) bool {
	conn := &sync.Client{Address: sync.Address{URL: ledgerURL, Server: s.Host.Server}, Key: s.Key}
	defer conn.Close()
	err := conn.Files(a.ctx, nil, func(objectstore.Kind, []byte) error { return nil })
	return fault.Is(err, fault.Restricted) // aergo clone reports any other error
}
