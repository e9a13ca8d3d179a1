package daemon

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/server/auth/tlscert"
	"github.com/aergo-git/aergo-git/keys"
)

// fakeListener is a listener whose clients the test makes up.
type fakeListener struct {
	clients chan net.Conn
	closed  chan struct{}
	once    sync.Once
}

func (d *fakeListener) Accept() (net.Conn, error) {
	select {
	case c := <-d.clients:
		return c, nil
	case <-d.closed:
		return nil, net.ErrClosed
	}
}

func (d *fakeListener) Close() error   { d.once.Do(func() { close(d.closed) }); return nil }
func (d *fakeListener) Addr() net.Addr { return &net.TCPAddr{} }

// client has a connection from some address.
type client struct {
	net.Conn
	from string
}

func (c *client) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.from), Port: 1} }

// refusals is a log that notes whether it has named a refused address.
type refusals struct{ atomic.Bool }

func (r *refusals) Write(line []byte) (int, error) {
	r.CompareAndSwap(false, bytes.Contains(line, []byte(`msg="too many connections" port=http from=192.0.2.1`)))
	return len(line), nil
}

// TestConnectionsAreShared: somebody opens as many connections as he can, and uses none. Others still reach the server, and
// a connection that ends makes room.
func TestConnectionsAreShared(t *testing.T) {
	d := &fakeListener{clients: make(chan net.Conn), closed: make(chan struct{})}
	var log refusals
	w := &httpServer{Handler: http.NotFoundHandler(), Checks: checks{healthy: func() error { return nil }}, Activity: activity.New(activity.Options{Log: slog.New(slog.NewTextHandler(&log, nil))}), Log: slog.New(slog.DiscardHandler), Metrics: newMetrics()}
	done := make(chan error, 1)
	go func() { done <- w.Serve(d) }()
	connects := func(from string) (ours net.Conn, ok bool) {
		ours, theirs := net.Pipe()
		d.clients <- &client{theirs, from}
		_ = ours.SetDeadline(time.Now().Add(time.Minute))
		if _, err := ours.Write([]byte("GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n")); err != nil {
			return ours, false
		}
		_, err := ours.Read(make([]byte, 1000))
		return ours, err == nil
	}
	var all []net.Conn
	for len(all) < 3000 {
		c, ok := connects("192.0.2.1")
		if !ok {
			break
		}
		all = append(all, c)
	}
	if len(all) == 3000 {
		t.Errorf("one address has %d connections", len(all))
	}
	if !log.Load() {
		t.Error("the log does not name the address")
	}
	if _, ok := connects("192.0.2.2"); !ok {
		t.Error("the others have none")
	}
	if _, ok := connects("192.0.2.1"); ok {
		t.Error("the limit does not last")
	}
	for _, c := range all {
		_ = c.Close()
	}
	for ok := false; !ok; { // until the server notices
		_, ok = connects("192.0.2.1")
	}
	_ = d.Close()
	<-done
}

// limited is a connection that tells its time limits.
type limited struct {
	net.Conn
	mu            sync.Mutex
	reads, writes time.Time
}

func (l *limited) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1), Port: 1} }

func (l *limited) SetReadDeadline(t time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.reads = t
	return l.Conn.SetReadDeadline(t)
}

func (l *limited) SetWriteDeadline(t time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.writes = t
	return l.Conn.SetWriteDeadline(t)
}

// TestTimeLimits: a request whose body nobody reads has a time limit, and so has each answer. A long stream has none for
// reading, which would end it.
func TestTimeLimits(t *testing.T) {
	for head, body := range map[string]bool{"GET /events HTTP/1.1\r\nHost: x\r\n\r\n": false, "GET /events HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\n": true} {
		ours, theirs := net.Pipe()
		c := &limited{Conn: theirs}
		d := &fakeListener{clients: make(chan net.Conn), closed: make(chan struct{})}
		w := &httpServer{Activity: activity.New(activity.Options{}), Log: slog.New(slog.DiscardHandler), Metrics: newMetrics()}
		w.Handler = http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) {
			_, _ = out.Write([]byte("x"))
			c.mu.Lock()
			defer c.mu.Unlock()
			if c.reads.IsZero() == body || c.writes.IsZero() {
				t.Errorf("%q: reads until %v, writes until %v", head, c.reads, c.writes)
			}
		})
		done := make(chan error, 1)
		go func() { done <- w.Serve(d) }()
		d.clients <- c
		_, _ = ours.Write([]byte(head))
		if body {
			_, _ = ours.Write([]byte("x"))
		}
		if _, err := ours.Read(make([]byte, 1000)); err != nil {
			t.Error(err)
		}
		_ = ours.Close()
		_ = d.Close()
		<-done
	}
}

// TestCertificateForBrowsers checks that browsers, which know no ed25519 keys, get another certificate, and the same one
// after each start.
func TestCertificateForBrowsers(t *testing.T) {
	key, err := keys.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	certificate := func(schemes ...tls.SignatureScheme) tls.Certificate {
		t.Helper()
		_, config, err := tlscert.SelfSigned(key)
		if err == nil {
			config, err = config.GetConfigForClient(&tls.ClientHelloInfo{SignatureSchemes: schemes})
		}
		if err != nil {
			t.Fatal(err)
		}
		return config.Certificates[0]
	}
	first, second := certificate(tls.ECDSAWithP256AndSHA256), certificate(tls.ECDSAWithP256AndSHA256)
	if _, ok := first.Leaf.PublicKey.(*ecdsa.PublicKey); !ok || !bytes.Equal(first.Leaf.Raw, second.Leaf.Raw) {
		t.Errorf("browsers get a key %T, and the same certificate again: %v", first.Leaf.PublicKey, bytes.Equal(first.Leaf.Raw, second.Leaf.Raw))
	}
	if programs := certificate(tls.ECDSAWithP256AndSHA256, tls.Ed25519); !programs.Leaf.PublicKey.(interface{ Equal(crypto.PublicKey) bool }).Equal(key.Public()) {
		t.Error("programs do not get the certificate with the key of the machine")
	}
}
