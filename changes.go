package aergo

import (
	"context"
	"iter"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A Change is one row that differs between two states.
type Change struct {
	Table string // such as "shop.item"
	Key   Row    // the columns of the primary key
	Old   Row    // nil if the row is new
	New   Row    // nil if the row is deleted
}

// A Block is one step in the history of a branch.
type Block struct {
	ID      string // a revision, and the argument of DB.Changes with which to continue
	Time    time.Time
	Changes []Change
	Events  []Event
	// Missing says why Events may be incomplete, for example because values were erased. It is usually empty.
	Missing []string
}

// An Event is what an action has announced with EMIT.
type Event struct {
	Name   string // such as "shop.sold"
	Values Row
	Signer string // the account that has called the action
}

// Diff returns the rows that differ between two revisions, table by table. Its time depends on the number of differences. After an
// error it returns nothing more.
//
// Columns have the names of to, and in a deleted row those of from. If from has another column under such a name, that one is called
// NAME:1. To see only the work of a branch, call [DB.DiffBranch].
func (db *DB) Diff(ctx context.Context, from, to string) iter.Seq2[Change, error] {
	from, to = db.revision(from), db.revision(to)
	return sequence(func(emit func(Change) error) error {
		present, err := db.present(ctx, from, to)
		if err != nil {
			return err
		}
		return diffRows(ctx, present, from, to, emit)
	})
}

// A BranchDiff is what a branch has changed since its merge base with another one.
type BranchDiff struct {
	Base string // the id of the merge base
	// Schema has one line for each table, column, index or other part that was added (+), removed (-) or changed (~), such as
	// "shop: + column item.note".
	Schema []string
	// Rows returns the changed rows, as DB.Diff does.
	Rows iter.Seq2[Change, error]
}

// DiffBranch returns the work of the revision source that the DB's branch has not merged, as git diff main...source does. What the DB's
// branch has changed meanwhile is not part of it. Use it to review a branch before [DB.Merge].
func (db *DB) DiffBranch(ctx context.Context, source string) (BranchDiff, error) {
	source = db.revision(source)
	present, err := db.present(ctx, db.branch, source)
	if err != nil {
		return BranchDiff{}, err
	}
	head, err := present.Resolve(source)
	if err != nil {
		return BranchDiff{}, err
	}
	base, err := present.MergeBase(db.branch, head.String())
	if err != nil {
		return BranchDiff{}, err
	}
	schema, err := present.DiffSchema(base.String(), head.String())
	if err != nil {
		return BranchDiff{}, err
	}

	diff := BranchDiff{Base: base.String()}
	for _, change := range schema {
		diff.Schema = append(diff.Schema, change.Contract+": "+change.Sign+" "+change.What)
	}
	diff.Rows = sequence(func(emit func(Change) error) error {
		if err := db.admit(ctx); err != nil {
			return err
		}
		return diffRows(ctx, present, base.String(), head.String(), emit)
	})
	return diff, nil
}

func diffRows(ctx context.Context, l *ledger.Ledger, from, to string, emit func(Change) error) error {
	types := newColumnTypes(l, to, from)
	return l.Diff(ctx, from, to, func(d ledger.RowDiff) error {
		if d.Internal {
			return nil
		}
		change, err := types.change(d)
		if err != nil {
			return err
		}
		return emit(change)
	})
}

// Changes returns the blocks of the DB's branch that follow the block with the id after, or all blocks if after is empty. Then it waits
// for new ones, until you leave the loop, ctx ends or the DB is closed. The last two give an error. Writes that wait in a clone
// appear after [DB.Sync].
//
// In a contract, a renamed column or a new one with a default shows only in the rows that change afterwards. If a change of the schema
// writes the rows again, as a rename in a plain database does, Old and New have the columns of both versions.
// The rename of a table is not reported as a change: its later changes have the new name.
//
// To see each change exactly once, store the id of a block together with what you make of it, and pass it after a restart.
func (db *DB) Changes(ctx context.Context, after string) iter.Seq2[Block, error] {
	return sequence(func(emit func(Block) error) error {
		if err := db.admit(ctx); err != nil {
			return err
		}
		var last objectstore.Hash
		if after != "" {
			var err error
			if last, err = db.repo.Ledger().Resolve(db.revision(after)); err != nil {
				return err
			}
		}

		return db.repo.Watch(ctx, db.branch, last, func(u ledger.Update) error {
			block, err := db.blockOf(u, last)
			if err != nil {
				return err
			}
			last = u.Block
			return emit(block)
		})
	})
}

// blockOf converts an update that follows the block previous, which may be zero.
func (db *DB) blockOf(u ledger.Update, previous objectstore.Hash) (Block, error) {
	block := Block{ID: u.Block.String(), Time: u.Time, Missing: u.Missing}
	revisions := []string{block.ID}
	if !previous.IsZero() {
		revisions = append(revisions, previous.String())
	}

	types := newColumnTypes(db.repo.Ledger(), revisions...)
	for _, d := range u.Rows {
		if d.Internal {
			continue
		}
		change, err := types.change(d)
		if err != nil {
			return Block{}, err
		}
		block.Changes = append(block.Changes, change)
	}
	for _, e := range u.Events {
		block.Events = append(block.Events, Event{Name: e.Contract + "." + e.Name, Values: e.Map(), Signer: string(e.Account)})
	}
	return block, nil
}

// sequence turns a function with a callback into an iterator, which ends with the function's error.
func sequence[T any](each func(emit func(T) error) error) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		isStopped := false
		err := each(func(item T) error {
			if isStopped = !yield(item, nil); isStopped {
				return fault.ErrEnough
			}
			return nil
		})
		if err != nil && !isStopped {
			var none T
			yield(none, err)
		}
	}
}
