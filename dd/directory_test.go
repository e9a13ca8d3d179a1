package dd

import (
	"errors"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/objectstore"
)

func TestWhatALedgerBeginsWith(t *testing.T) {
	w := newWorld(t)
	s := w.head()
	g := genesisOf("alice")
	if s.Ledger() != objectstore.Sum(objectstore.KindGenesis, must(g.Encode())) || s.Owner() != account("alice") || s.Public() {
		t.Error("the first state is not what the genesis says")
	}
	if n := must(s.Engine()); n != 1 {
		t.Errorf("engine %d", n)
	}
	main, ok, err := s.BranchNamed("main")
	if err != nil || !ok || main.Producer != account("alice") {
		t.Fatalf("main: %v, %v, %v", main, ok, err)
	}
	if id := must(branch.NewID(s.Ledger(), account("alice"), g.Salt)); main.ID != id {
		t.Error("main has another id than its creator and salt make")
	}
	if who, _, err := s.Identity("owner"); err != nil || who.Account != account("alice") {
		t.Errorf("the owner is %v, %v", who, err)
	}
	if roles := must(s.Roles()); len(roles) != 2 || roles[0].Role != Admin || roles[1].Role != Producer {
		t.Errorf("roles: %v", roles)
	}
}

func TestALedgerGrows(t *testing.T) {
	w := newWorld(t)
	first := w.head()
	w.ok(w.do("alice", AddIdentity{Name: "bob", Descriptor: descriptor("bob").Bytes()}))
	w.ok(w.do("alice", Grant{Role: Producer, Pattern: "eu/*", Account: account("bob")}))
	eu, id := w.branchOf("bob", "eu/west")
	w.ok(w.do("bob", eu))
	w.ok(w.do("bob", AddTag{Name: "v1", Block: hash("block"), Branch: id, Message: "first"}))
	w.ok(w.do("alice", SetVisibility{Public: true}))

	s := w.head()
	if b, ok, err := s.BranchNamed("eu/west"); err != nil || !ok || b.ID != id || b.Producer != account("bob") {
		t.Errorf("eu/west is %v, %v, %v", b, ok, err)
	}
	if tag, ok, err := s.Tag("v1"); err != nil || !ok || tag.Tagger != account("bob") || tag.Block != hash("block") {
		t.Errorf("v1 is %v, %v, %v", tag, ok, err)
	}
	if !s.Public() || len(must(s.Branches())) != 2 || len(must(s.Tags())) != 1 || len(must(s.Identities())) != 2 {
		t.Error("the state misses something")
	}

	// Carol replaces bob as the producer, which begins a new epoch.
	w.ok(w.do("alice", Grant{Role: Producer, Pattern: "eu/*", Account: account("carol")}))
	w.ok(w.do("alice", BeginEpoch{Branch: id, Producer: account("carol"), Block: hash("head")}))
	w.ok(w.do("alice", UpdateBranch{ID: id, Name: "eu/berlin", Policy: "consistent"}))
	b, ok, err := w.head().Branch(id)
	if err != nil || !ok || b.Name != "eu/berlin" || b.Producer != account("carol") || b.Epoch != 1 || b.Policy != "consistent" {
		t.Errorf("after the change: %v, %v, %v", b, ok, err)
	}
	if _, ok, _ := w.head().BranchNamed("eu/west"); ok {
		t.Error("the old name is still there")
	}

	// An old state does not change, and knows its place in the chain.
	if _, ok, _ := first.Branch(id); ok {
		t.Error("the first state knows the new branch")
	}
	old := must(w.d.At(first.Block().ID))
	if old.Root() != first.Root() {
		t.Error("the first state came back as another")
	}
	s = w.head()
	if !must(s.Includes(first.Block().ID)) || !must(s.Includes(s.Block().ID)) || must(first.Includes(s.Block().ID)) {
		t.Error("the order of directory blocks is wrong")
	}
	verified, err := VerifyChain(w.db, w.d.Ledger(), s.Block().ID)
	if err != nil || verified.Root() != s.Root() {
		t.Errorf("the chain does not verify: %v", err)
	}

	// A clone reads the chain from bytes in one batch. Then it follows new blocks.
	clone := &world{t: t, db: newStore(t)}
	chain := w.chain()
	genesis := must(genesisBytes(w.db, w.d.Ledger()))
	w.ok(clone.commit(func(b objectstore.Batch) error {
		_, err := Adopt(b, w.d.Ledger(), genesis, chain[:3])
		return err
	}))
	clone.d = must(Open(clone.db, clone.db))
	stranger := &world{t: t, db: newStore(t)}
	w.refused("AG0601", stranger.commit(func(b objectstore.Batch) error {
		_, err := Adopt(b, hash("another ledger"), genesis, chain)
		return err
	}))
	w.ok(clone.commit(func(b objectstore.Batch) error {
		_, err := clone.d.Accept(b, chain[3:], 1<<40)
		return err
	}))
	if clone.head().Root() != s.Root() {
		t.Error("the clone has another state")
	}
	for _, sealed := range chain { // the clone can read every state
		id := must(DecodeBlock(sealed.Data)).ID
		if a, b := must(clone.d.At(id)), must(w.d.At(id)); a.Root() != b.Root() || len(must(a.Roles())) != len(must(b.Roles())) {
			t.Errorf("state at %s differs in the clone", id.Short())
		}
	}
	before := clone.head().Block().ID
	w.ok(clone.accept(chain...)) // accepting the same blocks again changes nothing
	if clone.head().Block().ID != before {
		t.Error("blocks were accepted twice")
	}
}

