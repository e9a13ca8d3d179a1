package gossip

import (
	"bytes"
	"net"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/keys"
	ours "github.com/aergo-git/aergo-git/sync"
)

func account(t testing.TB) string {
	t.Helper()
	private, err := keys.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	return string(keys.Account(private))
}

func TestWhereAMachineIs(t *testing.T) {
	name := account(t)
	for _, c := range []struct{ said, from, want string }{
		{"", "10.0.0.1", ""},
		{"https://:7070", "10.0.0.1", "https://10.0.0.1:7070"},
		{"https://:7070", "2001:db8::7", "https://[2001:db8::7]:7070"},
		{"https://ledger.example.org", "10.0.0.1", "https://ledger.example.org"},
		{"http://localhost:7070", "127.0.0.1", "http://localhost:7070"},
		{"http://localhost:7070", "10.0.0.1", ""}, // that is another machine's localhost
		{"http://ledger.example.org:7070", "10.0.0.1", "refused"},
		{"https://ledger.example.org:7070/shop", "10.0.0.1", "refused"},
		{"https://me@ledger.example.org:7070", "10.0.0.1", "refused"},
		{"file:///etc/passwd", "10.0.0.1", "refused"},
		{"https://" + strings.Repeat("a", maxMetadata), "10.0.0.1", "refused"},
	} {
		data, err := metadata{URL: c.said}.encode()
		if err != nil && c.want != "refused" {
			t.Fatal(err)
		}
		m, err := decodeMember(name, net.ParseIP(c.from), data)
		if err != nil {
			m.URL = "refused"
		}
		if m.URL != c.want {
			t.Errorf("%s from %s is %q, not %q: %v", c.said, c.from, m.URL, c.want, err)
		}
	}
	if _, err := decodeMember("somebody", net.IPv4(10, 0, 0, 1), nil); err == nil {
		t.Error("a machine without an account is a member")
	}
}

// FuzzMember reads what whoever has a key may say.
func FuzzMember(f *testing.F) {
	for _, a := range []metadata{{}, {URL: "https://:7070", Pin: ours.Pin{1}, Version: "v1"}, {URL: "https://h:1", Extensions: wire.Extensions{1: {1}}}} {
		data, err := a.encode()
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	name := account(f)
	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := decodeMember(name, net.IPv4(10, 0, 0, 1), data)
		if err != nil {
			return
		}
		if _, err := ours.ParseAddress(m.URL + "/x"); m.URL != "" && err != nil {
			t.Errorf("%q: %v", m.URL, err)
		}
		a, err := decode(data)
		if err != nil {
			t.Fatal(err)
		}
		if again, err := a.encode(); err != nil || !bytes.Equal(again, data) {
			t.Errorf("%x is also %x, %v", data, again, err)
		}
	})
}
