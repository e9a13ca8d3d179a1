package gc

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/repo/internal/replicate"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/states"
)

// Retention is how long Collect keeps unreachable blocks.
const Retention = 14 * 24 * time.Hour

// unreachablePrefix is the prefix of index keys that tell since when no ref leads to a block. After the
// prefix comes the block id. The value is the time in ms, 8 bytes big-endian.
const unreachablePrefix = "undone/"

// collectedKey is the index key that says when Collect ran last, in ms, 8 bytes big-endian.
const collectedKey = "collected"

// Garbage counts the data that Collect removes.
type Garbage struct {
	Blocks       int // blocks of deleted branches, or undone blocks
	Transactions int // transactions in these blocks
	Waiting      int // blocks that a later call will remove
	Trees        int // working trees of deleted branches
	Bytes        int64
	States       states.Stored // states of old blocks; they are computed again when necessary
	Files        files.Garbage // parts of files that nothing names
}

// Collect deletes the blocks, states, files and working trees that nothing needs, see repo.Repository.Collect.
func (c *Collector) Collect(ctx context.Context, now, dry bool) (Garbage, error) {
	if err := c.ledger.Store().Writable(); err != nil && !dry {
		return Garbage{}, err
	}
	g, err := c.collect(ctx, c.ledger.Now().UnixMilli(), now, dry)
	if err != nil || dry {
		return g, err
	}
	return g, c.ledger.Store().Compact(ctx)
}

func (c *Collector) collect(ctx context.Context, at int64, now, dry bool) (g Garbage, err error) {
	// Look first while others make blocks: usually there is no block to remove.
	gone, err := c.collectBlocks(ctx, at, now, true, &g)
	if err != nil || g.Blocks+g.Waiting > 0 {
		g = Garbage{}
		done := c.pipeline.Exclusive()
		gone, err = c.collectBlocks(ctx, at, now, dry, &g)
		done()
	}
	if err != nil {
		return g, err
	}
	if g.States, err = c.ledger.States().Thin(gone, dry); err != nil {
		return g, err
	}
	if g.Files, err = c.collectFiles(ctx, dry); err != nil {
		return g, err
	}
	defer c.pipeline.Exclusive()()
	if err := c.collectDirectories(at, dry, &g); err != nil {
		return g, err
	}
	return g, c.collectTrees(dry, &g)
}

