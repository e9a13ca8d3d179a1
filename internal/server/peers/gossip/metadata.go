package gossip

import (
	"fmt"
	"net"
	"net/url"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// Member is a machine, as it describes itself.
type Member struct {
	Account objectstore.Account // of the machine's key
	URL     string              // of its server, without a place: https://host:7070. Empty if others cannot reach one
	Pin     sync.Pin            // of the server's certificate. Zero: a known authority vouches for it
	Version string              // of the program
}

// Name returns the host and port of the machine's server, or else its account.
func (m Member) Name() string {
	if _, name, ok := strings.Cut(m.URL, "://"); ok {
		return name
	}
	return string(m.Account)
}

// metadata is the network encoding of a Member. The account is sent as the node name.
type metadata struct {
	// URL may lack the host, as in https://:7070. Then the host is the machine's gossip address.
	URL        string          `cbor:"1,keyasint,omitempty"`
	Pin        sync.Pin        `cbor:"2,keyasint,omitzero"`
	Version    string          `cbor:"3,keyasint,omitempty"`
	Extensions wire.Extensions `cbor:"4,keyasint,omitempty"`
}

func (a metadata) encode() ([]byte, error) {
	data, err := wire.Marshal(a)
	if err == nil && len(data) > maxMetadata {
		err = fmt.Errorf("%s has too many characters", a.URL)
	}
	return data, err
}

func decode(data []byte) (a metadata, err error) {
	if len(data) > maxMetadata {
		return a, fmt.Errorf("the gossip metadata of a machine is too large: %d bytes", len(data))
	}
	if err := wire.Unmarshal(data, &a); err != nil {
		return a, err
	}
	return a, a.Extensions.Check(nil)
}

// decodeMember decodes the metadata of a node. ip is its gossip address.
func decodeMember(name string, ip net.IP, data []byte) (m Member, err error) {
	if _, _, err := sign.ParseAccount(name); err != nil {
		return m, err
	}
	a, err := decode(data)
	if err != nil {
		return m, err
	}
	if port, ok := strings.CutPrefix(a.URL, "https://:"); ok {
		a.URL = "https://" + net.JoinHostPort(ip.String(), port)
	}
	if a.URL != "" {
		at, err := sync.ParseAddress(a.URL + "/ledger")
		if err != nil || at.String() != a.URL+"/ledger" || strings.Count(a.URL, "/") != 2 {
			return m, fmt.Errorf("%q is not the URL of a server", a.URL)
		}
	}
	if strings.HasPrefix(a.URL, "http:") && !ip.IsLoopback() { // its plain HTTP port is reachable only from that machine
		a.URL = ""
	}
	return Member{objectstore.Account(name), a.URL, a.Pin, a.Version}, nil
}

// withoutWildcard removes a host such as 0.0.0.0 from the URL of a server, so that others take the address at which they reach the machine.
func withoutWildcard(address string) string {
	u, err := url.Parse(address)
	if err != nil || !net.ParseIP(u.Hostname()).IsUnspecified() {
		return address
	}
	return "https://:" + u.Port()
}
