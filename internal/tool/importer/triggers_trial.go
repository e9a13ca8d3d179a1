package importer

import (
	"context"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Whether a trigger repeats a change of the file depends on the rows, and on the order of the tables. This file finds it out with a load in
// a transaction that is never committed.

// checkTriggers refuses the import if a trigger of the file would repeat a change that the file has already.
func (f *File) checkTriggers(ctx context.Context, r *repo.Repository, o LoadOptions) error {
	writes := f.Draft.repeatableWrites(f.options.Deployed)
	if len(writes) == 0 {
		return nil
	}

	o.Progress, o.Charge = nil, nil
	trial := &triggerTrial{file: f}
	trial.sender = sender{LoadOptions: o, files: Files{f}, repo: r, deliver: trial.execute}
	repeated, err := trial.run(ctx, writes)
	if fault.IsLocalFailure(err) {
		return err
	}
	if err != nil || len(repeated) == 0 { // the load reports its own errors, and needs no right to write with SQL
		return nil
	}

	drops := slices.Compact(slicesx.Map(repeated, triggerWrite.drop))
	next := "Run this with aergo sql, and import again: " + strings.Join(drops, "; ") +
		"\nTo keep the versions of a file with triggers, it is easier to use: aergo track"
	return fault.New(fault.ImportRefused, next,
		"nothing was written, because a trigger would repeat changes of %s that the file has already", repeated[0].table)
}

// A triggerTrial loads the file, and compares the result with the plan.
type triggerTrial struct {
	rowWriter
	file *File
}

// run returns the writes that repeat a change.
func (x *triggerTrial) run(ctx context.Context, writes []triggerWrite) (repeated []triggerWrite, err error) {
	if err := x.begin(ctx); err != nil {
		return nil, err
	}
	defer x.tx.Rollback()
	if err := x.planUnderLock(ctx); err != nil {
		return nil, err
	}
	if f := x.file; f.changesTables() {
		next := sqlcontract.Draft{Contract: f.Draft.Contract, Source: f.Change.Source, Replaces: f.Change.replaces}
		if err := x.tx.Deploy(ctx, x.view, next); err != nil {
			return nil, err
		}
	}
	if err := x.writeTables(ctx); err != nil {
		return nil, err
	}

	for _, w := range writes {
		repeats, err := x.repeats(ctx, w)
		if err != nil {
			return nil, err
		}
		if repeats {
			repeated = append(repeated, w)
		}
	}
	return repeated, nil
}

// repeats tells whether a write has added rows beside the new ones of the file, or has changed a count that the import sets.
func (x *triggerTrial) repeats(ctx context.Context, w triggerWrite) (bool, error) {
	t := x.file.Draft.table(w.table)
	if t == nil {
		return false, nil
	}
	counters := slices.DeleteFunc(slices.Clone(t.Columns), func(c Column) bool { return c.keeps || !w.counts(c.Name) })
	compared := slices.Concat(t.Key, names(counters))
	loaded, err := x.hashRows(ctx, t, compared)
	if err != nil {
		return false, err
	}

	inserted := int(t.Plan.Count(Inserted))
	planned := t.Plan.storedRows + inserted - len(t.Plan.Removed)
	if w.inserts() && inserted > 0 && len(loaded) > planned {
		return true, nil
	}
	if len(counters) == 0 || t.Counted() {
		return false, nil
	}
	return x.lacksWrittenRow(ctx, t, compared, loaded)
}

// hashRows returns the hashes of some columns of all rows that the transaction sees in a table.
func (x *triggerTrial) hashRows(ctx context.Context, t *Table, columns []string) (map[uint64]bool, error) {
	rows, err := x.tx.Peek(ctx, x.view, "SELECT "+aergosql.Names(columns...)+" FROM "+x.file.path(t))
	if err != nil {
		return nil, err
	}
	defer rows.Close()

	hashes := map[uint64]bool{}
	for rows.Next() {
		hashes[hash(rows.Values())] = true
	}
	return hashes, rows.Err()
}

// lacksWrittenRow tells whether the result of hashRows lacks a row that the import inserts or updates.
func (x *triggerTrial) lacksWrittenRow(ctx context.Context, t *Table, columns []string, loaded map[uint64]bool) (bool, error) {
	lacks, fates := false, t.Plan.fates
	err := x.file.rows(ctx, t, func(_ int64, row []any) error {
		if len(fates) == 0 { // the load refuses a file that has grown
			return nil
		}
		isWritten := fates[0] == Inserted || fates[0] == Updated
		fates = fates[1:]
		values := slicesx.Map(columns, func(name string) any { return row[t.index(name)] })
		lacks = lacks || isWritten && !loaded[hash(values)]
		return nil
	})
	return lacks, err
}
