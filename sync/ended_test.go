package sync

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"
)

// silence is a connection whose client has sent some bytes and says nothing more. A read with a time limit comes to its
// end at once, and so does a write if the client is deaf. One without a limit is noted.
type silence struct {
	net.Conn
	client string // address

	mu       sync.Mutex
	in       bytes.Reader
	out      bytes.Buffer
	deaf     bool // the client does not read either
	reads    time.Time
	writes   time.Time
	ended    chan struct{} // closed by Close
	endless  chan string
	listened bool
}

func (c *silence) Read(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.in.Len() > 0 {
		return c.in.Read(p)
	}
	if c.reads.IsZero() {
		c.endless <- "reads"
		return 0, io.ErrUnexpectedEOF
	}
	return 0, os.ErrDeadlineExceeded
}

func (c *silence) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.deaf && c.writes.IsZero() {
		c.endless <- "writes"
	}
	if c.deaf || !c.writes.IsZero() && time.Now().After(c.writes) {
		return 0, os.ErrDeadlineExceeded
	}
	return c.out.Write(p)
}

func (c *silence) SetReadDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reads = t
	return nil
}

func (c *silence) SetWriteDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.writes = t
	return nil
}

func (c *silence) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

func (c *silence) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	select {
	case <-c.ended:
	default:
		close(c.ended)
	}
	return nil
}

func (c *silence) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.client), Port: 1} }
func (c *silence) LocalAddr() net.Addr  { return c.RemoteAddr() }

// Accept gives the connection itself, once.
func (c *silence) Accept() (net.Conn, error) {
	if c.listened {
		<-c.ended
		return nil, net.ErrClosed
	}
	c.listened = true
	return c, nil
}

func (c *silence) Addr() net.Addr { return c.RemoteAddr() }

// open is a ledger that everybody may read, and where everybody may write.
type open struct{}

func (open) Files([]byte, bool) (Files, error) { return nil, denied }

func (open) Moved() <-chan struct{} { return nil }

func (open) Hear([]byte, []byte) error { return denied }

func (open) Readable([]byte) (Readable, error) { return Readable{}, denied }

func (open) Judge([]byte) (Judge, error) {
	return func(_ context.Context, list [][]byte, tell func([]Verdict) error) error {
		return tell(make([]Verdict, len(list)))
	}, nil
}

func (open) Take([]byte) (Take, error) {
	return func(_ context.Context, from *Reader) ([]Verdict, error) {
		_, err := from.Next()
		if err == io.EOF {
			err = nil
		}
		return nil, err
	}, nil
}

// TestSilentClient: a client that sends only a part of its request, or does not read the answer, holds no connection.
func TestSilentClient(t *testing.T) {
	var pushed strings.Builder
	if err := writeRequests(&pushed, [][]byte{{1}}); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"/v1/session", "/shop/v1/fetch", "/shop/v1/push", "/shop/v1/blocks", "/nothing"} {
		for _, body := range []string{"", "x", pushed.String(), "\x0c\x00\x00\x00\x00"} {
			for _, deaf := range []bool{false, true} {
				c := &silence{client: "192.0.2.1", deaf: deaf, ended: make(chan struct{}), endless: make(chan string, 100)}
				c.in.Reset([]byte("POST " + path + " HTTP/1.1\r\nHost: shop\r\nAergo-Lists: packed\r\nContent-Length: 100\r\n\r\n" + body))
				server := http.Server{Handler: Handler(Options{Find: func(string, []byte) (Repository, bool) { return open{}, true }}), ReadHeaderTimeout: time.Minute, IdleTimeout: time.Minute}
				go func() { _ = server.Serve(c) }()
				select {
				case <-c.ended:
				case what := <-c.endless:
					t.Errorf("%s with %q, deaf %v: the server %s without a time limit", path, body, deaf, what)
				}
				_ = server.Close()
			}
		}
	}
}

// TestLateAnswer: an answer arrives although the time for the answer before it, on the same connection, is over.
func TestLateAnswer(t *testing.T) {
	for _, path := range []string{"/v1/session", "/nothing", "/shop/v1/push"} {
		c := &silence{client: "192.0.2.1", writes: time.Now().Add(-time.Minute), ended: make(chan struct{}), endless: make(chan string, 100)}
		c.in.Reset([]byte("POST " + path + " HTTP/1.1\r\nHost: shop\r\nAergo-Lists: packed\r\nExpect: 100-continue\r\nContent-Length: 5\r\n\r\n\x0c\x00\x00\x00\x00"))
		server := http.Server{Handler: Handler(Options{Find: func(string, []byte) (Repository, bool) { return open{}, true }}), ReadHeaderTimeout: time.Minute, IdleTimeout: time.Minute}
		go func() { _ = server.Serve(c) }()
		<-c.ended
		_ = server.Close()
		if !strings.Contains(c.out.String(), "\r\nContent-Type: application/octet-stream\r\n") {
			t.Errorf("%s: %q", path, c.out.String())
		}
	}
}
