package change

import (
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A replica keeps an erased value as long as the head of a branch has it, because the branch could not go on without it. So the erasure
// of such a value is refused.

// Check fails with AG0767 if the erasure would leave its data readable in this replica, or in blocks that it cannot read.
func (e Erasure) Check(r *ledger.Ledger) error {
	if e.Unread > 0 {
		return fault.New(fault.StillReadable, "Bring the blocks back first: aergo fetch --unshallow ARCHIVE\nThen erase, archive again, and delete the old archive.",
			"nothing was erased, because this replica has only the headers of %d of the blocks that have changed the row", e.Unread)
	}
	return checkNotCurrent(r, e.rows)
}

// CheckNotCurrent fails with AG0767 if the head of a branch has a value that a transaction of c has written, and that c erases.
func CheckNotCurrent(r *ledger.Ledger, c dd.Erase) error {
	if len(c.Values) == 0 {
		return nil
	}
	e, listed := newEraser(r), erasedSet(slicesx.Set(c.Values))
	for _, id := range c.Transactions {
		places, err := r.BlocksOf(id)
		if err != nil {
			return err
		}
		for _, at := range places {
			err := e.changes(at, func(w write) {
				if listed.hasValue(w.Key, w.New) {
					e.erase(w.Key, w.New)
				}
			})
			if err != nil {
				return err
			}
		}
	}
	return checkNotCurrent(r, slices.Collect(maps.Values(e.values)))
}

func checkNotCurrent(r *ledger.Ledger, rows []ledger.HeldRow) error {
	held, err := r.Held(rows)
	if err != nil || len(held) == 0 {
		return err
	}
	branches, err := r.Branches()
	if err != nil {
		return err
	}

	var names []string
	for _, b := range branches {
		has, err := Erasure{rows: held}.HeldAt(r, b.Head)
		if err != nil {
			return err
		}
		if has {
			names = append(names, b.Name)
		}
	}
	return fault.New(fault.StillReadable, "Change or delete the row there, or delete the branch. Then repeat the erasure.",
		"nothing was erased, because %s still has its value on %s", held[0].Text(), strings.Join(names, ", "))
}

// Concerns reports whether the erasure has a value of a contract or a plain database.
func (e Erasure) Concerns(contract string) bool {
	return slices.ContainsFunc(e.rows, func(row ledger.HeldRow) bool {
		return strings.HasPrefix(tableOf(row.Key), contract+".")
	})
}

// Erases reports whether the erasure has a transaction.
func (e Erasure) Erases(transaction objectstore.Hash) bool {
	return slices.ContainsFunc(e.Changes, func(c dd.Change) bool { return slices.Contains(c.(dd.Erase).Transactions, transaction) })
}
