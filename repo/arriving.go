package repo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// arriving stores blocks from an untrusted source. It keeps the blocks in memory, over the store,
// and saves them only after their verification.
type arriving struct {
	db     *objectstore.DB // in-memory overlay on store
	ledger *ledger.Ledger  // reads db
	audit  *audit.Arrival
	batch  int                       // bytes that are stored together
	erased map[objectstore.Hash]bool // values that the directory has erased

	store    *objectstore.DB     // the repository's store
	contract string              // states contain only the rows of this contract; empty: all rows
	by       objectstore.Account // see FetchOptions.by
	names    func(branch.Block, objectstore.Hash) error
	partial  bool // blocks may come without their lists
	headers  bool // blocks may also come without a state: the user wants only headers
	folder   bool // the source is a local folder, which is read without a key and so cannot sign head statements
	passed   int  // bytes of blocks that were not taken

	// toward is the branch whose blocks arrive. tips are the received blocks without a received
	// child. They are noted in refArrived until the head moves, so that no source sends them again.
	toward branch.ID
	tips   []objectstore.Hash
}

// refArrived, with the id of a branch, is a ref with the ids of blocks that have arrived before the
// head of the branch moved to them.
const refArrived = "arrived/"

// maxTips is the largest number of blocks in refArrived. Only merges of merges have several.
const maxTips = 64

