package sqltext

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// A Constraint is a clause with the definition that has it.
type Constraint struct {
	Of Definition
	Clause
}

// Constraints returns the constraints of a table by their names in small letters. Those without a name get the one that PostgreSQL gives them, such as
// item_pkey, item_sku_key, item_price_check or item_maker_fkey.
func Constraints(s *aergosql.Source, table string, definitions []Definition) (names []string, byName map[string]Constraint) {
	byName = map[string]Constraint{}
	var unnamed []Constraint
	for _, d := range definitions {
		for _, c := range Clauses(s, d) {
			if name := c.Name(s); name != "" {
				names, byName[name] = append(names, name), Constraint{d, c}
			} else if suffixes[c.Kind] != "" {
				unnamed = append(unnamed, Constraint{d, c})
			}
		}
	}
	for _, c := range unnamed {
		base := strings.Join(slices.Concat([]string{table}, c.namingColumns(s, definitions), []string{suffixes[c.Kind]}), "_")
		name := base
		for n := 1; slices.Contains(names, name); n++ {
			name = fmt.Sprint(base, n)
		}
		names, byName[name] = append(names, name), c
	}
	return names, byName
}

var suffixes = map[string]string{PrimaryKey: "pkey", Unique: "key", Check: "check", ForeignKey: "fkey"}

// namingColumns returns the columns that belong into the name of a constraint.
func (c Constraint) namingColumns(s *aergosql.Source, definitions []Definition) (columns []string) {
	if c.Kind == PrimaryKey {
		return nil
	}
	if !c.Of.Constraint && c.Kind != Check {
		return []string{aergosql.NameOf(s.Val(c.Of.From))}
	}
	for i := c.Body + 1; i < c.To && !s.Has(i, "REFERENCES"); i++ {
		name := aergosql.NameOf(s.Val(i))
		if _, ok := Column(s, definitions, name); ok && !s.Has(i-1, "FOREIGN") && !s.Op(i+1, "(") && !slices.Contains(columns, name) {
			columns = append(columns, name)
		}
	}
	if c.Kind == Check && len(columns) > 1 {
		return nil
	}
	return columns
}

// Column finds the definition of a column.
func Column(s *aergosql.Source, definitions []Definition, name string) (Definition, bool) {
	for _, d := range definitions {
		if !d.Constraint && aergosql.NameOf(s.Val(d.From)) == aergosql.Fold(name) {
			return d, true
		}
	}
	return Definition{}, false
}
