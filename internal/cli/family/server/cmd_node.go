package server

import (
	"cmp"
	"crypto"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/base/tempdir"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/host/horde"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

func NodeCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "node", Usage: "replicate ledgers on servers of several owners", Category: "trust",
		Subcommands: []*cmdline.Command{
			{
				Name: "join", Usage: "run this machine as a node that stores ledgers for a hub", ArgsUsage: "URL", Action: a.Action(nodeJoin),
				Flags: []ucli.Flag{
					&ucli.StringFlag{Name: "store", Usage: "offer `SIZE` of the disk, such as 200GB"},
					&ucli.StringFlag{Name: "listen", Usage: "listen for connections at `ADDR`, such as :7070 (default)"},
					&ucli.StringFlag{Name: "address", Usage: "others reach this server at `ADDR`: HOST:PORT, or https://HOST of a proxy"},
				},
				RunsLocally: cmdline.Always,
				Description: `Makes this machine a node of the hub at URL. A hub is a ledger (with the contract named horde) that
assigns other ledgers to nodes. Start in an empty folder the first time. Until interrupted, the node
serves its ledgers, is ready to take over signing their blocks, and runs their hooks (event
handlers). Other nodes test this node hourly; after three hours of failures, its jobs are
reassigned.`,
			},
			{
				Name: "leave", Usage: "give the jobs of this machine to other nodes", ArgsUsage: "URL", Action: a.Action(nodeLeave),
				RunsLocally: cmdline.Always,
			},
			{
				Name: "admit", Usage: "allow a node to join this hub", ArgsUsage: "NAME ACCOUNT", Action: a.InRepo(nodeAdmit),
				Flags: []ucli.Flag{&ucli.StringFlag{Name: "owner", Usage: "record `WHO` as the owner of the node; nodes can share an owner (default: NAME)"}},
			},
			{
				Name: "use", Usage: "replicate this ledger on the nodes of a hub", ArgsUsage: "URL", Action: a.InRepo(nodeUse),
				Flags: []ucli.Flag{
					&ucli.IntFlag{Name: "copies", Value: 3, Usage: "keep `N` replicas; 0 removes the ledger from the nodes"},
					&ucli.StringFlag{Name: "nodes", Usage: "trust only the nodes `A,B,…`, and let them read"},
					&ucli.BoolFlag{Name: "failover", Usage: "let a node take over main when this ledger's server fails"},
					&ucli.BoolFlag{Name: "hooks", Usage: "let two nodes run the hooks that are WebAssembly modules and make calls"},
					&ucli.StringFlag{Name: "reserve", Usage: "reserve `SIZE` on each node (default: 250MB, or four times the ledger)"},
				},
				Rights: func(*ucli.Context) forward.Rights {
					return forward.Rights{LogsIn: true, Decrypts: true, OtherLedgers: true}
				},
				Description: `Asks the hub at URL, which coordinates a pool of servers (nodes), to replicate this ledger. The
nodes fetch from the local server, or else from the remote named origin. Only nodes listed in
--nodes keep or get the role "machine", which lets a server sign blocks. The flags of each run
replace those of earlier runs.`,
			},
			{
				Name: "list", Usage: "list the nodes of a hub with their health", ArgsUsage: "[URL]", Action: a.Action(nodeList),
				Rights: places.Connects,
			},
		},
	}
}

// parseSize reads a flag with a size such as 200GB.
func parseSize(c *ucli.Context, flag string) (int64, error) {
	text := c.String(flag)
	bytes, valid := human.ParseSize(text)
	if !valid {
		return 0, fault.New(fault.InvalidFlagValue, "--"+flag+" 200GB", "--%s takes a size in MB, GB or TB, not %q", flag, text)
	}
	return bytes, nil
}

// nodeJoin serves the current folder as a node until an interrupt.
func nodeJoin(a *command.Context, c *ucli.Context) error {
	store, err := parseSize(c, "store")
	if err != nil {
		return err
	}
	at, err := sync.ParseAddress(c.Args().First())
	if err != nil {
		return err
	}
	root, err := filepath.Abs(a.Path("."))
	if err != nil {
		return err
	}
	if _, err := os.Stat(metadir.Path(root, "machine")); err != nil {
		if entries, _ := os.ReadDir(root); len(entries) > 0 {
			return fault.New(fault.InvalidArgument, "mkdir node && cd node", "a node needs an empty folder, because it creates and deletes ledgers there")
		}
	} else if dir, err := repo.Find(root); err == nil {
		return fault.New(fault.InvalidArgument, "mkdir node && cd node", "a node needs a folder that is not in a ledger, and %s is one", dir)
	}
	set, err := daemon.InitNode(root, store)
	if err != nil {
		return err
	}
	if set.Tenants.Store.Address != "" {
		return fault.New(fault.InvalidArgument, "Remove [store] from "+daemon.SettingsFile(root), "a node keeps its ledgers on its own disk, and cannot share a store (a bucket in object storage)")
	}
	config := serving.DaemonConfig(a, set.Server)
	if config.Settings.Serve.Listen == "off" || config.Settings.Serve.SQL != "" {
		return fault.New(fault.InvalidArgument, "aergo node join URL --listen :7070", "a node must listen for other nodes, and cannot have an SQL port")
	}
	config.Announce = func(s daemon.Started) error {
		if s.Node.State == horde.Out {
			a.Warn("Other nodes have evicted this node, because it missed their checks. It rejoins at %s.", a.Date(s.Node.Until))
		}
		return serving.Announce(a, config, s, "This machine is the node %s, with %s. To stop: Ctrl-C", human.Clean(s.Node.Name), horde.Size(store))
	}
	return daemon.ServeNode(a.Ctx, config, root, set.Tenants, at, store)
}

