package gc

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
)

// dropBatch is how many lists are deleted in one batch.
const dropBatch = 10_000

// Drop makes the blocks of a cut shallow, and frees their space. The caller has verified that the archive has them. With an empty cut,
// Drop only completes an earlier call that was interrupted.
func (c *Collector) Drop(ctx context.Context, cut Cut, archive branch.Archive) error {
	c.dropping.Lock()
	defer c.dropping.Unlock()
	if pending, err := marks.DropPending.IsSet(c.ledger.Store()); err != nil || !pending && len(cut.Blocks) == 0 {
		return err
	}
	s := survey{ledger: c.ledger, cut: slicesx.Set(cut.Blocks), seen: set{}, shallow: set{}, named: set{}, bases: set{}, needed: set{}}
	if err := s.update(ctx); err != nil { // most of the work, while others make blocks
		return err
	}
	if err := c.dropExclusively(ctx, &s, cut, archive); err != nil {
		return err
	}
	maps.DeleteFunc(s.shallow, func(id objectstore.Hash, _ bool) bool { return s.bases[id] })
	if _, err := c.ledger.States().Thin(s.shallow, false); err != nil {
		return err
	}
	if err := c.ledger.Store().Compact(ctx); err != nil {
		return err
	}
	return c.pipeline.Update(marks.DropPending.Clear)
}

func (c *Collector) dropExclusively(ctx context.Context, s *survey, cut Cut, archive branch.Archive) error {
	defer c.pipeline.Exclusive()()
	defer c.ledger.Forget()
	if err := s.update(ctx); err != nil {
		return err
	}
	if len(cut.Blocks) > 0 {
		if err := c.ledger.Store().Update(func(b objectstore.Batch) error { return s.commit(b, cut, archive) }); err != nil {
			return err
		}
	}
	for lists := range slices.Chunk(slices.DeleteFunc(s.lists, func(id objectstore.Hash) bool { return s.needed[id] }), dropBatch) {
		if err := c.ledger.Store().Update(func(b objectstore.Batch) error { return errors.Join(slicesx.Map(lists, b.Erase)...) }); err != nil {
			return err
		}
	}
	// States of the cut may still be in memory, and queries would read them until the next start. Thin deletes the stored ones.
	return c.ledger.States().Forget(func(func([]byte) (objectstore.Hash, bool, error)) (bool, error) { return false, nil })
}

type set = map[objectstore.Hash]bool

// A survey finds what the blocks that stay need of the shallow ones.
type survey struct {
	ledger  *ledger.Ledger
	cut     set
	seen    set                // blocks
	shallow set                // the blocks that are shallow, or will be
	lists   []objectstore.Hash // their lists that are still stored
	bases   set                // those of them whose states are kept
	named   set                // the blocks that the verdicts of whole blocks name
	needed  set                // the lists of whole and named blocks; blocks with equal changes share a list
}

// update adds the blocks that were stored since the last call, and keeps the states on which they and the heads build.
func (s *survey) update(ctx context.Context) error {
	var fresh, starts []objectstore.Hash
	err := branch.Blocks(s.ledger.Store().ScanIndex, func(id objectstore.Hash) {
		if !s.seen[id] {
			s.seen[id], fresh = true, append(fresh, id)
		}
	})
	if err != nil {
		return err
	}
	if err := s.addCompleted(&fresh); err != nil {
		return err
	}
	for _, id := range fresh {
		on, err := s.add(id)
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		starts = append(starts, on...)
	}
	heads, err := headNeeds(s.ledger) // somebody may have made a branch at an old block since the cut was chosen
	if err != nil {
		return err
	}
	for _, id := range append(starts, slicesx.Map(heads, func(n need) objectstore.Hash { return n.block })...) {
		if err := s.keepState(id); err != nil {
			return err
		}
	}
	return nil
}

// addCompleted adds the blocks to fresh whose lists a fetch has brought back since they were seen.
func (s *survey) addCompleted(fresh *[]objectstore.Hash) error {
	still := set{}
	if err := branch.ShallowBlocks(s.ledger.Store().ScanIndex, func(id objectstore.Hash) error { still[id] = true; return nil }); err != nil {
		return err
	}
	for id := range s.shallow {
		if !still[id] && !s.cut[id] {
			delete(s.shallow, id)
			*fresh = append(*fresh, id)
		}
	}
	return nil
}

// add notes the lists of a block. If the block stays whole, it returns those whose states are needed to verify it.
func (s *survey) add(id objectstore.Hash) (on []objectstore.Hash, err error) {
	b, record, err1 := readWithRecord(s.ledger, id)
	shallow, err2 := s.ledger.History().Shallow(id)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	if !shallow && !s.cut[id] {
		return slices.Concat(b.Parents, record.Bases), s.keepLists(b, record)
	}
	s.shallow[id] = true
	for _, list := range listsOf(b) {
		if here, err := s.ledger.Store().Has(list); err != nil {
			return nil, err
		} else if here {
			s.lists = append(s.lists, list)
		}
	}
	return nil, nil
}

// keepLists keeps the lists of a block, and of those that its verdicts name.
func (s *survey) keepLists(b branch.Block, record branch.MergeRecord) error {
	for _, list := range listsOf(b) {
		s.needed[list] = true
	}
	for _, v := range record.Verdicts {
		if s.named[v.Block] {
			continue
		}
		s.named[v.Block] = true
		source, its, err := readWithRecord(s.ledger, v.Block)
		if errors.Is(err, objectstore.ErrNotFound) { // the source of a rebase may be missing
			continue
		} else if err == nil {
			err = s.keepLists(source, its)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// keepState stores the state of a block if that could no longer be computed.
func (s *survey) keepState(id objectstore.Hash) error {
	if !s.shallow[id] || s.bases[id] {
		return nil
	}
	if s.bases[id] = true; !s.cut[id] {
		return nil
	}
	b, err := s.ledger.History().Read(id)
	if err != nil {
		return err
	}
	return s.ledger.States().Keep(b)
}

// commit fills the one batch with which the cut takes effect. Before it the replica is whole, and after it only garbage is left to delete.
func (s *survey) commit(batch objectstore.Batch, cut Cut, archive branch.Archive) error {
	unindexed, err := s.ledger.Unindexed()
	if err != nil {
		return err
	}
	spare := set{}
	err = s.ledger.States().Lasting(func(b branch.Block, _ string) error {
		if !s.bases[b.ID] {
			spare[b.ID] = true
		}
		return nil
	})
	for id := range spare {
		err = errors.Join(err, s.ledger.States().Superseded(batch, id))
	}
	for _, id := range cut.Blocks {
		err = cmp.Or(err, marks.Unexecuted(id).Clear(batch))
	}
	return errors.Join(err, s.ledger.History().SetArchived(batch, archive, cut.Blocks, !unindexed), marks.DropPending.Set(batch))
}

// readWithRecord reads a block and its merge record, which is empty for an ordinary block.
func readWithRecord(l *ledger.Ledger, id objectstore.Hash) (b branch.Block, record branch.MergeRecord, err error) {
	if b, err = l.History().Read(id); err == nil && !b.MergeRecord.IsZero() {
		record, err = branch.ReadMergeRecord(l.Store(), b.MergeRecord)
	}
	return b, record, err
}
