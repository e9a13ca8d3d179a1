package repo_test

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/ledger/proof/short"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// lightly verifies a short proof with the verifier that links no database, and accepts its gaps.
func (s *story) lightly(file, directory []byte) (short.Report, error) {
	id := s.Ledger().ID()
	return short.Verify(file, short.Options{Ledger: &id, Directory: directory, Accept: proof.AllGaps()})
}

func (s *story) directs(changes ...dd.Change) {
	s.Helper()
	for _, c := range changes {
		if err := s.Direct(keyOf("alice"), c); err != nil {
			s.Fatal(err)
		}
	}
}

// sales makes n blocks on a branch, and returns the first call.
func (s *story) sales(branch string, n int) repo.Result {
	s.Helper()
	first := s.call(branch, "shop", "sell", args{"sku": "tea", "n": int64(1)})
	for range n - 1 {
		s.sales(branch, 1)
	}
	return first
}

// stamps stores a stamp of the head that no verifier would trust, and returns that head.
func (s *story) stamps(source string) objectstore.Hash { return s.stampsWith(source, []byte("token")) }

func (s *story) stampsWith(source string, token []byte) objectstore.Hash {
	s.Helper()
	b := sure(s.Ledger().History().Read(s.head("main").Head))
	st := stamp.Stamp{Head: stamp.Head{Ledger: b.Ledger, Branch: b.Branch, Number: b.Number, Block: b.ID}, Token: token, Source: source}
	s.call("", "stamps", "store", args{"number": int64(b.Number), "stamp": sure(st.Encode())})
	return b.ID
}

const stampsContract = `DIALECT 1;
CREATE TABLE stamped_head (number INTEGER NOT NULL, position INTEGER NOT NULL, stamp BLOB NOT NULL, PRIMARY KEY (number, position));
CREATE ACTION store(:number INTEGER, :stamp BLOB) PUBLIC AS BEGIN INSERT INTO stamped_head VALUES (:number, 1, :stamp); END;`

func TestShortAndFullProofsSayTheSame(t *testing.T) {
	s := begin(t, fixed(1))
	s.tea(100)
	s.grant(dd.Writer, "*", "bob")
	old := s.sales("", 40)
	s.rotate("alice", "alice 2")
	s.key = keyOf("alice 2")
	s.sales("", 1)
	for what, prove := range map[string]func(*repo.Repository) ([]byte, error){
		"a row": func(r *repo.Repository) ([]byte, error) {
			return r.ProveRow(ctx, s.key, "main~30", "shop", "item", []any{"tea"})
		},
		"an absence": func(r *repo.Repository) ([]byte, error) {
			return r.ProveRow(ctx, s.key, "", "shop", "item", []any{"rum"})
		},
		"a call": func(r *repo.Repository) ([]byte, error) {
			return r.ProveTransaction(ctx, s.key, old.Transaction.String())
		},
	} {
		file, full := sure(prove(s.Repository)), sure(prove(s.FullProofs()))
		got, want := sure(proof.Verify(file, nil)), sure(proof.Verify(full, nil))
		if want.Version++; !reflect.DeepEqual(got, want) || sure(s.lightly(file, nil)).Block.ID != want.Block {
			t.Errorf("%s:\n%+v\n%+v", what, got, want)
		}
		if bytes.Contains(file, []byte(accountOf("bob"))) {
			t.Errorf("the proof of %s names bob", what)
		}
		s.wants("AG0604", second(s.lightly(full, nil)))
	}
}

func TestAProofNeedsNoKey(t *testing.T) {
	s := begin(t, fixed(2))
	s.tea(10)
	s.publish()
	sold := s.sales("", 1)
	if rep := sure(s.lightly(sure(s.ProveRow(ctx, nil, "main~1", "shop", "item", []any{"tea"})), nil)); rep.Unpublished {
		t.Error("the head statement was not used")
	}
	file := sure(s.ProveTransaction(ctx, nil, sold.Transaction.String()))
	if rep := sure(s.lightly(file, nil)); !rep.Unpublished || len(rep.Notices) != 1 || rep.Call.Args["sku"] != "tea" {
		t.Errorf("the newest block: %+v", rep)
	}
	s.wants("AG0604", second(short.Verify(file, short.Options{})))
	s.wants("AG0604", second(proof.Verify(file, nil)))
	s.wants("AG0502", second(s.As(accountOf("alice")).ProveTransaction(ctx, nil, sold.Transaction.String())))
	sure(s.Undo(ctx, s.key, "main", 1, ""))
	s.sales("", 1)
	s.wants("AG0604", second(proof.Options{Accept: proof.AllGaps()}.JudgeHere(s.Ledger(), file)))
}