// note writes the tips to refArrived, or deletes the ref if there are none.
func (a *arriving) note() error {
	name := refArrived + a.toward.String()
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

// arriving starts to take blocks. load finds the ledger in the store. At most execute transactions
// are executed again.
func (r *Repository) arriving(ctx context.Context, execute int, load func(*ledger.Ledger) error) (*arriving, error) {
	a := &arriving{db: r.ledger.Store().Over(), store: r.ledger.Store(), batch: arrivedBatch}
	a.ledger = ledger.New(a.db, r.clock)
	err := load(a.ledger)
	if err == nil {
		err = a.readErased()
	}
	if err == nil {
		a.audit, err = audit.Arriving(ctx, a.ledger, execute)
	}
	if err != nil {
		return nil, errors.Join(err, a.db.Close())
	}
	return a, nil
}

// readErased reads which values the directory erases. Another copy may still send such values, so
// delete them after the blocks have arrived.
func (a *arriving) readErased() error {
	ids, err := a.ledger.ErasedIDs()
	if err != nil || len(ids) == 0 {
		return err
	}
	a.erased = slicesx.Set(ids)
	return a.db.Update(mayErase)
}

func (a *arriving) close() {
	a.audit.Close()
	_ = a.db.Close() // it is in memory
}

// whole reports whether this copy has a block with all its ancestors.
func (a *arriving) whole(id objectstore.Hash) (bool, error) { return a.ledger.History().Whole(id) }

// block verifies a block with its lists, and keeps it in memory. When there are many blocks, it
// saves them. An invalid block leaves nothing behind.
func (a *arriving) block(b sync.Block, from *sync.Reader) error {
	here, err := a.has(b)
	if err != nil {
		return err
	}
	if here {
		return a.pass(b, from)
	}
	if b.Part == sync.WithState { // save the verified headers first, because the state may be cut off
		if err := errors.Join(a.note(), a.db.Save()); err != nil {
			return err
		}
	}
	back := a.db.Mark()
	err = a.take(b, from)
	if fault.Is(err, branch.ShallowCode) && b.Part == sync.Whole { // this copy lacks the state of the parent
		b.Part = sync.OnlyHeader
		if err = errors.Join(back(), a.pass(b, from)); err == nil {
			back = a.db.Mark()
			err = a.take(b, from)
		}
	}
	if err != nil {
		return errors.Join(err, back())
	}
	if b.Part.InHistory() {
		a.tips = append(slices.DeleteFunc(a.tips, func(id objectstore.Hash) bool { return slices.Contains(b.Is.Parents, id) }), b.Is.ID)
	}
	if a.db.Held() < a.batch {
		return nil
	}
	if err := a.note(); err != nil {
		return err
	}
	if err := a.ledger.States().Save(); err != nil { // save the states, too, or the next fetch would have to compute them again
		return err
	}
	return a.db.Save()
}

// has reports whether this copy already has all parts of the block that the source sends.
func (a *arriving) has(b sync.Block) (bool, error) {
	here, err := a.whole(b.Is.ID)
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

// pass reads and discards the lists and state of a block. Their total size is limited, because a source
// could send such blocks endlessly.
func (a *arriving) pass(b sync.Block, from *sync.Reader) error {
	a.passed += len(b.Header) + len(b.Seal) + len(b.Record)
	if err := from.Lists(func(_ objectstore.Kind, _ branch.List, data []byte) error { a.passed += len(data); return nil }); err != nil {
		return err
	}
	if a.passed > passedBatches*a.batch {
		return &sync.Lie{Err: fmt.Errorf("it sent %d MB of blocks that are here already, or cannot be taken", a.passed>>20)}
	}
	return takeState(b.Is, from, &prolly.Receiver{
		Wanted: prolly.Wanted{Root: b.Is.State}, MayLack: func([]byte, objectstore.Hash) bool { return true },
		Stored: func(objectstore.Hash) (bool, error) { return true, nil }, Put: func(objectstore.Hash, objectstore.Kind, []byte) error { return nil },
	})
}

// take verifies a block. It checks the producer before it reads the lists.
func (a *arriving) take(b sync.Block, from *sync.Reader) error {
	for _, p := range b.Is.Parents {
		if here, err := a.whole(p); err != nil {
			return err
		} else if !here && b.Part.InHistory() {
			return fmt.Errorf("its parent %s is missing in this copy", p.Short())
		}
	}
	shallow := b.Part.InHistory() && b.Part != sync.Whole
	if shallow && !a.partial {
		return fault.New(branch.ShallowCode, "Fetch from a whole copy. To take only the newest rows: aergo fetch --state-only", "the other copy has only the header of block #%d %s", b.Is.Number, b.Is.ID.Short())
	}
	if err := a.db.Update(func(batch objectstore.Batch) error { return putHeader(batch, a.ledger.History(), b) }); err != nil {
		return err
	}
	if err := a.audit.Maker(b.Is); err != nil {
		return err
	}
	if err := a.db.Update(func(batch objectstore.Batch) error {
		return from.Lists(func(kind objectstore.Kind, l branch.List, data []byte) error { return a.putList(batch, kind, l, data) })
	}); err != nil {
		return err
	}
	if !b.Part.InHistory() {
		return a.audit.Signed(b.Is)
	}
	if err := a.db.Update(func(batch objectstore.Batch) error {
		if shallow {
			return branch.SetShallow(batch, b.Is.ID, true)
		}
		wanting := ledger.Wanting{Batch: batch}
		if a.names != nil {
			wanting.Admit = func(name objectstore.Hash) error { return a.names(b.Is, name) }
		}
		return errors.Join(a.ledger.Index(wanting, b.Is), a.deepen(batch, b.Is))
	}); err != nil {
		return err
	}
	executed, err := a.audit.Block(b.Is.ID)
	if err == nil && !executed && (b.Is.Transactions.Count > 0 || !b.Is.MergeRecord.IsZero() || b.Is.Round > 0) { // only execution shows what a block has left out
		err = a.db.Update(func(batch objectstore.Batch) error { return batch.SetIndex(unexecutedIndex(b.Is.ID), []byte{}) })
	}
	if err != nil || b.Part != sync.WithState {
		return err
	}
	return a.state(b.Is, from)
}

// deepen marks a shallow block as complete after its lists have arrived.
func (a *arriving) deepen(batch objectstore.Batch, b branch.Block) error {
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

// putList writes a list of a block with the unhashed parts of its leaves. An unhashed part can be
// missing without changing the root, so check that the directory has erased every missing part.
func (a *arriving) putList(batch objectstore.Batch, kind objectstore.Kind, l branch.List, data []byte) error {
	root, err := batch.Put(kind, data)
	if err != nil {
		return err
	}
	if root != l.Root {
		return fmt.Errorf("its %s should have the id %s, but has %s", kind, l.Root.Short(), root.Short())
	}
	leaves, err := objectstore.DecodeList(data)
	if err != nil {
		return err
	}
	for i, leaf := range leaves {
		if missing, err := sqlcontract.Missing(kind, leaf); err != nil {
			return err
		} else if slices.ContainsFunc(missing, func(id objectstore.Hash) bool { return !a.erased[id] }) {
			return fmt.Errorf("the content of leaf %d of its %s is missing, although the directory did not erase it", i, kind)
		}
	}
	return nil
}

// chain is a directory as it arrives.
type chain struct {
	ledger  objectstore.Hash
	genesis []byte
	blocks  []dd.SealedBlock
	other   []dd.SealedBlock // a second chain of its producer
}

// chains reads the directories at the beginning of an answer. next is the message after them.
func chains(from *sync.Reader) (list []chain, next any, err error) {
	for {
		if next, err = from.Next(); err != nil {
			return list, nil, err
		}
		switch m := next.(type) {
		case sync.Genesis:
			list = append(list, chain{ledger: objectstore.Sum(objectstore.KindGenesis, m), genesis: m})
		case sync.DirectoryBlock:
			if len(list) == 0 {
				return nil, nil, errors.New("it sent a directory without its genesis")
			}
			c := &list[len(list)-1]
			if m.Other {
				c.other = append(c.other, m.SealedBlock)
			} else {
				c.blocks = append(c.blocks, m.SealedBlock)
			}
		default:
			return list, next, nil
		}
	}
}

// begins tells whether the chain can begin at block 0. It verifies nothing.
func (c chain) begins() bool {
	if len(c.blocks) == 0 {
		return false
	}
	first, err := dd.DecodeBlock(c.blocks[0].Data)
	return err != nil || first.Number == 0
}

// adopt verifies directories from their genesis on, and writes them to a new store. If own is true,
// the first one becomes the directory of the store's ledger.
func adopt(batch objectstore.Batch, list []chain, own bool) error {
	for i, c := range list {
		if _, _, err := dd.DecodeGenesis(c.genesis); err != nil {
			return err
		}
		if !c.begins() {
			return fault.New(fault.ProtocolViolation, "A bundle from aergo bundle create --since has only what is new. Run this in a copy that has the earlier blocks: aergo fetch FILE", "the beginning of the ledger is missing")
		}
		take := dd.AdoptOrigin
		if own && i == 0 {
			take = dd.Adopt
		}
		if _, err := take(batch, c.ledger, c.genesis, c.blocks); err != nil {
			return err
		}
	}
	return nil
}
