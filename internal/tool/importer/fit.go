package importer

import (
	"context"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Prepare finds the deployed contract under the draft's name. If somebody has changed that
// contract, its key and column types decide how values are stored, and so do the units of decimal
// columns, which the comments of the columns name: "in 1/100".
//
// Prepare returns the deployed source, or "" if there is none. It fails if two rows of the file would get the same key.
func (f *File) Prepare(ctx context.Context, r *repo.Repository, branch string) (inForce string, err error) {
	if f.Rows() == 0 {
		return "", fault.New(fault.ImportRefused, "The first line of a CSV names the columns and is not a row. To get the contract without rows: aergo import "+f.Draft.From+" --draft", "%s has no rows", f.Draft.From)
	}
	switch c, _, err := r.Ledger().Contract(branch, f.Draft.Contract); {
	case fault.Is(err, fault.NotDeployed) || fault.Is(err, fault.NoSuchAction):
	case err != nil:
		return "", err
	default:
		inForce = c.Source
		for _, t := range f.Draft.Tables {
			if err := t.fit(f.Draft, c); err != nil {
				return "", err
			}
		}
	}
	if f.checkedFor != nil && *f.checkedFor == inForce {
		return inForce, nil
	}
	for _, t := range f.Draft.Tables {
		if err := f.checkStoredKeys(ctx, t); err != nil {
			return "", err
		}
	}
	f.checkedFor = &inForce
	return inForce, nil
}

// fit adapts the table to a deployed contract.
func (t *Table) fit(d *Draft, c *sqlcontract.Contract) error {
	refuse := func(what string, args ...any) error {
		return fault.New(fault.ImportMismatch, "To see the contract that the file needs, add --draft. To import into a new contract, add --as NAME.",
			"the deployed contract %s does not fit the file: "+what, append([]any{c.Name}, args...)...)
	}
	if t.rowid == "" && !t.chosen && len(c.Tables) == 1 { // next month's CSV has another name
		t.Name = c.Tables[0].Name
	}
	table := c.Table(t.Name)
	if table == nil {
		return refuse("it has no table %s", t.Name)
	}
	if c.Action("load_"+t.Name) == nil {
		return refuse("it has no action load_%s(:rows TEXT)", t.Name)
	}
	if t.Columns[0].field == numberOfRow {
		t.Columns = t.Columns[1:]
	}
	if first := table.Columns[0].Name; strings.HasPrefix(first, rowNumber) && t.index(first) < 0 {
		t.numberRows("")
	}
	t.Key = table.KeyNames()
	var want []string
	var columns []Column
	for _, kept := range table.Columns {
		if kept.Generated {
			continue
		}
		want = append(want, kept.Name)
		i := t.index(kept.Name)
		if i < 0 {
			continue
		}
		col, scale := t.Columns[i], Scale(c, table, kept.Name)
		switch {
		case col.empty(), kept.Type == col.Type && scale >= col.Scale, kept.Type == "TEXT" && col.Type == "INTEGER":
		case kept.Type == "INTEGER" && col.Type == "INTEGER":
			return refuse("%s.%s counts in units of %s, the file has %d decimals; a column's comment says its unit, as in: -- %s",
				t.Name, col.Name, strings.TrimPrefix(aergosql.Unit(scale), "in "), col.Scale, aergosql.Unit(col.Scale))
		default:
			return refuse("%s.%s is %s, the file needs %s", t.Name, col.Name, kept.Type, col.Type)
		}
		if kept.Type == "INTEGER" && col.Scale == 0 && scale > 0 && !col.empty() {
			first := col.seen.first[whole]
			d.note(t.Name+"."+col.Name, "counts %s, and the file has whole numbers only: %s becomes %[2]s%s", aergosql.Unit(scale), first, strings.Repeat("0", scale))
		}
		col.Type, col.Scale, col.filled = kept.Type, scale, t.rowid == "" && kept.Type == "TEXT" && kept.NotNull
		columns = append(columns, col)
	}
	if len(columns) != len(want) || len(columns) != len(t.Columns) {
		return refuse("%s has the columns %s, the file has %s", t.Name, strings.Join(want, ", "), strings.Join(names(t.Columns), ", "))
	}
	t.Columns = columns
	return nil
}
