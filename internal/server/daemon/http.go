package daemon

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fairshare"
)

// httpServer is the HTTP server.
type httpServer struct {
	Handler  http.Handler // of all but the checks
	Checks   checks
	Activity *activity.Tracker
	TLS      *tls.Config // nil: plain HTTP
	Log      *slog.Logger
	Metrics  *metrics

	made atomic.Pointer[http.Server] // see server
}

const (
	// headerWait is how long a client may take for the head of a request.
	headerWait = 10 * time.Second
	// idleWait is how long a connection stays open without a request.
	idleWait = 2 * time.Minute
	// maxHeader bounds the head of a request; the protocol needs less than 1 KB.
	maxHeader = 16 << 10
	// maxConnections leaves enough file descriptors for the ledgers. One address gets at most half of those that others do not
	// use.
	maxConnections = 2048
)

// Serve accepts connections at a listener until Stop.
func (w *httpServer) Serve(l net.Listener) error {
	mux := http.NewServeMux()
	w.Checks.mount(mux)
	mux.Handle("/", w.Handler)
	server := w.server()
	server.Handler = w.instrumented(mux)
	l = &fairListener{l, fairshare.Pool{Limit: maxConnections}, w.Activity}
	if w.TLS != nil {
		l = tls.NewListener(l, w.TLS)
	}
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serving HTTP at %s: %w", l.Addr(), err)
	}
	return nil
}

// server returns the HTTP server. Stop may need it first, if a signal comes just after the start.
func (w *httpServer) server() *http.Server {
	w.made.CompareAndSwap(nil, &http.Server{
		ReadHeaderTimeout: headerWait, IdleTimeout: idleWait, MaxHeaderBytes: maxHeader,
		ErrorLog: slog.NewLogLogger(w.Log.Handler(), slog.LevelDebug), // errors of clients, such as bad handshakes
	})
	return w.made.Load()
}

// fairListener is a listener whose clients share a limited number of connections.
type fairListener struct {
	net.Listener
	places   fairshare.Pool
	activity *activity.Tracker
}

// Accept implements net.Listener.
func (s *fairListener) Accept() (net.Conn, error) {
	for {
		c, err := s.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if leave, ok := s.places.Acquire(c.RemoteAddr().String()); ok {
			return &fairConn{c, leave}, nil
		}
		s.activity.RefuseConnection(activity.HTTPPort, fairshare.Client(c.RemoteAddr().String()))
		_ = c.Close()
	}
}

type fairConn struct {
	net.Conn
	leave func()
}

// Close implements net.Conn.
func (s *fairConn) Close() error {
	defer s.leave()
	return s.Conn.Close()
}

// Stop refuses new requests, and waits until the running ones end or ctx ends.
func (w *httpServer) Stop(ctx context.Context) {
	if w.server().Shutdown(ctx) != nil {
		_ = w.server().Close()
	}
}