func TestAFormerProducerProvesNothing(t *testing.T) {
	for how, end := range map[string]func(*story) dd.Change{
		"replaced":     func(s *story) dd.Change { return s.from("main", "alice") },
		"without role": func(*story) dd.Change { return dd.Revoke{Role: dd.Producer, Pattern: "*", Account: accountOf("bob")} },
	} {
		t.Run(how, func(t *testing.T) {
			s := begin(t, fixed(3))
			s.tea(10)
			s.grant(dd.Producer, "*", "bob")
			s.directs(s.from("main", "bob"))
			s.key = keyOf("bob")
			s.sales("", 1)
			honest, his := s.publish(), s.copied(4)
			s.directs(end(s))
			his.sales("", 1)
			sealed := sure(his.ProveRow(ctx, nil, "", "shop", "item", []any{"tea"}))
			for _, file := range [][]byte{sealed, his.publish(), sure(his.FullProofs().ProveRow(ctx, s.key, "", "shop", "item", []any{"tea"}))} {
				if rep := sure(proof.Judge(file, proof.Options{Accept: proof.AllGaps()})); rep.DirectoryNumber != 3 || rep.DirectoryTime.IsZero() {
					t.Errorf("the report does not date the rights: %+v", rep)
				}
				s.wants("AG0502", second(proof.Judge(file, proof.Options{Directory: s.export()})))
				s.wants("AG0502", second(proof.JudgeHere(s.Ledger(), file)))
			}
			s.wants("AG0502", second(s.lightly(sealed, s.export())))
			sure(proof.JudgeHere(s.Ledger(), honest)) // the replica has its block

			// He signs a statement that names the directory block in which his right has ended.
			st, _, err := s.Ledger().DD().LatestStatement(s.mainBranch().ID)
			st.Directory, st.Epoch = s.says().Block().ID, s.mainBranch().Epoch
			seal := sign.Seal{Signatures: []sign.Signature{sure(sign.Sign(s.key, sign.PurposeHead, st.Ledger, sure(sure(st, err).ID())))}}
			x := sure(s.Ledger().DD().Excerpt(st.Directory))
			_ = dd.VerifyStatement(x.State(), st, sure(seal.Bytes()), dd.Question{}) // records what the verifier reads
			forged := withFields(honest, map[uint64]any{4: sure(x.Encode()), 6: sure(st.Encode()), 7: sure(seal.Bytes())})
			if _, err := s.lightly(forged, nil); code(err) != "AG0604" || !strings.Contains(err.Error(), "may not") {
				t.Errorf("the forged statement: %v", err)
			}
		})
	}
}

func fieldsOf(file []byte) (fields map[uint64]wire.Raw) {
	err := wire.Unmarshal(file, &fields)
	return sure(fields, err)
}

// withFields replaces fields of a proof file. nil removes one.
func withFields(file []byte, changed map[uint64]any) []byte {
	fields := fieldsOf(file)
	for key, v := range changed {
		if delete(fields, key); v != nil {
			fields[key] = sure(wire.Marshal(v))
		}
	}
	return sure(wire.Marshal(fields))
}

func TestACallOutlivesItsKey(t *testing.T) {
	s := begin(t, fixed(5))
	s.tea(100)
	s.grant(dd.Writer, "*", "bob")
	sold, _ := s.as("bob", sells(1))
	s.sales("", 5)
	s.directs(dd.RevokeKey{Account: accountOf("bob"), Last: []dd.Last{{Branch: s.mainBranch().ID, Block: s.head("main").Head}}})
	s.sales("", 5)
	if rep := sure(s.lightly(sure(s.ProveTransaction(ctx, s.key, sold.Transaction.String())), s.export())); rep.Call.Account != accountOf("bob") {
		t.Errorf("%+v", rep.Call)
	}
}

// mergedSale makes a sale on a branch that is merged and then deleted.
func (s *story) mergedSale(consistent bool) string {
	s.Helper()
	s.branch("eu")
	sold := s.sales("eu", 4)
	s.merge("eu", "main", repo.MergeOptions{Consistent: consistent, NoFF: true})
	s.sales("", 4)
	if err := s.DeleteBranch("eu", true); err != nil {
		s.Fatal(err)
	}
	return sold.Transaction.String()
}

func TestProofsOfMergedCalls(t *testing.T) {
	s := begin(t, fixed(6))
	s.tea(100)
	if rep := sure(s.lightly(sure(s.ProveTransaction(ctx, s.key, s.mergedSale(false))), nil)); rep.Branch != "main" || len(rep.Block.Parents) != 2 {
		t.Errorf("a replayed call: %+v", rep.Basis)
	}
	file := sure(s.ProveTransaction(ctx, s.key, s.mergedSale(true)))
	if rep := sure(s.lightly(file, nil)); rep.Branch != "" || rep.MergedInto != "main" || len(rep.Notices) != 1 {
		t.Errorf("a call that main never ran: %+v", rep.Basis)
	}
	s.wants("AG0604", second(s.lightly(withFields(file, map[uint64]any{10: nil}), nil))) // main does not extend its block
}

