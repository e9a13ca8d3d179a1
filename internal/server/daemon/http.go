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

	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/health"
)

// httpServer is the HTTP server.
type httpServer struct {
	Handler http.Handler // of all but /healthz
	// Healthy returns an error if the repository cannot be used. It is called for /healthz.
	Healthy func() error
	TLS     *tls.Config // nil: plain HTTP
	Log     *slog.Logger
	Metrics *metrics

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
	mux, checks := http.NewServeMux(), health.Board{Log: w.Log}
	mux.HandleFunc("GET /healthz", func(out http.ResponseWriter, _ *http.Request) {
		err := w.Healthy()
		if checks.Report("the health check", err); err != nil {
			http.Error(out, "not healthy", http.StatusServiceUnavailable) // the reason is only in the log
			return
		}
		_, _ = out.Write([]byte("ok\n"))
	})
	mux.Handle("/", w.Handler)
	server := w.server()
	server.Handler = w.instrumented(mux)
	l = &fairListener{l, fairshare.Pool{Limit: maxConnections}}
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
	places fairshare.Pool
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

// instrumented logs and counts requests.
func (w *httpServer) instrumented(next http.Handler) http.Handler {
	return http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		began, answer := time.Now(), &responseRecorder{ResponseWriter: out, status: http.StatusOK}
		if r.ContentLength != 0 { // net/http drains the unread body. Without a body, the deadline would abort a long answer
			_ = http.NewResponseController(out).SetReadDeadline(began.Add(idleWait))
		}
		defer func() { // deferred, so that it also runs after a panic, with which a handler cuts off its answer
			took := time.Since(began)
			w.Metrics.request(answer.status, answer.bytes, took)
			w.Log.Info("request", "method", r.Method, "path", r.URL.Path, "from", r.RemoteAddr, "status", answer.status, "bytes", answer.bytes, "took", took)
		}()
		next.ServeHTTP(answer, r)
	})
}

// responseRecorder records the response for the log. It sets a write deadline, unless the handler sets its own.
type responseRecorder struct {
	http.ResponseWriter
	status int
	bytes  int64
	begun  bool
}

func (w *responseRecorder) WriteHeader(status int) {
	w.status = status
	w.ResponseWriter.WriteHeader(status)
}

func (w *responseRecorder) Write(p []byte) (int, error) {
	if !w.begun {
		w.begun = true
		_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(time.Now().Add(idleWait))
	}
	n, err := w.ResponseWriter.Write(p)
	w.bytes += int64(n)
	return n, err
}

// Unwrap is for http.ResponseController.
func (w *responseRecorder) Unwrap() http.ResponseWriter { return w.ResponseWriter }
