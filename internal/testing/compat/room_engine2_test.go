package compat_test

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// twoContracts returns a shell in a ledger of engine 2 with the contracts north and south.
func twoContracts(t *testing.T) shell {
	s := newShell(t)
	s.write("people.sql", must(os.ReadFile("testdata/people.sql")))
	s.ok("init")
	s.ok("deploy people.sql --name north --yes")
	s.ok("deploy people.sql --name south --yes")
	return s
}

// TestRoomForPathsToOldBlocks proves the first block of a ledger by the header of its head and a path of three hashes.
func TestRoomForPathsToOldBlocks(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := twoContracts(t)
	for i := range 5 {
		s.ok(fmt.Sprint("call north.enrol name=Otto id=", i))
	}
	var head branch.Block
	var ancestors []objectstore.Leaf
	s.inside(".", func(l *ledger.Ledger) {
		head = must(l.History().Read(must(l.Resolve("main"))))
		for b := head; len(b.Parents) > 0; b = must(l.History().Read(b.Parents[0])) {
			ancestors = slices.Insert(ancestors, 0, objectstore.Leaf{Data: b.Parents[0][:]})
		}
	})
	a, path := must(head.Ancestors()), must(objectstore.ProveLeaf(ancestors, 0))
	if err := objectstore.VerifyLeaf(a.Root, ancestors[0].Data, 0, a.Size, path); err != nil || len(path) != 3 {
		t.Errorf("a path of %d hashes: %v", len(path), err)
	}
	if objectstore.VerifyLeaf(a.Root, ancestors[1].Data, 0, a.Size, path) == nil {
		t.Error("the path proves another block")
	}
}

// TestRoomForErasureByRow makes a call whose id stays when one row of its arguments is erased.
func TestRoomForErasureByRow(t *testing.T) {
	t.Parallel()
	var rows []objectstore.Leaf
	for i, name := range []string{"Erika", "Otto"} {
		values := cbor(salt([]byte(name), i), i, name)
		rows = append(rows, objectstore.Leaf{Data: sum(0x33, values), Beside: values})
	}
	id := hash{1}
	tx := must(sqlcontract.Unsigned(sqlcontract.Request{Kind: sqlcontract.KindCall, Ledger: id, Contract: "people", Action: "enrol", Account: keys.Account(owner), Created: written}, nil))
	h := must(sqlcontract.DecodeHeader(tx.Data))
	h.Arguments, h.Extensions = objectstore.ListRoot(rows), wire.Extensions{2: {2}}

	rows[0].Beside = nil
	if kept := must(objectstore.EncodeList(rows)); objectstore.ListRoot(rows) != h.Arguments || bytes.Contains(kept, []byte("Erika")) || !bytes.Contains(kept, []byte("Otto")) {
		t.Error("erasing a row changes the root, or not just that row")
	}
	// The list is a new object, so the leaf of the transaction looks erased.
	if _, _, err := sqlcontract.ReadUnsigned(id, sqlcontract.Transaction{Data: must(wire.Marshal(h))}); !fault.Is(err, fault.NewerFormat) {
		t.Errorf("today's reader says: %v", err)
	}
}

// TestRoomForParallelExecution runs calls of two contracts apart, and assembles the block that running them together gives.
func TestRoomForParallelExecution(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	twoContracts(t).inside(".", func(l *ledger.Ledger) {
		head := must(l.History().Read(must(l.Resolve("main"))))
		tree := must(l.TreeOf(head.State))
		defer tree.Close()
		begin := func() *sqlcontract.Session {
			return must(tree.Begin(sqlcontract.Block{Parent: head.State, Branch: head.Branch, Number: uint64(head.Number) + 1, Time: head.Time, Engine: head.Engine}))
		}
		var calls []sqlcontract.VerifiedTransaction
		var receipts []sqlcontract.Receipt
		var rows [][]sqlcontract.RowChange
		for _, contract := range []string{"north", "south"} {
			call := must(l.Verifier().Sign(sqlcontract.Request{Kind: sqlcontract.KindCall, Ledger: l.ID(), Contract: contract, Action: "enrol",
				Args: map[string]any{"id": int64(1), "name": "Otto"}, Account: keys.Account(owner), Created: l.Now()}, owner, nil))
			alone := begin()
			calls, receipts, rows = append(calls, call), append(receipts, must(alone.Run(call))), append(rows, alone.Changes(0))
			check(alone.Rollback())
		}
		seal := func(record func(s *sqlcontract.Session, i int)) [3]hash {
			s := begin()
			defer s.Rollback()
			record(s, 0)
			record(s, 1)
			d := must(s.Seal())
			return [3]hash{d.State, d.Receipts, d.Changes}
		}
		together := seal(func(s *sqlcontract.Session, i int) { must(s.Run(calls[i])) })
		assembled := seal(func(s *sqlcontract.Session, i int) { check(s.Assume(calls[i], receipts[i], rows[i])) })
		if together != assembled || len(rows[0]) == 0 {
			t.Errorf("the roots are %v and %v", together, assembled)
		}
	})
}
