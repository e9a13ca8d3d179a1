package hosting

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

const (
	// JoinPath, followed by the owner, is the path of a link.
	JoinPath = "/-/join/"
	// FirstOwner is the owner in the link for the first admin of a host, who chooses the name.
	FirstOwner = "-"

	// DefaultLife and MaxLife say how long an invitation is valid. The link for a device has DeviceLife.
	DefaultLife = 7 * 24 * time.Hour
	MaxLife     = 30 * 24 * time.Hour
	DeviceLife  = time.Hour
)

// ErrInvitation is the same for every link that does not admit its holder.
var ErrInvitation = fault.New(fault.InvalidInvitation, "Ask the person who invited you for a new link.", "this invitation is not valid: it was used, has expired or was withdrawn, or the link is incomplete")

// Link is https://HOST/-/join/OWNER#SECRET, with .PIN after it if the host has made its own certificate. Browsers do not send the fragment.
type Link struct {
	Host  sync.Address
	Owner string
	Key   ed25519.PrivateKey // the one-time key
}

func (l Link) String() string {
	text := l.Host.URL + JoinPath + l.Owner + "#" + hex.EncodeToString(l.Key.Seed())
	if l.Host.Server != (sync.Pin{}) {
		text += "." + l.Host.Server.String()
	}
	return text
}

// ParseLink reads a link. Its errors do not repeat the secret.
func ParseLink(text string) (l Link, err error) {
	at, fragment, _ := strings.Cut(text, "#")
	secret, pin, _ := strings.Cut(fragment, ".")
	seed, err := hex.DecodeString(secret)
	if !strings.Contains(at, JoinPath) || err != nil || len(seed) != ed25519.SeedSize {
		return l, fault.New(fault.InvalidInvitation, "Paste the whole link, with the 64 digits after #.", "this is not the link of an invitation")
	}
	l.Host, err = sync.ParseAddress(at + "#." + pin)
	l.Host.URL, l.Owner, _ = strings.Cut(l.Host.URL, JoinPath)
	l.Key = ed25519.NewKeyFromSeed(seed)
	return l, err
}

// Invited describes an invitation.
type Invited struct {
	Name    string    `json:"name"`
	Role    dd.Role   `json:"role,omitempty"` // empty for a device
	By      string    `json:"by"`
	Expires time.Time `json:"expires"`
}

// Invitation is what waits on the host for the holder of a link.
type Invitation struct {
	Invited
	Owner string `json:"owner"`
	Steps []Step `json:"steps"` // the first is the ledger or organisation to which it invites
}

// Ledger returns the place of the ledger to which a person is invited, or "".
func (i Invitation) Ledger() string {
	if i.Role == "" || len(i.Steps) == 0 || IsOrg(i.Steps[0].Place) {
		return ""
	}
	return i.Steps[0].Place
}

// IsToSingle reports whether the invitation is that of a server with one ledger, whose place has no owner.
func (i Invitation) IsToSingle() bool {
	return len(i.Steps) > 0 && !strings.Contains(i.Steps[0].Place, "/")
}

// AdminPlaces returns the places in which the key that joins may be an admin's. There it should also sign for the team.
func (i Invitation) AdminPlaces() (places []string) {
	hasOlderAccount := slices.ContainsFunc(i.Steps, func(s Step) bool { return len(s.Keep) > 0 })
	if i.Role != dd.Admin && !hasOlderAccount {
		return nil
	}
	for _, s := range i.Steps {
		places = append(places, s.Place)
	}
	return places
}

// Describe says what somebody gets who joins.
func (i Invitation) Describe() string {
	switch {
	case len(i.Steps) == 0:
		return "You become the first admin of this host."
	case i.Role == "":
		return "This device will sign for " + cmp.Or(i.Name, "you") + "."
	}
	return fmt.Sprintf("%s invites you as %s, to be %s.", i.By, i.Name, Position(i.Role, i.Steps[0].Place))
}

