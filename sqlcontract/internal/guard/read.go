package guard

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// guardRead turns the name of a hidden table into a subquery of its visible cells.
func (s *statement) guardRead(site sqltype.Site) error {
	t := s.Contract.Table(site.Name)
	if t == nil {
		return s.checkView(site.Name)
	} else if !s.hides(t) {
		return nil
	}
	rows, after := s.visible(t, t.Key[0]), ")"
	if rows != always || s.indexesHidden(t) {
		after = " WHERE " + rows + fence(t) + ")"
	}
	token, _ := slices.BinarySearchFunc(s.Tokens, site.Start, func(t aergosql.Token, offset int) int { return t.Start - offset })
	if !site.Aliased && !s.Has(token-1, "IN") {
		after += " AS " + aergosql.Name(t.Name)
	}
	return s.wrap(site.Start, site.End, "(SELECT "+s.cells(t, columnsAmong(t, map[string]bool{"*": true}))+" FROM ", after)
}

// cells returns a select list of some columns of a visible row, which has NULL for the hidden ones.
func (r Rules) cells(t *ir.Table, columns []int) string {
	rows, cells := r.visible(t, t.Key[0]), make([]string, len(columns))
	for i, column := range columns {
		cells[i] = aergosql.Name(t.Columns[column].Name)
		if condition := r.visible(t, column); condition != rows { // unlike a CASE, a subquery keeps the affinity of the column
			cells[i] = "(SELECT " + cells[i] + " WHERE " + condition + ") AS " + cells[i]
		}
	}
	return strings.Join(cells, ", ")
}

// fence ends a subquery of a table. SQLite neither flattens a subquery with an OFFSET, nor moves outer conditions into it.
func fence(t *ir.Table) string {
	return " ORDER BY " + aergosql.Names(t.KeyNames()...) + " LIMIT -1 OFFSET 0"
}

// checkView refuses a view that names a hidden table, also through other views.
func (r Rules) checkView(name string) error {
	for _, reached := range closure([]string{name}, r.namedByView) {
		if r.hides(r.Contract.Table(reached)) {
			return refuse("Name the tables of the view instead.", "use the view %s in a statement that writes, because it reads %s", name, reached)
		}
	}
	return nil
}

// namedByView returns all names in the SQL of a view, or nil if there is no such view.
func (r Rules) namedByView(name string) []string {
	view := ir.FindObject(r.Contract, "view", name)
	if view == nil {
		return nil
	}
	return namesIn(view.SQL)
}

func namesIn(sql string) []string {
	var names []string
	for t := range aergosql.Scan(sql) {
		if isName(t) {
			names = append(names, aergosql.NameOf(sql[t.Start:t.End]))
		}
	}
	return names
}

// indexesHidden reports whether an index of a table may have a hidden column. Its rows must then be visited in the order of their keys,
// because the first error would show the order of the index.
func (r Rules) indexesHidden(t *ir.Table) bool {
	hidden := func(name string) bool {
		i := ir.ColumnIndex(t, name)
		return i >= 0 && r.visible(t, i) != always
	}
	return r.declares(t, "UNIQUE") || slices.ContainsFunc(r.Contract.Schema, func(o ir.Object) bool {
		return o.Type == "index" && o.Table == t.Name && slices.ContainsFunc(namesIn(o.SQL), hidden)
	})
}
