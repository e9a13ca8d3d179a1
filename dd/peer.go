package dd

import (
	"bytes"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Peer is a machine that replicates the ledger. The entry gives no right: the roles of
// the peer's account decide what it may read and do.
type Peer struct {
	Name string `cbor:"1,keyasint"`
	// Account identifies the peer: it connects with any one of the account's present
	// keys. Descriptor is the account's first, as in an Identity.
	Account    object.Account `cbor:"2,keyasint"`
	Descriptor []byte         `cbor:"3,keyasint"`
	// Addresses lists where to reach the peer, the best first (CheckAddress). It is empty
	// for a peer that only connects to others.
	Addresses []string `cbor:"4,keyasint,omitempty"`
	// Mirror means that others verify everything from this peer.
	Mirror bool           `cbor:"5,keyasint,omitempty"`
	By     object.Account `cbor:"6,keyasint"` // the admin who last confirmed the peer
	Since  int64          `cbor:"7,keyasint"` // time of that confirmation, ms since 1970
}

func keyPeer(name string) []any { return []any{"peer", name} }

// Peer returns the peer with a name.
func (s State) Peer(name string) (Peer, bool, error) { return get[Peer](s, keyPeer(name)) }

// Peers returns all peers, sorted by name.
func (s State) Peers() ([]Peer, error) { return all[Peer](s, "peer") }

// SetPeer adds a peer or replaces the one of this name. With Off it removes the peer;
// then all fields but the name are empty. It needs the right Admin on everything, or
// RightPeer to change only the addresses.
type SetPeer struct {
	Name       string   `cbor:"1,keyasint"`
	Off        bool     `cbor:"2,keyasint,omitempty"`
	Descriptor []byte   `cbor:"3,keyasint,omitempty"` // canonical descriptor of the peer's account
	Addresses  []string `cbor:"4,keyasint,omitempty"`
	Mirror     bool     `cbor:"5,keyasint,omitempty"`
}

func (SetPeer) kind() OperationKind { return KindPeer }

func (c SetPeer) records(s State, op Operation) ([]record, error) {
	if err := CheckIdentityName(c.Name); err != nil {
		return nil, err
	}
	known, ok, err := s.Peer(c.Name)
	if err != nil {
		return nil, err
	}
	q := Question{Account: op.Account, Right: RightAdmin, Name: "*"}
	moved := ok && !c.Off && bytes.Equal(c.Descriptor, known.Descriptor) && c.Mirror == known.Mirror
	if moved {
		q.Right, q.Name = RightPeer, c.Name
	}
	if err := Decide(s, q); err != nil {
		return nil, err
	}
	if c.Off {
		if len(c.Descriptor) > 0 || len(c.Addresses) > 0 || c.Mirror {
			return nil, fault.New(fault.InvalidValue, "", "to remove a peer, give only its name")
		}
		if !ok {
			return nil, fault.New(fault.NoSuchEntry, "List the peers with: aergo peers", "there is no peer %s", c.Name)
		}
		return []record{{keyPeer(c.Name), nil}}, nil
	}
	p := Peer{Name: c.Name, Descriptor: c.Descriptor, Addresses: c.Addresses, Mirror: c.Mirror, By: op.Account, Since: op.Created}
	if moved {
		if slices.Equal(c.Addresses, known.Addresses) {
			return nil, fault.New(fault.NoChange, "", "peer %s has these addresses already, so there is nothing to change", c.Name)
		}
		if op.Account == known.Account {
			p.By, p.Since = known.By, known.Since // a peer cannot confirm itself
		}
	}
	if p.Account, err = s.peerAccount(c.Descriptor); err != nil {
		return nil, err
	}
	if err := checkAddresses(c.Addresses); err != nil {
		return nil, err
	}
	if err := s.roomForPeer(p, ok); err != nil {
		return nil, err
	}
	return []record{{keyPeer(c.Name), p}}, nil
}

// peerAccount returns the account of a descriptor. A peer connects with one plain key, so
// the account's present keys must be able to sign alone and must not be hardware keys.
func (s State) peerAccount(descriptor []byte) (object.Account, error) {
	d, err := sign.ParseDescriptor(descriptor)
	if err != nil {
		return "", err
	}
	account := object.Account(sign.AccountOf(d))
	if err := checkAccount("peer", account); err != nil {
		return "", err
	}
	if err := s.notGone(account); err != nil {
		return "", err
	}
	if present, err := s.Present(account); err != nil {
		return "", err
	} else if present != nil {
		if d, err = sign.ParseDescriptor(present); err != nil {
			return "", err
		}
	}
	if d.Threshold() != 1 || slices.ContainsFunc(d.Keys(), func(k []byte) bool { return len(k) != len(sign.Point(k)) }) {
		return "", fault.New(fault.InvalidValue, "Make a key for the machine: aergo key new NAME", "a peer needs a plain key that signs alone, but %s needs several keys or has a hardware key", s.who(account))
	}
	return account, nil
}

// roomForPeer checks that no other peer has the account, and that there are not too many
// peers.
func (s State) roomForPeer(p Peer, known bool) error {
	list, err := s.Peers()
	if err != nil {
		return err
	}
	for _, other := range list {
		if other.Account == p.Account && other.Name != p.Name {
			return fault.New(fault.StateConflict, "aergo peers remove "+other.Name, "%s is the peer %s already, and an account can be only one peer", s.who(p.Account), other.Name)
		}
	}
	if !known && len(list) >= MaxPeers {
		return fault.New(fault.InvalidValue, "Remove an unused peer: aergo peers remove NAME", "there are %d peers already, which is the limit", MaxPeers)
	}
	return nil
}

// mayMove is the rule of RightPeer.
func (s State) mayMove(q Question) error {
	p, ok, err := s.Peer(q.Name)
	if err != nil || ok && p.Account == q.Account {
		return err
	}
	if err := Decide(s, Question{Account: q.Account, Right: RightAdmin, Name: "*"}); err != nil {
		if ok {
			return fault.New(fault.PermissionDenied, "Ask "+s.who(p.Account)+" or an admin of all branches.", "%s may not change the addresses of peer %s: only its account %s and admins on * may", s.who(q.Account), q.Name, s.who(p.Account))
		}
		return err
	}
	return nil
}

func checkAddresses(list []string) error {
	if len(list) > MaxAddresses {
		return fault.New(fault.InvalidValue, "", "the peer would have %d addresses, but a peer may have at most %d", len(list), MaxAddresses)
	}
	for i, a := range list {
		if err := CheckAddress(a); err != nil {
			return err
		}
		if slices.Contains(list[:i], a) {
			return fault.New(fault.InvalidValue, "List each address once.", "address %s is listed twice", a)
		}
	}
	return nil
}

// CheckAddress checks the address of a peer: https://host:port with an optional path.
// Each address has exactly one valid form. The host is a lower-case name, or an IP
// address as in RFC 5952, in brackets if it has colons. The port is required. Parts of
// the path use A-Z a-z 0-9 . _ ~ - and do not begin with a dot. There is no user, query,
// fragment or escape.
func CheckAddress(text string) error {
	if len(text) <= MaxAddress && goodAddress(text) {
		return nil
	}
	if len(text) > MaxAddress {
		text = text[:MaxAddress] + "…"
	}
	return fault.New(fault.InvalidValue, "write it like https://ledger.example.org:7070/shop or https://[2001:db8::7]:7070/shop, in lower case and with its port",
		"%q is not a valid address of a peer", text)
}

func goodAddress(text string) bool {
	rest, ok := strings.CutPrefix(text, "https://")
	if !ok {
		return false
	}
	at := rest
	if i := strings.IndexByte(rest, '/'); i >= 0 {
		at = rest[:i]
		for part := range strings.SplitSeq(rest[i+1:], "/") {
			if part == "" || part[0] == '.' || strings.Trim(part, pathBytes) != "" {
				return false
			}
		}
	}
	colon := strings.LastIndexByte(at, ':')
	if colon < 0 {
		return false
	}
	host, port := at[:colon], at[colon+1:]
	n, err := strconv.ParseUint(port, 10, 16)
	return err == nil && n > 0 && strconv.FormatUint(n, 10) == port && goodHost(host)
}

const (
	hostBytes = "abcdefghijklmnopqrstuvwxyz0123456789-"
	pathBytes = hostBytes + "ABCDEFGHIJKLMNOPQRSTUVWXYZ._~"
)

func goodHost(host string) bool {
	inner, bracket := strings.CutPrefix(host, "[")
	if bracket {
		inner, bracket = strings.CutSuffix(inner, "]")
	}
	if ip, err := netip.ParseAddr(inner); err == nil {
		return bracket == ip.Is6() && ip.Zone() == "" && !ip.Is4In6() && ip.String() == inner && !ip.IsUnspecified() && !ip.IsMulticast()
	}
	if bracket || inner != host || len(host) > 253 {
		return false
	}
	labels := strings.Split(host, ".")
	for _, l := range labels {
		if l == "" || len(l) > 63 || strings.Trim(l, hostBytes) != "" || l[0] == '-' || l[len(l)-1] == '-' {
			return false
		}
	}
	// Some programs read a name whose last label begins with a digit as an IP address:
	// 127.1 or 0x7f.1.
	last := labels[len(labels)-1]
	return last[0] < '0' || last[0] > '9'
}
