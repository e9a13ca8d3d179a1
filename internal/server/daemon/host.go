package daemon

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	gosync "sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hostapi"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgwire"
	"github.com/aergo-git/aergo-git/internal/server/web/gitbridge"
	"github.com/aergo-git/aergo-git/internal/server/web/webdav"
	"github.com/aergo-git/aergo-git/internal/server/web/webui"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// ServeHost serves all ledgers in the folder root until ctx ends.
func ServeHost(ctx context.Context, c Config, root string, set tenant.Settings) error {
	s := newServer(root, c)
	s.manyOwners = true
	if c.ReplicateAll && (c.Settings.Serve.GossipKey == "" || set.Store.Address != "") {
		return fault.New(fault.InvalidArgument, "aergo serve --root DIR --gossip-key FILE --join HOST --replicate-all",
			"--replicate-all needs --gossip-key, and a host that keeps its ledgers in its own folder")
	}
	if !s.Embedded {
		addThreads()
	}
	return s.start(ctx, func() (service, error) {
		h, err := tenant.Open(root, set, s.Log)
		if err != nil {
			return nil, err
		}
		h.CallTimeout = s.timeouts.call
		if err := h.UseProducerKey(); err != nil {
			return nil, errors.Join(err, h.Close())
		}
		return hostService{h, hostapi.New(h), root, set, make(chan struct{}, 1)}, nil
	})
}

// hostService is a host of many ledgers.
type hostService struct {
	*tenant.Host
	api        *hostapi.Service // nil on a node
	root       string
	set        tenant.Settings // when the server started
	hooksDirty chan struct{}   // a hook has changed; nil on a node
}

func (m hostService) gateway(s *server) gateway.Options {
	return gateway.Options{
		Find: func(path string, key []byte) (l gateway.Ledger, rest string, err error) {
			owner, rest, _ := strings.Cut(path, "/")
			name, rest, _ := strings.Cut(rest, "/")
			l, err = m.Read(owner+"/"+name, key)
			return l, "/" + rest, err
		},
		Authenticate: gateway.Authenticator(m.findToken, s.handshake),
	}
}

// findToken returns the token of a request, among those of the ledger that its path names.
func (m hostService) findToken(r *http.Request, name, secret string) (token.Token, error) {
	if m.api == nil {
		return token.Token{}, nil
	}
	path := r.URL.Path
	for _, prefix := range []string{"/api/v1/", webdav.Prefix, "/"} {
		if rest, is := strings.CutPrefix(path, prefix); is {
			path = rest
			break
		}
	}
	owner, rest, _ := strings.Cut(path, "/")
	ledger, _, _ := strings.Cut(rest, "/")
	if gitbridge.Is(r) {
		ledger = strings.TrimSuffix(ledger, ".git")
	}
	list, err := m.api.Tokens(owner+"/"+ledger, name)
	if err != nil {
		return token.Token{}, err
	}
	t, err := token.Match(list, name, secret)
	if len(list) == 0 { // Git and others may send a name of their own to a public ledger
		public, denied := m.Read(owner+"/"+ledger, nil)
		if public.Done(); denied == nil {
			err = nil
		}
	}
	return t, err
}

func (m hostService) handler(s *server) http.Handler {
	mux := http.NewServeMux()
	if s.sql != nil && m.hasPasswords() {
		mux.HandleFunc("POST "+PasswordPath, func(w http.ResponseWriter, r *http.Request) { m.setPassword(s, w, r) })
	}
	var pages webui.Options
	if m.api != nil {
		pages.Host, m.api.SQLPort = m.api.List, s.sqlPort()
		m.api.Password, m.api.HooksChanged = m.passwordLogin, m.hooksChanged
		m.api.Replicates = m.replicates(s)
		m.api.Mount(mux, s.gateway, s.handshake)
	}
	mux.Handle("/", s.routes(sync.Handler(m.Serve(s.syncOptions())), pages, nil))
	return mux
}

func (m hostService) healthy() error { return m.Healthy() }

func (m hostService) failed() error { return m.Health.Err() }

func (m hostService) eachOpen(fn func(*repo.Repository)) { m.EachOpen(fn) }

// accountOf returns the key's own account, because it can sign for another one in each ledger.
func (hostService) accountOf(key []byte) string { return string(keys.Account(keys.Public(key))) }

func (m hostService) work(ctx context.Context, s *server) {
	var beside gosync.WaitGroup
	defer beside.Wait()
	beside.Go(func() { m.runHooks(ctx, s.Log, s.Settings.privateReceivers()) })
	if m.replicates(s) {
		beside.Go(func() { m.replicate(ctx, s) })
	}
	if s.sql != nil {
		beside.Go(func() {
			find := func(place string) pgwire.Hosted { return &hostedDatabase{hostService: m, place: place} }
			s.health.Report(sqlTask, s.serveSQL(ctx, pgwire.Options{Host: find, Log: s.Log}))
		})
	}
	m.reload(ctx, s)
}

// reload reads the settings again and again, so that the host can accept a new owner without a restart. It keeps the old settings while the file
// is invalid.
func (m hostService) reload(ctx context.Context, s *server) {
	for notify.Sleep(ctx, time.Second) {
		set, err := readHost(m.root)
		switch {
		case err != nil:
			err = fmt.Errorf("the old settings stay in effect: %w", err)
		case !reflect.DeepEqual(set.Tenants, m.set):
			m.Set(set.Tenants)
			m.set = set.Tenants
			s.Log.Info("the settings have changed", "accounts", len(set.Tenants.Accounts))
		}
		s.health.Report("reading the settings", err)
	}
}

func (m hostService) describe(s *server, started *Started) error {
	started.Unwritable, started.IsExamining = m.problemsAtStart()
	if started.Place = "OWNER/NAME"; s.web == nil {
		return nil
	}
	invite := m.api.InviteFirstAdmin
	if s.NewAdmin {
		invite, started.ReplacesAdmin = m.api.InviteNewAdmin, true
		s.NewAdmin = false // the server may start again, and the link must stay valid
	}
	once, err := invite()
	if once != nil {
		started.AdminLink = hosting.Link{Host: sync.Address{URL: s.url(), Server: s.pin()}, Owner: hosting.FirstOwner, Key: once}.String()
	}
	return err
}

func (m hostService) target(s *server, dir string) (t Target, done func()) {
	if t.Repository, done, t.Err = m.Use(m.Place(dir)); t.Err != nil {
		done = func() {}
	}
	if t.Problems = m.problemsAt(s, m.Place(dir)); m.hooksDirty != nil {
		t.HooksChanged = m.hooksChanged
	}
	t.Host = m.Host
	return t, done
}

func (m hostService) close() error { return m.Close() }
