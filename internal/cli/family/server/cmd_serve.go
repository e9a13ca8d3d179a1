package server

import (
	"path/filepath"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/repo"
)

func ServeCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "serve", Usage: "serve this ledger to replicas, browsers, HTTP and SQL clients", Category: "trust",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "listen", Usage: "listen for connections at `ADDR`, such as :7070 (default), localhost:7070 or off"},
			&ucli.BoolFlag{Name: "open", Usage: "open the ledger in your browser"},
			&ucli.StringFlag{Name: "address", Usage: "others reach this server at `ADDR`: HOST:PORT, or https://HOST of a proxy"},
			&ucli.StringFlag{Name: "tls-cert", Usage: "use the certificate in `FILE`, issued by a certificate authority"},
			&ucli.StringFlag{Name: "tls-key", Usage: "`FILE` with the private key of --tls-cert"},
			&ucli.StringFlag{Name: "sql", Usage: "accept psql and other PostgreSQL clients at `ADDR`, such as localhost:5432"},
			&ucli.StringFlag{Name: "sql-connections", Usage: "accept up to `N` SQL connections (default 200); one client gets at most half"},
			&ucli.StringFlag{Name: "memory", Usage: "let the work of all clients hold `SIZE` of memory, such as 2GB (default: half of what the process may use)"},
			&ucli.StringFlag{Name: "owner-memory", Usage: "let the work on one owner's ledgers hold `SIZE` of that (default with --root: half of what the others leave)"},
			&ucli.StringFlag{Name: "call-timeout", Usage: "let a client's call, transaction or migration run for `TIME`, such as 10m (default 10s)"},
			&ucli.StringFlag{Name: "request-timeout", Usage: "let a SQL statement take `TIME` for its next row, and a request or page for its response (default 30s, or 3 times --call-timeout)"},
			&ucli.StringFlag{Name: "private-webhooks", Usage: "with --root: let webhooks reach the receivers in `LIST` although their addresses are private, as HOST:PORT,HOST"},
			&ucli.StringFlag{Name: "metrics", Usage: "show metrics for Prometheus at http://`ADDR`/metrics"},
			&ucli.StringFlag{Name: "gossip-key", Usage: "discover your other servers, which share the gossip keys in `FILE`; the first server creates the file"},
			&ucli.StringSliceFlag{Name: "join", Usage: "discover your other servers through the one at `HOST`; may be repeated"},
			&ucli.StringFlag{Name: "gossip", Usage: "listen for gossip from your other servers at `ADDR`, such as :7946 (default)"},
			&ucli.BoolFlag{Name: "appoint", Usage: "make this server's own key the producer, so that your key need not be on the server"},
			&ucli.BoolFlag{Name: "revoke", Usage: "make your key the producer again, and exit"},
			&ucli.StringFlag{Name: "root", Usage: "serve all ledgers in `DIR`, each at OWNER/NAME, and accept new ones by push"},
			&ucli.BoolFlag{Name: "replicate-all", Usage: "with --root: also take the ledgers that only the other hosts of the gossip have"},
			&ucli.BoolFlag{Name: "new-admin", Usage: "with --root: print a link whose user replaces the first admin of the host"},
			&ucli.BoolFlag{Name: "systemd", Usage: "print a systemd unit that runs this command, and exit"},
		},
		Action:   a.Action(runServe),
		Everyday: 15, RunsLocally: cmdline.Always,
		Description: `Serves the ledger until interrupted, and prints a clone command. The address includes the ledger id
and the server key, so clients can detect an impostor. Clients read only what their roles allow; to
strangers, a private ledger appears not to exist, unless it has a contract that anybody may call.

While aergo serve runs, other commands in the ledger's folder keep working: the server runs them,
without receiving your keys.

With --listen localhost:7070 or --address https://HOST, the server uses plain HTTP, for use behind a
TLS proxy. /healthz returns "ok" while the ledger is usable, and /readyz while writes can succeed.
aergo config saves flags for later runs. --json writes the log as JSON.`,
	}
}

func runServe(a *command.Context, c *ucli.Context) error {
	if c.IsSet("root") {
		return serveMany(a, a.Path(c.String("root")))
	}
	if c.Bool("new-admin") {
		return fault.New(fault.InvalidArgument, "aergo serve --root DIR --new-admin", "only a host of many ledgers has a first admin")
	}
	if c.Bool("replicate-all") {
		return fault.New(fault.InvalidArgument, "aergo serve --root DIR --replicate-all", "only a host of many ledgers can take other ledgers")
	}
	dir, err := repo.Find(a.RepoDir())
	if err != nil {
		return err
	}
	set, err := daemon.ReadSettings(dir)
	if err != nil {
		return err
	}
	config := serving.DaemonConfig(a, set)
	if c.Bool("systemd") {
		return printSystemdUnit(a, "--repo", dir, config.Settings)
	}
	if c.Bool("revoke") {
		return dismissMachine(a, dir)
	}
	if c.Bool("appoint") {
		if done, err := appointMachine(a, dir); done || err != nil {
			return err
		}
	}
	return serving.ServeLedger(a, dir, config, "Serving "+dir)
}

// serveMany serves all ledgers in a folder.
func serveMany(a *command.Context, root string) error {
	root, err := filepath.Abs(root)
	if err != nil {
		return err
	}
	if at, err := repo.Find(command.NearestExisting(root)); err == nil {
		return fault.New(fault.InvalidArgument, "aergo serve --root DIR", "--root needs a folder that is not in a ledger, and %s is one", at)
	}
	set, err := daemon.InitHost(root)
	if err != nil {
		return err
	}
	config, store := serving.DaemonConfig(a, set.Server), set.Tenants.Store.Address
	config.NewAdmin, config.ReplicateAll = a.Flags.Bool("new-admin"), a.Flags.Bool("replicate-all")
	if config.NewAdmin && (a.Flags.Bool("systemd") || config.Settings.Serve.Listen == "off") {
		return fault.New(fault.InvalidArgument, "Start the host once with --new-admin. Its link stays valid after a restart.", "--new-admin is not possible with --systemd or --listen off")
	}
	if a.Flags.Bool("systemd") {
		return printSystemdUnit(a, "--root", root, config.Settings)
	}
	config.Announce = func(s daemon.Started) error {
		if store != "" {
			a.Note("The ledgers are kept in %s. Another host needs a copy of config.toml, store.key and producer.key from %s", store, metadir.Path(root, ""))
		}
		return serving.Announce(a, config, s, "Serving the ledgers in %s. Other commands work there as before. To stop: Ctrl-C", root)
	}
	return daemon.ServeHost(a.Ctx, config, root, set.Tenants)
}
