package adhoc

import (
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// retypeRowActions lets the actions that an import has drafted for a table, and that were edited since, take all values of a column that gets the type to.
// These are add_TABLE, change_TABLE and remove_TABLE, with a parameter for each column, and load_TABLE, which reads JSON arrays.
func retypeRowActions(ed *sqltext.Editor, table *ir.Table, column ir.Column, to string) error {
	was, kind := sqlvalue.Of(column.Type).Kind, sqlvalue.Of(to).Kind
	if was == sqlvalue.Blob || kind == sqlvalue.Blob {
		return nil
	}
	isOld := func(i int) bool {
		return typeAt(ed, i).Kind == was || was == sqlvalue.Decimal && typeAt(ed, i).Kind == sqlvalue.Integer
	}
	place := strconv.Itoa(ir.ColumnIndex(table, column.Name))
	cell := "value ->> " + place
	if kind > sqlvalue.Blob {
		cell = "CAST(" + cell + " AS " + kind.String() + ")"
	}
	for _, d := range ed.Declarations() {
		verb, ofTable := strings.CutSuffix(d.Name, "_"+aergosql.Fold(table.Name))
		if d.Kind != "action" || !ofTable || !slices.Contains([]string{"add", "change", "remove", "load"}, verb) {
			continue
		}
		for i := d.From; i < d.To; i++ {
			element := ed.Has(i, "VALUE") && ed.Op(i+1, "->>")
			switch {
			case verb != "load":
				if unicode15.EqualFold(ed.Val(i), ":"+column.Name) && isOld(i+1) {
					ed.Replace(i+1, ed.TypeEnd(i+1), to)
				}
			case element && ed.Has(i+3, "AS"):
				if ed.Val(i+2) == place && ed.Has(i-2, "CAST") && isOld(i+4) {
					ed.Replace(i-2, ed.TypeEnd(i+4)+1, cell)
				}
				i += 4
			case element && ed.Val(i+2) == place:
				ed.Replace(i, i+3, cell)
			case was == sqlvalue.Decimal && typeAt(ed, i).String() == column.Type:
				return fault.New(fault.MigrationNeeded, "Change the column and the action in the source, and deploy it.", "the action %s converts values to %s", d.Name, column.Type)
			}
		}
	}
	return nil
}

// typeAt returns the type that begins at token i, or the zero type.
func typeAt(ed *sqltext.Editor, i int) sqlvalue.Type {
	if i >= len(ed.Tokens) {
		return sqlvalue.Type{}
	}
	name, err := canonicalType(ed.Between(i, ed.TypeEnd(i)))
	if err != nil {
		return sqlvalue.Type{}
	}
	return sqlvalue.Of(name)
}
