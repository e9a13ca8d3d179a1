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
	rows, cells := s.visible(t, t.Key[0]), make([]string, len(t.Columns))
	for i, column := range t.Columns {
		cells[i] = aergosql.Name(column.Name)
		if condition := s.visible(t, i); condition != rows { // unlike a CASE, a subquery keeps the affinity of the column
			cells[i] = "(SELECT " + cells[i] + " WHERE " + condition + ") AS " + cells[i]
		}
	}
	after := ")"
	if rows != always || s.indexesHidden(t) { // SQLite neither flattens a subquery with an OFFSET, nor moves outer conditions into it
		after = " WHERE " + rows + " ORDER BY " + aergosql.Names(t.KeyNames()...) + " LIMIT -1 OFFSET 0)"
	}
	token, _ := slices.BinarySearchFunc(s.Tokens, site.Start, func(t aergosql.Token, offset int) int { return t.Start - offset })
	if !site.Aliased && !s.Has(token-1, "IN") {
		after += " AS " + aergosql.Name(t.Name)
	}
	return s.wrap(site.Start, site.End, "(SELECT "+strings.Join(cells, ", ")+" FROM ", after)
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
