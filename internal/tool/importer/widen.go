package importer

import (
	"context"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const nextForUnfit = "Correct the file; nothing was written. To import into a new contract, add --as NAME."

// Widening is the next version of a deployed contract, in which some columns hold more digits or decimals.
type Widening struct {
	Source string
	Plan   sqlcontract.Plan

	replaces int64  // the version that Source was made from
	why      string // the first value that needs it, with its place and column
}

// failed adds the value that needs the new version to the error that prevents it.
func (w *Widening) failed(cause error) error {
	return fmt.Errorf("%s, and the import cannot widen it: %w", w.why, cause)
}

// widenedColumn is a deployed column whose type does not hold all values of the file.
type widenedColumn struct {
	table *Table
	place int    // in table.Columns
	was   string // the deployed type
}

// checkValues refuses a value that its deployed column cannot hold, unless a wider DECIMAL can. Then it sets f.Widening.
func (f *File) checkValues(ctx context.Context, r *repo.Repository, branch string, contract string) error {
	var columns []widenedColumn
	w := &Widening{}
	for _, t := range f.Draft.Tables {
		why := map[int]string{} // by column
		err := f.source.scan(t, func(at int64, row []cell) error {
			for i, v := range row {
				col := &t.Columns[i]
				if _, err := col.store(v); err == nil {
					continue
				}
				unfit := fmt.Sprintf("%s: %s.%s is %s, which cannot hold %q", t.place(at), t.Name, col.Name, col.described(), short(v.text))
				wide, ok := widened(sqlvalue.Of(col.Type), v)
				if !ok || col.Scale > 0 || col.Type == "INTEGER" && slices.Contains(t.Key, col.Name) {
					return fault.New(fault.ImportMismatch, nextForUnfit, "%s", unfit)
				}
				if why[i] == "" {
					why[i] = fmt.Sprintf("%s has %s", t.place(at), short(v.text))
					columns = append(columns, widenedColumn{t, i, col.Type})
				}
				if col.Type = wide.String(); w.why == "" {
					w.why = unfit
				}
			}
			return ctx.Err()
		})
		if err != nil {
			return err
		}
		for _, x := range columns {
			if x.table == t {
				col := t.Columns[x.place]
				f.Draft.note(t.Name+"."+col.Name, "is widened from %s to %s, because %s; stored values stay the same", x.was, col.Type, why[x.place])
			}
		}
	}
	if len(columns) == 0 {
		return nil
	}
	if err := w.plan(ctx, r, branch, contract, columns); err != nil {
		if fault.Of(err) == nil { // an interruption, or a failure of this machine
			return err
		}
		return fault.New(fault.ImportMismatch, nextForUnfit, "%v", w.failed(err))
	}
	f.Widening = w
	return nil
}

// plan writes the new version, as ALTER TABLE would.
func (w *Widening) plan(ctx context.Context, r *repo.Repository, branch, contract string, columns []widenedColumn) error {
	var statements []string
	for _, x := range columns {
		col := x.table.Columns[x.place]
		statements = append(statements, fmt.Sprintf("ALTER TABLE %s.%s ALTER COLUMN %s TYPE %s", aergosql.Name(contract), aergosql.Name(x.table.Name), aergosql.Name(col.Name), col.Type))
	}
	d, err := r.Ledger().Alter(branch, sqlcontract.Draft{}, statements...)
	if err != nil {
		return err
	}
	w.Source, w.replaces = d.Source, d.Replaces
	if w.Plan, err = r.Plan(ctx, branch, contract, w.Source); err != nil {
		return err
	}
	return w.Plan.Forbidden()
}
