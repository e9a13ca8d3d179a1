package cli

import (
	"context"
	"crypto"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	gosync "sync"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/server/control"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/pgwire"
	"github.com/aergo-git/aergo-git/internal/server/sso"
	"github.com/aergo-git/aergo-git/internal/server/token"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// one is a repository that is served alone.
type one struct {
	*repo.Repository
	place   string        // of the ledger in its URL
	curl    string        // see serving.curl
	key     crypto.Signer // see serving.key
	follows *following
	door    *sso.Door // company login; nil if none is configured
	hooks   *hook.Runner
}

// served returns the ledger as the gateway offers it.
func (o one) served(s *serving) gateway.Ledger {
	l := gateway.Ledger{Repository: o.Repository, Producer: o.key}
	l.Connected = func() bool {
		return o.follows.connected() || s.copies != nil && l.ProducerFollows(s.copies.Followers(o.Ledger().ID()))
	}
	return l
}

func (o one) gateway(s *serving) gateway.Options {
	l := o.served(s)
	return gateway.Options{
		Find: func(path string, key []byte) (gateway.Ledger, string, error) {
			place, rest, _ := strings.Cut(path, "/")
			if name, err := url.PathUnescape(place); err != nil || name != o.place {
				return gateway.Ledger{}, "", o.absent(key)
			}
			return l, "/" + rest, nil
		},
		Authenticate: gateway.Authenticator(metadir.Path(o.Dir(), ""), s.handshake),
	}
}

func (o one) handler(s *serving) http.Handler {
	node, answers := o.Node(o.key), s.options()
	answers.Find = func(place string, key []byte) (sync.Repository, bool) {
		_, err := gateway.Identify(o.Repository, key)
		if err != nil && fault.Of(err) == nil {
			answers.Failed(place, err)
		}
		return node, err == nil && (place == o.place || place == o.Ledger().ID().String())
	}
	return s.doors(sync.Handler(answers), o.follows, o.door)
}

// absent is the answer for a path without a ledger. It does the same reads as for a hidden ledger, so that timing does not
// reveal the difference.
func (o one) absent(key []byte) error {
	_, _ = gateway.Attach(gateway.Ledger{Repository: o.Repository}, gateway.Client{Key: key}) // only its duration matters
	return sync.Denied()
}

func (o one) work(ctx context.Context, s *serving) {
	var follows gosync.WaitGroup
	o.follows.near = s.members
	follows.Go(func() { o.follows.run(ctx) })
	defer follows.Wait()
	if o.door != nil {
		follows.Go(func() { o.door.Run(ctx) })
	}
	if s.sql != nil {
		follows.Go(func() { s.health.Report(sqlTask, o.serveSQL(ctx, s)) })
	}
	if s.git != nil {
		follows.Go(func() { o.signTags(ctx, s) })
	}
	follows.Go(func() { o.watchDisk(ctx, s) })
	follows.Go(func() { o.watchHealth(ctx, s) })
	follows.Go(func() { o.retryFailed(ctx) })
	follows.Go(func() { o.sweep(ctx, s) })
	follows.Go(func() {
		key := o.key
		if s.web == nil { // nobody can fetch here, so the user can still undo blocks
			key = nil
		}
		if err := o.Node(key).FollowBucket(ctx, nil); err != nil { // watchHealth reports the other errors
			s.failed <- err
		}
	})
	follows.Go(func() { o.sit(ctx, o.hooks.Key, s.log) })
	if o.key != nil {
		follows.Go(func() { o.sit(ctx, o.key, s.log) })
	}
	o.hooks.Run(ctx)
}

// serveSQL answers tools for PostgreSQL until ctx ends.
func (o one) serveSQL(ctx context.Context, s *serving) error {
	opts := pgwire.Options{Ledger: o.served(s), Name: o.place, Log: s.log, User: func(name string) (u pgwire.User, ok bool, err error) {
		list, err := token.List(metadir.Path(o.Dir(), ""))
		i := slices.IndexFunc(list, func(t token.Token) bool { return t.Name == name && t.Hash != nil && t.Sender == "" })
		if i < 0 || err != nil {
			return u, false, err
		}
		return pgwire.User{Login: list[i].Login, Key: list[i].Key, May: list[i].May}, true, nil
	}}
	return s.serveSQL(ctx, opts)
}

func (o one) run(ctx context.Context, s *serving, l *control.Link, signals <-chan os.Signal) int {
	f := far{repo: o.With(repo.Options{Await: o.served(s).Await}), curl: o.curl, sql: s.sqlAddress(), follows: o.follows, hooks: o.hooks.Look, copies: s.copies}
	f.problems = health.Of(s.health.Err())
	if s.web != nil {
		f.address = s.address(o.place, o.Ledger().ID())
	}
	return runFar(ctx, f, l, signals)
}

func (o one) close(a *app) error { return a.close() }

func (o one) tell(s *serving) error {
	if s.a.cmd.Bool("open") && s.web == nil {
		return fault.New(fault.InvalidArgument, "aergo serve --open", "a browser cannot reach a server with --listen off")
	}
	what, text := o.Dir(), "Serving %s. Other commands work here as before. To end: Ctrl-C"
	if s.follows != "" {
		what, text = s.follows, "This copy follows %s. Other commands work here as before. To end: Ctrl-C"
	}
	if err := s.tell(jsonview.ID(o.Ledger().ID()), what, text, o.place, o.Ledger().ID()); err != nil {
		return err
	}
	if s.sql != nil {
		s.a.Say("  psql postgres://NAME@%s/%s  asks for the secret of a token: aergo token new NAME", s.sqlAddress(), o.place)
		if err := s.a.Out.Flush(); err != nil {
			return err
		}
	}
	if err := s.a.tellDoor(o.door); err != nil || !s.a.cmd.Bool("open") {
		return err
	}
	key, err := s.a.reader()
	if err != nil {
		return err
	}
	public, err := keys.PublicKey(key)
	if err != nil {
		return err
	}
	at := s.url() + s.pages.Invite(public, o.place)
	openBrowser(at)
	s.a.Say("  In your browser, once: %s", at)
	if s.cert != nil {
		s.a.Say("  Your browser will warn, because this server made its own certificate. Choose Advanced, then Proceed.")
	}
	return s.a.Out.Flush()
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
