package repo_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
)

var fourCompanies = []string{"acme", "bolt", "cargo", "dock"}

// firstIdentity is the identity of the account that was made from the key of a name.
func firstIdentity(t *testing.T, name string) dd.Identity {
	descriptor, account, err := keys.Descriptor(keys.PublicLine(keyOf(name), ""))
	if err != nil {
		t.Fatal(err)
	}
	return dd.Identity{Name: name, Account: account, Descriptor: descriptor}
}

// replacing revokes the key of a name, and gives its account the key "NAME 2".
func replacing(name string) change.Revoking {
	return change.Revoking{Key: keys.PublicLine(keyOf(name), ""), Instead: keys.PublicLine(keyOf(name+" 2"), "")}
}

// through returns a view whose origin is a server. before runs ahead of each connection.
func (s *story) through(server repo.Target, before func()) *repo.Repository {
	return s.Via(repo.Origin{Use: func(use func(repo.Target, repo.FetchOptions) error) error {
		before()
		return use(server, full)
	}})
}

// wantsSuspended checks that a plan lists main with the head of this replica, and that it cannot stop main.
func (s *story) wantsSuspended(planned dd.RevokeKey, kept []change.Kept, err error) dd.RevokeKey {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
	main := s.head("main")
	if planned.Last[0] != (dd.Last{Branch: main.ID, Block: main.Head}) || kept[0].MayStop || !kept[0].Suspended {
		s.Fatalf("the revocation has %+v and %+v", planned.Last, kept)
	}
	return planned
}

// wantsNextBlock checks that the validators take a call after a revocation, and that their ledgers are valid.
func wantsNextBlock(owner *story, machines map[string]*story, stock string) {
	owner.Helper()
	sure(machines["bolt"].Call(ctx, owner.key, sells(1)))
	for name, m := range machines {
		until(owner.T, name+" has all blocks", func() bool { return m.query("", stockOf) == stock+"\n" })
		m.verify()
	}
}

func TestStolenKeyOfAValidatorSignsWhileItIsRevoked(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, w := range map[string]change.Revoking{"key": replacing("acme"), "account": {}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			virtually(t, func(t *testing.T) {
				owner, _, machines := gather(t, repo.Options{}, fourCompanies...)
				bolt := machines["bolt"]
				server := owner.asks(bolt.serveAs(keyOf("bolt")), owner.key)

				// The owner has changed the keys, and the thief's call becomes final before any validator knows that.
				var stolen repo.Result
				steal := func() {
					if stolen.Block.IsZero() {
						stolen = sure(bolt.Call(ctx, keyOf("acme"), sells(10)))
					}
				}
				planned := owner.wantsSuspended(owner.through(server, steal).PrepareRevocation(ctx, owner.key, firstIdentity(t, "acme"), w))
				if err := owner.submitChange(planned); err != nil {
					t.Fatal(err)
				}

				// The revocation travels, and no validator takes the key any more.
				time.Sleep(time.Second)
				for _, m := range machines {
					_, err := m.Call(ctx, keyOf("acme"), sells(10))
					m.wants("AG0506", err)
				}
				sure(bolt.Call(ctx, owner.key, sells(1)))

				directory := owner.serve()
				for _, m := range machines {
					m.fetch(owner.asks(directory, owner.key))
				}
				wantsNextBlock(owner, machines, "88")
				owner.fetch(server)
				owner.verify()
				sure(owner.lightly(sure(bolt.ProveTransaction(ctx, keyOf("bolt"), stolen.Transaction.String())), owner.export()))
			})
		})
	}
}

func TestRevocationContinuesWhenTheValidatorsReturn(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		owner, c, machines := gather(t, repo.Options{}, fourCompanies...)
		server := owner.through(owner.asks(machines["bolt"].serveAs(keyOf("bolt")), owner.key), func() {})
		acme, before := firstIdentity(t, "acme"), owner.says().Block().Number
		wantsUnfinished := func(r *repo.Repository, code string) {
			t.Helper()
			_, _, err := r.PrepareRevocation(ctx, owner.key, acme, replacing("acme"))
			if owner.wants(code, err); !strings.Contains(err.Error(), "can sign nothing new") {
				t.Errorf("the error does not say what was done: %v", err)
			}
		}

		c.stops["cargo"]()
		c.stops["dock"]()
		wantsUnfinished(server, "AG0808")

		c.sit("cargo", machines["cargo"])
		c.sit("dock", machines["dock"])
		planned := owner.wantsSuspended(server.PrepareRevocation(ctx, owner.key, acme, replacing("acme")))
		if changes := owner.says().Block().Number - before; changes != 1 {
			t.Errorf("two attempts have changed the directory %d times", changes)
		}
		if err := owner.submitChange(planned); err != nil {
			t.Fatal(err)
		}
	})
}

