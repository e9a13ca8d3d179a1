package migrate

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// oldBlock is a block of format 0 whose signatures are valid, and whose changes lead to its state.
type oldBlock struct {
	branch.Block
	seal []byte
	txs  []oldTransaction
}

type oldTransaction struct {
	sqlcontract.Transaction
	header  sqlcontract.Header
	args    map[string]any
	keys    []byte // the descriptor that signed; nil for the account's first one
	receipt oldReceipt
	rows    []sqlcontract.RowChange
}

type oldReceipt struct {
	Transaction hash                `cbor:"1,keyasint"`
	Status      sqlcontract.Status  `cbor:"2,keyasint"`
	Code        string              `cbor:"3,keyasint,omitempty"`
	Text        string              `cbor:"4,keyasint,omitempty"`
	Columns     []string            `cbor:"5,keyasint,omitempty"`
	Rows        [][]any             `cbor:"6,keyasint,omitempty"`
	Events      []sqlcontract.Event `cbor:"7,keyasint,omitempty"`
	Gas         uint64              `cbor:"8,keyasint"`
	Changed     uint64              `cbor:"9,keyasint"`
}

// oldChanges is a leaf of a change list.
type oldChanges struct {
	_        struct{} `cbor:",toarray"`
	Position uint64
	Rows     [][3][]byte // key, old value, new value
}

// allBlocks checks every object of the store, and returns the blocks by time. That includes the blocks that are on no branch.
func (l *oldLedger) allBlocks(ctx context.Context) ([]hash, error) {
	var ids []hash
	times := map[hash]int64{}
	err := l.scan(spaceObject, func(name string, stored []byte) error {
		if len(name) != objectstore.HashSize {
			return damaged("%x is not the id of an object", name)
		}
		id := hash([]byte(name))
		kind, data, err := checkObject(id, stored)
		if err != nil || kind != objectstore.KindBlock {
			return cmp.Or(err, ctx.Err())
		}
		h, err := decode[branch.Header](data, "block "+id.Short())
		if err != nil {
			return err
		}
		onlyPickSource := l.descendsFrom(h.Ledger) && !l.inherits(id)
		if !onlyPickSource {
			ids, times[id] = append(ids, id), h.Time
		}
		return nil
	})
	slices.SortStableFunc(ids, func(a, b hash) int { return cmp.Compare(times[a], times[b]) })
	return ids, err
}

func (l *oldLedger) header(id hash) (branch.Header, error) {
	return read[branch.Header](l.oldStore, id, objectstore.KindBlock)
}

func (l *oldLedger) block(id hash) (b oldBlock, err error) {
	if l.inherits(id) {
		return l.origin.block(id)
	}
	b.ID = id
	if b.Header, err = l.header(id); err != nil {
		return b, err
	}
	if err := b.Check(); err != nil {
		return b, damaged("%w", err)
	}
	if _, known := l.states[b.Directory]; !known || b.Ledger != l.id {
		return b, damaged("directory block %s is not in the ledger's chain", b.Directory.Short())
	}
	if b.seal, err = l.seal(id); err != nil {
		return b, err
	}
	if _, err := l.signed(b.Directory, b.Producer, b.seal, sign.PurposeBlock, id); err != nil {
		return b, err
	}
	if err := l.checkProducer(b.Header); err != nil {
		return b, err
	}
	if b.txs, err = l.transactions(b.Header); err != nil {
		return b, err
	}
	return b, l.checkState(b)
}

// checkProducer checks that the signer of a block was its branch's producer, or the creator of an unregistered branch.
func (l *oldLedger) checkProducer(h branch.Header) error {
	known, registered, err := record[dd.Branch](l, h.Directory, "branch", h.Branch[:])
	if err == nil && !registered {
		var d branch.Descriptor
		d, err = read[branch.Descriptor](l.oldStore, h.Branch, objectstore.KindBranch)
		known.Producer = d.Creator
	}
	if err == nil && known.Producer != h.Producer {
		return damaged("%s was not the producer of branch %s", h.Producer, h.Branch.Short())
	}
	return err
}

func (l *oldLedger) transactions(h branch.Header) ([]oldTransaction, error) {
	leaves, err1 := l.list(objectstore.KindTransactionList, h.Transactions)
	receipts, err2 := l.list(objectstore.KindReceiptList, h.Receipts)
	changes, err3 := l.list(objectstore.KindChangeList, h.Changes)
	err := cmp.Or(err1, err2, err3)
	if err != nil {
		return nil, err
	}
	txs := make([]oldTransaction, len(leaves))
	for i := range txs {
		t := &txs[i]
		if t.Transaction, err = sqlcontract.FromLeaf(leaves[i]); err == nil {
			t.header, t.args, err = t.Read()
		}
		if err != nil {
			return nil, damaged("%v", err)
		}
		id := t.ID()
		if t.keys, err = l.signed(h.Directory, t.header.Account, t.Seal, sign.PurposeTransaction, id); err != nil {
			return nil, err
		}
		if t.receipt, err = decode[oldReceipt](receipts[i].Data, "a receipt"); err != nil {
			return nil, err
		}
		if t.args == nil || t.receipt.Transaction != id {
			return nil, damaged("transaction %s lacks its arguments or its receipt", id.Short())
		}
	}
	for _, leaf := range changes {
		g, err := decode[oldChanges](leaf.Data, "a change list")
		if err != nil {
			return nil, err
		}
		if g.Position >= uint64(len(txs)) {
			return nil, damaged("a change list names transaction %d of %d", g.Position, len(txs))
		}
		for _, r := range g.Rows {
			txs[g.Position].rows = append(txs[g.Position].rows, sqlcontract.RowChange{Key: r[0], Old: r[1], New: r[2]})
		}
	}
	return txs, nil
}

// checkState checks that the changes of a block are exactly the difference between its parent's rows and its own. The new state is built from the
// changes, so by induction it has the rows that the old program shows.
func (l *oldLedger) checkState(b oldBlock) (err error) {
	parent := branch.Header{State: prolly.EmptyRoot()}
	if len(b.Parents) > 0 {
		if parent, err = l.header(b.Parents[0]); err != nil {
			return err
		}
	}
	net := map[string]sqlcontract.RowChange{}
	for _, t := range b.txs {
		for _, r := range t.rows {
			if earlier, ok := net[string(r.Key)]; ok {
				r.Old = earlier.Old
			}
			if net[string(r.Key)] = r; isSeen(r.Key) || bytes.Equal(r.Old, r.New) {
				delete(net, string(r.Key))
			}
		}
	}
	left := len(net)
	compare := func(key, old, new []byte) error {
		if r := net[string(key)]; !bytes.Equal(r.Old, old) || !bytes.Equal(r.New, new) {
			return damaged("row %q differs between the block's changes and its state", key)
		}
		left--
		return nil
	}
	was, is, seen := prolly.Load(l.nodes, parent.State), prolly.Load(l.nodes, b.State), []byte(seenPrefix)
	err = cmp.Or(prolly.Diff(was, is, nil, seen, compare), prolly.Diff(was, is, wire.KeyPrefixEnd(seen), nil, compare))
	if err == nil && left != 0 {
		return damaged("the block's state lacks %d of its changes", left)
	}
	return err
}
