package migrate

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/definitions"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// saveBytes is how much is written with one sync.
const saveBytes = 8 << 20

// oldExcluded is the verdict of format 0 for an excluded transaction. The lower ones mean included.
const oldExcluded = 3

// writeBlocks imports each block after those that it names.
func (m *migration) writeBlocks(ctx context.Context) error {
	todo, err := m.old.allBlocks(ctx)
	if err != nil {
		return err
	}
	for slices.Reverse(todo); len(todo) > 0; {
		id := todo[len(todo)-1]
		if !m.blocks[id].IsZero() {
			todo = todo[:len(todo)-1]
			continue
		}
		record, missing, err := m.needs(id)
		if todo = append(todo, missing...); err == nil && len(missing) == 0 {
			err = m.writeBlock(id, record)
		}
		if err := cmp.Or(ctx.Err(), err); err != nil {
			return fmt.Errorf("old block %s: %w", id.Short(), err)
		}
		if db := m.new.Store(); db.Held() > saveBytes {
			if err := db.Save(); err != nil {
				return err
			}
		}
	}
	return nil
}

// needs returns the merge record of an old block, and the blocks that must be imported before it.
func (m *migration) needs(id hash) (record branch.MergeRecord, missing []hash, err error) {
	h, err := m.old.header(id)
	if err == nil && !h.MergeRecord.IsZero() {
		record, err = read[branch.MergeRecord](m.old.oldStore, h.MergeRecord, objectstore.KindMergeRecord)
	}
	missing = h.Parents
	if !m.lacksPickSource(id, record) {
		for _, v := range record.Verdicts {
			missing = append(missing, v.Block)
		}
	}
	return record, slices.DeleteFunc(missing, func(id hash) bool { return !m.blocks[id].IsZero() }), err
}

func (m *migration) writeBlock(id hash, record branch.MergeRecord) error {
	old, err := m.old.block(id)
	if err != nil {
		return err
	}
	h, parent, err := m.header(old)
	if err != nil {
		return err
	}
	sealed, err := m.body(old, parent.State)
	if err != nil {
		return err
	}
	h.State = sealed.State
	h.Transactions = branch.List{Root: sealed.Transactions, Count: sealed.Count}
	h.Receipts = branch.List{Root: sealed.Receipts, Count: sealed.Count}
	h.Changes = branch.List{Root: sealed.Changes, Count: sealed.Leaves}
	if err := definitions.Commit(m.new.Engine(), &h, parent.Header, sealed); err != nil {
		return err
	}
	if m.lacksPickSource(id, record) {
		m.note("Old block %s is a cherry-pick in the origin. It keeps its calls, but no longer names their source.", id.Short())
		old.MergeRecord = hash{}
	}
	var b branch.Block
	err = m.new.Store().Update(func(batch objectstore.Batch) (err error) {
		if !old.MergeRecord.IsZero() {
			if h.MergeRecord, err = m.writeMergeRecord(batch, record); err != nil {
				return err
			}
		}
		if b, err = branch.NewBlock(h); err != nil {
			return err
		}
		seal, err := branch.SignBlock(b, m.signer.Bytes(), m.key)
		if err != nil {
			return err
		}
		if err := sealed.WriteLists(batch); err != nil {
			return err
		}
		return m.new.History().Put(batch, b, seal)
	})
	if m.blocks[id] = b.ID; err != nil || len(h.Parents) == 0 {
		return err
	}
	if err := m.new.States().Hold(parent, b, sealed); err != nil {
		return err
	}
	return m.new.Store().Update(func(batch objectstore.Batch) error { return m.new.Index(batch, b) })
}

// header returns the new header without its state, lists and merge record, and its first parent.
func (m *migration) header(old oldBlock) (h branch.Header, parent branch.Block, err error) {
	h = branch.Header{
		Version: 1, Ledger: m.new.ID(), Number: old.Number, Generation: old.Generation, Time: old.Time, Engine: engine,
		Directory: m.first.Block().ID, Producer: m.old.owner, Parents: make([]hash, len(old.Parents)),
	}
	if h.Branch, err = m.branch(old); err != nil {
		return h, parent, err
	}
	parent.State = prolly.FormatOf(engine).EmptyRoot()
	for i, id := range slices.Backward(old.Parents) {
		if parent, err = m.new.History().Read(m.blocks[id]); err != nil {
			return h, parent, err
		}
		if h.Parents[i] = parent.ID; parent.Time > h.Time {
			return h, parent, cannot(keepOld, "it is dated before its parent %s, which only format 0 allows", id.Short())
		}
	}
	if len(h.Parents) > 0 {
		err = m.new.States().Need(parent)
	}
	err = errors.Join(err, h.SetImportedFrom(old.ID), m.lineage.Commit(&h, m.new.History(), parent.Header))
	return h, parent, err
}

