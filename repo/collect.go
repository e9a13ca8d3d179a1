package repo

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/states"
)

// keepUndone is how long Collect keeps unreachable blocks.
const keepUndone = 14 * 24 * time.Hour

// undoneKey is the prefix of index keys that tell since when no ref leads to a block. After the
// prefix comes the block id. The value is the time in ms, 8 bytes big-endian.
const undoneKey = "undone/"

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

// Collect deletes unneeded data. It keeps blocks that a branch, a tag, a published head, an open
// merge or the directory needs. It deletes other blocks 14 days after it found them first, or at
// once with now. Of the stored states, it keeps those that (*states.Store).Thin names. With dry, it
// only returns what it would delete.
func (r *Repository) Collect(ctx context.Context, now, dry bool) (Garbage, error) {
	if err := r.ledger.Store().Writable(); err != nil && !dry {
		return Garbage{}, err
	}
	g, err := r.collect(ctx, r.ledger.Now().UnixMilli(), now, dry)
	if err != nil || dry {
		return g, err
	}
	return g, r.ledger.Store().Compact(ctx)
}

func (r *Repository) collect(ctx context.Context, at int64, now, dry bool) (g Garbage, err error) {
	// Look first while others make blocks: usually there is no block to remove.
	gone, err := r.collectBlocks(ctx, at, now, true, &g)
	if err != nil || g.Blocks+g.Waiting > 0 {
		g = Garbage{}
		done := r.pipeline.Exclusive()
		gone, err = r.collectBlocks(ctx, at, now, dry, &g)
		done()
	}
	if err != nil {
		return g, err
	}
	if g.States, err = r.ledger.States().Thin(gone, dry); err != nil {
		return g, err
	}
	if g.Files, err = r.collectFiles(ctx, dry); err != nil {
		return g, err
	}
	defer r.pipeline.Exclusive()()
	if err := r.collectDirectories(at, dry, &g); err != nil {
		return g, err
	}
	return g, r.collectTrees(dry, &g)
}

