package sqlcontract

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/ahead"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/changeset"
)

// Rebuild computes a block's roots without executing anything: it applies the change list, the rows of aergo_seen that follow
// from the transactions, and the deletion of expired rows to the parent's state. It fails unless every old value matches the
// state and the change list is split as by Seal. Comparing the roots with the block's header verifies the state in a second way.
// Rebuild uses only ids, accounts, salts and expiries of the transactions, so they may be unverified or erased.
func (e *Engine) Rebuild(parent objectstore.Hash, time int64, txs []Transaction, receipts []Receipt, changes []objectstore.Leaf) (*Sealed, error) {
	return e.RebuildList(&Sealed{State: parent}, time, txs, receipts, objectstore.ListOf(changes))
}

// RebuildList is Rebuild for the block after parent, whose state need not be stored, and for a change list that need not be in memory.
// For a stored state, parent needs only the field State.
func (e *Engine) RebuildList(parent *Sealed, time int64, txs []Transaction, receipts []Receipt, changes *objectstore.List) (*Sealed, error) {
	if len(txs) != len(receipts) {
		return nil, fmt.Errorf("rebuilding a state: %d transactions have %d receipts", len(txs), len(receipts))
	}
	b := &rebuild{base: e.stateOf(parent), txs: txs, receipts: receipts}
	gone, err := e.expired(b.base, time)
	if err != nil {
		return nil, fmt.Errorf("rebuilding a state: %w", err)
	}
	for _, row := range gone {
		b.overlay.Lay(&rowset.Change{Key: row.key})
	}
	if n := len(txs); n > 0 {
		last, err := DecodeHeader(txs[n-1].Data)
		if err != nil {
			return nil, err
		}
		b.tally = e.tally(last.OfMerge() && receipts[n-1].Status == StatusOK)
	}
	if err := b.read(changes); err != nil {
		return nil, fmt.Errorf("rebuilding a state: %w", err)
	}
	d, err := seal(len(txs),
		func() (*prolly.Map, error) { return b.overlay.Advance(b.base) },
		func() ([3]*objectstore.List, error) {
			return [3]*objectstore.List{objectstore.ListOf(b.txLeaves), objectstore.ListOf(b.answers), changes}, nil
		})
	if err != nil {
		return nil, fmt.Errorf("rebuilding a state: %w", err)
	}
	d.NeedsEngine2, d.deploys = b.needsEngine2, b.deploys
	return d, nil
}

// rebuild is the state during Rebuild.
type rebuild struct {
	base    *prolly.Map
	overlay changeset.Overlay // the changes that base lacks
	tally   tally

	txs               []Transaction
	receipts          []Receipt
	txLeaves, answers []objectstore.Leaf // of the finished transactions
	open              rebuiltTransaction // the next one
	last              changeset.Leaf     // the last one that was applied

	needsEngine2, deploys bool
}

// rebuiltTransaction sums up the rows of a transaction so far.
type rebuiltTransaction struct {
	header    Header
	changed   cost
	counted   uint64 // see countChanged
	ownRows   bool   // not all are derived
	falseRows error  // reported unless the transaction fails a more general check
}

// read applies all transactions. It refuses a change list that is not split as by Seal.
func (b *rebuild) read(changes *objectstore.List) error {
	if err := b.begin(); err != nil {
		return err
	}

	parent, isLarge := b.base, changes.Len() > fewLeaves
	decode := func(emit func(decodedLeaf) error) error {
		for stored, err := range changes.Leaves() {
			if err != nil {
				return err
			}
			leaf, rows, err := changeset.Decode[RowChange](stored)
			if err != nil {
				return err
			}
			if isLarge {
				prefetch(parent, rows)
			}
			if err := emit(decodedLeaf{leaf, rows}); err != nil {
				return err
			}
		}
		return nil
	}
	if err := ahead.Pass(isLarge, decode, b.applyLeaf); err != nil {
		return err
	}
	return b.finishUpTo(len(b.txs))
}

// fewLeaves is the length up to which a change list is decoded by the goroutine that applies it.
const fewLeaves = 16

// A decodedLeaf is a leaf of a change list with its rows.
type decodedLeaf struct {
	changeset.Leaf
	rows []RowChange
}

// applyLeaf applies the next leaf of the change list.
func (b *rebuild) applyLeaf(leaf decodedLeaf) error {
	if leaf.Transaction >= uint64(len(b.txs)) || leaf.Transaction < b.last.Transaction {
		return fmt.Errorf("the change list names transaction %d out of order", leaf.Transaction)
	}
	if err := leaf.Follows(b.last); err != nil {
		return err
	}
	if err := b.finishUpTo(int(leaf.Transaction)); err != nil {
		return err
	}

	rows := leaf.rows
	b.last = leaf.Leaf
	b.needsEngine2 = b.needsEngine2 || newRows(rows)
	b.open.changed = b.open.changed.with(rows)
	b.open.counted += countChanged(rows)
	for i := range rows {
		b.open.ownRows = b.open.ownRows || !rows[i].Derived()
		if b.open.falseRows == nil {
			b.open.falseRows = b.apply(&rows[i])
		}
	}
	return nil
}

