package replicate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// receiver stores blocks from an untrusted source. It keeps the blocks in memory, over the store,
// and saves them only after their verification.
type receiver struct {
	db        *objectstore.DB // in-memory overlay on store
	ledger    *ledger.Ledger  // reads db
	audit     *audit.Arrival
	batchSize int                       // bytes that are stored together
	erased    map[objectstore.Hash]bool // values that the directory has erased

	store       *objectstore.DB     // the repository's store
	local       *ledger.Ledger      // reads store
	contract    string              // states contain only the rows of this contract; empty: all rows
	pusher      objectstore.Account // see FetchOptions.pusher
	pushedTo    []string            // see FetchOptions.pushedTo
	mayNameFile func(branch.Block, objectstore.Hash) error
	partial     bool // blocks may come without their lists
	headersOnly bool // blocks may also come without a state: the user wants only headers
	folder      bool // the source is a local folder, which is read without a key and so cannot sign head statements
	followsHost bool // see FetchOptions.FollowHost
	isPeer      bool // see sync.AsPeer
	bundle      bool // the source is a bundle, which cannot leave out what is here already, and has an end
	isPassive   bool // see passiveSource; it repeats the blocks that merges need, and has an end

	repeated map[objectstore.Hash]bool // blocks that came although they were here
	skipped  int                       // bytes of blocks that were refused, or repeated more than once

	memory membudget.Hold // of the client who pushes, for the blocks in db

	blocksAhead int // upcoming blocks that verifyAhead has seen

	// target is the branch whose blocks arrive. tips are the received blocks without a received
	// child. They are noted in refArrived until the head moves, so that no source sends them again.
	target branch.ID
	tips   []objectstore.Hash
}

// refArrived, with the id of a branch, is a ref with the ids of blocks that have arrived before the
// head of the branch moved to them.
const refArrived = "arrived/"

// maxTips is the largest number of blocks in refArrived. Only merges of merges have several.
const maxTips = 64

// saveTips writes the tips to refArrived, or deletes the ref if there are none.
func (a *receiver) saveTips() error {
	name := refArrived + a.target.String()
	old, err := a.db.Ref(name)
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return err
	}
	var now []byte
	for _, id := range a.tips[max(0, len(a.tips)-maxTips):] {
		now = append(now, id[:]...)
	}
	if bytes.Equal(old, now) {
		return nil
	}
	return a.db.Update(func(batch objectstore.Batch) error { return batch.SetRef(name, old, now) })
}

// newReceiver starts to take blocks. load finds the ledger in the store. At most execute transactions
// are executed again.
func (r *Replica) newReceiver(ctx context.Context, execute int, load func(*ledger.Ledger) error) (*receiver, error) {
	a := &receiver{db: r.ledger.Store().Over(), store: r.ledger.Store(), local: r.ledger, batchSize: receiveBatch, repeated: map[objectstore.Hash]bool{}}
	a.ledger = ledger.New(a.db, r.clock)
	a.ledger.States().KeepOld()
	err := load(a.ledger)
	if err == nil {
		err = a.start(ctx, execute)
	}
	if err != nil {
		return nil, errors.Join(err, a.db.Close())
	}
	return a, nil
}

// start begins the verification, once the ledger is loaded.
func (a *receiver) start(ctx context.Context, execute int) (err error) {
	if err = a.readErased(); err == nil {
		a.audit, err = audit.Arriving(ctx, a.ledger, execute)
	}
	return err
}

// readErased reads which values the directory erases. Another replica may still send such values, so
// delete them after the blocks have arrived.
func (a *receiver) readErased() error {
	ids, err := a.ledger.ErasedIDs()
	if err != nil || len(ids) == 0 {
		return err
	}
	a.erased = slicesx.Set(ids)
	return a.db.Update(marks.ErasePending.Set)
}

func (a *receiver) close() {
	a.audit.Close()
	a.memory.Release()
	_ = a.db.Close() // it is in memory
}

