package webui

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An INTEGER column with the comment "in 1/100" counts hundredths. Pages and their CSV show its 1250 as 12.50, like aergo export.
// Queries and JSON give the stored number.

// Amount returns what the cell in column i of the table stands for.
func (t Table) Amount(i int, cell any) any {
	return sqlvalue.Scaled(cell, t.units.Scale(t.name, t.Columns[i]))
}

// Amount returns what a cell of a changed or proven row stands for. table is contract.table.
func (v *visit) Amount(table, column string, cell any) (any, error) {
	if _, ok := cell.(int64); !ok {
		return cell, nil
	}
	contract, table, _ := strings.Cut(table, ".")
	if _, ok := v.units[contract]; !ok {
		units, err := v.steadyUnits(contract)
		if err != nil {
			return nil, err
		}
		if v.units == nil {
			v.units = map[string]aergosql.Units{}
		}
		v.units[contract] = units
	}
	return sqlvalue.Scaled(cell, v.units[contract].Scale(table, column)), nil
}

// steadyUnits returns the units that all versions of a contract agree on, because a changed row may be of any version.
func (v *visit) steadyUnits(contract string) (aergosql.Units, error) {
	c, info, err := v.Contract(v.At(), contract)
	if err != nil {
		if fault.Is(err, fault.NotDeployed) { // only another branch has it
			err = nil
		}
		return nil, err
	}
	units := aergosql.UnitsOf(c.Source)
	if len(units) == 0 {
		return nil, nil
	}
	state, err := v.StateOf(v.At())
	if err != nil {
		return nil, err
	}
	tree, err := v.TreeOf(state)
	if err != nil {
		return nil, err
	}
	defer tree.Close()
	for number := 1; number < info.Version; number++ {
		earlier, err := tree.Deployed(contract, number)
		if err != nil {
			return nil, err
		}
		then := aergosql.UnitsOf(earlier.Source)
		for at, scale := range units {
			if then[at] != scale && columnOf(earlier.Table(at[0]), at[1]) != nil {
				delete(units, at)
			}
		}
	}
	return units, nil
}

// columnOf finds a column by its name in any case. It returns nil if there is none, or if t is nil.
func columnOf(t *sqlcontract.Table, name string) *sqlcontract.Column {
	for i := 0; t != nil && i < len(t.Columns); i++ {
		if aergosql.Fold(t.Columns[i].Name) == aergosql.Fold(name) {
			return &t.Columns[i]
		}
	}
	return nil
}
