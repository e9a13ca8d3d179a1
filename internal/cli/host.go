package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	gosync "sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/server/control"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/pgwire"
	"github.com/aergo-git/aergo-git/internal/server/tenant"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// hostSettings are in .aergo/config.toml of a host's folder.
type hostSettings struct {
	settings
	tenant.Settings
}

// hostConfig is the file of a new host.
const hostConfig = `# [accounts] and [quota] count as soon as this file is saved, [serve] when the server starts again.

[accounts] # who may store ledgers here, each in the folder of his name
# acme = "ag1..."

[quota] # what the ledgers of one owner may use together; 0: no limit
bytes = 10_000_000_000
ledgers = 100
requests = 600 # in a minute
cpu = 60 # seconds in a minute

[store] # several hosts that have the same store serve the same ledgers; it counts when the server starts again
# address = "s3://bucket/ledgers"

[serve]
# listen = ":7070"
# address = "ledger.example.org:7070"
# tls-cert = ""
# tls-key = ""
# sql = ":5432"
# metrics = "localhost:7072"
# gossip-key = ""
# join = ""
# gossip = ""
`

// serveMany serves all ledgers in a folder.
func (a *app) serveMany(root string) error {
	root, err := filepath.Abs(root)
	if err != nil {
		return err
	}
	if at, err := repo.Find(root); err == nil {
		return fault.New(fault.InvalidArgument, "aergo serve --root DIR", "--root needs a folder that is not in a ledger, and %s is one", at)
	}
	file := metadir.Path(root, configFile)
	if err := makeHostConfig(file, hostConfig); err != nil {
		return err
	}
	set, err := readHost(file)
	if err != nil {
		return err
	}
	s := a.serving(root, set.settings)
	if s.set.Serve.SQL != "" && set.Store.Address != "" {
		return fault.New(fault.InvalidArgument, "Clone the ledger, and there: aergo serve --sql ADDR", "--sql does not work with [store]: a new password would not end the old one on the other hosts")
	}
	if a.cmd.Bool("systemd") {
		return a.unit("--root", root, s.set)
	}
	for {
		err := s.start(func() (served, error) {
			h, err := tenant.Open(root, set.Settings, s.log)
			return many{h, root, set.Settings, make(chan struct{}, 1)}, err
		})
		if !errors.Is(err, errStuck) {
			return err
		}
		s.log.Warn("opening the index again", "error", err)
		if now, err := readHost(file); err == nil {
			set = now
		}
	}
}

// makeHostConfig writes the file of a new host.
func makeHostConfig(file, text string) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return fault.New(fault.FileAccess, "", "the folder of the host cannot be made: %w", err)
	}
	if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
		if err := atomicfile.Replace(file, []byte(text), 0o600); err != nil {
			return fault.New(fault.FileAccess, "", "the configuration cannot be written: %w", err)
		}
	}
	return nil
}

// readHost reads the settings of a host.
func readHost(file string) (set hostSettings, err error) {
	text, err := atomicfile.Read(file)
	if err != nil {
		return set, fault.New(fault.FileAccess, "", "the configuration cannot be read: %w", err)
	}
	if err := parseConfig(file, text, "Correct the file.", &set); err != nil {
		return set, err
	}
	if err := set.Check(); err != nil {
		return set, fmt.Errorf("%s: %w", file, err)
	}
	return set, nil
}

// many is a host of many ledgers.
type many struct {
	*tenant.Host
	root string
	set  tenant.Settings // when the server started
	look chan struct{}   // a hook has changed; nil on a node
}

func (m many) gateway(s *serving) gateway.Options {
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

func (m many) handler(s *serving) http.Handler {
	mux := http.NewServeMux()
	if s.sql != nil {
		mux.HandleFunc("POST "+passwordPath, func(w http.ResponseWriter, r *http.Request) { m.setPassword(s, w, r) })
	}
	mux.Handle("/", s.doors(sync.Handler(m.Serve(s.options())), nil, nil))
	return mux
}

func (m many) healthy() error { return m.Healthy() }

func (m many) work(ctx context.Context, s *serving) {
	var beside gosync.WaitGroup
	defer beside.Wait()
	beside.Go(func() { m.runHooks(ctx, s.log) })
	if s.sql != nil {
		beside.Go(func() {
			find := func(place string) pgwire.Hosted { return &hosted{many: m, place: place} }
			s.health.Report(sqlTask, s.serveSQL(ctx, pgwire.Options{Host: find, Log: s.log}))
		})
	}
	m.reload(ctx, s)
}

// reload reads the settings again and again, so that the host can accept a new owner without a restart. It keeps the old settings while the file
// is invalid. It ends the run with errStuck after a failed write to the index.
func (m many) reload(ctx context.Context, s *serving) {
	for notify.Sleep(ctx, time.Second) {
		if m.Stuck() {
			s.failed <- errStuck
			return
		}
		set, err := readHost(metadir.Path(m.root, configFile))
		switch {
		case err != nil:
			err = fmt.Errorf("the old settings stay in force: %w", err)
		case !reflect.DeepEqual(set.Settings, m.set):
			m.Set(set.Settings)
			m.set = set.Settings
			s.log.Info("the settings have changed", "accounts", len(set.Accounts))
		}
		s.health.Report("reading the settings", err)
	}
}

func (m many) tell(s *serving) error {
	if len(m.set.Accounts) == 0 {
		s.a.Note("Nobody can store new ledgers here yet. Add who may to [accounts] in %s", metadir.Path(m.root, configFile))
	}
	if at := m.set.Store.Address; at != "" {
		s.a.Note("The ledgers are kept in %s. Another host needs a copy of config.toml and store.key from %s", at, metadir.Path(m.root, ""))
	}
	return s.tell("", m.root, "Serving the ledgers in %s. Other commands work there as before. To end: Ctrl-C", "OWNER/NAME", objectstore.Hash{})
}

func (m many) close(*app) error { return m.Close() }

func (m many) run(ctx context.Context, s *serving, l *control.Link, signals <-chan os.Signal) int {
	r, done, err := m.Use(m.Place(l.Repository))
	if err == nil {
		defer done()
	}
	f := far{repo: r, failed: err, copies: s.copies, problems: m.problemsAt(s, m.Place(l.Repository))}
	if m.look != nil {
		f.hooks = m.hooksChanged
	}
	return runFar(ctx, f, l, signals)
}