// hasHistory reports whether this replica has a block with all its ancestors.
func (a *receiver) hasHistory(id objectstore.Hash) (bool, error) { return a.ledger.History().Whole(id) }

// receiveBlock verifies a block with its lists, and keeps it in memory. When there are many blocks, it
// saves them. An invalid block leaves nothing behind.
func (a *receiver) receiveBlock(b sync.Block, from *sync.Reader) error {
	here, err := a.has(b)
	if err != nil {
		return err
	}
	if here && !a.repeated[b.Is.ID] { // an honest source does not know exactly what this replica has
		a.repeated[b.Is.ID] = true
		_, err := discard(b, from)
		return err
	}
	if here {
		return a.skip(b, from)
	}
	if b.Part == sync.WithState { // save the verified headers first, because the state may be cut off
		if err := a.saveTips(); err != nil {
			return err
		}
		if err := a.db.Save(); err != nil {
			return err
		}
	}
	back := a.db.Mark()
	err = a.verifyBlock(b, from)
	if fault.Is(err, branch.ShallowCode) && b.Part == sync.Whole && a.partial { // this replica lacks the state of the parent
		b.Part = sync.OnlyHeader
		if err = errors.Join(back(), a.skip(b, from)); err == nil {
			back = a.db.Mark()
			err = a.verifyBlock(b, from)
		}
	}
	if err != nil {
		return errors.Join(err, back())
	}
	if b.Part.InHistory() {
		a.tips = append(slices.DeleteFunc(a.tips, func(id objectstore.Hash) bool { return slices.Contains(b.Is.Parents, id) }), b.Is.ID)
	}
	a.verifyAhead(b, from)
	if a.db.Held() < a.batchSize {
		return nil
	}
	return a.saveBatch()
}

// saveBatch saves the verified blocks. It saves their states, too, or the next fetch would have to compute them again.
func (a *receiver) saveBatch() error {
	if err := a.saveTips(); err != nil {
		return err
	}
	if err := a.db.Save(); err != nil {
		return err
	}

	to := a.store // so that the nodes are not copied to the overlay first
	if len(a.erased) > 0 {
		to = a.db // its Save keeps a stored leaf from which a value was erased
	}
	if err := a.ledger.States().SaveTo(to); err != nil {
		return err
	}
	return a.db.Save()
}

// has reports whether this replica already has all parts of the block that the source sends.
func (a *receiver) has(b sync.Block) (bool, error) {
	here, err := a.hasHistory(b.Is.ID)
	if err != nil || !here || !b.Part.InHistory() || b.Part == sync.OnlyHeader {
		return here, err
	}
	shallow, err := a.ledger.History().Shallow(b.Is.ID)
	if err != nil || !shallow || b.Part == sync.Whole {
		return !shallow, err
	}
	contract, here, err := a.ledger.States().HasReceived(b.Is.ID)
	return here && contract == a.contract, err
}

// skip discards a block. The total size of such blocks is limited, because a source could send them endlessly.
func (a *receiver) skip(b sync.Block, from *sync.Reader) error {
	size, err := discard(b, from)
	if a.skipped += size; err == nil && !a.bundle && !a.isPassive && a.skipped > maxSkippedBatches*a.batchSize {
		return &sync.Lie{Err: fmt.Errorf("it sent %d MB of blocks that are here already, or cannot be accepted", a.skipped>>20)}
	}
	return err
}

// discard reads past the lists and the state of a block, and returns its size without the state.
func discard(b sync.Block, from *sync.Reader) (size int, err error) {
	if size, err = from.SkipLists(); err != nil {
		return 0, err
	}
	size += len(b.Header) + len(b.Seal) + len(b.Record)
	return size, readState(b.Is, from, &prolly.Receiver{
		Wanted: prolly.Wanted{Root: b.Is.State}, MayLack: func([]byte, objectstore.Hash) bool { return true },
		Stored: func(objectstore.Hash) (bool, error) { return true, nil }, Put: func(objectstore.Hash, objectstore.Kind, []byte) error { return nil },
	})
}