// collectBlocks deletes unneeded blocks with the objects that only they have, and returns their
// ids.
func (r *Repository) collectBlocks(ctx context.Context, at int64, now, dry bool, g *Garbage) (map[objectstore.Hash]bool, error) {
	db, history := r.ledger.Store(), r.ledger.History()
	kept := map[objectstore.Hash]bool{} // for each block, whether something needs it
	if err := branch.Blocks(db.ScanIndex, func(id objectstore.Hash) { kept[id] = false }); err != nil {
		return nil, err
	}
	from, err := r.reaching(branch.ID{})
	if err != nil {
		return nil, err
	}
	next := slicesx.Map(from, func(f reach) objectstore.Hash { return f.block })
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
	err = db.ScanIndex([]byte(undoneKey), func(key, _ []byte) error {
		if id := objectstore.Hash(key[len(undoneKey):]); kept[id] { // a branch was made there
			return batch.SetIndex(undoneIndex(id), nil)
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
		due, err := r.due(batch, id, at)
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
	parts, err := r.parts(gone, kept)
	if err != nil {
		return nil, err
	}
	// Children first: after a crash, no block lacks its parent.
	slices.SortFunc(gone, func(a, b branch.Block) int {
		return cmp.Or(cmp.Compare(b.Generation, a.Generation), slices.Compare(a.ID[:], b.ID[:]))
	})
	for i, b := range gone {
		if err := r.forget(batch, b, parts, g); err != nil {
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
func (r *Repository) collectDirectories(at int64, dry bool, g *Garbage) error {
	batch := r.ledger.Store().NewBatch()
	defer batch.Close()
	for _, p := range r.ledger.Parts() {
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
	return errors.Join(batch.SetIndex([]byte(collectedKey), binary.BigEndian.AppendUint64(nil, uint64(at))), batch.Commit())
}

// tidyEvery is the interval, in ms, at which a process that makes blocks calls tidy.
const tidyEvery = int64(time.Hour / time.Millisecond)

// tidyBeside runs tidy in the background, because a server may never call Close. now is the time of a new block.
func (r *Repository) tidyBeside(now int64) {
	if due := r.tidied.Load() + tidyEvery; now >= due && r.tidied.CompareAndSwap(due-tidyEvery, now) {
		r.beside.Go(r.tidy)
	}
}

// tidy runs collectIfDue as background work.
func (r *Repository) tidy() { r.attempt(tidyTask, r.collectIfDue) }

// collectIfDue runs Collect if the last run was more than keepUndone ago, by the time of main's head.
func (r *Repository) collectIfDue() error {
	db := r.ledger.Store()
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
	head, err := r.ledger.History().Read(id)
	if err == nil && head.Time-last >= keepUndone.Milliseconds() {
		_, err = r.collect(context.Background(), head.Time, false, false)
	}
	return err
}

// due tells whether a block has been unneeded for keepUndone. If the block is found for the first
// time, due notes the time.
func (r *Repository) due(batch objectstore.Batch, id objectstore.Hash, now int64) (bool, error) {
	since, err := r.ledger.Store().Index(undoneIndex(id))
	if errors.Is(err, objectstore.ErrNotFound) {
		return false, batch.SetIndex(undoneIndex(id), binary.BigEndian.AppendUint64(nil, uint64(now)))
	}
	return len(since) == 8 && now-int64(binary.BigEndian.Uint64(since)) >= keepUndone.Milliseconds(), err
}

func undoneIndex(id objectstore.Hash) []byte { return append([]byte(undoneKey), id[:]...) }

// parts counts, for each object of the removed blocks, how many of these blocks have it. It leaves
// out objects of kept blocks and branches.
func (r *Repository) parts(gone []branch.Block, kept map[objectstore.Hash]bool) (map[objectstore.Hash]int, error) {
	parts := map[objectstore.Hash]int{}
	for _, b := range gone {
		for _, id := range partsOf(b) {
			parts[id]++
		}
	}
	if len(gone) == 0 {
		return parts, nil
	}
	delete(parts, objectstore.Hash{})
	records, err := branch.Branches(r.ledger.Store())
	if err != nil {
		return nil, err
	}
	for _, rec := range records {
		delete(parts, rec.ID)
	}
	for id, stays := range kept {
		if !stays {
			continue
		}
		b, err := r.ledger.History().Read(id)
		if err != nil {
			return nil, err
		}
		for _, id := range partsOf(b) {
			delete(parts, id)
		}
	}
	return parts, nil
}

// partsOf returns the objects of a block. Other blocks may have some of them, too.
func partsOf(b branch.Block) []objectstore.Hash {
	return []objectstore.Hash{b.Transactions.Root, b.Receipts.Root, b.Changes.Root, b.MergeRecord, b.Branch}
}

// unset is a batch that deletes index keys instead of setting them.
type unset struct{ objectstore.Batch }

func (b unset) SetIndex(key, _ []byte) error { return b.Batch.SetIndex(key, nil) }

// forget removes a block, its part of the index, and the objects that no other block has.
func (r *Repository) forget(batch objectstore.Batch, b branch.Block, parts map[objectstore.Hash]int, g *Garbage) error {
	txs, err := r.ledger.History().Leaves(b, objectstore.KindTransactionList)
	if err != nil && !fault.Is(err, branch.ShallowCode) {
		return err
	}
	changes, err := r.ledger.History().Leaves(b, objectstore.KindChangeList)
	if err != nil && !fault.Is(err, branch.ShallowCode) {
		return err
	}
	index := unset{batch}
	for _, leaf := range changes {
		group, err := sqlcontract.DecodeChanges(leaf)
		if err == nil {
			err = ledger.PutChanged(index, b, ledger.Listed(txs, int(group.Transaction)), group.Rows)
		}
		if err != nil {
			return err
		}
	}
	err = errors.Join(r.ledger.States().Superseded(batch, b.ID), ledger.PutTransactions(index, b.ID, txs), r.ledger.History().Forget(batch, b), batch.SetIndex(undoneIndex(b.ID), nil), marks.Unexecuted(b.ID).Clear(batch))
	for _, id := range partsOf(b) {
		if parts[id]--; parts[id] != 0 || err != nil {
			continue
		}
		_, data, failed := r.ledger.Store().Get(id)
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
func (r *Repository) collectTrees(dry bool, g *Garbage) error {
	if r.dir == "" {
		return nil
	}
	records, err := branch.Branches(r.ledger.Store())
	if err != nil {
		return err
	}
	live := map[branch.ID]bool{}
	for _, rec := range records {
		live[rec.ID] = true
	}
	g.Trees, err = r.pipeline.PruneTrees(live, dry)
	return err
}

// Sizes has the approximate sizes of the parts of a ledger on the disk in bytes. The size of the
// states is from before compression.
type Sizes struct {
	Blocks int64 // includes the directory and the index
	States int64
	Trees  int64 // working trees
}

// sizes adds up the files of the ledger.
func (r *Repository) sizes() (s Sizes, err error) {
	states, err := r.ledger.States().Size()
	if err != nil || r.dir == "" {
		return s, err
	}
	s.States, s.Trees = states.Bytes, bytesBelow(r.pipeline.TreeDir())
	s.Blocks = max(0, bytesBelow(filepath.Join(r.dir, metaDir, "db"))-s.States)
	return s, nil
}

// bytesBelow adds up the files below a folder. Files may disappear meanwhile.
func bytesBelow(dir string) (total int64) {
	_ = filepath.WalkDir(dir, func(_ string, e os.DirEntry, err error) error {
		if err != nil {
			return nil
		}
		if info, err := e.Info(); err == nil && !e.IsDir() {
			total += info.Size()
		}
		return nil
	})
	return total
}
