package repo

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The changes of a plain database are settings of single cells. So a choice about a broken constraint takes only the cells that the
// constraint reads, and the other edits of these rows arrive.

// narrowChoices returns the choices that settle a violation for each side. A side has none if it needs the whole involved rows.
func (d *draft) narrowChoices(plan *merge.Plan, v sqlcontract.Violation, involved [][]byte) (map[merge.Side][]merge.Choice, error) {
	if len(involved) == 0 {
		return nil, nil
	}
	contract, _, _, err := d.Session().Contract(v.Contract)
	if err != nil || contract.Plain() == nil {
		return nil, err
	}
	var rows []*merge.Row
	for _, key := range involved {
		rows = append(rows, plan.Row(key))
	}

	words := wordsOfConstraint(contract.Plain(), v, rows)
	return map[merge.Side][]merge.Choice{merge.Ours: takeColumns(rows, words, merge.Ours), merge.Theirs: takeColumns(rows, words, merge.Theirs)}, nil
}

// wordsOfConstraint returns folded words among which are the columns that a broken constraint reads, by table. The first row breaks it.
func wordsOfConstraint(schema *plaindb.Schema, v sqlcontract.Violation, rows []*merge.Row) map[string][]string {
	table := aergosql.Fold(v.Table)
	if v.Code == fault.ForeignKeyViolation {
		words := map[string][]string{}
		for _, key := range sqlcontract.ForeignKeys(rows[0].Table) {
			parent := aergosql.Fold(key.Parent)
			if slices.ContainsFunc(rows[1:], func(r *merge.Row) bool { return aergosql.Fold(r.Table.Name) == parent }) {
				words[table] = append(words[table], slicesx.Map(key.From, aergosql.Fold)...)
				words[parent] = append(words[parent], slicesx.Map(key.To, aergosql.Fold)...)
			}
		}
		return words
	}

	// SQLite names the columns, the expression of a CHECK, or an index. An index may read more columns in an expression or a condition.
	named := plaindb.Words(v.Text)
	words := slices.Clone(named)
	if v.Code == fault.UniqueViolation {
		words = append(words, columnsOfBrokenIndexes(schema, schema.Table(table), named)...)
	}
	return map[string][]string{table: words}
}

// columnsOfBrokenIndexes returns the folded columns that the UNIQUE indexes of a table read, if a message names them or their columns.
func columnsOfBrokenIndexes(schema *plaindb.Schema, t *plaindb.Table, named []string) (all []string) {
	columns := slicesx.Map(t.Columns, func(c plaindb.Column) string { return aergosql.Fold(c.Name) })
	for _, o := range schema.Objects {
		if o.Type != "index" || aergosql.Fold(o.Table) != aergosql.Fold(t.Name) {
			continue
		}
		read := slices.DeleteFunc(slices.Clone(columns), func(column string) bool { return !sqltype.IndexTies(o.SQL, column) })
		isRead := func(column string) bool { return slices.Contains(read, column) }
		isNamed := func(column string) bool { return slices.Contains(named, column) }
		lacksNamedColumn := slices.ContainsFunc(columns, func(column string) bool { return isNamed(column) && !isRead(column) })
		hasNamedColumns := slices.ContainsFunc(read, isNamed) && !lacksNamedColumn
		if hasNamedColumns || isNamed(aergosql.Fold(o.Name)) {
			all = append(all, read...)
		}
	}
	return all
}

// takeColumns returns the choices that give some columns of some rows the values of a side. It takes a whole row if that loses no other
// edit, if the side or the result lacks it, or if each side has its own row under that key. It returns nil if the choices would change nothing.
func takeColumns(rows []*merge.Row, columns map[string][]string, side merge.Side) (choices []merge.Choice) {
	changes := false
	for _, row := range rows {
		cells := row.Ours
		if side == merge.Theirs {
			cells = row.Theirs
		}
		whole := merge.Choice{Key: row.Key, Take: side.Forced()}
		if cells == nil || row.Merged == nil {
			choices = append(choices, whole)
			changes = changes || cells != nil || row.Merged != nil
			continue
		}

		var taken []merge.Choice
		hasOtherEdit := false
		for i, name := range row.Table.Names(row.Table.Values) {
			switch {
			case sqlcontract.SameCell(cells[i], row.Merged[i]):
			case slices.Contains(columns[aergosql.Fold(row.Table.Name)], aergosql.Fold(name)):
				taken = append(taken, merge.Choice{Key: row.Key, Column: name, Take: merge.ForceValue, Value: cells[i]})
				changes = true
			default:
				hasOtherEdit = true
			}
		}
		if !hasOtherEdit || row.IsTwoRows() {
			taken = []merge.Choice{whole}
		}
		choices = append(choices, taken...)
	}
	if !changes {
		return nil
	}
	return choices
}