// begin opens the next transaction, if there is one.
func (b *rebuild) begin() (err error) {
	if b.open = (rebuiltTransaction{}); len(b.answers) < len(b.txs) {
		b.open.header, err = DecodeHeader(b.txs[len(b.answers)].Data)
	}
	return err
}

// finishUpTo finishes the transactions before a position.
func (b *rebuild) finishUpTo(position int) error {
	for i := len(b.answers); i < position; i++ {
		if err := b.finish(b.txs[i], b.receipts[i]); err != nil {
			return fmt.Errorf("transaction %d: %w", i, err)
		} else if err := b.begin(); err != nil {
			return err
		}
	}
	return nil
}

// get gives a row's value, or wire.Erased.
func (b *rebuild) get(key []byte) ([]byte, error) {
	if r := b.overlay.Find(key); r != nil {
		return r.New, nil
	}
	v, _, err := b.base.Get(key)
	if errors.Is(err, prolly.ErrErased) {
		hash, ok, err := b.base.Hash(key)
		if !ok || err != nil {
			return nil, err
		}
		return wire.Erased(hash), nil
	}
	return v, err
}

// apply checks and applies a row of the open transaction.
func (b *rebuild) apply(r *RowChange) error {
	h := &b.open.header
	if bytes.HasPrefix(r.Key, seenRows) && !h.OfMerge() {
		return errors.New("the change list has a row of aergo_seen")
	}
	if h.Kind != KindDeploy && SameValue(r.Old, r.New) {
		return fmt.Errorf("row %x is in the change list, but does not change", r.Key)
	}
	name, _, _, err := RowKey(r.Key)
	if err != nil {
		return err
	}
	if h.Kind == KindPatch && IsSystem(name) && name != systemSeen && name != systemTotal && !rowproof.IsEntry(r.Key) {
		return fmt.Errorf("a patch changes a row of %s", name)
	}
	b.deploys = b.deploys || name == systemContract
	old, err := b.get(r.Key)
	if err != nil {
		return err
	}
	if !SameValue(old, r.Old) {
		return fmt.Errorf("row %x had another value than the change list says", r.Key)
	}
	if b.overlay.Lay((*rowset.Change)(r)); len(b.overlay.Rows()) < prolly.BulkEdits {
		return nil
	}
	b.base, err = b.overlay.Advance(b.base)
	b.overlay = changeset.Overlay{}
	return err
}

// finish checks the open transaction after its last row, and records it in aergo_seen.
func (b *rebuild) finish(tx Transaction, receipt Receipt) error {
	leaf, err1 := tx.Leaf()
	answer, err2 := receipt.Leaf()
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	b.txLeaves, b.answers = append(b.txLeaves, leaf), append(b.answers, answer)
	h, rows := b.open.header, b.open.changed.rows
	b.needsEngine2 = b.needsEngine2 || h.Version > 1 || newOutput(receipt.Said)
	c := b.open.changed.of(tx, answer, receipt)
	switch {
	case c.changes > uint64(changesBound(h)):
		return errors.New("it changes more rows than a transaction is allowed to")
	case !b.tally.add(c):
		return errors.New("with this transaction the block exceeds its budget")
	case receipt.Transaction != tx.ID():
		return errors.New("its receipt is for another transaction")
	case receipt.Changed != b.open.counted:
		return fmt.Errorf("its receipt has %d changed rows, but the change list has %d", receipt.Changed, b.open.counted)
	case receipt.Status != StatusOK && rows > 0 && (receipt.Fee == 0 || b.open.ownRows):
		return errors.New("it failed, but the change list has rows for it")
	case b.open.falseRows != nil || !receipt.leavesRow():
		return b.open.falseRows
	}
	key, err := h.Once().key()
	if err != nil {
		return err
	}
	was, err := b.get(key)
	if err != nil {
		return err
	}
	excluded, err := encodeSeen(tx.ID(), StatusExcluded)
	if err != nil {
		return err
	}
	if was != nil && !bytes.Equal(was, excluded) {
		return fmt.Errorf("transaction %s ran before, or another transaction with the same salt did", tx.ID().Short())
	}
	value, err := encodeSeen(tx.ID(), receipt.Status)
	b.overlay.Lay(&rowset.Change{Key: key, New: value})
	return err
}
