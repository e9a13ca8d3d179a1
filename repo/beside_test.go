package repo_test

import (
	"bytes"
	"errors"
	"path/filepath"
	"testing"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// swap exchanges what stands beside the first leaves of two blocks' lists: each is
// well formed and belongs to another hash.
func (s *story) swap(kind objectstore.Kind, of func(branch.Block) branch.List, revs ...string) {
	s.Helper()
	must := func(err error) {
		s.Helper()
		if err != nil {
			s.Fatal(err)
		}
	}
	var ids []objectstore.Hash
	for _, rev := range revs {
		id, err := s.Ledger().Resolve(rev)
		must(err)
		ids = append(ids, id)
	}
	s.reopen(func(dir string) {
		db, err := objectstore.Open(filepath.Join(dir, ".aergo", "db"), objectstore.Options{NodeHash: prolly.NodeHash})
		must(err)
		batch := db.NewBatch()
		defer func() { must(batch.Commit()); must(batch.Close()); must(db.Close()) }()
		lists := make([][]objectstore.Leaf, len(ids))
		for i, id := range ids {
			b, err := branch.Read(db, id)
			must(err)
			lists[i], err = branch.ReadList(db, kind, of(b))
			must(err)
		}
		lists[0][0].Beside, lists[1][0].Beside = lists[1][0].Beside, lists[0][0].Beside
		for _, leaves := range lists {
			data, err := objectstore.EncodeList(leaves)
			must(err)
			_, err = batch.ReplaceBeside(kind, data)
			must(err)
		}
	})
}

// A payload that stands beside the hash of another one is shown to nobody,
// whichever way it is read.
func TestNobodyReadsAFalsePayload(t *testing.T) {
	tier.Slow(t)
	for _, list := range []struct {
		kind objectstore.Kind
		of   func(branch.Block) branch.List
		sql  string // reads it
	}{
		{objectstore.KindTransactionList, func(b branch.Block) branch.List { return b.Transactions }, "SELECT args FROM txs()"},
		{objectstore.KindReceiptList, func(b branch.Block) branch.List { return b.Receipts }, "SELECT fields FROM events()"},
		{objectstore.KindChangeList, func(b branch.Block) branch.List { return b.Changes }, "SELECT new FROM history('people.person')"},
	} {
		s := begin(t, fixed(83))
		s.deploy("", "people", people)
		s.call("", "people", "add", args{"id": int64(1), "name": "Bob Builder", "note": ""})
		s.call("", "people", "add", args{"id": int64(1 << 40), "name": "Eve Example", "note": ""})
		info, err := s.Ledger().Block("main")
		if err != nil {
			t.Fatal(err)
		}
		s.swap(list.kind, list.of, "main", "main~1")
		id := info.Calls[0].Transaction.String()
		reads := map[string]func() error{
			"a query": func() error {
				rows, err := s.Query(ctx, "", list.sql)
				if err != nil {
					return err
				}
				defer rows.Close()
				for rows.Next() {
				}
				return rows.Err()
			},
			"show":    func() error { _, err := s.Ledger().Transaction(id); return err },
			"a block": func() error { _, err := s.Ledger().Block("main"); return err },
			"a proof": func() error { _, err := s.ProveTransaction(ctx, s.key, id); return err },
		}
		if list.kind != objectstore.KindChangeList {
			reads["log"] = func() error {
				return s.Repository.Ledger().Log(ctx, "", false, 0, func(ledger.Entry) error { return nil })
			}
		}
		for what, read := range reads {
			if err := read(); err == nil {
				t.Errorf("%v: %s shows what stands beside another hash", list.kind, what)
			}
		}
	}
}

// A copy of a block's list takes nothing away from the stored one, and a good one brings
// back what is missing or false in it. What was erased on purpose stays so.
func TestGoodCopiesMendLists(t *testing.T) {
	s := begin(t, fixed(84))
	s.deploy("", "people", people)
	s.call("", "people", "add", args{"id": int64(1), "name": "Bob Builder", "note": "here"})
	id, err := s.Ledger().Resolve("main")
	if err != nil {
		t.Fatal(err)
	}
	s.reopen(func(dir string) {
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		db, err := objectstore.Open(filepath.Join(dir, ".aergo", "db"), objectstore.Options{NodeHash: prolly.NodeHash, Whole: sqlcontract.Whole})
		must(err)
		defer func() { must(db.Close()) }()
		b, err := branch.Read(db, id)
		must(err)
		for kind, list := range map[objectstore.Kind]branch.List{
			objectstore.KindTransactionList: b.Transactions, objectstore.KindReceiptList: b.Receipts, objectstore.KindChangeList: b.Changes,
		} {
			write := func(do func(objectstore.Batch) error) {
				t.Helper()
				batch := db.NewBatch()
				must(errors.Join(do(batch), batch.Commit(), batch.Close()))
			}
			put := func(copies ...[]byte) {
				t.Helper()
				write(func(batch objectstore.Batch) (err error) {
					for _, data := range copies {
						_, e := batch.Put(kind, data)
						err = errors.Join(err, e)
					}
					return err
				})
			}
			_, good, err := db.Get(list.Root)
			must(err)
			holds := func(what string, want []byte) {
				t.Helper()
				if _, got, err := db.Get(list.Root); err != nil || !bytes.Equal(got, want) {
					t.Errorf("%v, %s: another copy is stored, %v", kind, what, err)
				}
			}
			var bad []byte
			for what, change := range map[string]func([]byte) []byte{
				"stripped":         func([]byte) []byte { return nil },
				"false at its end": func(beside []byte) []byte { beside[len(beside)-1] ^= 1; return beside },
				"false in front":   func(beside []byte) []byte { beside[len(beside)/4] ^= 1; return beside },
			} {
				leaves, err := objectstore.DecodeList(good)
				must(err)
				for i := range leaves {
					leaves[i].Beside = change(bytes.Clone(leaves[i].Beside))
				}
				bad, err = objectstore.EncodeList(leaves)
				must(err)
				put(bad)
				holds("a copy that is "+what, good)
				write(func(batch objectstore.Batch) error { return batch.Erase(list.Root) })
				put(bad) // it comes first
				holds(what, bad)
				put(good)
				holds(what+" and mended", good)
				write(func(batch objectstore.Batch) error { return batch.Erase(list.Root) })
				put(bad, good, bad)
				holds(what+" and mended in one batch", good)
			}
			write(func(batch objectstore.Batch) error { _, err := batch.ReplaceBeside(kind, bad); return err })
			put(good)
			holds("set on purpose", bad)
			write(func(batch objectstore.Batch) error { _, err := batch.ReplaceBeside(kind, good); return err })
			put(bad)
			holds("brought back", good)
		}
	})
	s.verify()
}
