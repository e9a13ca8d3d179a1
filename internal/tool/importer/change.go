package importer

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/tool/importoption"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

var nextForUnfit = fault.Advise(fault.Plain, "Correct the file; nothing was written. To import into a new contract, %s.", importoption.Of(importoption.Contract))

// nextForAnyText is the advice for a value that only a column of text can hold.
func nextForAnyText(column string) fault.Advice {
	return fault.Advise(fault.Plain, "If the column is to hold any text, %s.", importoption.Change{Kind: importoption.TextColumn, Name: column})
}

// Change is the next version of a deployed contract. It has the new tables and the new and wider columns of a file, its key, the actions that load them, and the
// flags that the user has given.
type Change struct {
	Source string
	Plan   sqlcontract.Plan

	replaces   int64    // the version that Source was made from
	statements []string // ALTER TABLE
	why        string   // the first thing that fails without it; "" if it only remembers flags
	changesKey bool
	addsTable  bool
	hasFlags   bool // it remembers other flags than the deployed version
}

// IsRequired reports whether the rows cannot be loaded without the new version.
func (c *Change) IsRequired() bool { return c.why != "" }

// onlyAddsActions reports whether the deployed tables take the rows as they are.
func (c *Change) onlyAddsActions() bool {
	return c.IsRequired() && len(c.statements) == 0 && !c.addsTable
}

// isBeyondActions reports whether the new version is of use to an import that calls no action.
func (c *Change) isBeyondActions() bool { return c.hasFlags || !c.onlyAddsActions() }

// failed adds what needs the new version to the error that prevents it.
func (c *Change) failed(cause error) error { return fmt.Errorf("%s: %w", c.why, cause) }

func (c *Change) alter(d *Draft, t *Table, what, why string) {
	c.statements = append(c.statements, "ALTER TABLE "+aergosql.Name(d.Contract)+"."+aergosql.Name(t.Name)+" "+what)
	c.why = cmp.Or(c.why, why)
}

// planChange sets f.Change if the contract has to change.
func (f *File) planChange(ctx context.Context, r *repo.Repository, o LoadOptions, c *sqlcontract.Contract) error {
	change := &Change{Source: c.Source}
	for _, t := range f.Draft.Tables {
		if !t.Exists {
			continue
		}
		if err := f.widen(ctx, t, change); err != nil {
			return err
		}
		if err := f.findRenamedHeaders(ctx, r, o, t, c); err != nil {
			return err
		}
		for _, col := range t.Columns {
			if name := aergosql.Name(col.Name); col.retyped {
				using := ""
				if f.options.unfilled[t.Name+"."+col.Name] { // it may have empty texts
					using = " USING nullif(" + name + ", '')"
				}
				change.alter(f.Draft, t, "ALTER COLUMN "+name+" TYPE "+col.Type+using, fmt.Sprintf("the import cannot make %s.%s %s", t.Name, col.Name, col.Type))
			} else if col.added {
				change.alter(f.Draft, t, "ADD COLUMN "+aergosql.Name(col.Name)+" "+col.Type, fmt.Sprintf("%s has no column %s, and the import cannot add it", t.Name, col.Name))
				f.Draft.note(t.Name+"."+col.Name, "is new, and is added as %s; stored rows get NULL there, unless the import updates them", col.Described())
				if col.Name == importactions.RowNumber {
					f.Draft.note(t.Name+"."+col.Name, "is not the key; if the file is an old export, delete that column from it")
				}
			}
		}
		if t.deployed.changesKey {
			change.alter(f.Draft, t, t.keyActions(), "the import cannot change the key of "+t.Name)
			change.changesKey = true
		}
	}
	if f.mayHaveIdleTables() { // Prepare completes it when the plans show which tables need actions
		f.alterations = *change
		return nil
	}
	return f.completeChange(ctx, r, o, c, *change)
}

// completeChange adds tables, actions and flags to the statements of a change, and sets f.Change.
func (f *File) completeChange(ctx context.Context, r *repo.Repository, o LoadOptions, c *sqlcontract.Contract, alterations Change) error {
	f.Change = nil
	change := &alterations
	err := change.write(r, o, f.Draft, c)
	if err == nil && change.Source == c.Source {
		return nil
	}
	if len(change.statements) == 0 { // otherwise the block for this version belongs to them
		change.Source = sqltext.WithoutMigrationsFrom(change.Source, change.replaces)
	}
	if err == nil {
		change.Plan, err = r.Plan(ctx, o.Branch, c.Name, change.Source)
	}
	switch err = cmp.Or(err, change.Plan.Forbidden()); {
	case err == nil:
		f.Change = change
	case fault.Of(err) == nil, fault.IsLocalFailure(err), fault.Is(err, fault.ImportMismatch):
		return err
	case change.why == "":
		f.Draft.noteOnce("", "the flags cannot be remembered: %v", err)
	case change.changesKey: // the file is not at fault
		return fault.Advised(fault.ImportMismatch, fault.Of(err).Advice(), "%v", change.failed(err))
	default:
		return fault.Advised(fault.ImportMismatch, nextForUnfit, "%v", change.failed(err))
	}
	return nil
}

