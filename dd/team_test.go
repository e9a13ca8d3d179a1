package dd

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// TestAdminsSignForTheTeam: each admin signs alone for the team's account, and still for their own.
func TestAdminsSignForTheTeam(t *testing.T) {
	w := newWorld(t)
	bobIsAdmin := Grant{Role: Admin, Pattern: "*", Account: account("bob")}
	w.ok(w.do("alice", AddIdentity{Name: "bob", Descriptor: descriptor("bob").Bytes()}))
	for _, c := range heldAccount(w.head()) {
		w.ok(w.do("alice", c))
	}
	team := must(w.head().TeamAccounts())[0]
	keysOfTeam := func() []byte { return must(w.head().Described(team)) }
	follow := func(by string) error { return w.by(keysOfTeam(), must(w.head().TeamChanges())[0], by) }
	if c := must(w.head().HandToTeam(team)); c != nil {
		t.Fatalf("the new account needs %v", c)
	}

	w.ok(w.do("alice", bobIsAdmin))
	if err := follow("bob"); err == nil {
		t.Error("bob signs for the team before it has his key")
	}
	w.ok(follow("alice"))
	w.ok(w.do("bob", Grant{Role: Reader, Pattern: "*", Account: account("carol")}))

	// The keys of the team are the first ones again, which takes a filler.
	w.ok(w.do("alice", Revoke(bobIsAdmin)))
	withBob := keysOfTeam()
	w.ok(follow("bob"))
	w.refused(fault.KeyRotated, Decide(w.head(), Question{Account: team, Right: RightSign, Keys: withBob}))
	if c := must(w.head().HandToTeam(team)); c != nil {
		t.Errorf("the account still needs %v", c)
	}
}

// TestTheOwnerHandsOver: the owner's key signs nothing afterwards, and the only admin cannot leave.
func TestTheOwnerHandsOver(t *testing.T) {
	w := newWorld(t)
	_, err := w.head().HandToTeam(account("alice"))
	w.refused(fault.StateConflict, err)

	w.ok(w.do("alice", AddIdentity{Name: "bob", Descriptor: descriptor("bob").Bytes()}))
	w.ok(w.do("alice", Grant{Role: Admin, Pattern: "*", Account: account("bob")}))
	w.ok(w.do("alice", must(w.head().HandToTeam(account("alice")))))

	if !must(w.head().IsHeldByTeam(account("alice"))) || len(must(w.head().TeamKeys())) != 1 {
		t.Error("bob alone must hold the owner's account")
	}
	w.refused(fault.KeyRotated, Decide(w.head(), Question{Account: account("alice"), Right: RightSign}))
}

// TestOneHolderCompletesASeal: the signature of an admin is enough, and the one that everybody can make is not.
func TestOneHolderCompletesASeal(t *testing.T) {
	w := newWorld(t)
	for _, c := range heldAccount(w.head()) {
		w.ok(w.do("alice", c))
	}
	state := w.head()
	team, id, purpose := must(state.HeldBy(account("alice")))[0], state.Block().ID, "approval"

	byAlice := must(state.SignFor(team, purpose, id, ledgertest.Key("alice")))
	got := must(state.Collect(team, purpose, id, []Signature{byAlice}))
	if signer := must(state.SignedForTeam(got.Seal)); signer != account("alice") {
		t.Fatalf("the seal names %q as its signer", signer)
	}

	onlyCommon := got.Good[1:]
	if got := must(state.Collect(team, purpose, id, onlyCommon)); got.Seal != nil {
		t.Error("the common key has made a seal alone")
	}
}

// heldAccount returns the changes that add an account which the admins hold.
func heldAccount(s State) []Change {
	d := must(teamDescriptor(must(s.TeamKeys())))
	account := object.Account(sign.AccountOf(d))
	return []Change{AddIdentity{Name: TeamName, Descriptor: d.Bytes()}, Grant{Role: Writer, Pattern: "*", Account: account}}
}
