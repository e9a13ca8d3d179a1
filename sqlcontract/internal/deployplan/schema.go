package deployplan

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

func (p *Plan) tables(old, new *ir.Contract) {
	for _, t := range new.Tables {
		first := len(p.Entries)
		if o := old.TableStoredAs(t.StoredAs()); o != nil {
			p.table(o, t, ir.FindObject(old, "table", o.Name), ir.FindObject(new, "table", t.Name))
		} else {
			p.add(PlanSafe, "+", "table "+t.Name, "")
		}
		p.attribute(first, t.Name)
	}
	for _, t := range old.Tables {
		if new.TableStoredAs(t.StoredAs()) == nil {
			p.dropTable(t)
		}
	}
}

func (p *Plan) dropTable(t *ir.Table) {
	p.replaced[t.Name] = true
	if p.Migration != nil {
		p.add(PlanMigrated, "-", "table "+t.Name, "its rows are deleted")
		isRead := slices.ContainsFunc(ir.AccessOf(p.Migration).Reads, func(name string) bool { return aergosql.Fold(name) == aergosql.Fold(t.Name) })
		if !isRead {
			p.Dropped = append(p.Dropped, t.Name)
		}
	} else {
		p.add(PlanChecked, "-", "table "+t.Name, "it must be empty")
	}
	p.Entries[len(p.Entries)-1].emptied = t.StoredAs()
	p.attribute(len(p.Entries)-1, t.Name)
}

// table compares two versions of a table.
func (p *Plan) table(old, new *ir.Table, oldSQL, newSQL *ir.Object) {
	before := len(p.Entries)
	if sqltext.Canonical(oldSQL.SQL) == sqltext.Canonical(newSQL.SQL) && ir.SameLayout(old, new) {
		return
	}
	if !slices.Equal(old.KeyNames(), new.KeyNames()) || !slices.Equal(keyTypes(old), keyTypes(new)) {
		p.add(PlanForbidden, "~", "primary key of "+new.Name, "stored rows are sorted by this key")
	}
	stored, added := valueColumns(old), valueColumns(new)
	reordered := false
	for i, c := range stored {
		n := ir.FindColumn(new, c.Name)
		what := "column " + new.Name + "." + c.Name
		switch {
		case n == nil || n.Generated:
			p.add(PlanForbidden, "-", what, "its values would be deleted")
			continue
		case !ir.Widens(c.Type, n.Type):
			p.add(PlanForbidden, "~", what, "%s becomes %s", c.Type, n.Type)
		case !ir.SameCell(n.Default, c.Default):
			p.add(PlanForbidden, "~", what, "its DEFAULT cannot change, because stored rows use it")
		case n.NotNull && !c.NotNull:
			p.add(PlanChecked, "~", what, "now NOT NULL")
		case c.NotNull && !n.NotNull:
			p.add(PlanSafe, "~", what, "may be NULL")
		}
		if i >= len(added) || added[i].Name != c.Name {
			reordered = true
		}
	}
	for i, c := range added {
		if ir.FindColumn(old, c.Name) != nil && !ir.FindColumn(old, c.Name).Generated {
			continue
		}
		what := "column " + new.Name + "." + c.Name
		switch {
		case i < len(stored):
			p.add(PlanForbidden, "+", what, "it is not the last column")
			reordered = false
		case c.NotNull && c.Default == nil:
			p.add(PlanForbidden, "+", what, "NOT NULL needs a DEFAULT for the stored rows")
		default:
			p.add(PlanSafe, "+", what, "")
		}
	}
	if reordered && !p.forbids(before) {
		p.add(PlanForbidden, "~", "columns of "+new.Name, "stored rows use the old order")
	}
	switch {
	case !p.forbids(before):
		p.constraints(before, old, new, oldSQL, newSQL)
	case p.Migration != nil:
		p.replaceRows(before, old, new)
	}
}

// replaceRows replaces the entries of a table, from the index before on, because the MIGRATION block will fill the table.
func (p *Plan) replaceRows(before int, old, t *ir.Table) {
	for i := range p.Entries[before:] {
		if e := &p.Entries[before+i]; !e.guaranteed && (e.Class == PlanForbidden || e.Class == PlanChecked) {
			e.Class, e.needsEmpty = PlanMigrated, ""
		}
	}
	p.replaced[old.Name] = true
	if ir.AccessOf(p.Migration).Fills[aergosql.Fold(t.Name)] {
		p.add(PlanMigrated, "~", "rows of "+t.Name, "the table starts empty and the migration fills it")
		return
	}
	p.Emptied = append(p.Emptied, t.Name)
	p.add(PlanMigrated, "-", "rows of "+t.Name, "its rows are deleted")
	p.Entries[len(p.Entries)-1].emptied = t.StoredAs()
}

