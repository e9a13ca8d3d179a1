package commit

import (
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/internal/engine/definitions"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/states"
)

// A group has consecutive blocks that are stored in one batch, with one sync.
type group struct {
	batch         objectstore.Batch
	head          objectstore.Hash // the head of the branch before the group
	keepHead      bool
	last          branch.Block
	changesErased bool

	// Only a group commit uses the following fields.
	blocks   []sealedBlock
	promised bool
}

func (b *Builder) newGroup() *group {
	return &group{batch: b.ledger.Store().NewBatch(), head: b.head, keepHead: b.keepHead}
}

// seal signs the block, and adds it to a group with its lists and index entries. After an error the group cannot be stored.
func (b *Builder) seal(g *group, record *branch.MergeRecord) error {
	l := b.ledger
	sealed, err := b.session.Seal()
	if err != nil {
		return err
	}
	h, err := b.header(g.batch, record)
	if err != nil {
		return err
	}
	h.State = sealed.State
	h.Transactions = branch.List{Root: sealed.Transactions, Count: sealed.Count}
	h.Receipts = branch.List{Root: sealed.Receipts, Count: sealed.Count}
	h.Changes = branch.List{Root: sealed.Changes, Count: sealed.Leaves}
	if err := definitions.Commit(l.Engine(), &h, b.parent.Header, sealed); err != nil {
		return err
	}
	block, err := PutBlock(l, g.batch, h, b.spec.Producer)
	if err != nil {
		return err
	}
	if err := b.writeLists(g, sealed); err != nil {
		return fmt.Errorf("storing block %s: %w", block.ID.Short(), err)
	}
	if err := b.holdState(block, sealed); err != nil {
		return fmt.Errorf("keeping the state of block %s: %w", block.ID.Short(), err)
	}
	if err := branch.SpillRows(l.Store(), g.batch, func(batch objectstore.Batch) error { return ledger.PutExecuted(batch, block, b.session) }); err != nil {
		return err
	}
	if b.sealed = block; !b.keepHead {
		if err := b.writeLocalChanges(g.batch); err != nil {
			return err
		}
	}
	g.last, g.changesErased = block, g.changesErased || b.p.config.ChangesErased(b.session)
	return nil
}

// holdState keeps the state of a new block in memory.
func (b *Builder) holdState(block branch.Block, sealed *sqlcontract.Sealed) (err error) {
	store := b.ledger.States()
	if b.spec.Provisional == nil {
		return store.Hold(b.parent, block, sealed)
	}
	if err := store.Ready(b.parent); err != nil {
		return err
	}
	if b.nodes, err = states.NewNodes(sealed); err != nil {
		return err
	}
	b.unpin = store.Pin(sealed.State)
	return store.HoldNodes(b.nodes)
}

// writeLists adds the lists of a block to a group. A block that enters an erased row again has the same change list as the block that
// first did, and the stored list lacks the values. So it is replaced, and the collector erases what no head has.
func (b *Builder) writeLists(g *group, sealed *sqlcontract.Sealed) error {
	erased, err := b.ledger.Store().BesideReplaced(sealed.Changes)
	if err != nil {
		return err
	}
	if !erased {
		return sealed.WriteLists(g.batch)
	}
	if !b.keepHead {
		g.changesErased = true
		if err := marks.ErasePending.Set(g.batch); err != nil {
			return err
		}
	}
	return sealed.WriteLists(replacingChanges{g.batch})
}

// replacingChanges is a batch that overwrites a stored change list.
type replacingChanges struct{ objectstore.Batch }

func (b replacingChanges) PutHashed(id objectstore.Hash, kind objectstore.Kind, data []byte) error {
	if kind != objectstore.KindChangeList {
		return b.Batch.PutHashed(id, kind, data)
	}
	_, err := b.ReplaceBeside(kind, data)
	return err
}

// store makes a group durable and moves the head to its last block. This is the commit point of every block that is built here;
// the package comment explains what a crash before or after it leaves. In a group commit it runs on another goroutine than the
// Builder's other methods, so it reads only fields that next does not change.
func (b *Builder) store(g *group) (err error) {
	if !g.keepHead {
		err = branch.Advance(g.batch, b.spec.Branch.ID, g.head, g.last.ID)
	}
	if err == nil {
		err = g.batch.Commit()
	}
	if err != nil {
		return fmt.Errorf("storing block %s: %w", g.last.ID.Short(), err)
	}
	b.lane.lastBuilt = g.last.ID
	b.ledger.History().Made(g.last)
	b.p.config.Stored(g.last, g.changesErased)
	if !g.keepHead { // queries see neither a proposal nor a held block
		b.p.showHead(b.lane, g.last.ID)
	}
	return nil
}

// header returns the header of the block without its state and lists, and adds the merge record to the batch.
func (b *Builder) header(batch objectstore.Batch, record *branch.MergeRecord) (branch.Header, error) {
	l := b.ledger
	h := branch.Header{
		Version: 1, Ledger: l.ID(), Branch: b.spec.Branch.ID, Parents: []objectstore.Hash{b.parent.ID},
		Time: b.block.Time, Engine: b.block.Engine, Directory: b.directory, Producer: b.spec.Producer.Account,
	}
	parents := []branch.Header{b.parent.Header}
	if record != nil {
		data, err := record.Encode()
		if err != nil {
			return h, err
		}
		if h.MergeRecord, err = batch.Put(objectstore.KindMergeRecord, data); err != nil {
			return h, err
		}
		if record.Kind != branch.Picked {
			source, err := l.History().Read(record.Source)
			if err != nil {
				return h, err
			}
			h.Parents, parents = append(h.Parents, record.Source), append(parents, source.Header)
		}
	}
	h.Number, h.Generation = branch.Child(parents...)
	if round := b.spec.Round; round != nil {
		h.Epoch, h.Round, h.Conduct = round.Epoch, round.Round, quorum.Ranked(round.Conduct, b.ranking)
	} else if b.parent.Branch == b.spec.Branch.ID {
		h.Epoch = b.parent.Epoch
	}
	err := b.lane.lineage.Commit(&h, l.History(), b.parent.Header)
	return h, err
}

// writeLocalChanges deletes the stored requests for the block's transactions, and runs the writes of AlsoWrite.
func (b *Builder) writeLocalChanges(batch objectstore.Batch) error {
	if b.spec.Kind == Ordinary {
		if err := request.Drop(b.ledger, batch, b.session.IDs()...); err != nil {
			return err
		}
	}
	for _, write := range b.writes {
		if err := write(batch); err != nil {
			return err
		}
	}
	return nil
}

// PutBlock signs a header and adds the block to a batch, without its lists.
func PutBlock(l *ledger.Ledger, batch objectstore.Batch, h branch.Header, by Producer) (branch.Block, error) {
	return l.History().Add(batch, h, func(b branch.Block) ([]byte, error) { return branch.SignBlock(b, by.Keys, by.Key) })
}
