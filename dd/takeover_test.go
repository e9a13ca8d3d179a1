package dd

import (
	"fmt"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/objectstore"
)

// takes makes a person's operation that takes over the directory, on top of s.
func (w *world) takes(s State, person string) SignedOperation {
	w.salts++
	o, _ := Propose(s, TakeDirectory{}, s.Block().Time, hash(fmt.Sprint("takes ", w.salts)), nil, ledgertest.Key(person))
	return o
}

func accounts(people ...string) (list []objectstore.Account) {
	for _, p := range people {
		list = append(list, account(p))
	}
	return list
}

// TestAStandbyTakesOverTheDirectory lets bob go on after alice's machine died with a block that he
// did not get.
func TestAStandbyTakesOverTheDirectory(t *testing.T) {
	w := newBoard(t)
	w.refused("AG0503", w.appendBy("bob", w.takes(w.head(), "bob")))
	w.refused("AG0707", w.decide(w.propose("alice", SetProducer{Account: account("alice"), Standbys: accounts("bob")}, "alice", "bob")))
	named := SetProducer{Account: account("alice"), After: w.head().Block().ID}
	for _, list := range [][]objectstore.Account{accounts("alice"), accounts("bob", "bob"), make([]objectstore.Account, MaxStandbys+1)} {
		named.Standbys = list
		_, err := named.records(w.head(), Operation{})
		w.refused("AG0102", err)
	}
	named.Standbys = accounts("bob", "carol")
	w.refused("AG0505", w.do("alice", named)) // a root matter
	w.ok(w.decide(w.propose("alice", named, "alice", "bob")))

	s, late := w.head(), w.follower()
	lost := w.next(s, "alice", w.visible(s))
	w.ok(late.accept(lost.SealedBlock))
	w.refused("AG0601", w.appendBy("mallory", w.takes(s, "bob")))
	w.refused("AG0503", w.appendBy("mallory", w.takes(s, "mallory")))
	carols := w.takes(s, "carol")
	w.ok(w.appendBy("bob", w.takes(s, "bob"), w.visible(s)))
	if got := must(w.head().Standbys()); w.head().Producer() != account("bob") || !slices.Equal(got, accounts("carol", "alice")) {
		t.Errorf("producer %s, stand-bys %v", w.head().Producer(), got)
	}
	w.refused("AG0605", w.appendBy("bob", carols)) // she has not seen that bob took over
	w.refused("AG0601", w.appendBy("alice", w.visible(w.head())))

	// Whoever has alice's last blocks follows bob, and never comes back.
	w.ok(late.accept(must(w.d.Sealed(w.head().Block().ID))))
	more := w.next(lost.state, "alice", w.visible(lost.state))
	w.ok(late.accept(lost.SealedBlock, more.SealedBlock, w.next(more.state, "alice", w.visible(more.state)).SealedBlock))
	if late.head().Block().ID != w.head().Block().ID || must(late.d.StandingFork(late.head())) != nil {
		t.Error("a follower of the old producer does not follow the stand-by")
	}
	// The old producer takes it back.
	w.ok(w.appendBy("alice", w.takes(w.head(), "alice")))
	w.ok(w.appendBy("alice", w.visible(w.head())))
	if _, err := VerifyChain(w.db, w.d.Ledger(), w.head().Block().ID); err != nil {
		t.Error(err)
	}
}

// TestAStandbyWhoWasRemoved lets mallory have bob's key. She takes over after a block at which bob
// was still a stand-by. Whatever she repeats there, everybody follows the admins.
func TestAStandbyWhoWasRemoved(t *testing.T) {
	w := newBoard(t)
	w.ok(w.decide(w.propose("alice", SetProducer{Account: account("alice"), After: w.head().Block().ID, Standbys: accounts("bob")}, "alice", "bob")))
	old := w.head()
	removed := w.propose("alice", SetProducer{Account: account("carol")}, "alice", "carol")
	w.ok(w.appendBy("carol", must(removed.Complete(w.head()))))
	good := w.head().Block().ID
	w.refused("AG0503", w.appendBy("bob", w.takes(w.head(), "bob")))

	node := w.follower()
	took := w.next(old, "bob", w.takes(old, "bob"))
	chain, s := []SealedBlock{took.SealedBlock}, took.state
	for range 3 {
		b := w.next(s, "bob", w.visible(s))
		chain, s = append(chain, b.SealedBlock), b.state
	}
	w.ok(node.accept(chain...))
	w.ok(node.accept(append(chain, w.next(s, "bob", must(removed.Complete(s))).SealedBlock)...))
	if node.head().Block().ID != good {
		t.Error("a removed stand-by took the directory back")
	}
	w.ok(w.appendBy("carol", w.visible(w.head())))
	w.ok(node.accept(must(w.d.Sealed(w.head().Block().ID))))
	if node.head().Block().ID != w.head().Block().ID {
		t.Error("the follower does not go on")
	}
}

