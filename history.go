package aergo

import (
	"context"
	"errors"
	"iter"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An Entry is one block in the result of [DB.Log]. To get its rows, pass its first parent and its ID to [DB.Diff].
type Entry struct {
	ID      string
	Parents []string // a merge has two, of which the first is the branch that was merged into
	Time    time.Time
	Message string // as given to the aergo command with -m

	// Writes has one line for each transaction that has taken effect, such as "shop.sell(sku=tea, n=8)".
	Writes []string
	// Signers has the account that has signed each of the Writes. keys.Account returns the account of a key.
	Signers []string
	// Waiting says that the block stands for a write that waits in this clone. Its ID is valid until the next DB.Sync.
	Waiting bool
}

// Log returns the blocks of a revision and of all its ancestors, the newest first. The range "main..agent" has only the blocks of agent
// that main lacks. In a clone, the log of a branch begins with the writes that wait for it. After an error Log returns nothing more.
func (db *DB) Log(ctx context.Context, revisions string) iter.Seq2[Entry, error] {
	ends := db.endsOf(revisions)
	return sequence(func(emit func(Entry) error) error {
		present, err := db.present(ctx, ends...)
		if err != nil {
			return err
		}
		return present.Log(ctx, strings.Join(ends, rangeMark), false, 0, func(block ledger.Entry) error {
			entry, err := entryOf(present, block)
			if err != nil {
				return err
			}
			return emit(entry)
		})
	})
}

func entryOf(present *ledger.Ledger, block ledger.Entry) (Entry, error) {
	if isAbridged := len(block.Calls) < block.Transactions && !block.Shallow; isAbridged {
		whole, err := present.Block(block.ID.String())
		if err != nil {
			return Entry{}, err
		}
		block = whole.Entry
	}
	_, err := present.Real().History().Read(block.ID)
	isWaiting := errors.Is(err, objectstore.ErrNotFound)
	if err != nil && !isWaiting {
		return Entry{}, err
	}

	entry := Entry{
		ID: block.ID.String(), Parents: slicesx.Map(block.Parents, objectstore.Hash.String),
		Time: block.Time, Message: block.Message, Waiting: isWaiting,
	}
	for _, call := range block.Calls {
		if call.Status != sqlcontract.StatusOK {
			continue
		}
		signer := call.Account
		if call.SignedBy != "" {
			signer = call.SignedBy
		}
		entry.Writes = append(entry.Writes, call.Text)
		entry.Signers = append(entry.Signers, string(signer))
	}
	return entry, nil
}

// Revert undoes one change of the DB's branch, which any of its blocks names, or of a range such as "main~3..main", with a new write. The history stays,
// and a revert can be reverted. For a merge, it undoes all that the merge has brought. In a plain database it also undoes a change of the
// schema. In a clone, the revert waits for [DB.Sync] like any other write, and it can undo a write that still waits.
//
// If one of the rows has changed again since, or a constraint forbids its earlier values, Revert fails with [ErrConflict] and changes
// nothing. It then returns the conflicts, in which Ours is the present row, and Theirs is what the revert would have made of it.
// If a plain database would break a constraint, such as a foreign key, the list may be empty, and the error names the cause.
func (db *DB) Revert(ctx context.Context, revisions string) ([]Conflict, error) {
	end, err := db.beginWrite(ctx)
	if err != nil {
		return nil, err
	}
	defer end()

	reverted := strings.Join(db.endsOf(revisions), rangeMark)
	res, err := db.repo.Revert(ctx, db.Key(), reverted, repo.RevertOptions{Into: db.branch, Brief: true})
	if err != nil {
		return nil, err
	}
	if len(res.Conflicts) == 0 {
		return nil, nil
	}

	conflicts, err := db.conflictsOfRevert(res.Conflicts)
	if err != nil {
		return nil, err
	}
	return conflicts, fault.New(fault.StateConflict, "Revert the later changes first, or correct the rows with SQL.",
		"nothing was reverted, because later changes are in the way, the first of which is %s", conflicts[0])
}

func (db *DB) conflictsOfRevert(found []repo.Conflict) ([]Conflict, error) {
	converter := db.newResolution(db.branch, nil)
	types := newColumnTypes(db.repo.Ledger(), db.branch)
	writes := &writeReader{ledger: db.repo.Ledger(), branch: db.branch}

	var conflicts []Conflict
	for _, c := range found {
		conflict, err := converter.conflictOf(c, types, writes)
		if err != nil {
			return nil, err
		}
		conflicts = append(conflicts, conflict)
	}
	return conflicts, nil
}

// rangeMark is between the two revisions of a range.
const rangeMark = ".."

// endsOf returns a revision, or the two of a range, so that they do not depend on the folder's current branch.
func (db *DB) endsOf(revisions string) []string {
	return slicesx.Map(strings.SplitN(revisions, rangeMark, 2), db.revision)
}

// present lets a method begin that reads some revisions. In the ledger that it returns, their branches include the writes that wait.
func (db *DB) present(ctx context.Context, revisions ...string) (*ledger.Ledger, error) {
	if err := db.admit(ctx); err != nil {
		return nil, err
	}
	view, err := db.repo.Present(ctx, revisions...)
	if err != nil {
		return nil, err
	}
	return view.Ledger(), nil
}
