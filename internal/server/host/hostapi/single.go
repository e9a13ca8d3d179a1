package hostapi

import (
	"cmp"
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// NewSingle returns the service for the pages of a server with one ledger. It offers invitations and devices, and keeps unused
// invitations below dir.
func NewSingle(place string, l gateway.Ledger, dir string) *Service {
	return newService(single{place, l}, tenant.FolderRecords(dir))
}

// InviteDevice returns a one-time key whose holder can add a device to the account of key, within [hosting.DeviceLife].
func (s *Service) InviteDevice(ctx context.Context, key crypto.Signer) (ed25519.PrivateKey, error) {
	public, err1 := keys.PublicKey(key)
	_, once, err2 := ed25519.GenerateKey(nil)
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}
	var seed [32]byte
	rand.Read(seed[:])
	if _, err := (caller{s, ctx, public}).client(key, seed, time.Now()).InviteDevice(ctx, once); err != nil {
		return nil, err
	}
	return once, nil
}

// single is the ledger of a server that has only one. Its place has no slash, so it is also the owner in links.
type single struct {
	place  string
	served gateway.Ledger
}

func (s single) Current(place string) (string, error) { return place, nil }

func (s single) isOwner(name string) bool { return name == s.place }

// isMember reports whether a key signs for an account that has a role.
func (s single) isMember(key []byte) (bool, error) {
	state, err := s.served.Ledger().DD().Head()
	if err != nil || key == nil {
		return false, err
	}
	account, present, err := hosting.SignsFor(state, key)
	if !present {
		return false, err
	}
	return state.IsMember(account)
}

func (s single) List(_ string, key []byte) (hosting.Listing, error) {
	if member, err := s.isMember(key); !member {
		return hosting.Listing{}, err
	}
	return hosting.Listing{Ledgers: []hosting.Ledger{{Place: s.place, Member: true}}}, nil
}

func (s single) Stay(place string, key []byte) (gateway.Ledger, error) {
	if member, err := s.isMember(key); !member || place != s.place {
		return gateway.Ledger{}, cmp.Or(err, sync.Denied())
	}
	return s.served, nil
}

func (s single) Write(place string, fn func(repo.Node) error) error {
	if place != s.place {
		return sync.Denied()
	}
	return gateway.Unfenced(func() error { return fn(s.served.Node(s.served.Producer)) })
}

func (s single) Replacement(known hosting.DirectoryHead, key []byte) ([]byte, error) {
	return hosting.ReplacementIn(s.served.Ledger(), known, key)
}

func (s single) checkProducer(_ string, state dd.State) error {
	machine, err := repo.MachineKey(s.served.Dir())
	if err != nil {
		return err
	}
	operator, err := s.served.Ledger().AccountFor(s.served.Producer)
	makers := append(slices.Clone(state.Validators()), state.Producer())
	if err != nil || slices.Contains(makers, operator) || slices.Contains(makers, keys.Account(machine)) {
		return err
	}
	return fault.New(fault.NotDirectoryProducer, "Do this on the server that makes them, or add the public key on the page People.",
		"this server does not make the blocks of the directory, which lists people and their keys")
}

// checkRemovable refuses to remove the key with which the server runs, because it could then make no more blocks.
func (s single) checkRemovable(device string) error {
	key, err := keys.PublicKey(s.served.Producer)
	if err == nil && hosting.DeviceID(key) == device {
		err = fault.New(fault.StateConflict, "Start the server with another key first.", "this server runs with the key %s", device)
	}
	return err
}