// dialect compares the dialects of two versions. A contract can return to dialect 1 only while that can read its rows as they are.
func (p *Plan) dialect(old, new *ir.Contract) {
	what := fmt.Sprintf("DIALECT %d becomes DIALECT %d", old.Dialect, new.Dialect)
	switch {
	case p.New || old.Dialect == new.Dialect:
	case new.Dialect < old.Dialect && (p.Migration != nil || slices.ContainsFunc(old.Tables, needsDialect2)):
		p.add(PlanForbidden, "~", what, "only DIALECT %d can read the stored rows", old.Dialect)
	default:
		p.add(PlanSafe, "~", what, "")
	}
}

func needsDialect2(t *ir.Table) bool {
	return t.StoredAs() != t.Name || t.DroppedSlots() != nil || slices.ContainsFunc(t.Columns, func(c ir.Column) bool {
		return c.StoredAs() != c.Name || ir.ColumnStorage(&c).HasDefault || !ir.IsBasicType(c.Type) && !ir.Widens(c.Type, "TEXT")
	})
}

// forbids tells whether an entry from the index on is forbidden.
func (p *Plan) forbids(from int) bool {
	return slices.ContainsFunc(p.Entries[from:], func(e PlanEntry) bool { return e.Class == PlanForbidden })
}

// constraints adds an entry if more than the columns of a table has changed: a CHECK, UNIQUE or
// FOREIGN KEY, a generated column, or just the order of words. The executor checks them all when it
// builds the new tables from the stored rows.
func (p *Plan) constraints(before int, old, new *ir.Table, oldSQL, newSQL *ir.Object) {
	if len(p.Entries) > before && onlyColumnsAdded(oldSQL.SQL, newSQL.SQL, old, new) {
		return
	}
	p.add(PlanChecked, "~", "table "+new.Name, "")
}

// onlyColumnsAdded tells whether the new text is the old one with plain columns added after the
// last column: removing one run of tokens that begins with a comma gives the old text, and the run
// has no constraint.
func onlyColumnsAdded(oldSQL, newSQL string, old, new *ir.Table) bool {
	if len(new.Columns) == len(old.Columns) {
		return false
	}
	a, b := sqltext.Significant(oldSQL), sqltext.Significant(newSQL)
	n := len(b) - len(a)
	if n <= 0 {
		return false
	}
	prefix := 0
	for prefix < len(a) && a[prefix] == b[prefix] {
		prefix++
	}
	for at := prefix; at >= 0 && prefix-at <= n; at-- { // if its ends repeat, the run may begin earlier
		if b[at] != "," || !slices.Equal(a[at:], b[at+n:]) {
			continue
		}
		return !slices.ContainsFunc(b[at:at+n], func(w string) bool {
			switch w {
			case "check", "unique", "references", "foreign", "constraint", "as":
				return true
			}
			return false
		})
	}
	return false
}

func keyTypes(t *ir.Table) []string {
	return slicesx.Map(t.Key, func(k int) string { return t.Columns[k].Type })
}

// valueColumns gives the columns that a row's key and value hold.
func valueColumns(t *ir.Table) []ir.Column {
	return slicesx.Map(t.Values, func(v int) ir.Column { return t.Columns[v] })
}

// objects compares indexes, views and triggers.
func (p *Plan) objects(old, new *ir.Contract) {
	for _, o := range new.Schema {
		if o.Type == "table" {
			continue
		}
		was := ir.FindObject(old, o.Type, o.Name)
		switch {
		case was == nil && o.Type == "index" && old.Table(o.Table) != nil && ir.IsUnique(o):
			p.addObject(PlanChecked, "+", o)
		case was == nil:
			p.addObject(PlanSafe, "+", o)
		case sqltext.Canonical(was.SQL) == sqltext.Canonical(o.SQL):
		case ir.IsUnique(o):
			p.addObject(PlanChecked, "~", o)
		default:
			p.addObject(PlanSafe, "~", o)
		}
	}
	for _, o := range old.Schema {
		if o.Type != "table" && ir.FindObject(new, o.Type, o.Name) == nil {
			p.addObject(PlanSafe, "-", o)
		}
	}
}
