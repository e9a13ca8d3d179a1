package dd

import (
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/objectstore"
)

// appendBy lets a person make a directory block of operations.
func (w *world) appendBy(person string, ops ...SignedOperation) error {
	return w.commit(func(b objectstore.Batch) error {
		_, err := w.d.Append(b, w.now(), ops, nil, ledgertest.Key(person))
		return err
	})
}

func TestTheDirectorysProducerIsReplaced(t *testing.T) {
	w := newBoard(t)
	change := SetProducer{Account: account("carol")}
	w.refused("AG0505", w.do("alice", change))
	other := w.sign("bob", SetVisibility{Public: true})
	w.refused("AG0601", w.appendBy("carol", other)) // not appointed yet
	o := must(w.propose("bob", change, "bob", "carol").Complete(w.head()))
	w.refused("AG0601", w.appendBy("carol", other, o))   // the block does not begin with the appointment
	w.refused("AG0601", w.appendBy("mallory", o, other)) // the operation appoints carol
	alone := o
	alone.Consents = nil
	w.refused("AG0505", w.appendBy("carol", alone))
	w.ok(w.appendBy("carol", o, other)) // alice, the old producer, is not needed
	w.refused("AG0601", w.appendBy("alice", w.sign("alice", SetVisibility{})))
	w.ok(w.appendBy("carol", w.sign("alice", SetVisibility{})))
	if _, err := VerifyChain(w.db, w.d.Ledger(), w.head().Block().ID); err != nil {
		t.Error(err)
	}
	b := w.head().Block()
	w.ok(b.CheckClock(b.Time - MaxBlockAhead))
	w.refused("AG0508", b.CheckClock(b.Time-MaxBlockAhead-1))
}

func TestAStandbyTakesOver(t *testing.T) {
	w := newWorld(t)
	main, _, err := w.head().BranchNamed("main")
	w.ok(err)
	begin := func(who, block string, number uint64) BeginEpoch {
		return BeginEpoch{Branch: main.ID, Producer: account(who), Block: hash(block), Number: number}
	}
	for _, who := range []string{"bob", "carol"} {
		w.ok(w.do("alice", Grant{Role: Producer, Pattern: "main", Account: account(who)}))
	}
	w.refused("AG0502", w.do("bob", begin("bob", "A", 1)))
	w.ok(w.do("alice", ProtectBranch{ID: main.ID, From: hash("A"), Number: 1, Standbys: []objectstore.Account{account("bob"), account("carol")}}))
	w.refused("AG0502", w.do("mallory", begin("mallory", "A", 1)))
	w.refused("AG0502", w.do("bob", begin("carol", "A", 1))) // a stand-by can appoint only himself
	w.refused("AG0102", w.do("bob", begin("bob", "A", MaxTime+1)))
	late := w.sign("carol", begin("carol", "B", 2))
	w.ok(w.do("bob", begin("bob", "C", 3)))
	w.refused("AG0605", w.appendBy("alice", late)) // carol has not seen that bob took over
	b, _, err := w.head().Branch(main.ID)
	w.ok(err)
	if b.Producer != account("bob") || b.Epoch != 1 || !slices.Equal(b.Protection.Standbys, []objectstore.Account{account("carol"), account("alice")}) {
		t.Errorf("branch %+v", b)
	}
	if a := b.Anchor; a == nil || a.Block != hash("C") || a.Number != 3 || a.Epoch != 1 || a.Before.IsZero() || b.Protection.From != hash("A") {
		t.Errorf("a stand-by leaves what was anchored: %+v", b.Anchor)
	}

	// An admin may continue from any block, even without the last anchor.
	w.ok(w.do("alice", begin("alice", "X", 2)))
	b, _, err = w.head().Branch(main.ID)
	w.ok(err)
	if !b.Anchor.Before.IsZero() || b.Protection.From != hash("X") || b.Epoch != 2 {
		t.Errorf("branch %+v", b)
	}
	w.ok(w.do("alice", Revoke{Role: Producer, Pattern: "main", Account: account("bob")}))
	w.refused("AG0501", w.do("bob", begin("bob", "X", 2)))
}

func TestTwoHeadsOfOneNumber(t *testing.T) {
	w := newWorld(t)
	main, _, err := w.head().BranchNamed("main")
	w.ok(err)
	w.ok(w.do("alice", Grant{Role: Admin, Pattern: "main", Account: account("carol")}))
	good, err := w.publish(main.ID, hash("A"), 5000, "alice", Question{})
	w.ok(err)
	twin := good
	twin.Block = hash("B")
	seal := func(st Statement, person string) []byte {
		return must(makeSeal(descriptor(person), sign.PurposeHead, st.Ledger, must(st.ID()), signers(person)))
	}
	keep := func(e Evidence) error {
		return w.commit(func(b objectstore.Batch) error { return w.d.PutEvidence(b, e, Question{}) })
	}
	if _, err := NewEvidence(good, nil, good, nil); err == nil {
		t.Error("one statement contradicts itself")
	}
	w.refused("AG0601", keep(must(NewEvidence(good, seal(good, "alice"), twin, seal(twin, "mallory")))))
	w.ok(w.d.CheckContested(w.head(), main.ID))
	e := must(NewEvidence(good, seal(good, "alice"), twin, seal(twin, "alice")))
	w.ok(keep(e))
	w.ok(keep(e))
	w.refused("AG0606", w.d.CheckContested(w.head(), main.ID))
	w.ok(w.d.CheckContested(w.head(), hash("another branch")))

	w.refused("AG0606", w.commit(func(b objectstore.Batch) error { return w.d.PutStatement(b, twin, seal(twin, "alice")) }))
	decision := BeginEpoch{Branch: main.ID, Producer: account("alice"), Block: twin.Block, Number: twin.Number}
	w.refused("AG0502", w.do("mallory", decision))
	w.ok(w.do("carol", decision))
	w.ok(w.d.CheckContested(w.head(), main.ID))
	if len(must(w.d.Evidence())) != 1 {
		t.Error("the evidence is gone")
	}
}
