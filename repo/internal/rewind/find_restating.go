package rewind

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A merge or cherry-pick that restates edits makes a series of blocks with one time. Picked blocks and ordinary blocks with the restated
// edits follow one another, and a merge ends with a merge block that has no transactions. A part of such a series records edits as
// arrived whose changes are missing.

// A seriesRole is what a block can be in such a series.
type seriesRole int

const (
	outsideSeries seriesRole = iota
	picksEdits
	restatesEdits
	joinsSource
)

// BeforeRestating returns the block before the series to which a block belongs, or else its first parent.
func BeforeRestating(l *ledger.Ledger, b branch.Block) (objectstore.Hash, error) {
	role, err := roleOf(l, b)
	if err != nil || role == outsideSeries {
		return b.Parents[0], err
	}

	since, isSeries := b.Parents[0], role != picksEdits
	for next := b.Parents[0]; ; {
		earlier, err := l.History().Read(next)
		if err != nil {
			return objectstore.Hash{}, err
		}
		if earlier.Time != b.Time || len(earlier.Parents) != 1 {
			break
		}
		role, err := roleOf(l, earlier)
		if err != nil {
			return objectstore.Hash{}, err
		}
		if role == outsideSeries {
			break
		}

		next, isSeries = earlier.Parents[0], isSeries || role == restatesEdits
		if role == picksEdits && isSeries {
			since = next
		}
	}
	return since, nil
}

func roleOf(l *ledger.Ledger, b branch.Block) (seriesRole, error) {
	if !b.MergeRecord.IsZero() {
		return roleOfRecord(l, b)
	}
	leaves, err := l.History().Leaves(b, objectstore.KindTransactionList)
	if fault.Is(err, branch.ShallowCode) { // this replica has only the header
		return outsideSeries, nil
	}
	if err != nil || len(leaves) == 0 {
		return outsideSeries, err
	}
	t, err := sqlcontract.FromLeaf(leaves[0])
	if err != nil {
		return outsideSeries, err
	}
	h, err := sqlcontract.DecodeHeader(t.Data)
	if err != nil {
		return outsideSeries, err
	}
	if _, restates := h.Restates(); restates {
		return restatesEdits, nil
	}
	return outsideSeries, nil
}

func roleOfRecord(l *ledger.Ledger, b branch.Block) (seriesRole, error) {
	record, err := branch.ReadMergeRecord(l.Store(), b.MergeRecord)
	switch {
	case err != nil:
		return outsideSeries, err
	case record.Kind == branch.Picked:
		return picksEdits, nil
	case record.Kind == branch.Automatic && len(record.Verdicts) == 0:
		return joinsSource, nil
	}
	return outsideSeries, nil
}