// verifyBlock writes a block to memory and verifies it.
func (a *receiver) verifyBlock(b sync.Block, from *sync.Reader) error {
	earlier := a.db.Held()
	if err := a.putBlock(b, from, a.checkBeside); err != nil {
		return err
	}
	blockSize := a.db.Held() - earlier
	if err := a.memory.Resize(earlier + blockSize*membudget.PerVerifiedByte); err != nil {
		return err
	}
	if !b.Part.InHistory() {
		return a.audit.Signed(b.Is)
	}
	var txs []objectstore.Leaf
	if err := a.db.Update(func(batch objectstore.Batch) (err error) {
		if b.Part != sync.Whole {
			return a.markShallow(batch, b.Is)
		}
		if txs, err = branch.ReadList(a.db, objectstore.KindTransactionList, b.Is.Transactions); err != nil {
			return err
		}
		return errors.Join(ledger.PutTransactions(batch, b.Is.ID, txs), a.markComplete(batch, b.Is))
	}); err != nil {
		return err
	}
	executed, err := a.audit.Block(b.Is.ID)
	if err == nil && b.Part == sync.Whole { // only now, so that the entries and the executed rows are not in memory together
		err = a.indexRows(b.Is, txs)
	}
	if err == nil && !executed && (b.Is.Transactions.Count > 0 || !b.Is.MergeRecord.IsZero() || b.Is.Round > 0) { // only execution shows what a block has left out
		err = a.db.Update(marks.Unexecuted(b.Is.ID).Set)
	}
	if err != nil || b.Part != sync.WithState {
		return err
	}
	return a.receiveState(b.Is, from)
}

// indexRows adds the changed rows of a block to the index, and notes the files that they name as wanted.
func (a *receiver) indexRows(b branch.Block, txs []objectstore.Leaf) error {
	return a.db.Update(func(batch objectstore.Batch) error {
		wanting := ledger.Wanting{Batch: batch}
		if a.mayNameFile != nil {
			wanting.Admit = func(name objectstore.Hash) error { return a.mayNameFile(b, name) }
		}
		return branch.SpillRows(a.store, wanting, func(batch objectstore.Batch) error { return a.ledger.IndexRows(batch, b, txs) })
	})
}

// putBlock writes a block with its lists to memory. It checks the producer before it reads the lists. check, unless it is nil, gets each list.
func (a *receiver) putBlock(b sync.Block, from *sync.Reader, check func(objectstore.Batch, objectstore.Kind, *objectstore.List) error) error {
	for _, p := range b.Is.Parents {
		if slices.Contains(a.tips, p) { // it has just arrived
			continue
		}
		if here, err := a.hasHistory(p); err != nil {
			return err
		} else if !here && b.Part.InHistory() {
			return fmt.Errorf("its parent %s is missing in this replica", p.Short())
		}
	}
	if b.Part.InHistory() && b.Part != sync.Whole {
		if err := a.admitHeader(b.Is, from.Archives); err != nil {
			return err
		}
	}
	if err := a.db.Update(func(batch objectstore.Batch) error { return putHeader(batch, a.ledger.History(), b) }); err != nil {
		return err
	}
	if err := a.audit.Maker(b.Is); err != nil {
		return err
	}
	return a.db.Update(func(batch objectstore.Batch) error {
		return from.OpenLists(func(kind objectstore.Kind, list *objectstore.List) error {
			if err := list.Put(batch, kind); err != nil || check == nil {
				return err
			}
			return check(batch, kind, list)
		})
	})
}

// markComplete marks a shallow block as complete after its lists have arrived.
func (a *receiver) markComplete(batch objectstore.Batch, b branch.Block) error {
	shallow, err := a.ledger.History().Shallow(b.ID)
	if err != nil || !shallow {
		return err
	}
	return errors.Join(branch.SetShallow(batch, b.ID, false), a.ledger.States().Superseded(batch, b.ID))
}

