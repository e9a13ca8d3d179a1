package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/repo"
)

// remote is another copy of the ledger. The file .aergo/remotes has one on each line: the name, a
// space, the address. A star and a space before the name say that the copy is followed.
type remote struct {
	Name     string `json:"name"`
	Address  string `json:"address"`
	Followed bool   `json:"followed,omitempty"` // aergo follow keeps the two copies in sync

	member bool // not in the file: one of the user's other machines, which perhaps lacks the ledger
	chosen bool // not in the file: the user has chosen to follow it, so it is no peer from the directory
}

// usualRemote is the name of the copy from which a clone was made.
const usualRemote = "origin"

func (a *app) remoteCommand() *ucli.Command {
	return &ucli.Command{
		Name: "remote", Usage: "list and change the copies that fetch asks", ArgsUsage: "[list]", Category: "work", Action: a.inRepo(a.remotes),
		Subcommands: []*ucli.Command{
			{Name: "list", Usage: "list the copies", Action: a.inRepo(a.remotes)},
			{Name: "add", Usage: "add or change a copy", ArgsUsage: "NAME SOURCE", Action: a.inRepo(a.remoteSet)},
			{Name: "remove", Usage: "forget a copy", ArgsUsage: "NAME", Action: a.inRepo(a.remoteRemove)},
		},
	}
}

func (a *app) readRemotes() (list []remote, err error) { return readRemotes(a.repo.Dir()) }

func readRemotes(dir string) (list []remote, err error) {
	data, err := atomicfile.Read(metadir.Path(dir, "remotes"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for line := range strings.Lines(string(data)) {
		line, followed := strings.CutPrefix(strings.TrimSpace(line), "* ")
		if name, address, ok := strings.Cut(line, " "); ok {
			list = append(list, remote{Name: name, Address: address, Followed: followed})
		}
	}
	return list, err
}

func (a *app) setRemotes(list []remote) error {
	text := ""
	for _, r := range list {
		if r.Followed {
			text += "* "
		}
		text += r.Name + " " + r.Address + "\n"
	}
	if err := atomicfile.Replace(metadir.Path(a.repo.Dir(), "remotes"), []byte(text), 0o644); err != nil {
		return fmt.Errorf("noting where the copies are: %w", err)
	}
	return nil
}

// remoteOr returns the address of a copy. given is the name of the copy or an address; empty means
// origin.
func (a *app) remoteOr(given string) (string, error) {
	list, err := a.readRemotes()
	if err != nil {
		return "", err
	}
	name := cmp.Or(given, usualRemote)
	for _, r := range list {
		if r.Name == name {
			return r.Address, nil
		}
	}
	if name == usualRemote {
		return "", fault.New(fault.NoRemote, "aergo remote add origin SOURCE · to join a branch of this copy: aergo merge BRANCH", "this ledger was not cloned, so it has no remote to ask")
	}
	return given, nil
}

func (a *app) remotes(c *ucli.Context, _ *repo.Repository) error {
	list, err := a.readRemotes()
	if err != nil {
		return err
	}
	lines := make([][]string, len(list))
	for i, r := range list {
		lines[i] = []string{human.Clean(r.Name), human.Clean(r.Address)}
		if r.Followed {
			lines[i] = append(lines[i], "followed")
		}
	}
	a.Columns(lines)
	return a.document(append([]remote{}, list...))
}

func (a *app) remoteSet(c *ucli.Context, _ *repo.Repository) error {
	name := c.Args().First()
	if err := keyring.CheckName(name); err != nil {
		return fault.New(fault.InvalidArgument, "aergo remote add backup SOURCE", "%q cannot be the name of a copy", name)
	}
	from, address, _, err := a.source(c.Args().Get(1), nil)
	if err != nil {
		return err
	}
	from.Close()
	list, err := a.readRemotes()
	if err != nil {
		return err
	}
	now := remote{Name: name, Address: address}
	if i := slices.IndexFunc(list, func(r remote) bool { return r.Name == name }); i >= 0 {
		now.Followed, list = list[i].Followed, slices.Delete(list, i, i+1) // the same copy at another place
	}
	if err := a.setRemotes(append(list, now)); err != nil {
		return err
	}
	a.Done("%s is %s", name, human.Clean(address))
	return a.document(now)
}

func (a *app) remoteRemove(c *ucli.Context, _ *repo.Repository) error {
	list, err := a.readRemotes()
	if err != nil {
		return err
	}
	left := slices.DeleteFunc(slices.Clone(list), func(r remote) bool { return r.Name == c.Args().First() })
	if len(left) == len(list) {
		return fault.New(fault.NoRemote, "aergo remote", "there is no copy %s", human.Clean(c.Args().First()))
	}
	return a.setRemotes(left)
}
