package repo

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A fetch verifies that the changes of a block lead to its state, and seldom executes its
// transactions again. So the producer of a branch could write false rows into one of its own blocks. A
// merge by cell would bring these rows, and after an automatic merge the target could not be verified
// in full. Therefore a merge executes such blocks first, unless their producer makes the blocks of the
// target, too.
//
// A block that needs something erased cannot be executed in full, and any writer can make such a block once the directory has erased
// a row. An automatic merge takes no rows from it. A merge by cell refuses it.

// executeSource executes the blocks that a merge of source needs and that never ran here. bft reports whether other validators will
// check the merge.
func (d *draft) executeSource(ctx context.Context, source objectstore.Hash, byCell, bft bool) error {
	all, relied, err := unexecutedBlocks(d.r.ledger, source, d.Parent().ID, byCell)
	if err != nil || len(all) == 0 {
		return err
	}
	state, err := d.r.ledger.DD().At(d.Directory())
	if err != nil {
		return err
	}
	var blocks []objectstore.Hash
	for _, id := range all {
		b, err := d.r.ledger.History().Read(id)
		if err != nil {
			return err
		}
		if b.Ledger != d.r.ledger.ID() {
			continue
		}
		if err := d.r.ledger.MayProduce(state, b.Producer, d.record); ledger.IsDenial(err) || err == nil && bft && relied[id] {
			blocks = append(blocks, id)
		} else if err != nil {
			return err
		}
	}
	if len(blocks) == 0 {
		return nil
	}
	var skipped []objectstore.Hash
	var invalid error
	err = d.Restart(func(tree *sqlcontract.Tree) { skipped, invalid = audit.Execute(ctx, d.r.ledger, tree, blocks) })
	if err := errors.Join(invalid, err); err != nil {
		return fault.New(fault.VerificationFailed, "Merge only the blocks before it, and do not trust the account that made it.", "the source is not merged: %w", err)
	}
	if !d.preview && d.r.ledger.Store().Writable() == nil {
		err = markExecuted(d.r.ledger, blocks, skipped)
	}
	return cmp.Or(err, checkReliedOn(skipped, relied))
}

// ExecuteBranch executes the blocks of a branch that main lacks and that never ran in this replica. Call it before an erasure: afterwards
// they cannot run, and a merge by cell would refuse them.
func (r *Repository) ExecuteBranch(ctx context.Context, name string) error {
	if err := r.admitWrite(ctx); err != nil {
		return err
	}

	source, err := r.ledger.Resolve(name)
	if err != nil {
		return err
	}
	by, err := r.previewSigner(string(branch.Main))
	if err != nil {
		return err
	}
	d, err := r.beginMerge(by, r.ledger.Now(), source, runningMerge{})
	if err != nil {
		return err
	}
	defer d.Abort()
	d.preview = false // so that the blocks are marked
	return d.executeSource(ctx, source, false, false)
}

// checkReliedOn refuses a merge by cell that relies on a block that could not be executed.
func checkReliedOn(skipped []objectstore.Hash, relied map[objectstore.Hash]bool) error {
	for _, id := range skipped {
		if relied[id] {
			return fault.New(fault.NotMergeableByCell, "Run the calls again: aergo merge SRC --automatic. After a rebase of the source, consistent merges work again.",
				"the rows of block %s may be wrong: it cannot be executed again, because something that it needs was erased or is not in this replica", id.Short())
		}
	}
	return nil
}

// markExecuted notes that the transactions of blocks ran here, except those of the skipped blocks.
func markExecuted(l *ledger.Ledger, blocks, skipped []objectstore.Hash) error {
	batch := l.Store().NewBatch()
	defer batch.Close()
	for _, id := range blocks {
		if len(skipped) > 0 && skipped[0] == id { // both have the same order
			skipped = skipped[1:]
		} else if err := marks.Unexecuted(id).Clear(batch); err != nil {
			return err
		}
	}
	return batch.Commit()
}

// unexecutedBlocks returns the blocks that never ran here, of those that a merge brings or relies on. Only a merge by cell relies
// on blocks.
func unexecutedBlocks(l *ledger.Ledger, source, target objectstore.Hash, byCell bool) (list []objectstore.Hash, relied map[objectstore.Hash]bool, err error) {
	if some, err := marks.AnyUnexecuted(l.Store()); err != nil || !some {
		return nil, nil, err
	}
	var blocks []objectstore.Hash
	if byCell {
		blocks, err = reliedOn(l, source, target)
	}
	brought, err2 := l.History().Only(source, target)
	if err := errors.Join(err, err2); err != nil {
		return nil, nil, err
	}
	relied = map[objectstore.Hash]bool{}
	for i, id := range slices.Concat(blocks, brought) {
		if unexecuted, err := marks.Unexecuted(id).IsSet(l.Store()); err != nil {
			return nil, nil, err
		} else if unexecuted && !relied[id] {
			list, relied[id] = append(list, id), i < len(blocks)
		}
	}
	return list, relied, nil
}

// reliedOn returns the blocks from whose results the states of the source and the merge bases follow, the older ones first. The target
// may have such a block already, by an automatic merge. Blocks in the first-parent histories of the target and of main are left
// out: the target's rows come from those.
func reliedOn(l *ledger.Ledger, source, target objectstore.Hash) (list []objectstore.Hash, err error) {
	history, seen := l.History(), map[objectstore.Hash]bool{}
	main := target // a replica may lack main
	if b, err := l.Branch(string(branch.Main)); err == nil {
		main = b.Head
	}
	todo, err := history.MergeBases(source, target)
	if err != nil {
		return nil, err
	}
	for todo = append(todo, source); len(todo) > 0; todo = todo[1:] {
		b, err1 := history.Read(todo[0])
		own, err2 := history.OnLine(todo[0], target)
		ofMain, err3 := history.OnLine(todo[0], main)
		if err := errors.Join(err1, err2, err3); err != nil {
			return nil, err
		}
		if own || ofMain || seen[b.ID] || len(b.Parents) == 0 {
			continue
		}
		seen[b.ID], list, todo = true, append(list, b.ID), append(todo, b.Parents[0])
		if len(b.Parents) == 2 {
			rec, err := branch.ReadMergeRecord(l.Store(), b.MergeRecord)
			if err != nil {
				return nil, err
			}
			if rec.Kind == branch.Consistent {
				todo = append(append(todo, rec.Bases...), rec.Source)
			}
		}
	}
	slices.Reverse(list)
	return list, nil
}
