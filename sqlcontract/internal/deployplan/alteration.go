package deployplan

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// An Alteration says which stored rows an upgrade to dialect 2 must read. Tables are named by their identities. All other rows,
// indexes and totals stay as they are.
type Alteration struct {
	Kept       map[string]bool   // the tables whose rows stay where they are in SQLite
	Rebuilt    map[string]bool   // the tables whose rows are inserted again, to check a constraint
	Indexed    map[string]bool   // the kept tables that get a new index
	Indexes    map[string]string // the name that each index of a kept table had before, by its name in small letters; none for a new index
	References map[string]bool   // the tables whose FOREIGN KEYs are checked
	Invariants map[string]bool   // the invariants that are checked, with new totals

	redefined   map[string]bool // the tables in which a collation or a generated column changes
	viewChanged bool
}

// AlterationOf returns the alteration of a plan, or nil if the deploy builds all tables anew.
func AlterationOf(p Plan) *Alteration { return p.alteration }

// AlterationBetween compares any two versions of dialect 2, whether or not a deploy could lead from one to the other. Only Kept,
// Indexed and Indexes are of use.
func AlterationBetween(old, new *ir.Contract) *Alteration {
	p := Plan{replaced: map[string]bool{}}
	was, is := outlineOf(old), outlineOf(new)
	p.alter(was, is)
	p.alterObjects(was, is)
	return p.alteration
}

// alter compares the schemas of two versions, of which the new one has dialect 2.
func (p *Plan) alter(old, new outline) {
	p.alteration = &Alteration{Kept: make(map[string]bool, len(new.Tables)), Rebuilt: map[string]bool{}, Indexed: map[string]bool{}, Indexes: map[string]string{},
		References: map[string]bool{}, Invariants: map[string]bool{}, redefined: map[string]bool{}}
	for _, t := range new.Tables {
		first := len(p.Entries)
		if was := old.tables[t.StoredAs()]; was != nil {
			p.alterTable(old, new, was, t)
		} else {
			p.add(PlanSafe, "+", "table "+t.Name, "")
		}
		p.attribute(first, t.Name)
	}
	for _, t := range old.Tables {
		if new.tables[t.StoredAs()] == nil {
			p.dropTable(t)
		}
	}
}

// RewritesRows returns the tables of a new version of dialect 2 whose stored rows do not fit them, so that a MIGRATION must fill them.
func RewritesRows(old, new *ir.Contract) []*ir.Table {
	p := Plan{replaced: map[string]bool{}}
	was, is := outlineOf(old), outlineOf(new)
	p.alter(was, is)
	return slices.DeleteFunc(slices.Clone(new.Tables), func(t *ir.Table) bool {
		return was.tables[t.StoredAs()] == nil || p.alteration.Kept[t.StoredAs()] || p.alteration.Rebuilt[t.StoredAs()]
	})
}

