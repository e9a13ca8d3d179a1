package gossip

import (
	"io"
	"log"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
)

// On a real network, a stranger cannot fill the memory, and the others still find each other.
func TestSockets(t *testing.T) {
	tier.Slow(t)
	file := key(t)
	begin := func(join ...string) *List {
		l, err := Join(Options{Member: Member{Account: objectstore.Account(account(t)), URL: "https://:7070"}, Listen: "127.0.0.1:0", Join: join, KeyFile: file, Log: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(l.Leave)
		return l
	}
	first := begin()
	stranger, err := net.Dial("tcp", first.Address())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = stranger.Close() }()
	sent := 0
	_, err = stranger.Write([]byte{10, 1, 0x40, 0, 0}) // an encrypted list of 20 MB follows
	for ; err == nil && sent < 18<<20; sent += 64 << 10 {
		_, err = stranger.Write(make([]byte, 64<<10))
	}
	if err == nil {
		t.Errorf("a stranger sent %d bytes", sent)
	}
	second := begin(first.Address())
	for len(first.Alive()) == 0 || len(second.Alive()) == 0 {
		time.Sleep(time.Millisecond)
	}
	if m := first.Alive()[0]; m.URL != "https://127.0.0.1:7070" || m.Account != second.o.Account {
		t.Error(m)
	}
	if _, err := Join(Options{Member: first.o.Member, Listen: first.Address(), KeyFile: file, Log: first.o.Log}); !fault.Is(err, "AG0907") {
		t.Error(err)
	}
}

func TestKeyFiles(t *testing.T) {
	file := key(t)
	if made, err := MakeKeys(file); made || err != nil {
		t.Error("a key was made instead of the old one", err)
	}
	if keys, err := readKeys(file); err != nil || len(keys) != 1 {
		t.Error(keys, err)
	}
	line := read(t, file)
	if err := os.WriteFile(file, []byte(line+line), 0o600); err != nil {
		t.Fatal(err)
	}
	keys, err := readKeys(file)
	if err != nil {
		t.Fatal(err)
	}
	ring, err := memberlist.NewKeyring(nil, keys[0])
	if err != nil {
		t.Fatal(err)
	}
	if changed, err := install(ring, keys); changed || err != nil {
		t.Error("the same key twice is another one", err)
	}
	if _, err := readKeys(file + "x"); !fault.Is(err, "AG0201") {
		t.Error(err)
	}
	if err := os.Chmod(file, 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := readKeys(file); !fault.Is(err, "AG0102") {
		t.Error(err)
	}
	for _, text := range []string{"", "# only a comment\n", "c2hvcnQ=\n", "not base64\n"} {
		if err := os.WriteFile(file+"y", []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := readKeys(file + "y"); !fault.Is(err, "AG0102") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// A machine that has restarted finds the others without being told where they are. One that listens at a wildcard address advertises a real one.
func TestMembersAreRemembered(t *testing.T) {
	tier.Slow(t)
	begin := func(o Options) *List {
		l, err := Join(o)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(l.Leave)
		return l
	}
	meet := func(l *List) Member {
		for began := time.Now(); len(l.Alive()) == 0; time.Sleep(time.Millisecond) {
			if time.Since(began) > time.Minute {
				t.Fatal("the machines do not meet")
			}
		}
		return l.Alive()[0]
	}
	o := Options{Listen: "127.0.0.1:0", KeyFile: key(t), Log: slog.New(slog.DiscardHandler)}
	o.Member = Member{Account: objectstore.Account(account(t)), URL: "https://0.0.0.0:7070"}
	first := begin(o)

	o.Account, o.Join, o.MembersFile = objectstore.Account(account(t)), []string{first.Address()}, filepath.Join(t.TempDir(), "members")
	second := begin(o)
	if m := meet(second); m.URL != "https://127.0.0.1:7070" {
		t.Errorf("the first machine advertises %s", m.URL)
	}
	second.Leave()
	o.Join = nil
	meet(begin(o))
}

func TestWildcardIsNotAdvertised(t *testing.T) {
	network, err := open("0.0.0.0:0", nil, log.New(io.Discard, "", 0))
	if err != nil {
		t.Fatal(err)
	}
	defer network.Shutdown()
	if ip, _, err := network.FinalAdvertiseAddr("", 0); err != nil || ip.IsUnspecified() {
		t.Errorf("the address is %v, with the error %v", ip, err)
	}
}

func TestWithoutARouteAnInterfaceIsAdvertised(t *testing.T) {
	for want, list := range map[string][]string{
		"10.9.0.1":  {"127.0.0.1", "fe80::1", "fd00::1", "10.9.0.1"},
		"fd00::1":   {"::1", "fd00::1"},
		"127.0.0.1": {"127.0.0.1", "fe80::1"},
	} {
		var addresses []net.Addr
		for _, ip := range list {
			addresses = append(addresses, &net.IPNet{IP: net.ParseIP(ip)})
		}
		if got := reachableAmong(addresses).String(); got != want {
			t.Errorf("of %v, got %s, want %s", list, got, want)
		}
	}
}
