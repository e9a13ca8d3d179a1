package tablerow

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Family is a set of rows, in which children can look up their parents.
type Family struct {
	Rows []Row
	ids  map[string]map[string]bool // by a table and some of its columns, the values that the rows have there
}

// Add adds rows to the family.
func (f *Family) Add(rows ...Row) {
	f.Rows, f.ids = append(f.Rows, rows...), nil
}

// hasParent tells whether a foreign key of a row refers to one of the family.
func (f *Family) hasParent(child Row, k sqlcontract.ForeignKey) bool {
	name := strings.Join(append([]string{child.Contract, k.Parent}, k.To...), ".")
	if f.ids == nil {
		f.ids = map[string]map[string]bool{}
	}
	if f.ids[name] == nil {
		f.ids[name] = map[string]bool{}
		for _, row := range f.Rows {
			if row.Contract == child.Contract && strings.EqualFold(row.Table.Name, k.Parent) {
				f.ids[name][row.TextOf(row.Merged, k.To)] = true
			}
		}
	}
	return !slices.Contains(child.CellsOf(child.Merged, k.From), nil) && f.ids[name][child.TextOf(child.Merged, k.From)]
}

// CascadesTo tells whether a child refers to a row of the family by a foreign key with ON DELETE CASCADE.
func (f *Family) CascadesTo(child Row) bool {
	return slices.ContainsFunc(sqlcontract.ForeignKeys(child.Table), func(k sqlcontract.ForeignKey) bool {
		return k.OnDelete == CascadeAction && f.hasParent(child, k)
	})
}

// ParentsAmong returns the rows to which some children refer, and the others.
func ParentsAmong(rows, children []Row) (parents, others []Row) {
	type link struct{ contract, table, columns string }
	columns, referred := map[link][]string{}, map[link]map[string]bool{}
	for _, child := range children {
		for _, k := range sqlcontract.ForeignKeys(child.Table) {
			if slices.Contains(child.CellsOf(child.Merged, k.From), nil) {
				continue
			}
			l := link{child.Contract, aergosql.Fold(k.Parent), strings.Join(k.To, ",")}
			if referred[l] == nil {
				columns[l], referred[l] = k.To, map[string]bool{}
			}
			referred[l][child.TextOf(child.Merged, k.From)] = true
		}
	}

	return Split(rows, func(row Row) bool {
		for l, values := range referred {
			isInTable := l.contract == row.Contract && l.table == aergosql.Fold(row.Table.Name)
			if isInTable && values[row.TextOf(row.Merged, columns[l])] {
				return true
			}
		}
		return false
	})
}
