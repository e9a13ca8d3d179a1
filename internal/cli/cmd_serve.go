package cli

import (
	"cmp"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/server/auth/sso"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/tool/contracttest"
	"github.com/aergo-git/aergo-git/internal/tool/webimport"
	"github.com/aergo-git/aergo-git/repo"
)

func (a *app) serveCommand() *ucli.Command {
	return &ucli.Command{
		Name: "serve", Usage: "serve this ledger to replicas, browsers, HTTP and SQL clients", Category: "trust",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "listen", Usage: "listen for connections at `ADDR`, such as :7070 (default), localhost:7070 or off"},
			&ucli.BoolFlag{Name: "open", Usage: "open the ledger in your browser"},
			&ucli.StringFlag{Name: "address", Usage: "others reach this server at `ADDR`: HOST:PORT, or https://HOST of a proxy"},
			&ucli.StringFlag{Name: "tls-cert", Usage: "use the certificate in `FILE`, issued by a certificate authority"},
			&ucli.StringFlag{Name: "tls-key", Usage: "`FILE` with the private key of --tls-cert"},
			&ucli.StringFlag{Name: "sql", Usage: "accept psql and other PostgreSQL clients at `ADDR`, such as localhost:5432"},
			&ucli.StringFlag{Name: "sql-connections", Usage: "accept up to `N` SQL connections (default 200); one client gets at most half"},
			&ucli.StringFlag{Name: "metrics", Usage: "show metrics for Prometheus at http://`ADDR`/metrics"},
			&ucli.StringFlag{Name: "gossip-key", Usage: "discover your other servers, which share the gossip keys in `FILE`; the first server creates the file"},
			&ucli.StringSliceFlag{Name: "join", Usage: "discover your other servers through the one at `HOST`; may be repeated"},
			&ucli.StringFlag{Name: "gossip", Usage: "listen for gossip from your other servers at `ADDR`, such as :7946 (default)"},
			&ucli.BoolFlag{Name: "appoint", Usage: "make this server's own key the producer, so that your key need not be on the server"},
			&ucli.BoolFlag{Name: "revoke", Usage: "make your key the producer again, and exit"},
			&ucli.StringFlag{Name: "root", Usage: "serve all ledgers in `DIR`, each at OWNER/NAME, and accept new ones by push"},
			&ucli.BoolFlag{Name: "systemd", Usage: "print a systemd unit that runs this command, and exit"},
		},
		Action: a.serve,
	}
}

func (a *app) serve(c *ucli.Context) error {
	if c.IsSet("root") {
		return a.serveMany(a.path(c.String("root")))
	}
	dir, err := repo.Find(a.repoDir())
	if err != nil {
		return err
	}
	set, err := daemon.ReadSettings(dir)
	if err != nil {
		return err
	}
	config := a.daemonConfig(set)
	if c.Bool("systemd") {
		return a.printSystemdUnit("--repo", dir, config.Settings)
	}
	if c.Bool("revoke") {
		return a.dismissMachine(dir)
	}
	if c.Bool("appoint") {
		if done, err := a.appointMachine(dir); done || err != nil {
			return err
		}
	}
	return a.serveLedger(dir, config, "Serving "+dir)
}

// daemonConfig returns the configuration of a server. The flags override the settings.
func (a *app) daemonConfig(set daemon.Settings) daemon.Config {
	a.applyServeFlags(&set)
	for _, file := range []*string{&set.Serve.Certificate, &set.Serve.Key, &set.Serve.GossipKey} {
		if *file != "" {
			*file = a.path(*file)
		}
	}
	log := slog.New(slog.NewTextHandler(a.Err, nil))
	if a.JSON {
		log = slog.New(slog.NewJSONHandler(a.Err, nil))
	}
	return daemon.Config{Settings: set, Log: log, Version: thisVersion().Version, Build: build(), RunCommand: RunInDaemon, Test: contracttest.Summary, Import: webimport.Mount}
}

// serveLedger serves the repository in dir until an interrupt. doing begins the first line of the output.
func (a *app) serveLedger(dir string, config daemon.Config, doing string) error {
	config.Announce = func(s daemon.Started) error { return a.announceLedger(config, s, doing) }
	return daemon.ServeFolder(a.ctx, config, dir, func() (daemon.Ledger, error) {
		r, err := a.open()
		if err != nil {
			return daemon.Ledger{}, err
		}
		key, err := a.reader()
		if err != nil { // for example, the key is encrypted and nobody is there to enter the passphrase
			config.Log.Warn("your key cannot be opened, so only the server's own key signs", "error", err)
		}
		return daemon.Ledger{Repository: r, Key: key, Close: a.close}, nil
	})
}

