package merge

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A deploy may give a column a type that suits all values which its author has seen, as an import does for a column that was empty. A value
// of the target may not survive that: the text 0800 would become the number 800.

// judgeRetyped adds a finding if a deploy that has run only converts types, and changes values that its author never saw.
func (j *judge) judgeRetyped(s *sqlcontract.Session, e *step) error {
	rows, err := j.unfitRows(s, e)
	if len(rows) > 0 {
		text := fmt.Sprintf("would give a column a type that changes values which its author never saw on %s", j.terms.Target)
		j.add(e, Finding{Kind: Dropped, Text: text, Rows: rows, listed: !e.unit.imports()})
	}
	return err
}

// unfitRows returns some rows of the target with an unseen value that the type which a step gives to its column cannot hold as it is.
func (j *judge) unfitRows(s *sqlcontract.Session, e *step) (rows []Row, err error) {
	if e.class != deployment || !s.MergesSchemas() {
		return nil, nil
	}
	if err := j.locate(e); err != nil {
		return nil, err
	}
	v, err := j.versionsOfDeploy(s, e)
	if err != nil || v == nil || !v.mayRepeat() {
		return nil, err
	}

	for _, t := range v.after.Contract().Tables {
		columns := retypedColumns(v.before.Contract(), t)
		if len(columns) == 0 {
			continue
		}
		err := j.target.eachUnseenRow(e.Block, e.contract(), t.StoredAs(), func(row Row) error {
			if row.Conflicts = unfitCells(row, columns); len(row.Conflicts) > 0 && len(rows) < listedRows {
				rows = append(rows, row)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return rows, nil
}

// retypedColumns returns the columns of a table that have another type in an earlier version of its contract.
func retypedColumns(earlier *sqlcontract.Contract, t *sqlcontract.Table) []sqlcontract.Column {
	return slices.DeleteFunc(slices.Clone(t.Columns), func(c sqlcontract.Column) bool {
		was, at := findStored(earlier, storedColumn{earlier.Name, t.StoredAs(), c.StoredAs()})
		return was == nil || was.Columns[at].Type == c.Type
	})
}

// unfitCells returns a conflict for each unseen cell of a row that would change with the new type of its column.
func unfitCells(row Row, retyped []sqlcontract.Column) (conflicts []Conflict) {
	unseen := unseenCells(row)
	for _, column := range retyped {
		i := cellOf(row.Table, column)
		if !slices.Contains(unseen, i) {
			continue
		}
		if _, fits := rowmigration.ConvertCell(row.Ours[i], row.Table.Columns[row.Table.Values[i]].Type, column.Type); !fits {
			conflicts = append(conflicts, Conflict{Kind: KindCell, Column: i})
		}
	}
	return conflicts
}
