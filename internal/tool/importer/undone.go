package importer

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/history"
)

// A file does not say when it was exported. But if it has a value that somebody has replaced since, it is probably older than that change.

// noteUndone warns if one of the rows that the plan lists gets back a value that one of its last changes has replaced.
func (f *File) noteUndone(ctx context.Context, l *ledger.Ledger, branch string, t *Table) error {
	if t.deployed.changesKey {
		return nil
	}
	rows, _ := t.Diff(f.Draft.Contract)
	for _, row := range rows {
		if row.Old == nil || row.New == nil {
			continue
		}
		last, err := t.undoneChange(ctx, l, branch, row)
		if fault.Of(err) != nil && !fault.IsLocalFailure(err) { // this replica or this reader lacks the history
			return nil
		}
		if err != nil {
			return err
		}

		if last != nil {
			key := strings.Join(slicesx.Map(row.Key, sqlvalue.CellText), ", ")
			f.Draft.noteOnce(t.Name, "the file UNDOES the change of the row %s from %s UTC, and perhaps others; if it is an older export, "+
				"import it on a branch from the time of the export, and merge that", short(key), last.Time.Format(time.DateTime))
			return nil
		}
	}
	return nil
}

// searchedChanges is the number of a row's changes that undoneChange reads.
const searchedChanges = 3

// undoneChange returns a recent change of a row that an update undoes, or nil.
func (t *Table) undoneChange(ctx context.Context, l *ledger.Ledger, branch string, update ledger.RowDiff) (found *history.RowEntry, err error) {
	if isUnchanged, err := t.hasOneVersion(l, branch, update); err != nil || isUnchanged {
		return nil, err
	}

	read := 0
	err = history.RowLog(ctx, l, branch, update.Contract+"."+update.Table, update.Key, func(e history.RowEntry) error {
		read++
		if undoes(update, e.Change) {
			found = &e
		}
		if found != nil || read == searchedChanges {
			return fault.ErrEnough
		}
		return nil
	})
	if errors.Is(err, fault.ErrEnough) {
		return found, nil
	}
	return nil, err
}

// hasOneVersion tells whether only one block has written a row. It asks the index, which is much cheaper than reading the block of an import.
func (t *Table) hasOneVersion(l *ledger.Ledger, revision string, row ledger.RowDiff) (bool, error) {
	head, err := l.Resolve(revision)
	if err != nil {
		return false, err
	}
	key, err := wire.AppendKey(nil, append([]any{row.Contract, t.storedAs}, row.Key...)...)
	if err != nil {
		return false, err
	}

	blocks := 0
	err = l.History().Changed(l.Store().ScanIndex, head, key, false, func(branch.Block) (bool, error) {
		blocks++
		return blocks == 1, nil
	})
	return blocks == 1, err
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
