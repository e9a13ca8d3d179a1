package judge

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The branch gives an empty column the type INTEGER, as an import does when numbers first appear in it. Meanwhile main has stored the text
// 0800 there, which would become the number 800. Deploy calls this check for a deploy with a migration, to find the unseen values that the
// new type would change.

// judgeRetyped adds a finding if a deploy that has run only converts types, and changes values that its author never saw.
func (j *Judge) judgeRetyped(s *sqlcontract.Session, e *incoming.Step) error {
	rows, err := j.UnfitRows(s, e)
	if len(rows) > 0 {
		text := fmt.Sprintf("would give a column a type that changes values which its author never saw on %s", j.Terms.Target)
		j.Add(e, finding.Finding{Kind: model.Dropped, Text: text, Rows: rows})
	}
	return err
}

// UnfitRows returns some rows of the target with an unseen value that the type which a step gives to its column cannot hold as it is.
func (j *Judge) UnfitRows(s *sqlcontract.Session, e *incoming.Step) (rows []tablerow.Row, err error) {
	if e.Class != incoming.Deployment || !s.MergesSchemas() {
		return nil, nil
	}
	if err := e.Locate(); err != nil {
		return nil, err
	}
	v, err := j.Source.VersionsOfDeploy(s, e)
	if err != nil || v == nil || !v.MayRepeat() {
		return nil, err
	}

	for _, t := range v.After.Contract().Tables {
		columns := retypedColumns(v.Before.Contract(), t)
		if len(columns) == 0 {
			continue
		}
		err := j.Target.EachUnseenRow(e.Block, e.Contract(), t.StoredAs(), func(row tablerow.Row) error {
			if row.Conflicts = unfitCells(row, columns); len(row.Conflicts) > 0 && len(rows) < finding.MaxRows {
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
		was, at := tablerow.FindStored(earlier, tablerow.StoredColumn{Contract: earlier.Name, Table: t.StoredAs(), Column: c.StoredAs()})
		return was == nil || was.Columns[at].Type == c.Type
	})
}

// unfitCells returns a conflict for each unseen cell of a row that would change with the new type of its column.
func unfitCells(row tablerow.Row, retyped []sqlcontract.Column) (conflicts []model.Conflict) {
	unseen := tablerow.UnseenCells(row)
	for _, column := range retyped {
		i := tablerow.CellOf(row.Table, column)
		if !slices.Contains(unseen, i) {
			continue
		}
		if _, fits := rowmigration.ConvertCell(row.Ours[i], row.Table.Columns[row.Table.Values[i]].Type, column.Type); !fits {
			conflicts = append(conflicts, model.Conflict{Kind: model.KindCell, Column: i})
		}
	}
	return conflicts
}
