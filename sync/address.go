package sync

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"net/url"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Pin is the first half of the SHA-256 of a certificate's SubjectPublicKeyInfo. It stays the same
// when the certificate is renewed for the same key.
type Pin [16]byte

// PinOf returns the pin of a certificate.
func PinOf(c *x509.Certificate) Pin { return pinOf(c.RawSubjectPublicKeyInfo) }

// PinOfKey returns the pin of the certificates that a key signs for itself. key is as in the descriptor of an account.
func PinOfKey(key []byte) (Pin, error) {
	public, err := sign.PublicKey(key)
	if err != nil {
		return Pin{}, err
	}
	info, err := x509.MarshalPKIXPublicKey(public)
	return pinOf(info), err
}

func pinOf(info []byte) Pin {
	sum := sha256.Sum256(info)
	return Pin(sum[:len(Pin{})])
}

func (p Pin) String() string { return hex.EncodeToString(p[:]) }

// Address is the address of a served ledger, with the ids of the ledger and the server:
//
//	https://host:7070/shop#LEDGERID.KEY
//
// LEDGERID is the ledger's id in hex, KEY the Pin of the server. Both may be missing. Without KEY, a
// known authority has to vouch for the server.
type Address struct {
	URL    string           // https://host:7070/shop
	Ledger objectstore.Hash // zero: any
	Server Pin              // zero: none
}

// ParseAddress reads an address. It allows http only for this machine.
func ParseAddress(text string) (Address, error) {
	bad := func(why string) (Address, error) {
		return Address{}, fault.New(fault.InvalidValue, "Paste the whole line that aergo serve prints: https://host:7070/shop#LEDGERID.KEY", "%q is not the address of a ledger: %s", tracking.WithoutLogin(text), why)
	}
	at, about, _ := strings.Cut(text, "#")
	a := Address{URL: strings.TrimRight(at, "/")}
	u, err := url.Parse(a.URL)
	if err != nil || strings.Trim(u.Path, "/") == "" {
		return bad("the path with the name of the ledger is missing after the host")
	}
	if u.User != nil || strings.Contains(a.URL, "?") {
		return bad("it must not name a user or have a query")
	}
	switch {
	case u.Scheme != "http" && u.Scheme != "https":
		return bad("it must begin with https://")
	case u.Scheme == "http":
		if !isLocal(u.Hostname()) {
			return bad("http is not safe between machines; use https")
		}
	case u.Port() == "":
		u.Host += ":443"
	}
	if err := dd.CheckAddress("https://" + u.Host + u.Path); err != nil {
		return Address{}, err
	}
	ledger, key, _ := strings.Cut(about, ".")
	if ledger != "" {
		if a.Ledger, err = objectstore.ParseHash(ledger); err != nil {
			return bad("the ledger id after # must have 64 hex digits")
		}
	}
	if key != "" && u.Scheme == "http" {
		return bad("the server's key can be checked only with https")
	}
	if key != "" {
		raw, err := hex.DecodeString(key)
		if err != nil || len(raw) != len(Pin{}) {
			return bad("the server's key, after the ledger id and a dot, must have 32 hex digits")
		}
		a.Server = Pin(raw)
	}
	return a, nil
}

func isLocal(host string) bool { return host == "localhost" || host == "127.0.0.1" || host == "::1" }

// ServerID returns what a client checks of the server: its key if the address has that, and otherwise the URL.
func (a Address) ServerID() string {
	if a.Server != (Pin{}) {
		return a.Server.String()
	}
	return a.URL
}

// IsLocal reports whether the server runs on this machine.
func (a Address) IsLocal() bool {
	u, err := url.Parse(a.URL)
	return err == nil && isLocal(u.Hostname())
}

// String returns the form that ParseAddress reads.
func (a Address) String() string {
	text := a.URL
	if !a.Ledger.IsZero() || a.Server != (Pin{}) {
		text += "#"
	}
	if !a.Ledger.IsZero() {
		text += a.Ledger.String()
	}
	if a.Server != (Pin{}) {
		text += "." + a.Server.String()
	}
	return text
}

// AddressOfPeer returns the first address of a peer of a ledger, with the pin of its key.
func AddressOfPeer(p dd.Peer, ledger objectstore.Hash) (at Address, err error) {
	if len(p.Addresses) == 0 {
		return at, fault.New(fault.NoSuchEntry, "An admin can add the address: aergo peers add NAME WHO https://HOST:PORT/PATH", "peer %s has no address, so this replica cannot connect to it", p.Name)
	}
	if at, err = ParseAddress(p.Addresses[0]); err != nil {
		return at, err
	}
	at.Ledger = ledger
	descriptor, err := sign.ParseDescriptor(p.Descriptor)
	if err != nil {
		return at, err
	}
	at.Server, err = PinOfKey(descriptor.Keys()[0])
	return at, err
}
