package dd

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
)

// signs makes a block that producer signs, with changes by author.
func (w *world) signs(producer, author string, changes ...Change) State {
	w.t.Helper()
	var ops []SignedOperation
	for _, c := range changes {
		ops = append(ops, w.sign(author, c))
	}
	w.ok(w.commit(func(b objectstore.Batch) error {
		_, err := w.d.Append(b, w.head().Block().Time+1, ops, nil, ledgertest.Key(producer))
		return err
	}))
	return w.head()
}

func enrolled(person string, r Role) []Change {
	return []Change{AddIdentity{Name: person, Descriptor: descriptor(person).Bytes()}, Grant{Role: r, Pattern: "*", Account: account(person)}}
}

func newKey(person, key string) SetKeys {
	return SetKeys{Account: account(person), Descriptor: descriptor(key).Bytes()}
}

// eventful is a ledger whose producer changes in every possible way. It gets engine 2 before one of its events.
func eventful(t *testing.T, upgrade int) (w *world, states []State) {
	w = newWorld(t)
	states = []State{w.head()}
	producer := "alice"
	for i, e := range []struct {
		signer, author, then string
		changes              []Change
	}{
		{"alice", "alice", "alice", slices.Concat(enrolled("bob", Writer), enrolled("carol", Producer), enrolled("dave", Machine), enrolled("erin", Writer))},
		{"alice", "bob", "alice", []Change{SetKeys{Account: account("bob"), Descriptor: mOf(1, "bob", "bob 2").Bytes()}}},
		{"alice", "alice", "carol", []Change{SetProducer{Account: account("carol"), Standbys: []objectstore.Account{account("dave")}}}},
		{"carol", "alice", "carol", []Change{RevokeKey{Account: account("bob"), Key: descriptor("bob").Keys()[0], Keys: descriptor("bob 2").Bytes(),
			Last: []Last{{Branch: hash("branch"), Block: hash("last")}}}}},
		{"dave", "dave", "dave", []Change{TakeDirectory{}}},
		{"dave", "alice", "dave 2", []Change{newKey("dave", "dave 2")}},
		{"dave 2", "alice", "dave 2", []Change{Revoke{Role: Producer, Pattern: "*", Account: account("carol")}, RevokeKey{Account: account("erin")}}},
		{"alice", "alice", "alice", []Change{SetProducer{Account: account("alice")}}},
		{"alice", "alice", "alice", enrolled("frank", Admin)},
	} {
		if i == upgrade {
			states = append(states, w.signs(producer, "alice", SetEngine{Engine: 2}))
		}
		states, producer = append(states, w.signs(e.signer, e.author, e.changes...)), e.then
	}
	return w, states
}

// excerpt returns the excerpt of the head for some checks.
func (w *world) excerpt(checks func(*Excerpt) error) []byte {
	w.t.Helper()
	x, err := w.d.Excerpt(w.head().Block().ID)
	w.ok(err)
	w.ok(checks(x))
	data := must(x.Encode())
	w.ok(verifyExcerpt(data, w.d.Ledger(), checks))
	return data
}

func verifyExcerpt(data []byte, ledger objectstore.Hash, checks func(*Excerpt) error) error {
	x, err := OpenExcerpt(data)
	if err != nil {
		return err
	}
	if x.State().Ledger() != ledger {
		return errors.New("another ledger")
	}
	return errors.Join(checks(x), x.CheckUsed())
}

func writes(person string) func(*Excerpt) error {
	return func(x *Excerpt) error {
		return Decide(x.State(), Question{Account: account(person), Right: RightWrite, Name: "main"})
	}
}

func verdict(err error) string {
	if f := fault.Of(err); f != nil {
		return f.Code()
	}
	return fmt.Sprint(err)
}

func signsWith(s State, person, key string) string {
	return verdict(Decide(s, Question{Account: account(person), Right: RightSign, Keys: descriptor(key).Bytes()}))
}

// answers asks a state what the verifier of a proof may ask about a person.
func answers(s State, person string) string {
	a := account(person)
	text := fmt.Sprint(must(s.Engine()), must(s.Needed()), must(s.Described(a)), must(s.Had(a, mOf(1, "bob", "bob 2").Bytes())),
		signsWith(s, person, person), signsWith(s, person, person+" 2"), must(s.KeyOrigin(a, must(s.Present(a)))))
	for _, r := range []Right{RightWrite, RightProduce, RightAdmin, RightRoot, RightDirect} {
		text += verdict(Decide(s, Question{Account: a, Right: r, Name: "main"}))
	}
	seal := must(makeSeal(descriptor(person), sign.PurposeHead, s.Ledger(), hash("head"), signers(person)))
	within := func(last objectstore.Hash) (bool, error) { return last == hash("last"), nil }
	for _, branch := range []objectstore.Hash{hash("branch"), hash("other")} {
		text += verdict(s.CheckRevoked(a, seal, branch, within)) + verdict(s.CheckRevokedBlock(a, seal, branch, within))
	}
	return text
}

