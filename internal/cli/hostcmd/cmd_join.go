package hostcmd

import (
	"cmp"
	"fmt"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// JoinCommand returns aergo join.
func (e Env) JoinCommand() *ucli.Command {
	return &ucli.Command{
		Name: "join", Usage: "accept an invitation to a host", ArgsUsage: "LINK", Category: "start", Action: e.join,
		Flags: []ucli.Flag{&ucli.StringFlag{Name: "name", Usage: "your `NAME`, if you are the first admin of the host"}},
	}
}

type joinedJSON struct {
	Host  string  `json:"host"`
	Owner string  `json:"owner"`
	Name  string  `json:"name"`
	Role  dd.Role `json:"role,omitempty"`
	Clone string  `json:"clone,omitempty"`
}

func (e Env) join(c *ucli.Context) error {
	link, err := hosting.ParseLink(c.Args().First())
	if err != nil {
		return err
	}
	e.Key = e.NewKey
	return e.With(Place{Host: link.Host}, func(s Session) error {
		i, err := s.Invitation(e.Ctx, link.Owner, link.Key)
		if err == nil {
			i, err = s.Join(e.Ctx, i, link.Key, c.String("name"))
		}
		if err != nil {
			return err
		}
		j, name, next := joinedJSON{Host: s.Host.URL, Owner: i.Owner, Name: i.Name, Role: i.Role}, human.Clean(i.Name), "aergo db list"
		switch {
		case len(i.Steps) == 0:
			e.Done("You are %s, the first admin of %s.", name, j.Host)
			next = fmt.Sprintf("in the folder of a ledger: aergo publish %s/%s/NAME", j.Host, name)
		case i.Role == "":
			e.Done("This device signs for %s on %s.", cmp.Or(name, "you"), j.Host)
		default:
			e.Done("You are %s, %s.", name, human.Clean(hosting.Position(i.Role, i.Steps[0].Place)))
		}
		if i.Ledger() != "" {
			j.Clone = j.Host + "/" + i.Ledger()
			next = "aergo clone " + human.ShellWord(human.Clean(j.Clone))
			if i.Role == dd.Caller || e.restricted(s, j.Clone) {
				next = "aergo call CONTRACT.ACTION --server " + human.ShellWord(human.Clean(j.Clone))
				if i.Role == dd.Reader {
					next = `aergo query "SELECT …" --server ` + human.ShellWord(human.Clean(j.Clone))
				}
			}
		}
		e.Next("%s", next)
		return e.Document(j)
	})
}

// restricted reports whether read rules keep the user from cloning a ledger. It asks for no files, which needs the same right.
func (e Env) restricted(s Session, ledgerURL string) bool {
	conn := &sync.Client{Address: sync.Address{URL: ledgerURL, Server: s.Host.Server}, Key: s.Key}
	defer conn.Close()
	err := conn.Files(e.Ctx, nil, func(objectstore.Kind, []byte) error { return nil })
	return fault.Is(err, fault.Restricted) // aergo clone reports any other error
}
