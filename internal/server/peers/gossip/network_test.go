package gossip

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/aergo-git/aergo-git/keys"
	ours "github.com/aergo-git/aergo-git/sync"
)

// cables is a network in memory. It keeps all that passes.
type cables struct {
	mu    sync.Mutex
	ports map[string]*port
	cut   func(from, to string) bool
	heard bytes.Buffer
}

type port struct {
	*cables
	at      string // under mu
	packets chan *memberlist.Packet
	streams chan net.Conn
}

func (c *cables) open(at string) *port {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := &port{c, at, make(chan *memberlist.Packet, 1000), make(chan net.Conn, 100)}
	if c.ports == nil {
		c.ports = map[string]*port{}
	}
	c.ports[at] = p
	return p
}

// to returns the port with an address, or nil if no cable leads there. It hears what is sent.
func (p *port) to(address string, sent []byte) *port {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.heard.Write(sent)
	if p.cut != nil && p.cut(p.at, address) {
		return nil
	}
	return p.ports[address]
}

func (p *port) address() netip.AddrPort {
	p.mu.Lock()
	defer p.mu.Unlock()
	return netip.MustParseAddrPort(p.at)
}

func (p *port) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	at := p.address()
	return at.Addr().AsSlice(), int(at.Port()), nil
}

func (p *port) WriteTo(b []byte, at string) (time.Time, error) {
	return p.WriteToAddress(b, memberlist.Address{Addr: at})
}

func (p *port) WriteToAddress(b []byte, a memberlist.Address) (time.Time, error) {
	if other := p.to(a.Addr, b); other != nil {
		other.packets <- &memberlist.Packet{Buf: bytes.Clone(b), From: net.TCPAddrFromAddrPort(p.address()), Timestamp: time.Now()}
	}
	return time.Now(), nil
}

func (p *port) DialTimeout(at string, wait time.Duration) (net.Conn, error) {
	return p.DialAddressTimeout(memberlist.Address{Addr: at}, wait)
}

func (p *port) DialAddressTimeout(a memberlist.Address, _ time.Duration) (net.Conn, error) {
	other := p.to(a.Addr, nil)
	if other == nil {
		return nil, errors.New("no route to host")
	}
	here, there := net.Pipe()
	other.streams <- tapped{there, p.cables}
	return tapped{here, p.cables}, nil
}

func (p *port) PacketCh() <-chan *memberlist.Packet { return p.packets }
func (p *port) StreamCh() <-chan net.Conn           { return p.streams }

func (p *port) Shutdown() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ports[p.at] == p {
		delete(p.ports, p.at)
	}
	return nil
}

type tapped struct {
	net.Conn
	c *cables
}

func (t tapped) Write(b []byte) (int, error) {
	t.c.mu.Lock()
	t.c.heard.Write(b)
	t.c.mu.Unlock()
	return t.Conn.Write(b)
}

// machine is a member of a test.
type machine struct {
	*List
	keys string // its file
	log  *lockedBuffer
	at   string // where it answers; the test may change it
}

// key writes a file with a new key.
func key(t *testing.T) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "keys")
	if made, err := MakeKeys(file); err != nil || !made {
		t.Fatal(made, err)
	}
	return file
}

// start begins machine number n, whose URL is https://10.0.0.n:7070.
func (c *cables) start(t *testing.T, n int, keyFile string, join ...string) *machine {
	t.Helper()
	m := &machine{keys: filepath.Join(t.TempDir(), "keys"), log: &lockedBuffer{}, at: fmt.Sprintf("10.0.0.%d:7946", n)}
	copyKeys(t, keyFile, m.keys)
	private, err := keys.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	m.List, err = Join(Options{
		Member: Member{Account: keys.Account(private), URL: "https://:7070", Pin: ours.Pin{byte(n), 's', 'e', 'c', 'r', 'e', 't'}, Version: "v1.2.3-test"},
		Join:   join, KeyFile: m.keys,
		Log:     slog.New(slog.NewTextHandler(m.log, nil)),
		Network: func() (memberlist.NodeAwareTransport, error) { return c.open(m.at), nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(m.Leave)
	return m
}

// lockedBuffer is a log that a test can read while a machine still writes to it.
type lockedBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *lockedBuffer) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

func (l *lockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

func copyKeys(t *testing.T, from, to string) {
	t.Helper()
	text, err := os.ReadFile(from)
	if err == nil {
		err = os.WriteFile(to, text, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// sees are the numbers of the machines that m holds for living.
func (m *machine) sees() string {
	var list []string
	for _, other := range m.Alive() {
		list = append(list, fmt.Sprint(other.Pin[0]))
	}
	// Living sorts by account, which is random here.
	return strings.Join(sorted(list), " ")
}

// settle waits until each machine sees these others, a minute at most.
func settle(t *testing.T, want map[*machine]string) {
	t.Helper()
	var wrong string
	for range 60 {
		wrong = ""
		for m, others := range want {
			if got := m.sees(); got != others {
				wrong += fmt.Sprintf("%s sees %q, not %q; ", m.at, got, others)
			}
		}
		if wrong == "" {
			return
		}
		time.Sleep(time.Second)
	}
	for m := range want {
		t.Logf("%s:\n%s", m.at, m.log)
	}
	t.Fatal(wrong)
}
