package importer

import (
	"context"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// The action load_T replaces a row whatever values it has by then. Unless an import locks its branch, others can write while a person reads
// the plan, and while the calls are signed. This file keeps an import from overwriting such a write.

// PlanDigest identifies which rows the prepared import adds, updates and deletes, and the values that it replaces. It is valid only in this process.
func (f *File) PlanDigest() string {
	var digest maphash.Hash
	digest.SetSeed(hashSeed)
	for _, t := range f.Draft.Tables {
		for _, fate := range t.Plan.fates {
			maphash.WriteComparable(&digest, fate)
		}
		for _, key := range t.Plan.Removed {
			maphash.WriteComparable(&digest, hash(key))
		}
		maphash.WriteComparable(&digest, t.Plan.replaced)
	}
	return fmt.Sprintf("%x", digest.Sum64())
}

// checkReviewed refuses a plan that is not the one that a person has seen.
func (f *File) checkReviewed(digest string) error {
	if digest == "" || digest == f.PlanDigest() {
		return nil
	}
	return fault.New(fault.StateConflict, "Review the new plan, and import again.", "nothing was imported, because rows of the import have changed since its plan was shown")
}

// A watch reads the blocks that others make during an import.
type watch struct {
	ledger  *ledger.Ledger
	tables  []*Table
	checked objectstore.Hash          // the last block that has been read; at first the head of the plan
	own     map[objectstore.Hash]bool // the blocks of the import
}

// check fails if a block of somebody else, up to head, has changed a row that the import writes or deletes.
func (w *watch) check(ctx context.Context, head objectstore.Hash) error {
	history := w.ledger.History()
	checked, err := history.Read(w.checked)
	if err != nil {
		return err
	}

	for b, err := range history.Walk(true, head) {
		if err != nil {
			return err
		}
		if b.Number <= checked.Number {
			break
		}
		if w.own[b.ID] {
			continue
		}
		if err := w.ledger.Diff(ctx, b.Parents[0].String(), b.ID.String(), w.checkRow); err != nil {
			return err
		}
	}
	w.checked = head
	return nil
}

func (w *watch) checkRow(row ledger.RowDiff) error {
	for _, t := range w.tables {
		if row.Contract != t.contract() || row.Table != t.Name {
			continue
		}
		if _, isWritten := slices.BinarySearch(t.Plan.written, hash(row.Key)); isWritten {
			key := strings.Join(slicesx.Map(row.Key, sqlvalue.CellText), ", ")
			return fault.New(fault.StateConflict, "Review the new plan, and import again.", "somebody has changed the row %s of %s during the import", key, t.Name)
		}
	}
	return nil
}
