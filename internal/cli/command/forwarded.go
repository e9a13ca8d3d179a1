package command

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

// ForwardedCommand has the additional state of a command that the daemon runs.
type ForwardedCommand struct {
	daemon.Target
	User    forward.User
	signals <-chan os.Signal
	taken   chan struct{} // closed when a command reads signals itself
}

// RunInDaemon runs a command line that has arrived at a daemon's socket, and returns its exit status.
func (p Program) RunInDaemon(ctx context.Context, t daemon.Target, l *control.Link, signals <-chan os.Signal) int {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if t.Err == nil && forward.IsRelay(l) {
		activity.From(ctx).Update(func(i *activity.Info) { i.Request = "fetch from this folder" })
		if err := forward.ServeRelay(ctx, t.Repository, l); err != nil {
			return fault.ExitStatus(err)
		}
		return 0
	}
	f := ForwardedCommand{t, forward.User{Link: l}, signals, make(chan struct{})}
	go func() {
		select {
		case <-signals:
			cancel()
		case <-f.taken:
		case <-ctx.Done():
		}
	}()
	stdin, stdout, stderr := f.User.Streams()
	a := New(ctx, p, stdin, stdout, stderr, l.Terminals, f.User.Env)
	a.Zone, a.Disk, a.Keyring, a.Forwarded = zoneOf(a.Env("TZ")), f.User.Disk(), f.User.Keys(), &f
	return p(a, l.Args)
}

// Tracked runs a command. In a daemon, it reports the name and the error; the arguments may be secret.
func (a *Context) Tracked(name string, run func() error) error {
	session := activity.From(a.Ctx)
	session.Update(func(i *activity.Info) { i.Request = name })
	err := run()
	session.Fail(err)
	return err
}

// trackKey tells a daemon with whose key its command signs.
func (a *Context) trackKey(key crypto.Signer) {
	if public, err := keys.PublicKey(key); err == nil { // otherwise signing fails
		activity.From(a.Ctx).Proved(public)
	}
}

// TakeSignals passes the interrupts of the user to the command, which may continue after them. The
// context ends only when the command has gone.
func TakeSignals(a *Context) (ctx context.Context, signals <-chan os.Signal, done func()) {
	if a.Forwarded != nil {
		close(a.Forwarded.taken)
		return a.Ctx, a.Forwarded.signals, func() {}
	}
	c := make(chan os.Signal, 1)
	signal.Notify(c, os.Interrupt, syscall.SIGTERM)
	return context.WithoutCancel(a.Ctx), c, func() { signal.Stop(c) }
}

// AbsolutePath turns a path of the command line into an absolute path, for functions of other packages.
func (a *Context) AbsolutePath(path string) string {
	if a.Forwarded == nil {
		return a.Path(path)
	}
	return forward.ResolvePath(a.Forwarded.User.Link.Folder, a.Path(path))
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

// DaemonTarget returns nil unless a daemon runs the command.
func (a *Context) DaemonTarget() *daemon.Target {
	if a.Forwarded == nil {
		return nil
	}
	return &a.Forwarded.Target
}
