package dd

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
)

// TestKeysAskedForNoLess checks that signatures by earlier keys count as long as the
// present keys are not stricter.
func TestKeysAskedForNoLess(t *testing.T) {
	w := newWorld(t)
	w.ok(w.do("alice", AddIdentity{Name: "bob", Descriptor: descriptor("bob").Bytes()}))
	bob := account("bob")
	one, two := descriptor("bob"), mOf(1, "bob", "bob 2")
	both, three := mOf(2, "bob", "bob 2"), mOf(2, "bob", "bob 2", "bob 3")
	counts := func(step string, d sign.Descriptor, want bool) {
		t.Helper()
		for _, keys := range [][]byte{d.Bytes(), nil} {
			if keys == nil && d.String() != one.String() {
				continue
			}
			err := Decide(w.head(), Question{Account: bob, Right: RightSign, Keys: keys})
			if (err == nil) != want || err != nil && !fault.Is(err, "AG0506") {
				t.Errorf("%s: signing by %s: %v", step, d, err)
			}
		}
	}
	counts("at first", one, true)
	counts("at first", two, false)
	w.ok(w.do("alice", SetKeys{Account: bob, Descriptor: two.Bytes()}))
	counts("a key added", one, true)
	counts("a key added", two, true)
	counts("a key added", mOf(1, "bob 2"), false) // strict enough, but never bob's descriptor
	counts("a key added", mOf(1, "bob", "bob 3"), false)
	w.ok(w.do("alice", SetKeys{Account: bob, Descriptor: both.Bytes()}))
	counts("both have to sign", one, false)
	counts("both have to sign", two, false)
	counts("both have to sign", both, true)
	w.ok(w.do("alice", SetKeys{Account: bob, Descriptor: three.Bytes()}))
	counts("two of three", both, true)
	counts("two of three", one, false)
	w.ok(w.do("alice", SetKeys{Account: bob, Descriptor: mOf(1, "bob 2", "bob 3").Bytes()}))
	counts("the first taken out", one, false)
	counts("the first taken out", both, false)
	counts("the first taken out", three, false)

	// carol has no identity, so the directory does not know her first keys.
	w.ok(w.do("alice", SetKeys{Account: account("carol"), Descriptor: mOf(1, "carol", "carol 2").Bytes()}))
	for _, keys := range [][]byte{nil, descriptor("carol").Bytes()} {
		if err := Decide(w.head(), Question{Account: account("carol"), Right: RightSign, Keys: keys}); !fault.Is(err, "AG0506") {
			t.Error(err)
		}
	}
}

// TestAStandbyKeepsHisKey: mallory lists the key of a stand-by among hers, who has neither a name nor a role.
func TestAStandbyKeepsHisKey(t *testing.T) {
	w := staff(t)
	w.ok(w.do("mallory", SetKeys{Account: account("mallory"), Descriptor: mOf(1, "mallory", "heidi").Bytes()}))
	if signs, _, err := w.head().Signer(nil, signers("heidi")...); err != nil || signs != account("heidi") {
		t.Errorf("the key of heidi signs for %s %v", signs, err)
	}
}

// TestRevokingTheNewestDevice: the remaining keys are an earlier descriptor, to which the account cannot return.
func TestRevokingTheNewestDevice(t *testing.T) {
	w := newWorld(t)
	w.ok(w.do("alice", AddIdentity{Name: "bob", Descriptor: descriptor("bob").Bytes()}))
	w.ok(w.do("alice", SetKeys{Account: account("bob"), Descriptor: mOf(1, "bob", "laptop").Bytes()}))
	w.ok(w.do("alice", SetKeys{Account: account("bob"), Descriptor: mOf(1, "bob", "laptop", "stolen").Bytes()}))

	bob := Identity{Name: "bob", Account: account("bob"), Descriptor: descriptor("bob").Bytes()}
	remaining := must(KeysWithout(w.head(), bob, public("stolen"), ""))
	w.ok(w.do("alice", RevokeKey{Account: bob.Account, Key: public("stolen"), Keys: remaining}))
	if holders := must(sign.ParseDescriptor(remaining)).Holders(); len(holders) != 2 {
		t.Errorf("bob has %d devices left", len(holders))
	}
}
