package ir

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// A Redirect is a foreign key that refers to other columns of its parent in a later version, so that its values may name other rows.
// REFERENCES without columns does that when the parent gets another primary key.
type Redirect struct {
	Old, New ForeignKey
	Columns  []Column // the referring ones, in the earlier version
	From, To []Column // the referenced ones, in the earlier and in the later version
}

// Redirects returns those of a table of the old version. A new column that only replaces the referenced one counts as its rename.
func Redirects(old, new *Contract, child *Table) []Redirect {
	later := new.TableStoredAs(child.StoredAs())
	if later == nil || old.Plain() != nil || new.Plain() != nil {
		return nil
	}

	var redirects []Redirect
	for _, was := range ForeignKeys(child) {
		columns := columnsNamed(child, was.From)
		for _, is := range ForeignKeys(later) {
			before, after := old.Table(was.Parent), new.Table(is.Parent)
			isSameKey := before.StoredAs() == after.StoredAs() && sameIdentities(columns, columnsNamed(later, is.From))
			if !isSameKey {
				continue
			}
			from, to := columnsNamed(before, was.To), columnsNamed(after, is.To)
			if !sameIdentities(from, to) && (hasColumns(after, from) || hasColumns(before, to)) {
				redirects = append(redirects, Redirect{Old: was, New: is, Columns: columns, From: from, To: to})
			}
		}
	}
	return redirects
}

func columnsNamed(t *Table, names []string) (columns []Column) {
	for _, name := range names {
		if c := FindColumn(t, aergosql.Fold(name)); c != nil {
			columns = append(columns, *c)
		}
	}
	return columns
}

func sameIdentities(a, b []Column) bool {
	return slices.EqualFunc(a, b, func(x, y Column) bool { return x.StoredAs() == y.StoredAs() })
}

func hasColumns(t *Table, columns []Column) bool {
	return !slices.ContainsFunc(columns, func(c Column) bool { return ColumnStoredAs(t, c.StoredAs()) == nil })
}