func TestAnExcerptAnswersAsTheWholeDirectory(t *testing.T) {
	tier.Slow(t)
	for _, upgrade := range []int{0, 4, 8} {
		w, states := eventful(t, upgrade)
		w.ok(w.commit(func(b objectstore.Batch) error {
			_, _, err := w.d.Thin(b)
			return err
		}))
		w.d = must(Open(w.db, w.db))
		for _, whole := range states {
			data := w.excerpt(func(x *Excerpt) error {
				for _, person := range []string{"alice", "bob", "carol", "dave", "erin", "nobody"} {
					got := answers(must(x.At(whole.block.ID)), person) + signsWith(must(x.KeysAt(whole.block.ID, account(person))), person, person)
					if want := answers(whole, person) + signsWith(whole, person, person); got != want {
						return fmt.Errorf("upgrade %d, block %d, %s:\n%s, want\n%s", upgrade, whole.block.Number, person, got, want)
					}
				}
				return nil
			})
			if s, err := must(OpenExcerpt(data)).Newest(whole); err != nil || s.block.ID != w.head().block.ID {
				t.Errorf("upgrade %d, beside the directory of block %d: %v", upgrade, whole.block.Number, err)
			}
		}
	}
}

func TestTheIndexKnowsWhoReplacedKeys(t *testing.T) {
	w := newWorld(t)
	w.signs("alice", "bob", newKey("bob", "bob 2"))
	w.signs("alice", "alice", SetEngine{Engine: 2})
	w.signs("alice", "carol", newKey("carol", "carol 2"))
	w.signs("alice", "alice", newKey("dave", "alice's spare"))
	s := w.signs("alice", "alice's spare", newKey("dave", "dave 2"))
	for person, want := range map[string]KeyOrigin{"bob": {Unknown: true}, "carol": {}, "dave": {Replaced: 4}} {
		if got := must(s.KeyOrigin(account(person), descriptor(person+" 2").Bytes())); got != want {
			t.Errorf("%s: %+v, want %+v", person, got, want)
		}
	}
}

func TestAnExcerptNamesNoOtherMember(t *testing.T) {
	w := newWorld(t)
	w.signs("alice", "alice", append(enrolled("grantor", Admin), SetEngine{Engine: 2})...)
	others := []string{"grantor"}
	var changes []Change
	for i := range 60 {
		others = append(others, fmt.Sprint("customer-", i))
		changes = append(changes, enrolled(others[i+1], Writer)...)
	}
	w.signs("alice", "grantor", slices.Concat(changes, enrolled("bob", Writer), []Change{RevokeKey{Account: account("customer-7")}})...)
	w.signs("carol", "alice", SetProducer{Account: account("carol")})
	data := w.excerpt(writes("bob"))
	for _, person := range others {
		if bytes.Contains(data, []byte(person)) || bytes.Contains(data, []byte(account(person)[:16])) || bytes.Contains(data, descriptor(person).Keys()[0][:8]) {
			t.Errorf("the excerpt names %s", person)
		}
	}
	if err := verifyExcerpt(data, w.d.Ledger(), writes("customer-1")); !errors.Is(err, prolly.ErrNotProven) {
		t.Errorf("a question that the prover did not ask: %v", err)
	}
	if must(OpenExcerpt(data)).CheckUsed() == nil {
		t.Error("records that nobody read were accepted")
	}
}

func TestAnExcerptOfAMigratedLedger(t *testing.T) {
	g := genesisOf("alice")
	g.Engine = 2
	w := &world{t: t, db: newStore(t)}
	w.ok(g.SetMigration(Migration{Ledger: hash("old"), Directory: hash("its directory")}))
	w.ok(w.commit(func(b objectstore.Batch) error {
		_, err := Create(b, g, ledgertest.Key("alice"))
		return err
	}))
	w.d = must(Open(w.db, w.db))
	w.excerpt(writes("alice"))
	keys := Keys{Account: account("bob"), Descriptor: descriptor("bob 2").Bytes(), Changes: 1}
	w.signs("alice", "alice", Import{Records: [][2][]byte{{must(encodeKey(keyKeys(keys.Account))), must(wire.Marshal(keys))}}})
	w.signs("alice", "alice", Import{End: &ImportEnd{Producer: account("carol"), Threshold: 1, Rotated: 1}})
	for range 3 {
		w.signs("carol", "alice", SetVisibility{})
	}
	w.excerpt(func(x *Excerpt) error {
		origin, err := x.State().KeyOrigin(keys.Account, keys.Descriptor)
		if origin != (KeyOrigin{Imported: true}) || len(x.file.Steps) != 2 {
			t.Errorf("origin %+v, after %d steps", origin, len(x.file.Steps))
		}
		return err
	})
}

