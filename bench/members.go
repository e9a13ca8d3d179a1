package main

import (
	"crypto"
	"crypto/rand"
	"fmt"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func descriptorOf(key crypto.Signer) sign.Descriptor {
	return must(sign.KeyDescriptor(must(sign.KeyOf(key))))
}

// enrolMany gives n new accounts a name and the role writer, in 1,000 directory blocks, or more if they do not fit. The blocks are
// signed, verified and stored as usual, but only the last state is stored: the others would take tens of gigabytes.
func enrolMany(r *repo.Repository, owner crypto.Signer, n int) {
	perBlock := min(max(1, n/1000), 100)
	db, by := r.Ledger().Store(), descriptorOf(owner)
	held := &heldNodes{Store: db, nodes: map[objectstore.Hash]heldNode{}}
	d := must(dd.Open(held, db))
	head := must(d.Head()).Block()
	signed := func(kind dd.OperationKind, c dd.Change) dd.SignedOperation {
		op := dd.Operation{Version: 1, Ledger: head.Ledger, Kind: kind, Body: must(wire.Marshal(c)), Account: head.Producer, Created: head.Time, Base: head.ID}
		must(rand.Read(op.Salt[:]))
		o := dd.SignedOperation{Data: must(wire.Marshal(op))}
		o.Seal = must(sign.SealBytes(by, must(sign.Sign(owner, sign.PurposeDirectory, head.Ledger, o.ID()))))
		return o
	}
	for from := 0; from < n; from += perBlock {
		var ops []dd.SignedOperation
		for i := from; i < min(n, from+perBlock); i++ {
			member := descriptorOf(must(keys.New(nil)))
			ops = append(ops, signed(dd.KindIdentity, dd.AddIdentity{Name: fmt.Sprint("member-", i), Descriptor: member.Bytes()}),
				signed(dd.KindGrant, dd.Grant{Role: dd.Writer, Pattern: "*", Account: objectstore.Account(sign.AccountOf(member))}))
		}
		check(db.Update(func(b objectstore.Batch) error {
			s, err := d.Append(holdingBatch{b, held}, time.Now().UnixMilli(), ops, nil, owner)
			head = s.Block()
			return err
		}))
		if held.added > 256<<20 {
			held.keepOnly(head)
		}
	}
	held.keepOnly(head)
	for len(held.nodes) > 0 {
		check(db.Update(held.moveSome))
	}
}

// heldNodes is a store that keeps new nodes of the directory's maps in memory.
type heldNodes struct {
	objectstore.Store
	nodes map[objectstore.Hash]heldNode
	added int // bytes since keepOnly
}

type heldNode struct {
	kind objectstore.Kind
	data []byte
}

func (h *heldNodes) Get(id objectstore.Hash) (objectstore.Kind, []byte, error) {
	if n, ok := h.nodes[id]; ok {
		return n.kind, n.data, nil
	}
	return h.Store.Get(id)
}

// keepOnly forgets the nodes that are neither in a block's state nor in its index.
func (h *heldNodes) keepOnly(b dd.Block) {
	const indexExtension = 2
	var index objectstore.Hash
	check(wire.Unmarshal(b.Extensions[indexExtension], &index))
	kept := map[objectstore.Hash]heldNode{}
	never := func(objectstore.Hash) bool { return false }
	check(prolly.Sweep(h, nil, []objectstore.Hash{b.State, index}, never, func(id objectstore.Hash, _ []byte) error {
		if n, ok := h.nodes[id]; ok {
			kept[id] = n
		}
		return nil
	}))
	h.nodes, h.added = kept, 0
}

// moveSome moves nodes from memory into a batch.
func (h *heldNodes) moveSome(b objectstore.Batch) error {
	size := 0
	for id, n := range h.nodes {
		delete(h.nodes, id)
		size += len(n.data)
		if err := b.PutHashed(id, n.kind, n.data); err != nil || size > 16<<20 {
			return err
		}
	}
	return nil
}

// holdingBatch is a batch whose nodes go to memory.
type holdingBatch struct {
	objectstore.Batch
	held *heldNodes
}

func (b holdingBatch) PutHashed(id objectstore.Hash, kind objectstore.Kind, data []byte) error {
	b.held.nodes[id] = heldNode{kind, data}
	b.held.added += len(data)
	return nil
}
