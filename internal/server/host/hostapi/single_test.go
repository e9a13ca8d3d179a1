package hostapi

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/repo"
)

func keyOf(name string) ed25519.PrivateKey {
	seed := sha256.Sum256([]byte(name))
	return ed25519.NewKeyFromSeed(seed[:])
}

func publicOf(name string) []byte { return keyOf(name).Public().(ed25519.PublicKey) }

// send does what the script of a page does with two keys.
func send(t *testing.T, s *Service, own, other string, a pageAction) error {
	a.Other, a.Seed, a.Time = publicOf(other), keyOf(rand.Text()).Seed(), time.Now().UnixMilli()
	signers := map[string]ed25519.PrivateKey{string(publicOf(own)): keyOf(own), string(a.Other): keyOf(other)}
	for {
		result, err := caller{s, t.Context(), publicOf(own)}.page(a)
		if len(result.Sign) == 0 {
			return err
		}
		for _, wanted := range result.Sign {
			wanted.Bytes = ed25519.Sign(signers[string(wanted.Key)], wanted.Message)
			a.Signatures = append(a.Signatures, wanted)
		}
	}
}

func TestAccessToASingleServer(t *testing.T) {
	const place = "Café"
	r, err := repo.Init(t.TempDir(), keyOf("ann"), repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	records := t.TempDir()
	serve := func(key crypto.Signer) *Service {
		return NewSingle(place, gateway.Ledger{Repository: r, Producer: key}, records)
	}
	invite := func(name string) pageAction {
		return pageAction{Action: "invite", Place: place, Name: name, Role: dd.Writer}
	}
	remove := func(device string) pageAction {
		return pageAction{Action: "remove-device", Name: hosting.DeviceID(publicOf(device))}
	}
	join, add := pageAction{Action: "join", Place: place}, pageAction{Action: "add-device"}

	for _, step := range []struct {
		what, own, other string
		action           pageAction
		refusal          string
	}{
		{"a stranger invites nobody", "mallory", "link", invite("ben"), fault.PermissionDenied},
		{"a stranger adds no device", "mallory", "phone", add, fault.PermissionDenied},
		{"ann invites ben", "ann", "old link", invite("ben"), ""},
		{"she invites him again", "ann", "link", invite("ben"), ""},
		{"that ends the first link", "old link", "ben", join, fault.InvalidInvitation},
		{"a link has no rights of its own", "link", "mallory", add, fault.PermissionDenied},
		{"ben joins", "link", "ben", join, ""},
		{"the link is used", "link", "mallory", join, fault.InvalidInvitation},
		{"a writer invites nobody", "ben", "next link", invite("cat"), fault.PermissionDenied},
		{"ben makes a recovery file", "ben", "file", add, ""},
		{"it does not take over ann's browser", "file", "ann", add, fault.AmbiguousKey},
		{"it lets his phone in", "file", "phone", add, ""},
		{"also twice", "file", "phone", add, ""},
		{"the phone removes his first key", "phone", "phone", remove("ben"), ""},
		{"which can do nothing then", "ben", "mallory", add, fault.PermissionDenied},
		{"ann adds a browser", "ann", "browser", add, ""},
		{"it cannot remove the key of the server", "browser", "browser", remove("ann"), fault.StateConflict},
		{"only a host deletes ledgers", "ann", "ann", pageAction{Action: "delete", Place: place, Name: place}, fault.NotHosted},
	} {
		err := send(t, serve(keyOf("ann")), step.own, step.other, step.action) // a new service each time, as after a restart
		if step.refusal == "" && err != nil || step.refusal != "" && !fault.Is(err, step.refusal) {
			t.Fatalf("%s: got %v, want %q", step.what, err, step.refusal)
		}
	}
	if err := send(t, serve(keyOf("phone")), "ann", "next link", invite("cat")); !fault.Is(err, fault.NotDirectoryProducer) {
		t.Errorf("a server that makes no blocks takes an invitation: %v", err)
	}
}