// forged adds a checkpoint with the last index to the true excerpt of a block.
func (w *world) forged(at State, signer string, c checkpoint, t *takeover) (*Excerpt, error) {
	x := must(w.d.Excerpt(at.block.ID))
	st := step{Checkpoint: c, Takeover: t}
	st.Seal = must(makeSeal(descriptor(signer), sign.PurposeDirectory, at.Ledger(), must(must(st.block(at.Ledger())).signed()), signers(signer)))
	_, _ = x.follow(x.State(), st) // it collects the paths, and the verifier judges
	x.file.Steps = append(x.file.Steps, st)
	return OpenExcerpt(must(x.Encode()))
}

func TestAFormerProducerFailsAgainstANewerDirectory(t *testing.T) {
	w := newWorld(t)
	w.signs("alice", "alice", SetEngine{Engine: 2})
	appointment := w.sign("alice", SetProducer{Account: account("mallory")})
	w.ok(w.append(appointment))
	inOffice := w.head()
	dismissed := w.signs("alice", "alice", SetProducer{Account: account("alice")})
	later := w.signs("alice", "alice", enrolled("bob", Writer)...)
	last := w.signs("alice", "alice", enrolled("carol", Writer)...).block.checkpoint()

	_, err := w.forged(dismissed, "mallory", last, nil)
	w.refused(fault.KeyRotated, err)
	own := w.sign("mallory", SetProducer{Account: account("mallory")})
	if _, err = w.forged(later, "mallory", last, &takeover{Data: own.Data, Seal: own.Seal}); err == nil {
		t.Error("mallory appointed herself")
	}
	trueID := dismissed.block.checkpoint()
	trueID.Index = last.Index
	for what, x := range map[string]*Excerpt{
		"she goes on signing":             must(w.forged(inOffice, "mallory", last, nil)),
		"other records for a true block":  must(w.forged(inOffice, "mallory", trueID, nil)),
		"she repeats her old appointment": must(w.forged(later, "mallory", last, &takeover{Data: appointment.Data, Seal: appointment.Seal})),
	} {
		for _, known := range []State{dismissed, later} {
			if _, err := x.Newest(known); !fault.Is(err, fault.DirectoryBlockDropped) {
				t.Errorf("%s, beside block %d: %v", what, known.block.Number, err)
			}
		}
	}
}

func TestABlockNeedsTheRightIndex(t *testing.T) {
	w := newWorld(t)
	refuses := func(extensions wire.Extensions) {
		t.Helper()
		op := w.sign("alice", SetVisibility{Public: true})
		_, next, err := w.head().Make(2000, []SignedOperation{op}, nil, ledgertest.Key("alice"))
		w.ok(err)
		h := next.block.Header
		h.Extensions = extensions
		_, err = w.head().Next(must(seal(h, seals{Operations: [][]byte{op.Seal}}, descriptor("alice"), signers("alice"))))
		w.refused(fault.BadSignature, err)
	}
	wrong := must(wire.Extensions{}.With(indexExtension, hash("index")))
	refuses(wrong)
	w.signs("alice", "alice", SetEngine{Engine: 2})
	refuses(wrong)
	refuses(nil)
}

func TestTheSearchForAnchorsSkipsOtherBlocks(t *testing.T) {
	w := newWorld(t)
	main, _, _ := w.signs("alice", "alice", SetEngine{Engine: 2}).BranchNamed("main")
	for i := uint64(2); i <= 20; i++ {
		var c Change = SetVisibility{}
		if i == 6 || i == 14 {
			c = ProtectBranch{ID: main.ID, From: hash("head"), Approvals: i}
		}
		w.signs("alice", "alice", c)
	}
	for end, want := range map[objectstore.Hash]string{hash("of another chain"): "[20 14 13 6 5]", must(w.head().checkpointAt(6)).Block: "[20 14 13]"} {
		w.excerpt(func(x *Excerpt) error {
			var visited []uint64
			for id := x.State().block.ID; id != end; {
				s := must(x.At(id))
				visited, id = append(visited, s.block.Number), must(s.EarlierAnchoring(main.ID, end))
			}
			if fmt.Sprint(visited) != want {
				return fmt.Errorf("visited %v, want %s", visited, want)
			}
			return nil
		})
	}
}
