package gossip

import (
	"encoding/hex"
	"net"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// An Invitation has all that a machine needs to become a member. Its key is secret.
type Invitation struct {
	Key     []byte
	Address string // for Options.Join
}

// Invitation returns an invitation to join through this machine.
func (l *List) Invitation() Invitation {
	return Invitation{Key: l.ring.GetPrimaryKey(), Address: l.Address()}
}

// String returns KEY@HOST:PORT, with the key in hex.
func (i Invitation) String() string { return hex.EncodeToString(i.Key) + "@" + i.Address }

// ParseInvitation reads the result of String. Its error does not repeat the key.
func ParseInvitation(text string) (Invitation, error) {
	invalid := fault.New(fault.InvalidInvitation, "Paste the whole link.", "the part of the link that leads to the other peers is not valid")
	digits, address, _ := strings.Cut(text, "@")
	key, err := hex.DecodeString(digits)
	if err != nil || len(key) != keySize {
		return Invitation{}, invalid
	}
	if _, _, err := net.SplitHostPort(address); err != nil {
		return Invitation{}, invalid
	}
	return Invitation{Key: key, Address: address}, nil
}