// putHeader writes a block without its lists. A complete block becomes part of the history.
func putHeader(batch objectstore.Batch, history *branch.History, b sync.Block) error {
	is := func(want objectstore.Hash, kind objectstore.Kind, data []byte) error {
		id, err := batch.Put(kind, data)
		if err == nil && id != want {
			err = fmt.Errorf("its %s should have the id %s, but has %s", kind, want.Short(), id.Short())
		}
		return err
	}
	if b.Branch != nil {
		if err := is(b.Is.Branch, objectstore.KindBranch, b.Branch); err != nil {
			return err
		}
	}
	if !b.Is.MergeRecord.IsZero() {
		if err := is(b.Is.MergeRecord, objectstore.KindMergeRecord, b.Record); err != nil {
			return err
		}
	}
	if b.Part.InHistory() {
		return history.Put(batch, b.Is, b.Seal)
	}
	if err := is(b.Is.ID, objectstore.KindBlock, b.Header); err != nil {
		return err
	}
	return batch.PutSeal(b.Is.ID, b.Seal)
}

// isNewAndComplete reports whether a list is a change list of several leaves that lacks no value, and of which the store has no other
// copy. The verification of its block compares the values of such a list with their hashes.
func (a *receiver) isNewAndComplete(kind objectstore.Kind, list *objectstore.List) (bool, error) {
	if kind != objectstore.KindChangeList || list.Len() == 1 {
		return false, nil
	}
	if isStored, err := a.db.Has(list.Root()); isStored || err != nil {
		return false, err
	}

	for leaf, err := range list.Leaves() {
		if err != nil {
			return false, err
		}
		group, err := sqlcontract.SkimChanges(leaf)
		if err != nil {
			return false, err
		}
		if slices.ContainsFunc(group.Rows, lacksValue) {
			return false, nil
		}
	}
	return true, nil
}

func lacksValue(row sqlcontract.RowChange) bool {
	_, lacksOld := wire.ErasedHash(row.Old)
	_, lacksNew := wire.ErasedHash(row.New)
	return lacksOld || lacksNew
}

// checkBeside checks the unhashed parts of a list's leaves. Such a part can be missing without changing the root, so the directory must
// have erased every missing part.
func (a *receiver) checkBeside(batch objectstore.Batch, kind objectstore.Kind, list *objectstore.List) error {
	if isComplete, err := a.isNewAndComplete(kind, list); isComplete || err != nil {
		return err
	}
	// A block that enters an erased row again shares its change list with an older one. What no head has is erased after the fetch.
	replaced, err := a.db.BesideReplaced(list.Root())
	if err != nil {
		return err
	}
	filled, i := map[int]objectstore.Leaf{}, 0
	for leaf, err := range list.Leaves() {
		if err != nil {
			return err
		}
		missing, err := sqlcontract.Missing(kind, leaf)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(missing, func(id objectstore.Hash) bool { return !a.erased[id] }) {
			return fmt.Errorf("the content of leaf %d of its %s is missing, although the directory did not erase it", i, kind)
		}
		if len(missing) > 0 && kind == objectstore.KindChangeList {
			if fuller, err := a.local.WithHeldValues(leaf); err != nil {
				return err
			} else if len(fuller.Beside) > len(leaf.Beside) {
				filled[i] = fuller
			}
		}
		i++
	}
	if !replaced && len(filled) == 0 || kind != objectstore.KindChangeList {
		return nil
	}
	leaves, err := list.All()
	if err != nil {
		return err
	}
	for i, leaf := range filled {
		leaves[i] = leaf
	}
	data, err := objectstore.EncodeList(leaves)
	if err == nil {
		_, err = batch.ReplaceBeside(kind, data)
	}
	return err
}
