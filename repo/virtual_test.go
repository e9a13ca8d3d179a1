package repo_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
)

// isVirtual is set in a process that runs one test in virtual time.
var isVirtual = os.Getenv("AERGO_VIRTUAL") != ""

// virtually runs a test in virtual time, which passes only while all goroutines wait (package synctest). So timeouts cost nothing,
// and a slow machine changes no result. The repositories, their disks and their HTTPS are real; only the sockets are in memory.
//
// The test gets a process of its own, because the caches that all stores of a process share have channels, and a channel belongs either to
// virtual time or to real time. env has more variables for that process.
func virtually(t *testing.T, test func(t *testing.T), env ...string) {
	t.Helper()
	if !isVirtual {
		only := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
		cmd := exec.Command(os.Args[0], "-test.run="+only, "-test.v", "-test.timeout=8m")
		cmd.Env = append(append(os.Environ(), "AERGO_VIRTUAL=1"), env...)
		out, err := cmd.CombinedOutput()
		if t.Logf("%s", out); err != nil || !strings.HasSuffix(string(out), passed) {
			t.Fatalf("in virtual time: %v", err)
		}
		return
	}
	http.DefaultTransport.(*http.Transport).DialContext = dialInMemory
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { // the goroutines of those caches never end, and synctest would wait for them
			if t.Failed() {
				os.Exit(1)
			}
			fmt.Print(passed)
			os.Exit(0)
		})
		defer func() {
			if p := recover(); p != nil {
				t.Errorf("%v\n%s", p, debug.Stack())
			}
		}()
		test(t)
	})
}

const passed = "passed in virtual time\n"

// newServer returns a server that has not started. In virtual time it listens in memory, because a goroutine that waits for a real socket
// stops that time.
func newServer() *httptest.Server {
	s := httptest.NewUnstartedServer(nil)
	if isVirtual {
		l := &memoryListener{Listener: s.Listener, conns: make(chan net.Conn), closed: make(chan struct{})}
		listeners.Store(l.Addr().String(), l)
		s.Listener = l
	}
	return s
}

var listeners sync.Map // by address

type memoryListener struct {
	net.Listener // it only reserves the address
	conns        chan net.Conn
	closed       chan struct{}
	once         sync.Once
}

func (l *memoryListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *memoryListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

func dialInMemory(_ context.Context, _, address string) (net.Conn, error) {
	found, ok := listeners.Load(address)
	if !ok {
		return nil, net.ErrClosed
	}
	l := found.(*memoryListener)
	client, a := net.Pipe()
	b, server := net.Pipe()
	select {
	case l.conns <- server:
	case <-l.closed:
		return nil, net.ErrClosed
	}
	relay(a, b)
	relay(b, a)
	return client, nil
}

// relay copies with a buffer, as sockets do: both ends of TLS may write at once.
func relay(from, to net.Conn) {
	pieces := make(chan []byte, 1000)
	go func() {
		defer close(pieces)
		for buf := make([]byte, 32<<10); ; {
			n, err := from.Read(buf)
			if err != nil {
				return
			}
			pieces <- append([]byte{}, buf[:n]...)
		}
	}()
	go func() {
		defer to.Close()
		for piece := range pieces {
			_, _ = to.Write(piece) // the other end may be closed
		}
	}()
}
