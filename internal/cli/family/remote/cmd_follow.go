package remote

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

func FollowCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "follow", Usage: "replicate continuously with a remote", ArgsUsage: "[NAME|SOURCE]", Category: "work", Action: a.InRepo(runFollow),
		Flags:  []ucli.Flag{&ucli.BoolFlag{Name: "end", Usage: "stop following that remote"}},
		Rights: places.Connects,
		Description: `Continuously exchanges blocks, changes of rights, requests and results with the remote NAME
(default: origin). If aergo serve is running here, it does the replication. Otherwise this command
runs until Ctrl-C, and other commands remain usable.

aergo follow replicates over outgoing connections only, so it works behind a firewall. It reconnects
automatically, and also connects to some servers listed by aergo peers. If the remote lacks a
branch, send it once with aergo push.

Edits that have waited in this replica are checked as by aergo push. What it would keep here stays,
and is logged once. It is sent automatically after aergo resolve, or if new blocks end its conflicts.`,
	}
}

// runFollow marks a copy as followed. The process that serves the repository does the syncing: a daemon, or else this command.
func runFollow(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	if !c.Bool("end") && cmp.Or(c.Args().First(), tracking.Origin) == tracking.Origin && places.Hosted(a) {
		if err := sending.Refresh(a); fault.Is(err, fault.PermissionDenied) { // the link retries and reports any other error
			return err
		}
	}
	is, err := sayFollowed(a, c.Args().First(), !c.Bool("end"))
	if err != nil {
		return err
	}
	if c.Bool("end") {
		a.Done("This replica no longer follows %s.", is.Name)
	}
	if a.Forwarded != nil {
		if a.Forwarded.Follower == nil {
			return fault.New(fault.InvalidArgument, "aergo clone ADDRESS DIR && cd DIR && aergo follow", "a multi-ledger host cannot follow a remote; only a replica of a single ledger can")
		}
		if a.Forwarded.Follower.Refresh(); !c.Bool("end") {
			a.Done("This replica follows %s.", is.Name)
			a.Next("aergo sync")
		}
		return nil
	}
	if c.Bool("end") {
		return nil
	}
	dir := r.Dir()
	if err := a.Close(); err != nil {
		return err
	}
	set, err := daemon.ReadSettings(dir)
	if err != nil {
		return err
	}
	set.Serve.Listen = "off"
	return serving.ServeLedger(a, dir, serving.DaemonConfig(a, set), "This replica follows "+is.Name)
}

// sayFollowed changes whether a copy is followed. given is its name or its address; a new address gets the name of its host.
func sayFollowed(a *command.Context, given string, follow bool) (is tracking.Remote, err error) {
	list, err := a.ReadRemotes()
	if err != nil {
		return is, err
	}
	given = cmp.Or(given, tracking.Origin)
	i := slices.IndexFunc(list, func(r tracking.Remote) bool { return r.Name == given || r.Address == given })
	if i < 0 {
		if !follow || !strings.Contains(given, "://") {
			return is, fault.New(fault.NoRemote, "aergo remote lists the remotes. To follow another one: aergo follow ADDRESS", "there is no remote %s", human.Clean(given))
		}
		at, err := sync.ParseAddress(given)
		if err != nil {
			return is, err
		}
		u, err := url.Parse(at.URL)
		if err != nil {
			return is, err
		}
		name := u.Hostname()
		for n := 2; slices.ContainsFunc(list, func(r tracking.Remote) bool { return r.Name == name }); n++ {
			name = u.Hostname() + "-" + string(rune('0'+n%10))
		}
		i, list = len(list), append(list, tracking.Remote{Name: name, Address: at.String()})
	}
	if follow && !command.IsServer(list[i].Address) {
		return is, fault.New(fault.NoRemote, "Start a server for that replica: aergo serve. Then: aergo remote add "+list[i].Name+" ADDRESS", "only a server can be followed, and %s is a folder, a file or a Git repository", human.Clean(list[i].Address))
	}
	list[i].Followed = follow
	return list[i], client.SetRemotes(a.Repo, list)
}
