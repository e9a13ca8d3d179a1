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

	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/pgwire"
	"github.com/aergo-git/aergo-git/internal/server/tenant"
	"github.com/aergo-git/aergo-git/sync"
)

// ServeHost serves all ledgers in the folder root until ctx ends.
func ServeHost(ctx context.Context, c Config, root string, set tenant.Settings) error {
	for s := newServer(root, c); ; {
		err := s.start(ctx, func() (service, error) {
			h, err := tenant.Open(root, set, s.Log)
			return hostService{h, root, set, make(chan struct{}, 1)}, err
		})
		if !errors.Is(err, errStuck) {
			return err
		}
		s.Log.Warn("opening the index again", "error", err)
		if now, err := readHost(root); err == nil {
			set = now.Tenants
		}
	}
}

// hostService is a host of many ledgers.
type hostService struct {
	*tenant.Host
	root       string
	set        tenant.Settings // when the server started
	hooksDirty chan struct{}   // a hook has changed; nil on a node
}

func (m hostService) gateway(s *server) gateway.Options {
	return gateway.Options{
		Find: func(path string, key []byte) (l gateway.Ledger, rest string, err error) {
			owner, rest, _ := strings.Cut(path, "/")
			name, rest, _ := strings.Cut(rest, "/")
			l.Repository, l.Upload, l.Done, err = m.Read(owner+"/"+name, key)
			l.Producer = m.Key
			return l, "/" + rest, err
		},
		Authenticate: gateway.Authenticator("", s.handshake),
	}
}

func (m hostService) handler(s *server) http.Handler {
	mux := http.NewServeMux()
	if s.sql != nil {
		mux.HandleFunc("POST "+PasswordPath, func(w http.ResponseWriter, r *http.Request) { m.setPassword(s, w, r) })
	}
	mux.Handle("/", s.routes(sync.Handler(m.Serve(s.syncOptions())), nil, nil))
	return mux
}

func (m hostService) healthy() error { return m.Healthy() }

func (m hostService) work(ctx context.Context, s *server) {
	var beside gosync.WaitGroup
	defer beside.Wait()
	beside.Go(func() { m.runHooks(ctx, s.Log) })
	if s.sql != nil {
		beside.Go(func() {
			find := func(place string) pgwire.Hosted { return &hostedDatabase{hostService: m, place: place} }
			s.health.Report(sqlTask, s.serveSQL(ctx, pgwire.Options{Host: find, Log: s.Log}))
		})
	}
	m.reload(ctx, s)
}

// reload reads the settings again and again, so that the host can accept a new owner without a restart. It keeps the old settings while the file
// is invalid. It ends the run with errStuck after a failed write to the index.
func (m hostService) reload(ctx context.Context, s *server) {
	for notify.Sleep(ctx, time.Second) {
		if m.Stuck() {
			s.failed <- errStuck
			return
		}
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

func (hostService) describe(s *Started) { s.Place = "OWNER/NAME" }

func (m hostService) target(s *server, dir string) (t Target, done func()) {
	if t.Repository, done, t.Err = m.Use(m.Place(dir)); t.Err != nil {
		done = func() {}
	}
	if t.Problems = m.problemsAt(s, m.Place(dir)); m.hooksDirty != nil {
		t.HooksChanged = m.hooksChanged
	}
	return t, done
}

func (m hostService) close() error { return m.Close() }
