package guard

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// checkEffects refuses a write that could change hidden rows without naming them, or a table that decides what the account sees.
func (s *statement) checkEffects(t *ir.Table) error {
	replaces := s.declares(t, "ON", "CONFLICT", "REPLACE")
	if replaces && s.hides(t) && !s.deletes() {
		return refuse("", "write %s, whose ON CONFLICT REPLACE could delete a hidden row", t.Name)
	}
	children := s.cascades(t.Name, s.deletes() || replaces, func(column string) bool { return s.assigns(t, ir.InputsOf(t, ir.ColumnIndex(t, column))) })
	for _, name := range closure(children, s.allCascades) {
		if s.hides(s.Contract.Table(name)) {
			return refuse("", "make this change to %s, because a foreign key could carry it to hidden rows of %s", t.Name, name)
		}
	}
	deciding := s.Deciding()
	indirect := closure(append(children, s.triggered(t.Name)...), func(name string) []string { return append(s.allCascades(name), s.triggered(name)...) })
	for _, name := range append(indirect, t.Name) {
		if slices.Contains(deciding, name) {
			return refuse("", "change %s, which decides what it may read", name)
		}
	}
	return nil
}

// cascades returns the tables whose foreign keys act if rows of a table are deleted, or if some of its columns are updated.
func (r Rules) cascades(table string, deleted bool, updated func(column string) bool) []string {
	var children []string
	for _, child := range r.Contract.Tables {
		for _, k := range ir.ForeignKeys(child) {
			if k.Parent != table {
				continue
			}
			onDelete := deleted && k.OnDelete != "NO ACTION" && k.OnDelete != "RESTRICT"
			onUpdate := slices.ContainsFunc(k.To, updated) && (r.declares(child, "ON", "UPDATE", "CASCADE") || r.declares(child, "ON", "UPDATE", "SET"))
			if onDelete || onUpdate {
				children = append(children, child.Name)
			}
		}
	}
	return children
}

// allCascades is cascades for any change.
func (r Rules) allCascades(table string) []string {
	return r.cascades(table, true, func(string) bool { return true })
}

// triggered returns the tables and views that the triggers of one write.
func (r Rules) triggered(table string) []string {
	var written []string
	for _, o := range r.Contract.Schema {
		if o.Type != "trigger" || !unicode15.EqualFold(o.Table, table) {
			continue
		}
		sql := sqltext.NewEditor("", o.SQL)
		for i := range sql.Tokens {
			if !sql.Has(i-1, "INTO") && !sql.Has(i-1, "UPDATE") && !sql.Has(i-3, "UPDATE", "OR") && !sql.Has(i-2, "DELETE", "FROM") {
				continue
			}
			if target := ir.Relation(r.Contract, aergosql.NameOf(sql.Val(i))); target != nil {
				written = append(written, target.Name)
			}
		}
	}
	return written
}

// declares reports whether the CREATE TABLE has some words in a row.
func (r Rules) declares(t *ir.Table, words ...string) bool {
	sql := sqltext.NewEditor("", ir.FindObject(r.Contract, "table", t.Name).SQL)
	for i := range sql.Tokens {
		if sql.Has(i, words...) {
			return true
		}
	}
	return false
}

// closure returns some names, and all that next leads to from them.
func closure(names []string, next func(string) []string) []string {
	names = slices.Clone(names)
	for i := 0; i < len(names); i++ {
		for _, name := range next(names[i]) {
			if !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}