// alterTable compares two versions of a table.
func (p *Plan) alterTable(oldContract, newContract outline, old, new *ir.Table) {
	id, a := new.StoredAs(), p.alteration
	if old.Name != new.Name {
		p.rename(old, "table "+old.Name, new.Name)
	}
	for i := range new.Columns {
		c := &new.Columns[i]
		if i < len(old.Columns) && old.Columns[i].Name == c.Name && ir.ColumnStorage(&old.Columns[i]).Name == ir.ColumnStorage(c).Name {
			continue
		}
		if was := ir.ColumnStoredAs(old, c.StoredAs()); was != nil && was.Name != c.Name {
			p.rename(old, "column "+new.Name+"."+was.Name, c.Name)
		}
	}
	if sameMeaning(oldContract, newContract, "table", old.Name, new.Name) {
		a.Kept[id] = true
		return
	}
	was, is, first := oldContract.table(old), newContract.table(new), len(p.Entries)
	p.alterKey(old, new)
	p.alterColumns(oldContract.Contract, old, new, is)
	if p.forbids(first) && !p.describes {
		if p.Migration != nil {
			p.replaceRows(first, old, new)
		}
		return
	}
	rebuilt := slices.ContainsFunc(p.Entries[first:], func(e PlanEntry) bool { return e.Class == PlanChecked })
	for _, i := range new.Values { // SQLite reads the DEFAULT for a field that a record lacks, and needs a literal there
		c := new.Columns[i]
		name := c.StoredAs()
		rebuilt = rebuilt || is.computed[name] && !was.computed[name] || !ir.PlainDefault(c.StoredDefault()) && ir.ColumnStoredAs(old, name) == nil
	}
	derived := slices.ContainsFunc(new.Columns, func(c ir.Column) bool {
		return is.derived[c.StoredAs()] != was.derived[c.StoredAs()] && (c.Generated || ir.ColumnStoredAs(old, c.StoredAs()) != nil)
	})
	checked := derived || len(missing(is.constraints, was.constraints)) > 0
	a.References[id] = slices.ContainsFunc(missing(is.references, was.references), func(k string) bool {
		column, null := strings.CutPrefix(k, nullReference)
		column, _, _ = strings.Cut(column, " references ")
		return !null || ir.ColumnStoredAs(old, column) != nil
	})
	a.Rebuilt[id] = rebuilt || checked || len(is.fields) < len(was.fields) || !slices.Equal(is.fields[:len(was.fields)], was.fields)
	a.Kept[id] = !a.Rebuilt[id]
	a.redefined[id] = derived
	class := PlanSafe
	if checked || a.References[id] {
		class = PlanChecked
	}
	named := len(p.Entries)
	for _, name := range missing(is.names, was.names) {
		p.add(class, "+", "constraint "+new.Name+"."+name, "")
	}
	for _, name := range missing(was.names, is.names) {
		p.add(PlanSafe, "-", "constraint "+new.Name+"."+name, "")
	}
	dropped := len(missing(was.constraints, is.constraints))+len(missing(was.references, is.references)) > 0
	switch {
	case class == PlanChecked && len(missing(is.names, was.names)) == 0:
		p.add(PlanChecked, "~", "table "+new.Name, "")
	case dropped && len(p.Entries) == named:
		p.add(PlanSafe, "-", "constraint of "+new.Name, "")
	case p.describes && len(p.Entries) == first:
		p.add(PlanSafe, "~", "table "+new.Name, "")
	}
}

// rename adds the entry for a new name of a table or of one of its columns.
func (p *Plan) rename(of *ir.Table, what, to string) {
	if of.AppendOnly {
		p.breaksGuarantee(what, "the table is APPEND ONLY, and a new name could give its rows another meaning")
		return
	}
	p.add(PlanBreaks, "~", what+", renamed to "+to, "queries must use the new name")
}

func (p *Plan) alterKey(old, new *ir.Table) {
	if !slices.Equal(old.StoredNames(old.Key), new.StoredNames(new.Key)) {
		p.add(PlanForbidden, "~", "primary key of "+new.Name, "stored rows are sorted by this key")
		return
	}
	for i, k := range new.Key {
		p.alterColumn(new, &old.Columns[old.Key[i]], &new.Columns[k], true)
	}
}