// TestAStandbyTakesOverTwice lets bob take over in two copies, which is evidence against him.
func TestAStandbyTakesOverTwice(t *testing.T) {
	w := newBoard(t)
	w.ok(w.decide(w.propose("alice", SetProducer{Account: account("alice"), After: w.head().Block().ID, Standbys: accounts("bob", "carol")}, "alice", "bob")))
	s := w.head()
	carols := w.next(s, "carol", w.takes(s, "carol"))
	one, two := w.next(s, "bob", w.takes(s, "bob")), w.next(s, "bob", w.takes(s, "bob"))
	longer := w.next(one.state, "bob", w.visible(one.state))
	w.ok(w.accept(carols.SealedBlock))
	if f := must(w.d.Forks()); len(f) > 0 {
		t.Errorf("nobody made two chains yet: %+v", f)
	}
	w.ok(w.accept(one.SealedBlock, longer.SealedBlock))
	w.ok(w.accept(two.SealedBlock))
	f := must(w.d.StandingFork(w.head()))
	if f == nil || f.Producer != account("bob") {
		t.Fatalf("fork %+v", f)
	}
	w.proves(*f)
	w.refused("AG0607", w.appendBy("bob", w.visible(w.head())))
	w.ok(w.appendBy("carol", w.takes(w.head(), "carol")))
	w.ok(w.appendBy("carol", w.visible(w.head())))
}

// TestAKeyThatWasChangedCannotComeBack lets mallory have the old key of the directory's producer, or
// of a stand-by. She goes on after a block at which it was still good. Everybody stays with the chain
// that has the change.
func TestAKeyThatWasChangedCannotComeBack(t *testing.T) {
	for _, whose := range []string{"alice", "bob"} {
		his := account(whose)
		for name, c := range map[string]Change{
			"changed":           SetKeys{Account: his, Descriptor: mOf(1, whose+" 2").Bytes()},
			"revoked":           RevokeKey{Account: his, Key: public(whose), Keys: descriptor(whose + " 2").Bytes()},
			"the whole account": RevokeKey{Account: his},
		} {
			if whose == "alice" && name == "the whole account" {
				continue // she owns the ledger
			}
			w := newBoard(t)
			w.ok(w.decide(w.propose("alice", SetProducer{Account: account("alice"), After: w.head().Block().ID, Standbys: accounts("bob")}, "alice", "bob")))
			old := w.head()
			w.refused("AG0505", w.do(whose, c)) // or mallory could do it, too
			w.ok(w.decide(w.propose("alice", c, "alice", "carol")))
			good := w.head()
			if left := must(good.Standbys()); good.Producer() != account("alice") || slices.Contains(left, account("bob")) != (name != "the whole account") {
				t.Errorf("%s of %s: producer %s, stand-bys %v", name, whose, good.Producer(), left)
			}

			node := w.follower()
			s, chain := old, []SealedBlock{}
			if whose == "bob" {
				b := w.next(s, "bob", w.takes(s, "bob"))
				s, chain = b.state, append(chain, b.SealedBlock)
			}
			for range 4 {
				b := w.next(s, whose, must(Propose(s, SetVisibility{Public: !s.Public()}, s.Block().Time, hash(fmt.Sprint("mallory ", len(chain))), nil, ledgertest.Key(whose))))
				s, chain = b.state, append(chain, b.SealedBlock)
			}
			w.ok(w.accept(chain...))
			w.ok(node.accept(chain...))
			if node.head().Block().ID != good.Block().ID {
				t.Errorf("%s of %s: a follower forgets it", name, whose)
			}
			producer := "alice"
			if whose == "alice" {
				producer = "alice 2"
			}
			w.ok(w.appendBy(producer, w.sign("carol", SetVisibility{Public: !good.Public()}))) // no fork stops her program
		}
	}
}

// TestAStandbyAsksForOtherKeys checks that a stand-by who is no admin cannot change his keys alone.
func TestAStandbyAsksForOtherKeys(t *testing.T) {
	w := newWorld(t)
	c := SetKeys{Account: account("bob"), Descriptor: descriptor("bob 2").Bytes()}
	w.ok(w.do("alice", SetProducer{Account: account("alice"), After: w.head().Block().ID, Standbys: accounts("bob")}))
	w.refused("AG0501", w.do("bob", c))
	w.ok(w.do("alice", c))
	w.ok(w.appendBy("bob 2", w.takes(w.head(), "bob 2")))
	w.refused("AG0501", w.appendBy("bob 2", w.sign("bob 2", SetKeys{Account: account("bob"), Descriptor: descriptor("bob 3").Bytes()})))
}

// TestAnOwnerRevokesTheStolenLaptop lets alice, the only admin, revoke one of her two keys with the
// other. The thief's blocks from before that do not count.
func TestAnOwnerRevokesTheStolenLaptop(t *testing.T) {
	w := newWorld(t)
	w.ok(w.do("alice", SetKeys{Account: account("alice"), Descriptor: mOf(1, "alice", "drawer").Bytes()}))
	s := w.head()
	w.ok(w.appendBy("drawer", w.sign("drawer", RevokeKey{Account: account("alice"), Key: public("alice"), Keys: descriptor("drawer").Bytes()})))
	revoked, node := w.head().Block().ID, w.follower()
	var chain []SealedBlock
	for i := range 2 {
		o := must(Propose(s, SetVisibility{Public: i == 0}, s.Block().Time, hash(fmt.Sprint("thief ", i)), nil, ledgertest.Key("alice")))
		b := w.next(s, "alice", o)
		chain, s = append(chain, b.SealedBlock), b.state
	}
	for _, at := range []*world{w, node} {
		w.ok(at.accept(chain...))
		if at.head().Block().ID != revoked {
			t.Error("the stolen key is good again for everybody who hears of the thief's blocks")
		}
	}
	w.ok(w.appendBy("drawer", w.sign("drawer", SetVisibility{Public: true})))
}
