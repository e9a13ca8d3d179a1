package daemon

import (
	"cmp"
	"context"
	"crypto"
	"crypto/x509"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strings"
	gosync "sync"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/base/lockmode"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/server/control"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hostapi"
	"github.com/aergo-git/aergo-git/internal/server/peers/gossip"
	"github.com/aergo-git/aergo-git/internal/server/web/gitbridge"
	"github.com/aergo-git/aergo-git/internal/server/web/webui"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// shutdownTimeout is how long a server waits for running commands before it ends.
const shutdownTimeout = 20 * time.Second

// server is a running server with its ports.
type server struct {
	Config
	metrics     *metrics
	checks      checks
	activity    *activity.Tracker
	memory      *membudget.Budget // nil: no limit
	timeouts    timeouts
	manyOwners  bool              // it is a host or a node
	health      *health.Board     // the problems of background work
	dir         string            // the served folder
	cert        *x509.Certificate // certificate that clients recognize by its key; nil if a known authority has signed the certificate, or a proxy has it
	endorser    crypto.Signer     // the machine key, if a known authority vouches for this server or its proxy
	web         *httpServer       // nil if the server does not listen
	listener    net.Listener
	tcp         *net.TCPAddr      // the address of listener
	sql         net.Listener      // for PostgreSQL's protocol; nil without --sql
	gateway     *gateway.Gateway  // admits the clients of all protocols
	pages       *webui.Pages      // for browsers
	access      *hostapi.Service  // invitations and devices of a single ledger
	gossip      *gossip.List      // the user's other machines; nil without --gossip-key
	git         *gitbridge.Server // serves git clone; nil if the server does not listen
	replication *sync.Server      // serves replicas; nil if the server does not listen
	failed      chan error        // ends the run
	ending      context.Context   // streams end with it
}

// service is what a server serves: one ledger, a host's folder with many, or a node's share of a hub.
type service interface {
	gateway(*server) gateway.Options // says how to find the ledgers and to authenticate clients
	handler(*server) http.Handler    // serves all HTTP requests
	monitored
	describe(*server, *Started) error
	// target returns what a command in a repository's folder works on. done is called after the command.
	target(s *server, dir string) (t Target, done func())
	work(ctx context.Context, s *server) // runs background work until ctx ends
	inquiries(*server) ([]inquiry, error)
	close() error
}

// monitored is what the checks, the metrics and the log ask of a service.
type monitored interface {
	healthy() error
	ready(*server) error
	unwritable() []health.Problem // the ledgers of a host that cannot take writes
	failed() error                // joins the problems that are not on the server's board
	eachOpen(func(*repo.Repository))
	measure(*server, gauges) error // reports the metrics of its own kind
	accountOf(key []byte) string
}

// errStuck ends a server so that it opens its ledger again.
var errStuck = errors.New("a write has failed, or the full disk has free space again")

func newServer(dir string, c Config) *server {
	c.Settings.Serve.Listen = cmp.Or(c.Settings.Serve.Listen, defaultListen)
	return &server{Config: c, dir: dir, metrics: newMetrics(), health: &health.Board{Log: c.Log}}
}

// start opens the ports, then calls open, and serves until ctx ends.
func (s *server) start(ctx context.Context, open func() (service, error)) (err error) {
	if s.memory, err = s.newBudget(); err != nil {
		return err
	}
	if s.timeouts, err = s.Settings.timeouts(); err != nil {
		return err
	}
	if at := s.Settings.Serve.SQL; at != "" {
		if _, err := s.Settings.sqlConnections(); err != nil {
			return err
		}
		if _, err := lockmode.LocksRows("", os.Getenv); err != nil {
			return err
		}
		if s.sql, err = net.Listen("tcp", at); err != nil {
			return fault.New(fault.AddressUnusable, "aergo serve --sql localhost:5433", "the address %s cannot be used: %w", at, err)
		}
		defer func() { _ = s.sql.Close() }()
	}
	defer func() { // if another command has the ledger open, the server starts again and needs the port
		if s.listener != nil {
			_ = s.listener.Close()
		}
	}()
	if err := s.listen(); err != nil {
		return err
	}
	socket, err := control.Listen(metadir.Path(s.dir, ""))
	if err != nil {
		return err
	}
	defer func() { _ = socket.Close() }()
	what, err := open()
	if err != nil {
		return err
	}
	err = s.run(ctx, what, socket)
	if s.git != nil {
		err = errors.Join(err, s.git.Close())
	}
	err = errors.Join(err, what.close())
	s.Log.Info("ended")
	return err
}

// run serves clients and commands until ctx ends or a part of the server fails. Then it gives them shutdownTimeout to finish.
func (s *server) run(ctx context.Context, what service, socket *control.Socket) error {
	ending, end := context.WithCancel(ctx)
	defer end()
	s.ending, s.failed = ending, make(chan error, 3)
	s.checks, s.activity = s.checksOf(what), activity.New(activity.Options{Log: s.Log, Counters: s.metrics, AccountOf: what.accountOf, Memory: s.memory})
	admit := what.gateway(s)
	admit.Certificate, admit.Ending, admit.Failed, admit.Activity = s.cert, ending.Done(), s.logFailure, s.activity
	admit.RequestTimeout = s.timeouts.request
	s.gateway = gateway.New(admit)
	ready := make(chan struct{})
	admitClients := gosync.OnceFunc(func() { close(ready) })
	if s.web != nil {
		s.web.Handler, s.web.Checks, s.web.Activity = holdClients(what.handler(s), ready), s.checks, s.activity
		go func() { s.failed <- s.web.Serve(s.listener) }()
	}
	stopMetrics, err := s.serveMetrics(what)
	if err == nil {
		defer stopMetrics()
		err = s.announce(ctx, what, admitClients)
	}
	admitClients() // also after a failure, because the server waits for its requests before it ends

	working, stopWork := context.WithCancel(ctx)
	running, stopCommands := context.WithCancel(context.WithoutCancel(ctx))
	defer stopCommands()
	var work, commands gosync.WaitGroup
	if err == nil {
		work.Go(func() { what.work(working, s) })
		work.Go(func() { s.watchMemory(working) })
		work.Go(func() { s.watchReplacement(working, what) })
		commands.Go(func() { s.serveCommands(running, what, socket) })
		select {
		case <-ctx.Done():
		case err = <-s.failed:
		}
	}

	end()
	s.Log.Info("ending", "waiting for", shutdownTimeout)
	_ = socket.Close()
	s.gossip.Leave()
	defer time.AfterFunc(shutdownTimeout, stopCommands).Stop()
	if s.web != nil {
		s.web.Stop(running)
	}
	commands.Wait()
	stopWork()
	work.Wait()
	return err
}

// serveCommands runs the commands that arrive at the socket, until that is closed. They are cancelled when ctx ends.
func (s *server) serveCommands(ctx context.Context, what service, socket *control.Socket) {
	socket.Serve(ctx, s.Build, func(ctx context.Context, l *control.Link, signals <-chan os.Signal) int {
		began := time.Now()
		t, done := what.target(s, l.Repository)
		defer done()
		t.Replication, t.Activity = s.replication, s.activity
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		session := s.activity.Open(activity.Info{Protocol: activity.Command, Ledger: l.Repository}, cancel, cancel)
		defer session.Close()
		status := s.RunCommand(activity.With(ctx, session), t, l, signals)
		session.Log(slog.LevelInfo, "command", slog.String("name", session.Info().Request), slog.Int("status", status), slog.Duration("took", time.Since(began)))
		s.metrics.Command(status, time.Since(began))
		return status
	})
}

// announce joins the gossip, admits clients once the server knows what it produces, and tells the caller how they connect.
func (s *server) announce(ctx context.Context, what service, admitClients func()) (err error) {
	started := Started{SQLAddress: s.sqlAddress(), SelfSigned: s.cert != nil}
	if started.NewGossipKey, err = s.joinGossip(); err != nil {
		return err
	}
	s.learnOfReplacement(ctx, what)
	admitClients()
	if s.gossip != nil {
		started.GossipAddress = s.gossip.Address()
	}
	if err := what.describe(s, &started); err != nil {
		return err
	}
	if s.web != nil {
		started.URL, started.CloneAddress = s.url(), s.address(started.Place, started.Ledger)
		started.Invite = func(ctx context.Context, key crypto.Signer) (string, error) {
			return s.loginLink(ctx, key, started.Place)
		}
		if at, _, _ := strings.Cut(started.CloneAddress, "#"); strings.HasPrefix(at, "https://") && dd.CheckAddress(WithPort(at)) != nil {
			return fault.New(fault.InvalidArgument, "aergo serve --address HOST:PORT", "others cannot reach a server at %s", at)
		}
	}
	return s.Announce(started)
}