// collectBlocks deletes unneeded blocks with the objects that only they have, and returns their
// ids.
func (c *Collector) collectBlocks(ctx context.Context, at int64, now, dry bool, g *Garbage) (map[objectstore.Hash]bool, error) {
	db, history := c.ledger.Store(), c.ledger.History()
	kept := map[objectstore.Hash]bool{} // for each block, whether something needs it
	if err := branch.Blocks(db.ScanIndex, func(id objectstore.Hash) { kept[id] = false }); err != nil {
		return nil, err
	}
	from, err := Roots(c.ledger, branch.ID{})
	if err != nil {
		return nil, err
	}
	next := slicesx.Map(from, func(f Root) objectstore.Hash { return f.Block })
	for len(next) > 0 {
		id := next[len(next)-1]
		next = next[:len(next)-1]
		if done, here := kept[id]; done || !here {
			continue
		}
		kept[id] = true
		b, err := history.Read(id)
		if err := errors.Join(err, ctx.Err()); err != nil {
			return nil, err
		}
		next = append(next, b.Parents...)
		if !b.MergeRecord.IsZero() { // a merge record names blocks that need not be ancestors
			record, err := branch.ReadMergeRecord(db, b.MergeRecord)
			if err != nil {
				return nil, err
			}
			for _, v := range record.Verdicts {
				next = append(next, v.Block)
			}
			next = append(next, record.Asked)
		}
	}
	batch := db.NewBatch()
	defer func() { _ = batch.Close() }()
	err = db.ScanIndex([]byte(unreachablePrefix), func(key, _ []byte) error {
		if id := objectstore.Hash(key[len(unreachablePrefix):]); kept[id] { // a branch was made there
			return batch.SetIndex(unreachableKey(id), nil)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	var gone []branch.Block
	removed := map[objectstore.Hash]bool{}
	for id, stays := range kept {
		if stays {
			continue
		}
		due, err := c.expired(batch, id, at)
		if err != nil {
			return nil, err
		}
		if !due && !now {
			g.Waiting++
			continue
		}
		b, err := history.Read(id)
		if err != nil {
			return nil, err
		}
		gone, removed[id] = append(gone, b), true
	}
	parts, err := c.countExclusiveObjects(gone, kept)
	if err != nil {
		return nil, err
	}
	if err := c.ledger.ForgetMoves(batch, removed); err != nil {
		return nil, err
	}
	// Children first: after a crash, no block lacks its parent.
	slices.SortFunc(gone, func(a, b branch.Block) int {
		return cmp.Or(cmp.Compare(b.Generation, a.Generation), slices.Compare(a.ID[:], b.ID[:]))
	})
	for i, b := range gone {
		if err := c.removeBlock(batch, b, parts, g); err != nil {
			return nil, fmt.Errorf("removing block %s: %w", b.ID.Short(), err)
		}
		if i%100 == 99 && !dry {
			if err := errors.Join(batch.Commit(), batch.Close()); err != nil {
				return nil, err
			}
			batch = db.NewBatch()
		}
	}
	if dry {
		return removed, nil
	}
	return removed, batch.Commit()
}

// collectDirectories deletes old states of the ledger's directory and of its origins' directories.
func (c *Collector) collectDirectories(at int64, dry bool, g *Garbage) error {
	batch := c.ledger.Store().NewBatch()
	defer batch.Close()
	for _, p := range c.ledger.Parts() {
		states, bytes, err := p.Directory.Thin(batch)
		if err != nil {
			return err
		}
		g.States.States += states
		g.States.Bytes += bytes
	}
	if dry {
		return nil
	}
	if err := batch.SetIndex([]byte(collectedKey), binary.BigEndian.AppendUint64(nil, uint64(at))); err != nil {
		return err
	}
	return batch.Commit()
}

// collectIfDue runs Collect if the last run was more than Retention ago, by the time of main's head.
func (c *Collector) collectIfDue() error {
	db := c.ledger.Store()
	main, err := branch.Lookup(db, branch.Main)
	if err != nil {
		return nil // a replica may lack main
	}
	id, err := branch.Head(db, main.ID)
	if err != nil {
		return nil
	}
	last := main.Created
	if data, err := db.Index([]byte(collectedKey)); err == nil && len(data) == 8 {
		last = int64(binary.BigEndian.Uint64(data))
	}
	head, err := c.ledger.History().Read(id)
	if err == nil && head.Time-last >= Retention.Milliseconds() {
		_, err = c.collect(context.Background(), head.Time, false, false)
	}
	return err
}

// expired reports whether a block has been unneeded for Retention. If the block is found for the first
// time, it records the time.
func (c *Collector) expired(batch objectstore.Batch, id objectstore.Hash, now int64) (bool, error) {
	since, err := c.ledger.Store().Index(unreachableKey(id))
	if errors.Is(err, objectstore.ErrNotFound) {
		return false, batch.SetIndex(unreachableKey(id), binary.BigEndian.AppendUint64(nil, uint64(now)))
	}
	return len(since) == 8 && now-int64(binary.BigEndian.Uint64(since)) >= Retention.Milliseconds(), err
}

func unreachableKey(id objectstore.Hash) []byte { return append([]byte(unreachablePrefix), id[:]...) }

// countExclusiveObjects counts, for each object of the removed blocks, how many of these blocks have it. It leaves
// out objects of kept blocks and branches.
func (c *Collector) countExclusiveObjects(gone []branch.Block, kept map[objectstore.Hash]bool) (map[objectstore.Hash]int, error) {
	parts := map[objectstore.Hash]int{}
	for _, b := range gone {
		for _, id := range objectsOf(b) {
			parts[id]++
		}
	}
	if len(gone) == 0 {
		return parts, nil
	}
	delete(parts, objectstore.Hash{})
	records, err := branch.Branches(c.ledger.Store())
	if err != nil {
		return nil, err
	}
	for _, rec := range records {
		delete(parts, rec.ID)
	}
	published, err := c.ledger.DD().Statements() // the head statement of a deleted branch stays, and is verified with its descriptor
	if err != nil {
		return nil, err
	}
	for _, id := range published {
		delete(parts, id)
	}
	for id, stays := range kept {
		if !stays {
			continue
		}
		b, err := c.ledger.History().Read(id)
		if err != nil {
			return nil, err
		}
		for _, id := range objectsOf(b) {
			delete(parts, id)
		}
	}
	return parts, nil
}

// objectsOf returns the objects of a block. Other blocks may have some of them, too.
func objectsOf(b branch.Block) []objectstore.Hash {
	return append(listsOf(b), b.MergeRecord, b.Branch)
}

func listsOf(b branch.Block) []objectstore.Hash {
	return []objectstore.Hash{b.Transactions.Root, b.Receipts.Root, b.Changes.Root}
}

// unindexer is a batch that deletes index keys instead of setting them.
type unindexer struct{ objectstore.Batch }

func (b unindexer) SetIndex(key, _ []byte) error { return b.Batch.SetIndex(key, nil) }

// removeBlock removes a block, its part of the index, and the objects that no other block has.
func (c *Collector) removeBlock(batch objectstore.Batch, b branch.Block, parts map[objectstore.Hash]int, g *Garbage) error {
	txs, err := c.ledger.History().Leaves(b, objectstore.KindTransactionList)
	if err != nil && !fault.Is(err, branch.ShallowCode) {
		return err
	}
	changes, err := c.ledger.History().Leaves(b, objectstore.KindChangeList)
	if err != nil && !fault.Is(err, branch.ShallowCode) {
		return err
	}
	index := unindexer{batch}
	for _, leaf := range changes {
		group, err := sqlcontract.DecodeChanges(leaf)
		if err == nil {
			err = ledger.PutChanged(index, b, ledger.Listed(txs, int(group.Transaction)), group.Rows)
		}
		if err != nil {
			return err
		}
	}
	err = errors.Join(c.ledger.States().Superseded(batch, b.ID), ledger.PutTransactions(index, b.ID, txs), c.ledger.History().Forget(batch, b), batch.SetIndex(unreachableKey(b.ID), nil), marks.Unexecuted(b.ID).Clear(batch))
	for _, id := range objectsOf(b) {
		if parts[id]--; parts[id] != 0 || err != nil {
			continue
		}
		_, data, failed := c.ledger.Store().Get(id)
		if errors.Is(failed, objectstore.ErrNotFound) { // the block is shallow
			continue
		}
		g.Bytes += int64(len(data))
		err = errors.Join(failed, batch.Erase(id))
	}
	g.Blocks++
	g.Transactions += len(txs)
	return err
}

// collectTrees removes the working trees of branches that are gone.
func (c *Collector) collectTrees(dry bool, g *Garbage) error {
	records, err := branch.Branches(c.ledger.Store())
	if err != nil {
		return err
	}
	live := map[branch.ID]bool{}
	for _, rec := range records {
		live[rec.ID] = true
	}
	g.Trees, err = c.pipeline.PruneTrees(live, dry)
	return err
}

// collectFiles removes the chunks that no file of this replica has.
func (c *Collector) collectFiles(ctx context.Context, dry bool) (files.Garbage, error) {
	if empty, err := c.files.Empty(); err != nil || empty {
		return files.Garbage{}, err
	}
	if !dry {
		if err := replicate.ForgetUploads(c.ledger); err != nil {
			return files.Garbage{}, err
		}
		if err := c.files.Send(ctx, false); err != nil {
			return files.Garbage{}, err
		}
	}
	return c.files.Collect(ctx, func() (named, erased []objectstore.Hash, err error) {
		if erased, err = c.ledger.ErasedIDs(); err == nil {
			named, err = replicate.ReferencedFiles(c.ledger)
		}
		gone := slicesx.Set(erased)
		return slices.DeleteFunc(named, func(name objectstore.Hash) bool { return gone[name] }), erased, err
	}, dry)
}