func TestRevocationWhereValidatorsMakeTheDirectory(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		k := newConsortium(t, fourCompanies...)
		bolt := k.machines["bolt"]
		revoke := func(key string, who dd.Identity, w change.Revoking) {
			t.Helper()
			planned := bolt.wantsSuspended(bolt.PrepareRevocation(ctx, keyOf(key), who, w))
			sure(bolt.Deliver(ctx, keyOf(key), nil, bolt.askedBy(keyOf(key), repo.Change{Change: planned})))
		}

		// The owner, who has created main, replaces the key that signs the first step.
		alice := firstIdentity(t, "alice")
		_, _, err := bolt.PrepareRevocation(ctx, keyOf("alice"), alice, replacing("alice"))
		k.expect("AG0506", err)
		k.owner.key = keyOf("alice 2")
		revoke("alice 2", alice, replacing("alice"))

		revoke("alice 2", firstIdentity(t, "acme"), change.Revoking{})
		_, _, err = bolt.PrepareRevocation(ctx, k.owner.key, firstIdentity(t, "dock"), change.Revoking{})
		wantsUnprepared(t, "could get no more blocks", err)
		wantsNextBlock(k.owner, k.machines, "99")
	})
}

func TestRevocationDuringAHandover(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		owner, _, machines := gather(t, repo.Options{}, fourCompanies...)
		server := owner.asks(machines["bolt"].serveAs(keyOf("bolt")), owner.key)
		sure(machines["bolt"].Call(ctx, keyOf("acme"), sells(1)))
		owner.fetch(server)
		owner.protect("main", ledger.Protection{Producer: accountOf("bolt")})
		directory := owner.serve()
		for _, m := range machines {
			m.fetch(owner.asks(directory, owner.key))
		}

		acme := firstIdentity(t, "acme")
		if _, kept, err := change.Revocation(owner.Ledger(), acme, change.Revoking{}); err != nil || !kept[0].MayStop {
			t.Fatalf("the validators still make a block, but the revocation has %+v: %v", kept, err)
		}
		planned, _, err := owner.through(server, func() {}).PrepareRevocation(ctx, owner.key, acme, change.Revoking{})
		if err != nil {
			t.Fatal(err)
		}
		if err := owner.submitChange(planned); err != nil {
			t.Fatal(err)
		}
		owner.verify()
	})
}

func TestPrepareRevocationRefusesBeforeAnyChange(t *testing.T) {
	s := begin(t, fixed(72))
	for _, name := range []string{"acme", "bolt"} {
		s.grant(dd.Producer, "main", name)
		s.grant(dd.Admin, "*", name)
	}
	s.protect("main", ledger.Protection{Council: accountsOf("acme", "bolt")})
	acme := firstIdentity(t, "acme")
	from := s.Repository
	prepare := func(by string, w change.Revoking) error {
		t.Helper()
		before := s.says().Block().ID
		_, _, err := from.PrepareRevocation(ctx, keyOf(by), acme, w)
		if s.says().Block().ID != before {
			t.Errorf("the directory has changed: %v", err)
		}
		return err
	}

	s.wants("AG0501", prepare("mallory", replacing("acme")))
	wantsUnprepared(t, "no validator runs here", prepare("alice", replacing("acme")))
	if err := prepare("alice", change.Revoking{Last: map[string]string{"main": "main"}}); err != nil {
		t.Errorf("with a last block: %v", err)
	}

	from = s.through(nil, func() { t.Error("the origin is asked") })
	wantsUnprepared(t, "your own account", prepare("acme", change.Revoking{}))
	wantsUnprepared(t, "no quorum", prepare("alice", change.Revoking{}))
	if err := s.Change(ctx, s.key, dd.SetThreshold{Threshold: 2}); err != nil {
		t.Fatal(err)
	}
	wantsUnprepared(t, "other admins must sign", prepare("alice", replacing("acme")))
}

func wantsUnprepared(t *testing.T, reason string, err error) {
	t.Helper()
	if unprepared, ok := errors.AsType[*repo.UnpreparedRevocation](err); !ok || !strings.Contains(unprepared.Reason, reason) {
		t.Errorf("got %v, want the reason %q", err, reason)
	}
}
