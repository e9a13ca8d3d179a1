package importer

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/history"
)

// A file does not say when it was exported. But if it has a value that somebody has replaced since, it is probably older than that change.

// noteUndone warns if one of the rows that the plan lists gets back a value that its last change has replaced.
func (f *File) noteUndone(ctx context.Context, l *ledger.Ledger, branch string, t *Table) error {
	if t.deployed.changesKey {
		return nil
	}
	rows, _ := t.Diff(f.Draft.Contract)
	for _, row := range rows {
		if row.Old == nil || row.New == nil {
			continue
		}
		last, isKnown, err := history.LastSet(ctx, l, branch, row)
		if fault.Of(err) != nil && !fault.IsLocalFailure(err) { // this replica or this reader lacks the history
			return nil
		}
		if err != nil {
			return err
		}

		if isKnown && undoes(row, last.Change) {
			key := strings.Join(slicesx.Map(row.Key, sqlvalue.CellText), ", ")
			f.Draft.noteOnce(t.Name, "the file UNDOES the change of the row %s from %s UTC, and perhaps others; if it is an older export, "+
				"import it on a branch from the time of the export, and merge that", short(key), last.Time.Format(time.DateTime))
			return nil
		}
	}
	return nil
}

// undoes tells whether an update gives a cell the value that it had before an earlier change.
func undoes(update, earlier ledger.RowDiff) bool {
	for i, name := range update.Columns {
		at := slices.Index(earlier.Columns, name)
		if at >= 0 && at < len(earlier.Old) && update.Differs(i) && hash(update.New[i:i+1]) == hash(earlier.Old[at:at+1]) {
			return true
		}
	}
	return false
}