// atHub calls fn with a temporary copy of the hub whose address is the command's argument. role is what the command needs there.
func atHub(a *command.Context, key crypto.Signer, role dd.Role, fn func(horde.Hub, horde.Tables) error) error {
	at, err := sync.ParseAddress(a.Flags.Args().First())
	if err != nil {
		return err
	}
	dir, err := tempdir.New("hub")
	if err != nil {
		return fault.MarkOS(err)
	}
	defer dir.Remove()
	hub, err := horde.OpenHub(a.Ctx, dir.Path, &sync.Client{Address: at, Key: key}, repo.Options{})
	if err != nil {
		return places.Stranger(a, key, role, err)
	}
	t, err := horde.Read(a.Ctx, hub.Repository)
	if err == nil {
		err = fn(hub, t)
	}
	return errors.Join(err, hub.Close())
}

func nodeLeave(a *command.Context, _ *ucli.Context) error {
	if _, err := os.Stat(metadir.Path(a.Path("."), "lockbox")); err != nil {
		return fault.New(fault.NotANode, "Run the command in the folder where aergo node join runs.", "this is not the folder of a node (a server that runs ledgers for others)")
	}
	key, err := repo.MachineKey(a.Path("."))
	if err != nil {
		return err
	}
	return atHub(a, key, dd.Writer, func(hub horde.Hub, t horde.Tables) error {
		me := t.Member(keys.Account(key))
		if me.Name == "" {
			return horde.NotAdmitted(keys.Account(key))
		}
		if err := hub.Call(a.Ctx, "leave", nil); err != nil {
			return err
		}
		a.Done("Node %s has left, and other nodes take over its jobs. Let it run for a while, so that they can fetch from it.", human.Clean(me.Name))
		return a.Document(map[string]string{"left": me.Name})
	})
}

func nodeAdmit(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	name := c.Args().First()
	if name == "" || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789._-") != "" {
		return fault.New(fault.InvalidValue, "aergo node admit acme-1 ACCOUNT", "%q cannot be the name of a node: use a-z 0-9 . _ -", name)
	}
	account, err := a.AccountOf(c.Args().Get(1))
	if err != nil {
		return err
	}
	t, err := horde.Read(a.Ctx, r)
	if err != nil {
		return err
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	owner := cmp.Or(c.String("owner"), t.Member(account).Owner, name)
	call := repo.Call{Contract: horde.Contract, Action: "admit", Branch: "main", Args: map[string]any{"name": name, "account": string(account), "owner": owner}}
	if _, err := r.Call(a.Ctx, key, call); err != nil {
		return err
	}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	if dd.Decide(state, dd.Question{Account: account, Right: dd.RightWrite, Name: "main"}) != nil {
		if done, err := rights.Change(a, r, dd.Grant{Role: dd.Writer, Pattern: "main", Account: account}); done || err != nil {
			return err
		}
	}
	a.Done("Node %s of %s may join.", name, human.Clean(owner))
	return a.Document(call.Args)
}

func nodeList(a *command.Context, c *ucli.Context) error {
	if c.NArg() > 0 {
		key, err := a.Reader()
		if err != nil {
			return err
		}
		return atHub(a, key, dd.Reader, func(_ horde.Hub, t horde.Tables) error { return sayNodes(a, t) })
	}
	r, err := a.Open()
	if err != nil {
		return err
	}
	t, err := horde.Read(a.Ctx, r)
	if err != nil {
		return err
	}
	return sayNodes(a, t)
}

func sayNodes(a *command.Context, t horde.Tables) error {
	list := t.Status()
	lines := [][]string{{"node", "owner", "copies", "standbys", "hooks", "blocks", "lag", "reserved", "health"}}
	for _, s := range list {
		lines = append(lines, []string{
			human.Clean(s.Name), human.Clean(s.Owner), fmt.Sprint(s.Copies), fmt.Sprint(s.Standbys), fmt.Sprint(s.Hooks), fmt.Sprint(s.Blocks), fmt.Sprint(s.Lag),
			horde.Size(s.Reserved) + " of " + horde.Size(s.Store), human.Clean(s.Health()),
		})
	}
	a.Columns(lines)
	return a.Document(list)
}
