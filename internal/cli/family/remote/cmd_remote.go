package remote

import (
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

func RemoteCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "remote", Usage: "manage remotes: the named replicas to fetch from and push to", ArgsUsage: "[list]", Category: "work", Action: a.InRepo(listRemotes),
		Flags: []ucli.Flag{&ucli.BoolFlag{Name: "verbose", Aliases: []string{"v"}, Usage: "as in Git; the addresses are also listed without it"}},
		Description: `A remote is a named replica elsewhere. The one that you cloned is named origin. The revision
REMOTE/BRANCH, such as origin/main, is the head that the remote had at the last fetch or push.`,
		Subcommands: []*cmdline.Command{
			{Name: "list", Usage: "list the remotes", Action: a.InRepo(listRemotes)},
			{Name: "add", Usage: "add or change a remote", ArgsUsage: "NAME SOURCE", Action: a.InRepo(remoteSet)},
			{Name: "set-url", Usage: "change the address of a remote", ArgsUsage: "NAME SOURCE", Action: a.InRepo(remoteSetURL)},
			{Name: "remove", Usage: "remove a remote", ArgsUsage: "NAME", Action: a.InRepo(remoteRemove)},
		},
	}
}

func listRemotes(a *command.Context, c *ucli.Context, _ *repo.Repository) error {
	list, err := a.ReadRemotes()
	if err != nil {
		return err
	}
	lines := make([][]string, len(list))
	for i, r := range list {
		list[i].Address = tracking.WithoutLogin(r.Address) // a folder that is only read may still have one
		lines[i] = []string{human.Clean(r.Name), human.Clean(list[i].Address)}
		if r.Followed {
			lines[i] = append(lines[i], "followed")
		}
	}
	a.Columns(lines)
	return a.Document(append([]tracking.Remote{}, list...))
}

func remoteSet(a *command.Context, c *ucli.Context, _ *repo.Repository) error {
	name := c.Args().First()
	if err := keyring.CheckName(name); err != nil {
		return fault.New(fault.InvalidArgument, "aergo remote add backup SOURCE", "%q cannot be the name of a remote", name)
	}
	given, err := typedAddress(a, c.Args().Get(1))
	if err != nil {
		return err
	}
	if given, err = takeToken(a, given, ""); err != nil {
		return err
	}
	from, address, _, err := places.Source(a, given, nil)
	if err != nil {
		return err
	}
	from.Close()
	list, err := a.ReadRemotes()
	if err != nil {
		return err
	}
	if address, err = a.KeepLogin(address); err != nil {
		return err
	}
	now := tracking.Remote{Name: name, Address: address}
	before := address
	if i := slices.IndexFunc(list, func(r tracking.Remote) bool { return r.Name == name }); i >= 0 {
		before = list[i].Address
		now.Followed, list = list[i].Followed, slices.Delete(list, i, i+1) // the same copy at another place
	}
	if err := client.SetRemotes(a.Repo, append(list, now)); err != nil {
		return err
	}
	a.Done("%s is %s", name, human.Clean(address))
	if before != address {
		a.Say("  It replaces %s", human.Clean(before))
	}
	if err := useToken(a, name); err != nil {
		return err
	}
	return a.Document(now)
}

// useToken makes the token in the origin's new address the key of the replica, as in a clone. Another remote must not replace that key.
func useToken(a *command.Context, remote string) error {
	if a.TokenKey == "" {
		return nil
	}
	if remote != tracking.Origin {
		a.Say("  Its token is in your key folder. To use it: aergo fetch %s --key %s", remote, a.TokenKey)
		return nil
	}
	if err := a.RecordKey(a.Repo.Dir()); err != nil {
		return err
	}
	a.Say("  This replica works under its token, which is in your key folder as %s.", a.TokenKey)
	return nil
}

func remoteSetURL(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	name := c.Args().First()
	remote, err := places.RemoteNamed(a, name)
	if err != nil {
		return err
	}
	if remote.Name == "" {
		return fault.New(fault.NoRemote, "To add it: aergo remote add "+human.ShellWord(human.Clean(name))+" SOURCE", "there is no remote %s", human.Clean(name))
	}
	return remoteSet(a, c, r)
}

func remoteRemove(a *command.Context, c *ucli.Context, _ *repo.Repository) error {
	list, err := a.ReadRemotes()
	if err != nil {
		return err
	}
	left := slices.DeleteFunc(slices.Clone(list), func(r tracking.Remote) bool { return r.Name == c.Args().First() })
	if len(left) == len(list) {
		return fault.New(fault.NoRemote, "aergo remote", "there is no remote %s", human.Clean(c.Args().First()))
	}
	return client.SetRemotes(a.Repo, left)
}
