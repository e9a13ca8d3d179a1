package cli

import (
	"context"
	"crypto"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/server/control"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/keys"
)

// forwardedCommand has the additional state of a command that the daemon runs.
type forwardedCommand struct {
	daemon.Target
	user    forward.User
	signals <-chan os.Signal
	taken   chan struct{} // closed when a command reads signals itself
}

// runInDaemon runs a command line that has arrived at a daemon's socket, and returns its exit status.
func (p program) runInDaemon(ctx context.Context, t daemon.Target, l *control.Link, signals <-chan os.Signal) int {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if t.Err == nil && forward.IsRelay(l) {
		activity.From(ctx).Update(func(i *activity.Info) { i.Request = "fetch from this folder" })
		if err := forward.ServeRelay(ctx, t.Repository, l); err != nil {
			return fault.ExitStatus(err)
		}
		return 0
	}
	f := forwardedCommand{t, forward.User{Link: l}, signals, make(chan struct{})}
	go func() {
		select {
		case <-signals:
			cancel()
		case <-f.taken:
		case <-ctx.Done():
		}
	}()
	stdin, stdout, stderr := f.user.Streams()
	a := newApp(ctx, p, stdin, stdout, stderr, l.Terminals, f.user.Env)
	a.Zone, a.disk, a.keyring, a.forwarded = zoneOf(a.env("TZ")), f.user.Disk(), f.user.Keys(), &f
	return p(a, l.Args)
}

// tracked runs a command. In a daemon, it reports the name and the error; the arguments may be secret.
func (a *app) tracked(name string, run func() error) error {
	session := activity.From(a.ctx)
	session.Update(func(i *activity.Info) { i.Request = name })
	err := run()
	session.Fail(err)
	return err
}

// trackKey tells a daemon with whose key its command signs.
func (a *app) trackKey(key crypto.Signer) {
	if public, err := keys.PublicKey(key); err == nil { // otherwise signing fails
		activity.From(a.ctx).Proved(public)
	}
}

// takeSignals passes the interrupts of the user to the command, which may continue after them. The
// context ends only when the command has gone.
func takeSignals(a *app) (ctx context.Context, signals <-chan os.Signal, done func()) {
	if a.forwarded != nil {
		close(a.forwarded.taken)
		return a.ctx, a.forwarded.signals, func() {}
	}
	c := make(chan os.Signal, 1)
	signal.Notify(c, os.Interrupt, syscall.SIGTERM)
	return context.WithoutCancel(a.ctx), c, func() { signal.Stop(c) }
}

// absolutePath turns a path of the command line into an absolute path, for functions of other packages.
func (a *app) absolutePath(path string) string {
	if a.forwarded == nil {
		return a.path(path)
	}
	return forward.ResolvePath(a.forwarded.user.Link.Folder, a.path(path))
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

// daemonTarget returns nil unless a daemon runs the command.
func (a *app) daemonTarget() *daemon.Target {
	if a.forwarded == nil {
		return nil
	}
	return &a.forwarded.Target
}