// widen refuses a value that its deployed column cannot hold, unless a wider DECIMAL can.
func (f *File) widen(ctx context.Context, t *Table, change *Change) error {
	if !slices.ContainsFunc(t.Columns, func(c Column) bool { return !c.storesAll() }) {
		return nil
	}

	was, because, why := slices.Clone(t.Columns), make([]string, len(t.Columns)), ""
	err := f.source.scan(t, func(at int64, row []cell) error {
		for i, v := range row {
			col := &t.Columns[i]
			if col.canStore(v) {
				continue
			}
			unfit := fmt.Sprintf("%s: %s.%s is %s, which cannot hold %q", t.place(at), t.Name, col.Name, col.Described(), short(v.text))
			wide, ok := widened(col.parsedType(), v)
			if !ok || f.Draft.Dialect == 1 || col.Scale > 0 || col.stated.Limited || col.Type == "INTEGER" && (col.stated.Kind != sqlvalue.Any || slices.Contains(t.Key, col.Name)) {
				next := nextForUnfit
				if t.sheet != nil && f.Draft.Dialect > 1 {
					next = next.Then(nextForAnyText(col.Name))
				}
				return fault.Advised(fault.ImportMismatch, next, "%s", unfit)
			}
			col.Type, because[i], why = wide.String(), cmp.Or(because[i], t.place(at)+" has "+short(v.text)), cmp.Or(why, unfit)
		}
		return ctx.Err()
	})
	for i, col := range t.Columns {
		if because[i] != "" {
			change.alter(f.Draft, t, "ALTER COLUMN "+aergosql.Name(col.Name)+" TYPE "+col.Type, why+", and the import cannot widen it")
			f.Draft.note(t.Name+"."+col.Name, "is widened from %s to %s, because %s; stored values stay the same", was[i].Type, col.Type, because[i])
		}
	}
	return err
}

// keyIfNamed returns the key of the table if it has this name. An earlier table of the name may have left a MIGRATION block.
func (t *Table) keyIfNamed(name string) []string {
	if name != t.Name {
		return nil
	}
	return t.Key
}

// write makes the new source.
func (c *Change) write(r *repo.Repository, o LoadOptions, d *Draft, active *sqlcontract.Contract) error {
	_, about, err := r.Ledger().Contract(o.Branch, active.Name)
	if c.replaces = int64(about.Version); err == nil && len(c.statements) > 0 {
		var altered sqlcontract.Draft
		altered, err = r.Ledger().Alter(o.Branch, sqlcontract.Draft{}, c.statements...)
		c.Source = altered.Source
	}
	if err != nil {
		return err
	}
	actions := importactions.In(c.Source)
	for _, t := range d.Tables {
		if !t.Exists {
			c.Source = sqltext.WithoutUnfitMigrations(c.Source, t.keyIfNamed) + "\n" + d.laidOut(t.create(true, nil)+t.actions(true))
			c.why = cmp.Or(c.why, fmt.Sprintf("%s has no table %s, and the import cannot add it", d.Contract, t.Name))
			c.addsTable = true
			continue
		}
		t.deployed.actions = actions
		before := c.Source
		if c.Source, err = t.withActions(t.withComments(c.Source), actions, active, o.Other == Replace); err != nil {
			return err
		}
		if c.Source != before {
			c.why = cmp.Or(c.why, fmt.Sprintf("no action loads the columns of %s, and the import cannot add one", t.Name))
		}
		if column := t.unloadedColumn(actions); column != "" && len(c.statements) == 0 && !t.isIdle() && !t.generatesKey() {
			d.noteOnce(t.Name+"."+column, "is not loaded by the action %s yet, so the import deploys a new version of the contract; "+
				"if you may not deploy it, the import only writes the rows", t.LoadAction())
		}

		before = c.Source
		if c.Source, err = t.withFormat(c.Source); err != nil {
			return err
		}
		c.hasFlags = c.hasFlags || c.Source != before
	}
	if importactions.IsShared(c.Source) { // for the new actions
		c.Source = importactions.Share(c.Source)
	}
	return nil
}
