package daemon

import (
	"context"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"log/slog"
	"math/big"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/health"
)

// Web answers other machines.
type Web struct {
	Handler http.Handler // of all but /healthz
	// Healthy returns an error if the repository cannot be used. It is called for /healthz.
	Healthy func() error
	TLS     *tls.Config // nil: plain HTTP
	Log     *slog.Logger
	Metrics *Metrics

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

// Serve answers at a listener until Stop.
func (w *Web) Serve(l net.Listener) error {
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
	server.Handler = w.watched(mux)
	l = &sharing{l, fairshare.Places{Limit: maxConnections}}
	if w.TLS != nil {
		l = tls.NewListener(l, w.TLS)
	}
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("answering at %s: %w", l.Addr(), err)
	}
	return nil
}

// server returns the HTTP server. Stop may need it first, if a signal comes just after the start.
func (w *Web) server() *http.Server {
	w.made.CompareAndSwap(nil, &http.Server{
		ReadHeaderTimeout: headerWait, IdleTimeout: idleWait, MaxHeaderBytes: maxHeader,
		ErrorLog: slog.NewLogLogger(w.Log.Handler(), slog.LevelDebug), // errors of clients, such as bad handshakes
	})
	return w.made.Load()
}

// sharing is a listener whose clients share a limited number of connections.
type sharing struct {
	net.Listener
	places fairshare.Places
}

// Accept implements net.Listener.
func (s *sharing) Accept() (net.Conn, error) {
	for {
		c, err := s.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if leave, ok := s.places.Enter(c.RemoteAddr().String()); ok {
			return &shared{c, leave}, nil
		}
		_ = c.Close()
	}
}

type shared struct {
	net.Conn
	leave func()
}

// Close implements net.Conn.
func (s *shared) Close() error {
	defer s.leave()
	return s.Conn.Close()
}

// Stop refuses new requests, and waits until the running ones end or ctx ends.
func (w *Web) Stop(ctx context.Context) {
	if w.server().Shutdown(ctx) != nil {
		_ = w.server().Close()
	}
}

// watched logs and counts requests.
func (w *Web) watched(next http.Handler) http.Handler {
	return http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		began, answer := time.Now(), &answerWriter{ResponseWriter: out, status: http.StatusOK}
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

// answerWriter records the answer for the log. It sets a write deadline, unless the handler sets its own.
type answerWriter struct {
	http.ResponseWriter
	status int
	bytes  int64
	begun  bool
}

func (w *answerWriter) WriteHeader(status int) {
	w.status = status
	w.ResponseWriter.WriteHeader(status)
}

func (w *answerWriter) Write(p []byte) (int, error) {
	if !w.begun {
		w.begun = true
		_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(time.Now().Add(idleWait))
	}
	n, err := w.ResponseWriter.Write(p)
	w.bytes += int64(n)
	return n, err
}

// Unwrap is for http.ResponseController.
func (w *answerWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// ownCertificate creates the certificate of a key, signed by the key itself.
func ownCertificate(key crypto.Signer) (tls.Certificate, error) {
	about := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "aergo-git"},
		NotBefore: time.Unix(0, 0), NotAfter: time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC), // RFC 5280: no end
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	der, err := x509.CreateCertificate(nil, about, about, key.Public(), key) // no randomness: the same certificate each time
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("making the certificate: %w", err)
	}
	made, err := x509.ParseCertificate(der)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("making the certificate: %w", err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: made}, nil
}

type fileCertificate struct {
	cert, key string

	mu   sync.Mutex
	at   time.Time // time of the certificate file
	read *tls.Certificate
}

func (f *fileCertificate) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	info, err := os.Stat(f.cert)
	if err == nil && (f.read == nil || !info.ModTime().Equal(f.at)) {
		var c tls.Certificate
		if c, err = tls.LoadX509KeyPair(f.cert, f.key); err == nil {
			f.read, f.at = &c, info.ModTime()
		}
	}
	if f.read != nil {
		return f.read, nil // use the old certificate while the files are being replaced
	}
	return nil, err
}
