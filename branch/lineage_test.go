package branch_test

import (
	"crypto/sha256"
	"math/bits"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// treeHead is MTH of RFC 6962, section 2.1.
func treeHead(ids []objectstore.Hash) objectstore.Hash {
	switch len(ids) {
	case 0:
		return sha256.Sum256(nil)
	case 1:
		return sha256.Sum256(slices.Concat([]byte{0}, ids[0][:]))
	}
	k := 1 << (bits.Len(uint(len(ids)-1)) - 1)
	left, right := treeHead(ids[:k]), treeHead(ids[k:])
	return sha256.Sum256(slices.Concat([]byte{1}, left[:], right[:]))
}

// TestHeadersCommitToTheirAncestors makes three blocks of engine 1, and a hundred of engine 2.
func TestHeadersCommitToTheirAncestors(t *testing.T) {
	d := draw(t, "G -> A -> B")
	parent := d.blocks["B"]
	var ids []objectstore.Hash
	var producer, verifier branch.Lineage
	for range 100 {
		ids = append(ids, parent.ID)
		h := header("", parent)
		h.Engine = 2
		if verifier.Check(h, d.history, parent.Header) == nil {
			t.Fatal("a header without the root passes")
		}
		if err := producer.Commit(&h, nil, parent.Header); err != nil { // it reads no header
			t.Fatal(err)
		}
		if a := must(h.Ancestors()); a.Size != uint64(len(ids)) || a.Root != treeHead(ids) {
			t.Fatalf("after %d blocks: %+v", len(ids), a)
		}
		if err := new(branch.Lineage).Check(h, d.history, parent.Header); err != nil {
			t.Fatal(err)
		}
		other := h
		other.Parents = []objectstore.Hash{hash("another parent")}
		if verifier.Check(other, d.history, parent.Header) == nil {
			t.Fatal("the root of another history passes")
		}
		parent = must(branch.NewBlock(h))
		if err := d.db.Update(func(b objectstore.Batch) error { return d.history.Put(b, parent, nil) }); err != nil {
			t.Fatal(err)
		}
		provesAncestors(t, d.history, parent, append(ids, parent.ID))
	}
	parent.Engine = 1
	if err := parent.Check(); !fault.Is(err, fault.NewerFormat) {
		t.Errorf("a header of engine 1 with the root: %v", err)
	}
}

// provesAncestors checks the path of each block in ids, which run from the oldest ancestor to head.
func provesAncestors(t *testing.T, history *branch.History, head branch.Block, ids []objectstore.Hash) {
	t.Helper()
	oldest := must(head.OldestAncestor())
	for i, id := range ids {
		number := oldest + branch.Number(i)
		path := must(history.AncestorPath(head, number))
		if err := head.VerifyAncestor(id, number, path); err != nil {
			t.Fatal(err)
		}
		if head.VerifyAncestor(hash("another block"), number, path) == nil || head.VerifyAncestor(id, number-1, path) == nil ||
			head.VerifyAncestor(id, number+1, path) == nil || head.VerifyAncestor(id, number, append(path, id)) == nil {
			t.Fatalf("the path from #%d to #%d proves something else", number, head.Number)
		}
	}
	for _, outside := range []branch.Number{oldest - 1, head.Number + 1} {
		if _, err := history.AncestorPath(head, outside); err == nil {
			t.Fatalf("a path from #%d to #%d", outside, head.Number)
		}
	}
}
