package serving

import (
	"cmp"
	"log/slog"
	"os/exec"
	"runtime"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/auth/sso"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/tool/contracttest"
	"github.com/aergo-git/aergo-git/internal/tool/tablefile"
	"github.com/aergo-git/aergo-git/internal/tool/webimport"
)

// DaemonConfig returns the configuration of a server. The flags override the settings.
func DaemonConfig(a *command.Context, set daemon.Settings) daemon.Config {
	applyServeFlags(a, &set)
	for _, file := range []*string{&set.Serve.Certificate, &set.Serve.Key, &set.Serve.GossipKey} {
		if *file != "" {
			*file = a.Path(*file)
		}
	}
	log := slog.New(slog.NewTextHandler(a.Err, nil))
	if a.JSON {
		log = slog.New(slog.NewJSONHandler(a.Err, nil))
	}
	return daemon.Config{
		Settings: set, Log: log, Version: command.ThisVersion().Version, Build: command.Build(), RunCommand: a.Program.RunInDaemon, Test: contracttest.Summary,
		Import: webimport.Mount, ReadTyped: tablefile.ReadTyped,
	}
}

// ServeLedger serves the repository in dir until an interrupt. doing begins the first line of the output.
func ServeLedger(a *command.Context, dir string, config daemon.Config, doing string) error {
	config.Announce = func(s daemon.Started) error { return announceLedger(a, config, s, doing) }
	return daemon.ServeFolder(a.Ctx, config, dir, func() (daemon.Ledger, error) {
		r, err := a.Open()
		if err != nil {
			return daemon.Ledger{}, err
		}
		key, err := a.Reader()
		if err != nil { // for example, the key is encrypted and nobody is there to enter the passphrase
			config.Log.Warn("your key cannot be opened, so only the server's own key signs", "error", err)
		}
		return daemon.Ledger{Repository: r, Key: key, Close: a.Close}, nil
	})
}

func announceLedger(a *command.Context, config daemon.Config, s daemon.Started, doing string) error {
	if a.Flags.Bool("open") && s.Invite == nil {
		return fault.New(fault.InvalidArgument, "aergo serve --open", "a browser cannot reach a server with --listen off")
	}
	if err := Announce(a, config, s, "%s. Other commands work here as before. To stop: Ctrl-C", doing); err != nil {
		return err
	}
	if s.SQLAddress != "" {
		a.Say("  psql postgres://NAME@%s/%s  asks for the secret of a token: aergo token new NAME", s.SQLAddress, s.Place)
	}
	if err := cmp.Or(announceSSO(a, s.SSO), a.Out.Flush()); err != nil || !a.Flags.Bool("open") {
		return err
	}
	key, err := a.Reader()
	if err != nil {
		return err
	}
	at, err := s.Invite(a.Ctx, key)
	if err != nil {
		return err
	}
	OpenBrowser(at)
	a.Say("  One-time login link for your browser: %s", at)
	a.Say("  Do not share it: for an hour, it can give a browser your rights.")
	if s.SelfSigned {
		a.Say("  Your browser will warn, because this server's certificate is self-signed. Choose Advanced, then Proceed.")
	}
	return a.Out.Flush()
}

// Announce prints what is served, and how clients connect.
func Announce(a *command.Context, config daemon.Config, s daemon.Started, format string, args ...any) error {
	j := ServingJSON{Clone: s.CloneAddress, Join: s.GossipAddress, Admin: s.AdminLink, Problems: withoutPasswords(s.Unwritable)}
	if !s.Ledger.IsZero() {
		j.Ledger = jsonview.ID(s.Ledger)
	}
	if a.JSON {
		return cmp.Or(a.EmitLine(j), a.Out.Flush())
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
		if !a.Flags.Bool("open") {
			a.Say("  The same address shows the ledger in a browser. To see it in yours: aergo serve --open")
		}
	}
	if j.Admin != "" {
		purpose := "This host is new. To become its first admin"
		if s.ReplacesAdmin {
			purpose = "To replace the first admin of this host"
		}
		a.Say("  %s, open this link in a browser, or run with --name NAME:", purpose)
		a.Say("  aergo join %s", j.Admin)
	}
	announceUnwritable(a, j.Problems, s.IsExamining)
	switch key := config.Settings.Serve.GossipKey; {
	case j.Join == "":
	case j.Ledger == "":
		a.Say("  On your other hosts: aergo serve --root DIR --join %s --gossip-key %s", j.Join, key)
	default:
		a.Say("  In the clones on your other servers: aergo serve --join %s --gossip-key %s", j.Join, key)
		if config.Settings.Serve.Join == "" {
			a.Say("  To add a colleague's server: aergo invite NAME --role editor --peer")
		}
	}
	return a.Out.Flush()
}

// ServingJSON is what a server prints when it has started.
type ServingJSON struct {
	Ledger string `json:"ledger,omitempty"`
	Clone  string `json:"clone,omitempty"` // the address for aergo clone
	Join   string `json:"join,omitempty"`  // the address for --join of the user's other machines
	Admin  string `json:"link,omitempty"`  // the invitation for the first admin of a new host

	Problems []health.Problem `json:"problems,omitempty"` // the ledgers of a host that cannot take writes
}

// OpenBrowser opens a URL in the user's browser, if there is one.
func OpenBrowser(url string) {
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
func announceSSO(a *command.Context, d *sso.Provider) error {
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