func (a *app) announceLedger(config daemon.Config, s daemon.Started, doing string) error {
	if a.cmd.Bool("open") && s.Invite == nil {
		return fault.New(fault.InvalidArgument, "aergo serve --open", "a browser cannot reach a server with --listen off")
	}
	if err := a.announce(config, s, "%s. Other commands work here as before. To stop: Ctrl-C", doing); err != nil {
		return err
	}
	if s.SQLAddress != "" {
		a.Say("  psql postgres://NAME@%s/%s  asks for the secret of a token: aergo token new NAME", s.SQLAddress, s.Place)
	}
	if err := cmp.Or(a.announceSSO(s.SSO), a.Out.Flush()); err != nil || !a.cmd.Bool("open") {
		return err
	}
	key, err := a.reader()
	if err != nil {
		return err
	}
	at, err := s.Invite(a.ctx, key)
	if err != nil {
		return err
	}
	openBrowser(at)
	a.Say("  One-time login link for your browser: %s", at)
	a.Say("  Do not share it: for an hour, it can give a browser your rights.")
	if s.SelfSigned {
		a.Say("  Your browser will warn, because this server's certificate is self-signed. Choose Advanced, then Proceed.")
	}
	return a.Out.Flush()
}

// announce prints what is served, and how clients connect.
func (a *app) announce(config daemon.Config, s daemon.Started, format string, args ...any) error {
	j := servingJSON{Clone: s.CloneAddress, Join: s.GossipAddress, Admin: s.AdminLink}
	if !s.Ledger.IsZero() {
		j.Ledger = jsonview.ID(s.Ledger)
	}
	if a.JSON {
		return cmp.Or(a.emitLine(j), a.Out.Flush())
	}
	if s.NewGossipKey {
		a.Done("A new gossip key for your servers is in %s. Copy the file to each of them.", config.Settings.Serve.GossipKey)
	}
	a.Done(format, args...)
	if j.Clone != "" {
		a.Say("  aergo clone %s", j.Clone)
	}
	if j.Clone != "" && j.Ledger != "" {
		a.Say("  Others can fetch each new block immediately, so it cannot be removed. To undo its changes: aergo revert")
		if !a.cmd.Bool("open") {
			a.Say("  The same address shows the ledger in a browser. To see it in yours: aergo serve --open")
		}
	}
	if j.Admin != "" {
		a.Say("  This host is new. To become its first admin, open this link in a browser, or run with --name NAME:")
		a.Say("  aergo join %s", j.Admin)
	}
	if j.Join != "" {
		a.Say("  On your other servers: aergo serve --join %s --gossip-key %s", j.Join, config.Settings.Serve.GossipKey)
	}
	return a.Out.Flush()
}

type servingJSON struct {
	Ledger string `json:"ledger,omitempty"`
	Clone  string `json:"clone,omitempty"` // the address for aergo clone
	Join   string `json:"join,omitempty"`  // the address for --join of the user's other machines
	Admin  string `json:"link,omitempty"`  // the invitation for the first admin of a new host
}

// openBrowser opens a URL in the user's browser, if there is one.
func openBrowser(url string) {
	name, args := "xdg-open", []string{url}
	switch runtime.GOOS {
	case "darwin":
		name = "open"
	case "windows":
		name, args = "rundll32", []string{"url.dll,FileProtocolHandler", url}
	}
	_ = exec.Command(name, args...).Start() // the URL is printed, too
}

// announceSSO says what an admin has to do before people can log in.
func (a *app) announceSSO(d *sso.Provider) error {
	if d == nil || d.URL == "" || a.JSON {
		return nil
	}
	needs, err := d.SetupCommands()
	if err != nil {
		return err
	}
	if len(needs) > 0 {
		a.Say("  SSO users can log in as soon as an admin has run:")
	} else {
		a.Say("  SSO users log in at the same address: in a browser, or with aergo login")
	}
	for _, command := range needs {
		a.Say("  %s", command)
	}
	return nil
}

// nearestExisting returns an absolute path if it exists, or else the nearest folder above it that does.
func nearestExisting(path string) string {
	if _, err := os.Stat(path); err == nil || path == filepath.Dir(path) {
		return path
	}
	return nearestExisting(filepath.Dir(path))
}

// serveMany serves all ledgers in a folder.
func (a *app) serveMany(root string) error {
	root, err := filepath.Abs(root)
	if err != nil {
		return err
	}
	if at, err := repo.Find(nearestExisting(root)); err == nil {
		return fault.New(fault.InvalidArgument, "aergo serve --root DIR", "--root needs a folder that is not in a ledger, and %s is one", at)
	}
	set, err := daemon.InitHost(root)
	if err != nil {
		return err
	}
	config, store := a.daemonConfig(set.Server), set.Tenants.Store.Address
	if a.cmd.Bool("systemd") {
		return a.printSystemdUnit("--root", root, config.Settings)
	}
	config.Announce = func(s daemon.Started) error {
		if store != "" {
			a.Note("The ledgers are kept in %s. Another host needs a copy of config.toml, store.key and producer.key from %s", store, metadir.Path(root, ""))
		}
		return a.announce(config, s, "Serving the ledgers in %s. Other commands work there as before. To stop: Ctrl-C", root)
	}
	return daemon.ServeHost(a.ctx, config, root, set.Tenants)
}
