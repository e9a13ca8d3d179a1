package importer

import (
	"context"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// DialectFor returns the dialect in which to draft the file at path: that of the deployed contract, or else the latest one that
// the ledger runs.
func DialectFor(r *repo.Repository, branch, path string, o Options) (int, error) {
	c, err := deployed(r, branch, o.contract(path))
	if err != nil {
		return 0, err
	}
	if c != nil {
		return c.Dialect, nil
	}
	engine, err := r.Ledger().CurrentEngine()
	return int(min(engine, 2)), err
}

// deployed returns a contract, or nil if the branch has none of that name.
func deployed(r *repo.Repository, branch, name string) (*sqlcontract.Contract, error) {
	c, _, err := r.Ledger().Contract(branch, name)
	if fault.Is(err, fault.NotDeployed) || fault.Is(err, fault.NoSuchAction) {
		return nil, nil
	}
	return c, err
}

// Prepare finds the deployed contract under the draft's name. If somebody has changed that
// contract, its key and column types decide how values are stored, and so do the units of decimal
// columns, which the comments of the columns name: "in 1/100". In dialect 2, numbers that need more digits set f.Widening.
//
// Prepare returns the deployed source, or "" if there is none. It fails if two rows of the file would get the same key.
func (f *File) Prepare(ctx context.Context, r *repo.Repository, branch string) (inForce string, err error) {
	if f.Rows() == 0 {
		return "", fault.New(fault.ImportRefused, "The first line of a CSV names the columns and is not a row. To get the contract without rows: aergo import "+f.Draft.From+" --draft", "%s has no rows", f.Draft.From)
	}
	c, err := deployed(r, branch, f.Draft.Contract)
	if err != nil {
		return "", err
	}
	if c != nil {
		inForce = c.Source
	}
	if f.checkedFor != nil && *f.checkedFor == inForce {
		return inForce, nil
	}
	if f.Widening = nil; c != nil {
		if c.Dialect != f.Draft.Dialect {
			return "", fault.New(fault.ImportMismatch, "Import the file again.", "the deployed contract %s has dialect %d, and the file was read for dialect %d", c.Name, c.Dialect, f.Draft.Dialect)
		}
		for _, t := range f.Draft.Tables {
			if err := t.fit(f.Draft, c); err != nil {
				return "", err
			}
		}
		if c.Dialect > 1 {
			if err := f.checkValues(ctx, r, branch, c.Name); err != nil {
				return "", err
			}
		}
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
	units := aergosql.UnitsOf(c.Source)
	if c.Dialect > 1 { // the deployed types apply, not those of the draft
		d.Notes = slices.DeleteFunc(d.Notes, func(n Note) bool { return n.aboutType })
	}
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
		col, scale := t.Columns[i], units.Scale(table.Name, kept.Name)
		switch is := sqlvalue.Of(kept.Type); {
		case c.Dialect > 1 && is.Kind != sqlvalue.Blob: // checkValues looks at each value
			numbers := is.Kind == sqlvalue.Integer || is.Kind == sqlvalue.Decimal || is.Kind == sqlvalue.Real
			if why := col.seen.ambiguous(); numbers && why != "" && (col.seen.points || max(scale, is.Scale) != 3) {
				return refuse("%s.%s is %s, and in the file %s", t.Name, col.Name, kept.Type, why)
			}
		case col.empty(), kept.Type == col.Type && scale >= col.Scale, kept.Type == "TEXT" && col.Type == "INTEGER":
		case kept.Type == "INTEGER" && col.Type == "INTEGER":
			return refuse("%s.%s counts in units of %s, the file has %d decimals; a column's comment says its unit, as in: -- %s",
				t.Name, col.Name, strings.TrimPrefix(aergosql.Unit(scale), "in "), col.Scale, aergosql.Unit(col.Scale))
		default:
			return refuse("%s.%s is %s, the file needs %s", t.Name, col.Name, kept.Type, col.Type)
		}
		if kept.Type == "INTEGER" && col.Scale == 0 && !col.isAmount() && scale > 0 && col.seen.has[whole] {
			first := col.seen.first[whole]
			d.note(t.Name+"."+col.Name, "counts %s, and the file has whole numbers only: %s becomes %[2]s%s", aergosql.Unit(scale), first, strings.Repeat("0", scale))
		}
		col.Type, col.Scale, col.filled = kept.Type, scale, t.rowid == "" && sqlvalue.Of(kept.Type).Kind == sqlvalue.Text && kept.NotNull
		columns = append(columns, col)
	}
	if len(columns) != len(want) || len(columns) != len(t.Columns) {
		return refuse("%s has the columns %s, the file has %s", t.Name, strings.Join(want, ", "), strings.Join(names(t.Columns), ", "))
	}
	t.Columns = columns
	return nil
}