func TestTwoWhoAppendAtOnce(t *testing.T) {
	w := newWorld(t)
	a, b := w.db.NewBatch(), w.db.NewBatch()
	defer a.Close()
	defer b.Close()
	_, err := w.d.Append(a, 3000, []SignedOperation{w.sign("alice", SetVisibility{Public: true})}, nil, ledgertest.Key("alice"))
	w.ok(err)
	_, err = w.d.Append(b, 3000, []SignedOperation{w.sign("alice", Grant{Role: Reader, Pattern: "*", Account: account("bob")})}, nil, ledgertest.Key("alice"))
	w.ok(err)
	w.ok(a.Commit())
	var conflict *objectstore.ConflictError
	if err := b.Commit(); !errors.As(err, &conflict) {
		t.Errorf("the second got %v", err)
	}
}

func TestOpenSaysThatThereIsNoLedger(t *testing.T) {
	db := newStore(t)
	if _, err := Open(db, db); !fault.Is(err, "AG0204") || !errors.Is(err, objectstore.ErrNotFound) {
		t.Errorf("got %v", err)
	}
}

func TestMalloryAndOperations(t *testing.T) {
	w := newWorld(t)
	w.ok(w.do("alice", Grant{Role: Producer, Pattern: "eu/*", Account: account("bob")}))
	w.ok(w.do("alice", Grant{Role: Admin, Pattern: "eu/*", Account: account("carol")}))
	eu, id := w.branchOf("bob", "eu/x")
	w.ok(w.do("bob", eu))
	w.ok(w.do("bob", AddTag{Name: "v1", Block: hash("block"), Branch: id}))

	// The author lacks the right.
	w.refused("AG0501", w.do("mallory", Grant{Role: Writer, Pattern: "*", Account: account("mallory")}))
	w.refused("AG0501", w.do("mallory", AddTag{Name: "v2", Block: hash("block"), Branch: id}))
	w.refused("AG0501", w.do("mallory", SetVisibility{Public: true}))
	w.refused("AG0501", w.do("carol", Grant{Role: Writer, Pattern: "*", Account: account("carol")}))
	w.refused("AG0501", w.do("carol", Grant{Role: Writer, Pattern: "eu", Account: account("carol")}))
	w.refused("AG0501", w.do("bob", Grant{Role: Writer, Pattern: "eu/x", Account: account("mallory")}))
	w.refused("AG0501", w.do("carol", AddIdentity{Name: "alice", Descriptor: descriptor("mallory").Bytes()}))
	w.refused("AG0501", w.do("carol", UpdateBranch{ID: id, Name: "west"}))
	w.ok(w.do("carol", Grant{Role: Writer, Pattern: "eu/x", Account: account("dave")}))
	w.ok(w.do("carol", Revoke{Role: Writer, Pattern: "eu/x", Account: account("dave")}))
	w.refused("AG0203", w.do("carol", Revoke{Role: Writer, Pattern: "eu/x", Account: account("dave")}))
	w.refused("AG0501", w.do("carol", Revoke{Role: Producer, Pattern: "*", Account: account("alice")}))
	w.ok(w.do("alice", Grant{Role: Admin, Pattern: "*", Account: account("carol")}))
	w.refused("AG0501", w.do("carol", Revoke{Role: Producer, Pattern: "*", Account: account("alice")}))

	// The name or block exists already.
	w.refused("AG0703", w.do("alice", AddTag{Name: "v1", Block: hash("another"), Branch: id}))
	again, _ := w.branchOf("alice", "eu/x")
	w.refused("AG0703", w.do("alice", again))
	eu.Name = "eu/y"
	w.refused("AG0703", w.do("bob", eu))
	taken, _ := w.branchOf("alice", "main")
	taken.Salt = hash("mine")
	w.refused("AG0703", w.do("alice", taken))
	w.refused("AG0707", w.do("alice", Grant{Role: Producer, Pattern: "eu/*", Account: account("bob")}))
	w.refused("AG0703", w.do("alice", AddIdentity{Name: "owner", Descriptor: descriptor("bob").Bytes()}))

	// In somebody else's name.
	stolen, _ := w.branchOf("alice", "eu/z") // bob registers a branch that alice created
	w.refused("AG0501", w.do("bob", stolen))
	mine, _ := w.branchOf("bob", "eu/z") // mallory may not be the producer
	mine.Producer = account("mallory")
	w.refused("AG0501", w.do("bob", mine))
	mine, _ = w.branchOf("bob", "us/z") // outside his pattern
	w.refused("AG0501", w.do("bob", mine))

	good := w.sign("alice", Grant{Role: Reader, Pattern: "*", Account: account("dave")})
	forge := func(change func(o *Operation), signer string) SignedOperation {
		op, _, err := DecodeOperation(good.Data)
		w.ok(err)
		change(&op)
		o := SignedOperation{Data: must(wire.Marshal(op))}
		o.Seal = must(makeSeal(descriptor(signer), "directory", op.Ledger, o.ID(), signers(signer)))
		return o
	}
	w.refused("AG0601", w.append(forge(func(o *Operation) {}, "mallory")))                               // alice's name, mallory's key
	w.refused("AG0601", w.append(forge(func(o *Operation) { o.Ledger = hash("other") }, "alice")))       // another ledger
	w.refused("AG0601", w.append(forge(func(o *Operation) { o.Base = hash("no such block") }, "alice"))) // another chain
	w.refused("AG0601", w.append(SignedOperation{Data: good.Data, Seal: w.sign("alice", Grant{}).Seal})) // another's seal
	w.refused("AG0611", w.append(forge(func(o *Operation) { o.Kind = 99 }, "alice")))                    // of a later version
	if err := w.append(forge(func(o *Operation) { o.Body = []byte{0xa0} }, "alice")); err == nil {       // an empty body
		t.Error("an empty grant was taken")
	}
	w.ok(w.append(good))
	w.refused("AG0705", w.append(good)) // replayed
	w.ok(w.do("alice", Revoke{Role: Reader, Pattern: "*", Account: account("dave")}))
	w.refused("AG0705", w.append(good)) // replayed after the role was revoked
	twin := forge(func(o *Operation) { o.Created++ }, "alice")
	w.refused("AG0705", w.append(twin)) // another operation with a used salt
}