// alterColumns compares the columns outside the key.
func (p *Plan) alterColumns(oldContract *ir.Contract, old, new *ir.Table, is tableOutline) {
	first, stored, slots := len(p.Entries), ir.Slots(old), ir.Slots(new)
	place := func(list []ir.Slot, name string) int {
		return slices.IndexFunc(list, func(s ir.Slot) bool { return s.Name == name })
	}
	moved := false
	for i, s := range stored {
		at := place(slots, s.Name)
		moved = moved || at != i
		switch {
		case s.Column == nil:
			if at >= 0 && slots[at].Column != nil {
				p.add(PlanForbidden, "+", "column "+new.Name+"."+slots[at].Column.Name, "a dropped column was stored under this name")
			}
		case at < 0 && slices.Contains(new.StoredNames(new.Key), s.Name):
		case at < 0 && p.Migration != nil:
			p.add(PlanForbidden, "-", "column "+new.Name+"."+s.Column.Name, "its values would be deleted")
		case at < 0:
			p.add(PlanForbidden, "-", "column "+new.Name+"."+s.Column.Name, "its values would be deleted; to drop it, write DROPPED COLUMN %s in its place", aergosql.Name(s.Name))
		case slots[at].Column != nil:
			p.alterColumn(new, s.Column, slots[at].Column, false)
		case p.describes:
			p.add(PlanBreaks, "-", "column "+new.Name+"."+s.Column.Name, "")
		case old.AppendOnly:
			p.breaksGuarantee("column "+new.Name+"."+s.Column.Name, "the table is APPEND ONLY")
		case !oldContract.OwnerMay(ir.RightWrite):
			p.breaksGuarantee("column "+new.Name+"."+s.Column.Name, "the contract says OWNER MAY NOT (WRITE), and dropping a column removes its values")
		default:
			p.add(PlanBreaks, "-", "column "+new.Name+"."+s.Column.Name, "queries lose its values")
		}
	}
	for i, s := range slots {
		if s.Column == nil || place(stored, s.Name) >= 0 || slices.Contains(old.StoredNames(old.Key), s.Name) {
			continue
		}
		what := "column " + new.Name + "." + s.Column.Name
		switch {
		case i < len(stored):
			p.add(PlanForbidden, "+", what, "it is not the last column")
		case is.computed[s.Name]:
			p.add(PlanForbidden, "+", what, "each stored row needs a value of its own")
		case s.Column.NotNull && s.Column.StoredDefault() == nil:
			p.add(PlanChecked, "+", what, "NOT NULL needs a DEFAULT for the stored rows")
			p.Entries[len(p.Entries)-1].needsEmpty = old.StoredAs()
		default:
			p.add(PlanSafe, "+", what, "")
		}
	}
	if moved && !p.forbids(first) {
		p.add(PlanForbidden, "~", "columns of "+new.Name, "stored rows use the old order")
	}
	for _, c := range old.Columns {
		if c.Generated && ir.ColumnStoredAs(new, c.StoredAs()) == nil {
			p.add(PlanBreaks, "-", "column "+new.Name+"."+c.Name, "queries lose its values")
		}
	}
}

// alterColumn compares two versions of a stored column.
func (p *Plan) alterColumn(t *ir.Table, old, new *ir.Column, key bool) {
	what := "column " + t.Name + "." + new.Name
	switch {
	case !ir.Widens(old.Type, new.Type):
		p.add(PlanForbidden, "~", what, "%s becomes %s", old.Type, new.Type)
		return
	case !key && !ir.SameCell(old.StoredDefault(), new.StoredDefault()):
		p.add(PlanForbidden, "~", what, "stored rows use its old DEFAULT; keep that with STORED DEFAULT %s after the new one", sqlvalue.Literal(old.StoredDefault()))
		return
	case old.Type != new.Type:
		p.add(PlanSafe, "~", what+", "+old.Type+" becomes "+new.Type, "")
	}
	was, is := ir.FillingOf(old), ir.FillingOf(new)
	if !ir.SameCell(old.Default, new.Default) || was.Computed != is.Computed {
		p.add(PlanSafe, "~", what+", with another DEFAULT for new rows", "")
	}
	if was.Identity == nil && is.Identity != nil {
		p.add(PlanSafe, "~", what+", whose values are generated now", "")
	} else if was.Identity != nil && is.Identity == nil {
		p.add(PlanSafe, "~", what+", whose values are no longer generated", "")
	}
	if new.NotNull && !old.NotNull {
		p.add(PlanChecked, "~", what, "now NOT NULL")
	} else if old.NotNull && !new.NotNull {
		p.add(PlanSafe, "~", what+", which may be NULL now", "")
	}
}