// Step is the part of an invitation for one directory. After its operations, the one-time key and Keep sign for Account.
type Step struct {
	Changes
	Account objectstore.Account `json:"account"`
	Keep    [][]byte            `json:"keep"`
	Was     []byte              `json:"was"` // the descriptor of the account before, which must not have changed since
}

// SignedInvitation is an Invitation in JSON that its one-time key has signed. So the host cannot change what the joiner is asked to sign.
type SignedInvitation struct {
	Data      []byte `json:"data"`
	Key       []byte `json:"key"`
	Signature []byte `json:"signature"`
}

func (s SignedInvitation) message() []byte {
	sum := sha256.Sum256(s.Data)
	return append([]byte("aergo-git invitation 1\n"), sum[:]...)
}

// Sign signs an invitation with its one-time key.
func (i Invitation) Sign(once crypto.Signer) (s SignedInvitation, err error) {
	data, err1 := json.Marshal(i)
	key, err2 := keys.PublicKey(once)
	if s, err = (SignedInvitation{Data: data, Key: key}), cmp.Or(err1, err2); err == nil {
		s.Signature, err = once.Sign(nil, s.message(), crypto.Hash(0))
	}
	return s, err
}

// Open returns the invitation if a key has signed it, and it has not expired.
func (s SignedInvitation) Open(key []byte, now time.Time) (i Invitation, err error) {
	if len(key) != ed25519.PublicKeySize || !ed25519.Verify(key, s.message(), s.Signature) || json.Unmarshal(s.Data, &i) != nil || !now.Before(i.Expires) {
		return Invitation{}, ErrInvitation
	}
	return i, nil
}

// signKeys signs the operation after which the one-time key signs for the account of a step.
func (d *Directory) signKeys(s *Step, name string, once crypto.Signer) (err error) {
	descriptor, err := s.with(once)
	if err != nil {
		return err
	}
	if len(s.Keep) == 0 {
		return d.sign("", dd.AddIdentity{Name: name, Descriptor: descriptor.Bytes()})
	}
	if s.Was, err = d.Described(s.Account); err != nil {
		return err
	}
	return d.sign("", dd.SetKeys{Account: s.Account, Descriptor: descriptor.Bytes()})
}

// with returns the descriptor of the step's account with one more key.
func (s Step) with(key crypto.Signer) (sign.Descriptor, error) {
	public, err := keys.PublicKey(key)
	if err != nil {
		return sign.Descriptor{}, err
	}
	others := slices.DeleteFunc(slices.Clone(s.Keep), func(k []byte) bool { return bytes.Equal(k, public) })
	return anyOf(append(others, public))
}

// InviteDevice lets the holder of the key once sign for the client in all their ledgers on the host. It returns the owner for the link.
func (c *Client) InviteDevice(ctx context.Context, once crypto.Signer) (owner string, err error) {
	if err := c.foundAll(ctx); err != nil {
		return "", err
	}
	invitation := Invitation{Invited: Invited{Expires: c.Now.Add(DeviceLife)}}
	err = c.eachOwn(ctx, func(d *Directory, me Person) error {
		if invitation.Owner == "" || IsOrg(d.Place) && c.Known != nil && c.Known.Home == OwnerOf(d.Place) {
			invitation.Owner, invitation.Name, invitation.By = OwnerOf(d.Place), me.Name, me.Name
		}
		s := Step{Account: d.Me, Keep: me.Keys.Keys()}
		err := d.signKeys(&s, me.Name, once)
		s.Changes = Changes{d.Place, d.signed}
		invitation.Steps = append(invitation.Steps, s)
		return err
	})
	if err != nil || len(invitation.Steps) == 0 {
		return "", cmp.Or[error](err, errNoRole)
	}
	return invitation.Owner, c.leave(ctx, invitation, once)
}

// leave leaves an invitation with the host.
func (c *Client) leave(ctx context.Context, i Invitation, once crypto.Signer) error {
	signed, err := i.Sign(once)
	if err == nil {
		_, err = OpInvite.Do(ctx, c, signed)
	}
	return err
}