// body converts the lists of a block, and applies them to its parent's state.
func (m *migration) body(old oldBlock, parent hash) (_ *sqlcontract.Sealed, err error) {
	known := contracts{engine: m.new.Engine(), state: prolly.Load(m.new.Nodes(), parent), changed: map[string][]byte{}}
	txs, receipts := make([]sqlcontract.Transaction, len(old.txs)), make([]sqlcontract.Receipt, len(old.txs))
	var changes []objectstore.Leaf
	var gas uint64
	for i, t := range old.txs {
		if txs[i], err = m.transaction(t, known); err != nil {
			return nil, fmt.Errorf("transaction %s: %w", t.ID().Short(), err)
		}
		if receipts[i], err = receipt(t.receipt, txs[i]); err != nil {
			return nil, err
		}
		if err := cmp.Or(m.convertSeen(t.rows), known.apply(t.rows)); err != nil {
			return nil, err
		}
		if changes, err = appendChanges(changes, i, t.rows); err != nil {
			return nil, err
		}
		gas += t.receipt.Gas
	}
	if gas > sqlcontract.BlockGas && len(txs) > 1 {
		m.note("Block %s used more gas than a block may have now, so its receipts show none.", old.ID.Short())
		for i := range receipts {
			receipts[i].Gas = 0
		}
	}
	sealed, err := m.new.Engine().Rebuild(parent, old.Time, txs, receipts, changes)
	if err != nil && !fault.IsLocalFailure(err) {
		return nil, cannot(keepOld, "it breaks a rule of the present format: %v", err)
	}
	return sealed, err
}

// writeMergeRecord leaves out the approvals, which are signed for the old ledger and stay with it.
func (m *migration) writeMergeRecord(batch objectstore.Batch, old branch.MergeRecord) (hash, error) {
	record := branch.MergeRecord{Version: 1, Kind: old.Kind, Source: m.blocks[old.Source], Strict: old.Strict}
	for _, id := range old.Bases {
		record.Bases = append(record.Bases, m.blocks[id])
	}
	slices.SortFunc(record.Bases, compareIDs)
	for _, v := range old.Verdicts {
		code := branch.Included
		if v.Code == oldExcluded {
			code = branch.Excluded
		}
		record.Verdicts = append(record.Verdicts, branch.Verdict{Transaction: m.newID(v.Transaction), Code: code, Reason: v.Reason, Block: m.blocks[v.Block]})
	}
	data, err := record.Encode()
	if err != nil {
		return hash{}, damaged("%w", err)
	}
	return batch.Put(objectstore.KindMergeRecord, data)
}

func compareIDs(a, b hash) int { return bytes.Compare(a[:], b[:]) }

// checkRevocations refuses a branch with a signature that a revocation has made invalid, because the new signature would hide that.
func (m *migration) checkRevocations(ctx context.Context) error {
	state, err := m.new.DD().Head()
	if err != nil || !state.AnyRevoked() {
		return err
	}
	for b, err := range m.new.History().Walk(false, slices.Collect(maps.Values(m.heads))...) {
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		if m.old.inherits(b.ImportedFrom()) { // the revocations of a private branch did not apply to its origin
			continue
		}
		old, err := m.old.block(b.ImportedFrom())
		if err != nil {
			return err
		}
		err = state.CheckRevokedBlock(old.Producer, old.seal, b.Branch, m.new.Within(b.ID))
		for _, t := range old.txs {
			if err == nil && t.receipt.Status != sqlcontract.StatusExcluded {
				err = state.CheckRevokedBlock(t.header.Account, t.Seal, b.Branch, m.new.Within(b.ID))
			}
		}
		if fault.Is(err, fault.KeyRevoked) {
			return fault.New(fault.KeyRevoked, "Delete its branch with the old program.", "old block %s has a signature that a revocation has made invalid", old.ID.Short())
		} else if err != nil {
			return err
		}
	}
	return nil
}