func TestMalloryAndBlocks(t *testing.T) {
	w := newWorld(t)
	base := w.head()
	grant := w.sign("alice", Grant{Role: Reader, Pattern: "*", Account: account("bob")})
	good, next, err := base.Make(5000, []SignedOperation{grant}, nil, ledgertest.Key("alice"))
	w.ok(err)

	_, _, err = base.Make(5000, []SignedOperation{grant}, nil, ledgertest.Key("mallory"))
	if !fault.Is(err, "AG0601") || !strings.Contains(err.Error(), "only owner may") {
		t.Errorf("mallory made a directory block: %v", err)
	}
	remake := func(change func(h *Header, s *seals)) SealedBlock {
		h, sl := must(DecodeBlock(good.Data)).Header, seals{Operations: [][]byte{grant.Seal}}
		change(&h, &sl)
		return must(seal(h, sl, descriptor("alice"), signers("alice")))
	}
	for name, bad := range map[string]SealedBlock{
		"wrong root":     remake(func(h *Header, _ *seals) { h.State = hash("wish") }),
		"other ledger":   remake(func(h *Header, _ *seals) { h.Ledger = hash("other") }),
		"number":         remake(func(h *Header, _ *seals) { h.Number = 7 }),
		"parent":         remake(func(h *Header, _ *seals) { h.Parent = hash("no") }),
		"time goes back": remake(func(h *Header, _ *seals) { h.Time = 999 }),
		"no operation":   remake(func(h *Header, s *seals) { h.Operations, s.Operations = nil, nil }),
		"one twice": remake(func(h *Header, s *seals) {
			h.Operations = append(h.Operations, h.Operations[0])
			s.Operations = append(s.Operations, s.Operations[0])
		}),
		"missing seal":     remake(func(_ *Header, s *seals) { s.Operations = nil }),
		"another producer": remake(func(h *Header, _ *seals) { h.Producer = account("mallory") }),
		"no seal":          {Data: good.Data},
		"trailing byte":    {Data: append(append([]byte{}, good.Data...), 0), Seal: good.Seal},
	} {
		if _, err := base.Next(bad); err == nil {
			t.Errorf("%s: the block was taken", name)
		}
	}
	if after, err := base.Next(good); err != nil || after.Root() != next.Root() {
		t.Errorf("the good block: %v", err)
	}
	if _, err := next.Next(good); err == nil {
		t.Error("a block was taken twice")
	}

	// Another ledger of alice cannot accept the block, and cannot begin with this
	// ledger's block 0.
	g := genesisOf("alice")
	g.Salt = hash("another salt")
	first := must(w.d.Sealed(base.Block().ID))
	if _, err := Begin(must(g.Encode()), first); !fault.Is(err, "AG0601") {
		t.Errorf("block 0 of another genesis: %v", err)
	}
	if _, err := Begin(must(genesisOf("alice").Encode()), SealedBlock{Data: first.Data, Seal: good.Seal}); !fault.Is(err, "AG0601") {
		t.Errorf("block 0 with another seal: %v", err)
	}

	// A forged chain in the store: only one signature is wrong.
	forged := good
	forged.Seal = first.Seal
	w.ok(w.commit(func(b objectstore.Batch) error {
		id, err := b.Put(objectstore.KindDirectoryBlock, forged.Data)
		if err != nil {
			return err
		}
		return b.PutSeal(id, forged.Seal)
	}))
	if _, err := VerifyChain(w.db, w.d.Ledger(), next.Block().ID); !fault.Is(err, "AG0601") {
		t.Errorf("a forged chain verifies: %v", err)
	}
	if _, err := VerifyChain(w.db, hash("no ledger"), base.Block().ID); err == nil {
		t.Error("a chain verifies for an unknown ledger")
	}
}