func TestShortProofsAfterAnUpgrade(t *testing.T) {
	s := openFirstRelease(t, "shop")
	if sure(proof.Verify(s.publish(), nil)).Version != 1 {
		t.Error("engine 1 made a short proof")
	}
	old := sure(proof.Verify(sure(os.ReadFile(filepath.Join(s.dir, "..", "tx.proof"))), nil))
	s.wants(fault.NeedsEngine2, second(s.ProveConsistency(ctx, nil, "", "#1")))
	sure(0, s.Direct(s.key, dd.SetEngine{Engine: 2}))
	row := s.publish()
	if rep := sure(proof.Verify(row, nil)); rep.Version != 2 || rep.Row[1] != int64(475) {
		t.Errorf("a row of engine 1: %+v", rep)
	}
	s.wants(fault.NeedsEngine2, second(s.lightly(row, nil)))
	for price := range 40 {
		s.call("", "shop", "set_price", args{"sku": "tea", "price": 500 + price})
	}
	sure(s.lightly(s.publish(), nil))
	if call := sure(s.ProveTransaction(ctx, s.key, old.Transaction.String())); sure(s.lightly(call, nil)).Block.ID != old.Block {
		t.Errorf("a call of engine 1, in %d bytes", len(call))
	}
}

func TestAProofDatesARowByItsFirstStamps(t *testing.T) {
	s := begin(t, fixed(8))
	s.deploy("", "stamps", stampsContract)
	s.tea(10)
	quotes := func(file []byte, want ...objectstore.Hash) {
		t.Helper()
		got := slicesx.Map(sure(s.lightly(file, nil)).Stamps, func(f stamp.Finding) objectstore.Hash { return f.Block })
		if !slices.Equal(got, want) {
			t.Errorf("stamps of %v, not of %v", got, want)
		}
	}
	first, _, other := s.stamps("a"), s.stamps("a"), s.stamps("b")
	dated := s.publish()
	quotes(dated, first, other)
	sold := s.sales("", 1)
	quotes(s.publish())
	s.wants("AG0604", second(s.lightly(withFields(s.publish(), map[uint64]any{14: fieldsOf(dated)[14]}), nil)))
	s.sales("", 3)
	later := s.stamps("a")
	quotes(sure(s.ProveTransaction(ctx, s.key, sold.Transaction.String())), later)
	s.wants("AG0604", second(s.lightly(withFields(dated, map[uint64]any{13: nil}), nil)))
}

func TestAProofHasAsManyStampsAsFit(t *testing.T) {
	for size, want := range map[int]int{2000: 2, 5000: 1, 12_000: 1} {
		s := begin(t, fixed(8))
		s.deploy("", "stamps", stampsContract)
		s.tea(10)
		sold := s.sales("", 1)
		for _, witness := range []string{"a", "b", "c"} {
			s.stampsWith(witness, make([]byte, size))
		}
		for _, file := range [][]byte{s.publish(), sure(s.ProveTransaction(ctx, s.key, sold.Transaction.String()))} {
			stamps := sure(s.lightly(file, nil)).Stamps
			t.Log(size, len(stamps), len(file))
			if len(stamps) != want || stamps[0].Block != sold.Block || size < 10_000 && len(file) > 10_000 {
				t.Errorf("tokens of %d bytes: %d stamps in %d bytes", size, len(stamps), len(file))
			}
		}
	}
}

// TestWriteShortProofVectors makes the files that package short verifies, changes and fuzzes. Those of validators differ each time.
func TestWriteShortProofVectors(t *testing.T) {
	if os.Getenv("UPDATE") == "" {
		t.Skip("UPDATE=1 writes the vectors")
	}
	var list []map[string]any
	add := func(name string, file []byte) {
		rep := sure(proof.Judge(file, proof.Options{Accept: proof.AllGaps()}))
		list = append(list, map[string]any{"name": name, "ledger": rep.Ledger, "branch": rep.Branch, "block": rep.Block, "kind": rep.Kind, "proof": hex.EncodeToString(file)})
	}
	s := begin(t, fixed(9))
	s.tea(100)
	s.grant(dd.Writer, "*", "bob")
	add("merged call", sure(s.ProveTransaction(ctx, s.key, s.mergedSale(true))))
	add("consistency", sure(s.ProveConsistency(ctx, s.key, "", "#1")))
	s.branch("draft")
	s.sales("draft", 1)
	add("absence in an unpublished block of an unregistered branch", sure(s.ProveRow(ctx, nil, "draft", "shop", "item", []any{"rum"})))
	s.deploy("", "stamps", stampsContract)
	s.stamps("tsa.example")
	add("stamped row", s.publish())
	s.deploy("", "notes", linkedNotes)
	add("absence with tables for a link", sure(s.ProveRow(ctx, s.key, "", "notes", "delivery", []any{"d1"})))
	_, _, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
	for range 3 {
		sure(machines["acme"].Call(ctx, keyOf("acme"), sells(1)))
	}
	add("row of validators", sure(machines["acme"].ProveRow(ctx, nil, "main~2", "shop", "item", []any{"tea"})))
	v := map[string]any{"about": "Short proofs of docs/formats/proof.md: verify each for its ledger and compare.", "proofs": list}
	if err := os.WriteFile("../testdata/vectors/short-proof.json", append(sure(json.MarshalIndent(v, "", "  ")), '\n'), 0o644); err != nil {
		t.Fatal(err)
	}
}
