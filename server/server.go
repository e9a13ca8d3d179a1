// Package server serves a ledger from your own program, as aergo serve does.
//
// Use it if your process must also be the complete daemon, with the web pages and the SQL port. It links the whole command, so
// most programs start with package aergo, at github.com/aergo-git/aergo-git, which has an HTTP handler.
//
//	r, err := repo.OpenOrInit("books", key, repo.Options{})
//	defer r.Close()
//	err = server.Serve(ctx, r, server.Options{Key: key, Listen: ":7070", SQL: "localhost:5432"})
//
// The program keeps using the repository meanwhile. Other machines can clone, fetch and push, browsers get pages, programs get
// the HTTP API and the PostgreSQL port, and hooks run. Commands such as aergo log work in the repository's folder, because the
// server runs them.
//
// A hook that is a WebAssembly module runs in a process of its own. For that the server starts your executable again with a
// special first argument, which this package handles before your main function runs.
package server

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"log/slog"
	"os"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/tool/contracttest"
	"github.com/aergo-git/aergo-git/internal/tool/tablefile"
	"github.com/aergo-git/aergo-git/internal/tool/webimport"
	"github.com/aergo-git/aergo-git/repo"
)

func init() {
	if len(os.Args) > 1 && os.Args[1] == hook.SandboxCommand {
		os.Exit(hook.Sandbox(os.Args[2:], os.Stdin, os.Stdout, os.Stderr))
	}
}

// Options are the settings of a server. An empty text takes the value in the repository's .aergo/config.toml, which aergo config
// changes.
type Options struct {
	// Key makes the blocks for the calls that clients send, and signs the heads for replicas. If it is nil, the key of the
	// repository's folder does both, as far as aergo serve --appoint has appointed it.
	Key crypto.Signer

	// Listen is the address for replication, pages and the HTTP API. The default is ":7070". Port 0 chooses a free port,
	// and "off" opens none.
	Listen string
	// Address is how others reach the server, if they cannot use Listen: HOST:PORT, or https://HOST of a proxy.
	Address string
	// CertFile and KeyFile have a TLS certificate and its private key. Without them the server makes its own certificate,
	// unless it listens only on localhost.
	CertFile, KeyFile string
	// SQL is the address of the PostgreSQL port, and Metrics that for Prometheus. Both are closed by default.
	SQL, Metrics string

	// Log gets requests and problems. The default is [slog.Default].
	Log *slog.Logger
	// Ready is called once, when the ports are open. It may be nil.
	Ready func(Addresses)
}

// Addresses say how clients reach a server. The address of a closed port is empty.
type Addresses struct {
	Clone string // for aergo clone, and for [github.com/aergo-git/aergo-git/sync.ParseAddress]
	Pages string // the URL for browsers
	API   string // the URL below which the HTTP API has its operations, such as /query
	SQL   string // HOST:PORT of the PostgreSQL port
}

// Serve serves a repository until ctx ends. Then it waits up to 20 seconds for running requests, and returns nil. It does not
// close the repository. If the program closes it, Serve ends with [repo.ErrClosed].
//
// It returns an error if a port cannot be opened, or if the repository must be opened again, for example after a failed write.
func Serve(ctx context.Context, r *repo.Repository, o Options) error {
	if r.Dir() == "" {
		return fault.New(fault.InvalidArgument, "Open the ledger in a folder, with repo.OpenOrInit.", "a ledger in memory cannot be served")
	}
	node := r.Node(nil)
	if err := checkOpen(node); err != nil || ctx.Err() != nil {
		return err
	}

	settings, err := daemon.ReadSettings(r.Dir())
	if err != nil {
		return err
	}
	s := &settings.Serve
	s.Listen, s.Address, s.SQL, s.Metrics = cmp.Or(o.Listen, s.Listen), cmp.Or(o.Address, s.Address), cmp.Or(o.SQL, s.SQL), cmp.Or(o.Metrics, s.Metrics)
	s.Certificate, s.Key = cmp.Or(o.CertFile, s.Certificate), cmp.Or(o.KeyFile, s.Key)
	config := daemon.Config{
		Settings: settings, Log: cmp.Or(o.Log, slog.Default()), Version: "embedded", RunCommand: cli.RunInDaemon, Test: contracttest.Summary, Import: webimport.Mount,
		ReadTyped: tablefile.ReadTyped,
		Embedded:  true,
		Announce: func(started daemon.Started) error {
			if o.Ready != nil {
				o.Ready(addressesOf(started))
			}
			return nil
		},
	}

	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	go func() { stop(awaitClose(ctx, node)) }()

	err = daemon.Serve(ctx, config, daemon.Ledger{Repository: r, Key: o.Key})
	if cause := context.Cause(ctx); errors.Is(cause, repo.ErrClosed) {
		return errors.Join(cause, err)
	}
	return err
}

// awaitClose returns the error of a closed repository as soon as there is one, or nil when ctx ends.
func awaitClose(ctx context.Context, node repo.Node) error {
	for {
		changed := node.Reconfigured() // Close sends this signal, too
		if err := checkOpen(node); err != nil {
			return err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil
		}
	}
}

// checkOpen fails if the repository is closed. The server's health checks report its other failures.
func checkOpen(node repo.Node) error {
	if err := node.Failed(); errors.Is(err, repo.ErrClosed) {
		return err
	}
	return nil
}

func addressesOf(s daemon.Started) Addresses {
	a := Addresses{Clone: s.CloneAddress, SQL: s.SQLAddress}
	if s.URL != "" {
		a.Pages, a.API = s.URL+"/"+s.Place+"/", s.URL+"/api/v1/"+s.Place
	}
	return a
}