func TestGenesisRules(t *testing.T) {
	for name, spoil := range map[string]func(g *Genesis){
		"version":   func(g *Genesis) { g.Version = 2 },
		"owner":     func(g *Genesis) { g.Owner = []byte{1} },
		"threshold": func(g *Genesis) { g.Threshold = 17 },
		"producer":  func(g *Genesis) { g.Producer = "nobody" },
		"engine":    func(g *Genesis) { g.Engine = 0 },
		"salt":      func(g *Genesis) { g.Salt = objectstore.Hash{} },
		"origin":    func(g *Genesis) { g.Origin = &Origin{Ledger: hash("l")} },
	} {
		g := genesisOf("alice")
		spoil(&g)
		if _, err := g.Encode(); err == nil {
			t.Errorf("%s: it was encoded", name)
		}
	}
	g := genesisOf("alice")
	g.Origin = &Origin{Ledger: hash("l"), Block: hash("b"), Directory: hash("d")}
	back, id, err := DecodeGenesis(must(g.Encode()))
	if err != nil || *back.Origin != *g.Origin || id != objectstore.Sum(objectstore.KindGenesis, must(g.Encode())) {
		t.Errorf("a genesis with an origin came back as %v, %v", back, err)
	}
}

// TestNamesAndIdsAreThoseOfHistory checks that dd and branch accept the same names and
// compute the same ids.
func TestNamesAndIdsAreThoseOfHistory(t *testing.T) {
	for _, name := range []string{"", "main", "eu/berlin", "a..b", "a//b", "/a", "a/", "a.lock", "x.lock/b", "a.", "_a", "-a", "a/-b", "A", "ä",
		"a b", "v1.2_3-x", strings.Repeat("a", 100), strings.Repeat("a", 101), "a/.b", "HEAD", "a@b", "a.b./c"} {
		_, err := branch.ParseName(name)
		if (err == nil) != (checkName(name) == nil) {
			t.Errorf("%q: history says %v, the directory %v", name, err, checkName(name))
		}
	}
	if must(branchID(hash("l"), account("bob"), hash("s"))) != must(branch.NewID(hash("l"), account("bob"), hash("s"))) {
		t.Error("a branch has two ids")
	}
}