// alterObjects compares indexes, views and triggers.
func (p *Plan) alterObjects(old, new outline) {
	a, gone := p.alteration, map[string][]string{} // the indexes that have lost their names, by meaning
	for _, o := range old.Schema {
		if o.Type == "index" && !new.declares(o.Type, o.Name) {
			meaning := old.meaning(o.Type, o.Name)
			gone[meaning] = append(gone[meaning], o.Name)
		}
	}
	renamed := map[string]bool{}
	for _, o := range new.Schema {
		if o.Type == "table" {
			continue
		}
		if sameMeaning(old, new, o.Type, o.Name, o.Name) {
			if o.Type == "index" {
				a.Indexes[aergosql.Fold(o.Name)] = o.Name
			}
			continue
		}

		was, is := old.meaning(o.Type, o.Name), new.meaning(o.Type, o.Name)
		class, sign := PlanSafe, "~"
		if was == "" {
			sign = "+"
		}
		switch {
		case o.Type == "view":
			a.viewChanged = a.viewChanged || was != ""
		case o.Type == "index" && was == "" && len(gone[is]) > 0:
			name := gone[is][0]
			a.Indexes[aergosql.Fold(o.Name)], renamed[name], gone[is] = name, true, gone[is][1:]
			p.add(PlanSafe, "~", "index "+name+", renamed to "+o.Name, "")
			p.attribute(len(p.Entries)-1, o.Table)
			continue
		case o.Type == "index":
			id := new.Table(o.Table).StoredAs()
			if a.Kept[id] && changesType(old.tables[id], new.tables[id]) { // its constraints are checked under the new types
				a.Kept[id], a.Rebuilt[id] = false, true
			} else if a.Kept[id] {
				a.Indexed[id] = true
			}
			if old.tables[id] != nil && ir.IsUnique(o) {
				class = PlanChecked
			}
		}
		p.addObject(class, sign, o)
	}
	for _, o := range old.Schema {
		if o.Type != "table" && !new.declares(o.Type, o.Name) && !renamed[o.Name] {
			p.addObject(PlanSafe, "-", o)
		}
	}
}

// changesType reports whether a column has another type in the new version of a table.
func changesType(old, new *ir.Table) bool {
	return slices.ContainsFunc(new.Columns, func(c ir.Column) bool {
		was := ir.ColumnStoredAs(old, c.StoredAs())
		return was != nil && was.Type != c.Type
	})
}

// alterChecks finds the FOREIGN KEYs and INVARIANTs that may no longer hold: those that are new, and those whose rows change.
func (p *Plan) alterChecks(old, new outline) {
	a, changed := p.alteration, map[string]bool{} // tables by name in small letters
	for _, t := range new.Tables {
		id, name := t.StoredAs(), aergosql.Fold(t.Name)
		if old.tables[id] != nil && (a.redefined[id] || !a.Kept[id] && !a.Rebuilt[id]) || p.Migration != nil && ir.AccessOf(p.Migration).Writes[name] {
			changed[name] = true
		}
	}
	for _, t := range new.Tables {
		for _, k := range ir.ForeignKeys(t) {
			if changed[aergosql.Fold(t.Name)] || changed[aergosql.Fold(k.Parent)] {
				a.References[t.StoredAs()] = true
			}
		}
	}
	for _, v := range new.Invariants {
		meaning := new.meaning("invariant", v.Name)
		a.Invariants[v.Name] = meaning != old.meaning("invariant", v.Name) || changed[aergosql.Fold(v.Table)] ||
			v.Compare != nil && changed[aergosql.Fold(v.Compare.Table)] ||
			strings.Contains(meaning, " select ") && (len(changed) > 0 || a.viewChanged)
	}
	for again := true; again; { // totals that are compared with each other are checked together
		again = false
		for _, v := range new.Invariants {
			if v.Compare != nil && v.Compare.Other != "" && a.Invariants[v.Name] != a.Invariants[v.Compare.Other] {
				a.Invariants[v.Name], a.Invariants[v.Compare.Other], again = true, true, true
			}
		}
	}
}
