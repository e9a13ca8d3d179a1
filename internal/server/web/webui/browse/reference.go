package browse

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Reference is a foreign key: the columns From of a row in Child have the values of the columns To of a row in Parent.
type Reference struct {
	Child, Parent Selection
	From, To      []string
}

// References lists the foreign keys of all tables in the contract of s.
func (s Selection) References() (list []Reference) {
	all := func(t *sqlcontract.Table) Selection {
		return Selection{Contract: s.Contract, Table: t, Units: s.Units}
	}
	for _, child := range s.Contract.Tables {
		for _, key := range sqlcontract.ForeignKeys(child) {
			list = append(list, Reference{Child: all(child), Parent: all(s.Contract.Table(key.Parent)), From: key.From, To: key.To})
		}
	}
	return list
}

// Index returns the position of a column among others, or -1. The case of a name does not matter.
func Index(columns []string, name string) int {
	return slices.IndexFunc(columns, func(c string) bool { return strings.EqualFold(c, name) })
}

// Cells picks the wanted columns from a row. ok is false if one is missing or NULL, for then a foreign key names no row.
func Cells(columns []string, row []any, wanted []string) (cells []any, ok bool) {
	for _, name := range wanted {
		i := Index(columns, name)
		if i < 0 || row[i] == nil {
			return nil, false
		}
		cells = append(cells, row[i])
	}
	return cells, true
}

// Target identifies a row for programs and for people.
type Target struct {
	Key   []any  // nil if there is no such row
	Label string // empty if the row has no name
}

// Find returns the first selected row.
func (r Reader) Find(s Selection) (Target, error) {
	where, args, err := s.where()
	if err != nil {
		return Target{}, err
	}
	key := s.Table.KeyNames()
	rows, err := r.Query(r.Context, "SELECT "+aergosql.Names(slices.Concat(key, labelColumns(s.Table))...)+s.from()+where+" LIMIT 1", args...)
	if err != nil || len(rows) == 0 {
		return Target{}, err
	}
	names := slices.DeleteFunc(rows[0][len(key):], func(cell any) bool { return cell == nil })
	return Target{Key: rows[0][:len(key)], Label: strings.Join(slicesx.Map(names, sqlvalue.CellText), " ")}, nil
}

// labelColumns chooses the columns by which people know a row: a name, a first and last name, a title, or one like company_name.
func labelColumns(t *sqlcontract.Table) []string {
	columns := t.Names(t.Values)
	plain := slicesx.Map(columns, func(name string) string { return strings.ReplaceAll(strings.ToLower(name), "_", "") })
	for _, wanted := range [][]string{{"name"}, {"firstname", "lastname"}, {"title"}, {"label"}} {
		places := slicesx.Map(wanted, func(name string) int { return slices.Index(plain, name) })
		if !slices.Contains(places, -1) {
			return slicesx.Map(places, func(i int) string { return columns[i] })
		}
	}
	if i := slices.IndexFunc(plain, func(name string) bool { return strings.HasSuffix(name, "name") }); i >= 0 {
		return columns[i : i+1]
	}
	return nil
}