// TestAChangeLongAfterTheNewestBlock checks that a change is dated by the clock, even
// long after the newest block.
func TestAChangeLongAfterTheNewestBlock(t *testing.T) {
	w := newWorld(t)
	at := w.head().Block().Time + 10*MaxOperationLife
	op, err := Propose(w.head(), SetVisibility{Public: true}, at, hash("late"), nil, ledgertest.Key("alice"))
	w.ok(err)
	w.ok(w.commit(func(b objectstore.Batch) error {
		_, err := w.d.Append(b, at, []SignedOperation{op}, nil, ledgertest.Key("alice"))
		return err
	}))
	if !w.head().Public() {
		t.Error("the change is not in force")
	}
}

// countingStore counts the objects that are read.
type countingStore struct {
	objectstore.Store
	reads int
}

func (s *countingStore) Get(id objectstore.Hash) (objectstore.Kind, []byte, error) {
	s.reads++
	return s.Store.Get(id)
}

func TestHeadIsReadOnce(t *testing.T) {
	w := newWorld(t)
	store := &countingStore{Store: w.db}
	d := must(Open(store, w.db))
	first := must(d.Head())
	reads := store.reads
	if again := must(d.Head()); again.Root() != first.Root() || again.Owner() != first.Owner() || store.reads != reads {
		t.Errorf("the same head took %d more reads", store.reads-reads)
	}
	w.ok(w.do("alice", SetVisibility{Public: true}))
	if next := must(d.Head()); !next.Public() || next.Block().Number != 1 {
		t.Errorf("the directory grew, and its head is block %d", next.Block().Number)
	}
	if old := must(d.At(first.Block().ID)); old.Public() {
		t.Error("the first state changed")
	}
}
