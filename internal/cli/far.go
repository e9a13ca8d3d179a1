package cli

import (
	"context"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/server/control"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// far has the additional state of a command that the daemon runs.
type far struct {
	repo    *repo.Repository
	failed  error        // why it is not open, or nil
	curl    string       // see serving.curl
	address string       // for aergo clone; empty on a host, or if the server does not listen
	sql     string       // see serving.sqlAddress
	follows *following   // nil on a host of many ledgers
	hooks   func()       // tells the server that a hook has changed; nil on a node
	copies  *sync.Server // see serving.copies
	user    forward.User
	signals <-chan os.Signal
	taken   chan struct{} // closed when a verb reads signals itself

	problems []health.Problem // of the server, when the command began
}

// runFar runs the command line of a link against the daemon's open ledger. It is the core of a server.Runner.
func runFar(ctx context.Context, f far, l *control.Link, signals <-chan os.Signal) int {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if f.failed == nil && forward.IsRelay(l) {
		if err := forward.ServeRelay(ctx, f.repo, l); err != nil {
			return exitStatus(err)
		}
		return 0
	}
	f.user, f.signals, f.taken = forward.User{Link: l}, signals, make(chan struct{})
	go func() {
		select {
		case <-signals:
			cancel()
		case <-f.taken:
		case <-ctx.Done():
		}
	}()
	stdin, stdout, stderr := f.user.Streams()
	a := newApp(ctx, stdin, stdout, stderr, l.Terminals, f.user.Env)
	a.Zone, a.disk, a.keyring, a.far = zoneOf(a.env("TZ")), f.user.Disk(), f.user.Keys(), &f
	return a.main(l.Args)
}

// takeSignals passes the interrupts of the user to the verb, which may continue after them. The
// context ends only when the command has gone.
func (a *app) takeSignals() (ctx context.Context, signals <-chan os.Signal, done func()) {
	if a.far != nil {
		close(a.far.taken)
		return a.ctx, a.far.signals, func() {}
	}
	c := make(chan os.Signal, 1)
	signal.Notify(c, os.Interrupt, syscall.SIGTERM)
	return context.WithoutCancel(a.ctx), c, func() { signal.Stop(c) }
}

// here turns a path of the command line into an absolute path, for functions of other packages.
func (a *app) here(path string) string {
	if a.far == nil {
		return a.path(path)
	}
	return forward.ResolvePath(a.far.user.Link.Folder, a.path(path))
}

// zoneOf returns the time zone of the command. Its variable TZ may differ from the daemon's.
func zoneOf(tz string) *time.Location {
	zone := time.Local
	if tz == os.Getenv("TZ") {
		return zone
	}
	var err error
	if tz != "" {
		zone, err = time.LoadLocation(strings.TrimPrefix(tz, ":"))
	} else if data, e := os.ReadFile("/etc/localtime"); e == nil {
		zone, err = time.LoadLocationFromTZData("Local", data)
	}
	if err != nil || zone == nil {
		return time.UTC // as package time does
	}
	return zone
}
