package judge

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A merge by cell replays only the deploys, and writes all rows as one patch. The checks of single steps never see those rows, so this file
// checks the patch as a whole. Most of its checks are in the files of their counterparts for a replay.

// A Patch has what a merge by cell would write.
type Patch struct {
	Rows      []tablerow.Row
	Changes   []sqlcontract.RowChange
	Mixed     MixedRows
	Shortened []tablerow.StoredColumn // the tables without a key from which it deletes rows
}

// ConcludeByCell returns the findings that stop a merge by cell. The judge must have seen its deploys.
func (j *Judge) ConcludeByCell(s *sqlcontract.Session, merged Patch) ([]finding.Finding, error) {
	if err := j.judgeExcludedDeploys(); err != nil {
		return nil, err
	}

	emptied, err := j.emptiedByCell(merged.Rows)
	if err != nil {
		return nil, err
	}
	reused, err := j.reusedByCell(merged.Mixed)
	if err != nil {
		return nil, err
	}
	copies, err := j.lastCopyByCell(merged.Shortened)
	if err != nil {
		return nil, err
	}
	doubles, err := j.doublesByCell(s, merged.Changes)
	if err != nil {
		return nil, err
	}
	invalid, err := j.invalidByCell(s, merged.Changes)
	return slices.Concat(j.findings, emptied, reused, copies, doubles, invalid), err
}

// judgeExcludedDeploys finds an excluded deploy whose unit has other steps on the source. The patch would bring their rows without it.
func (j *Judge) judgeExcludedDeploys() error {
	for _, unit := range j.Source.Units {
		u := j.progressOfUnit(unit)
		if u.missed == nil {
			continue
		}
		other, err := j.Source.MissingPartBeside(u.missed)
		if err != nil {
			return err
		}
		if other != nil {
			j.Add(u.missed, finding.Finding{Kind: model.Split, Text: "would be excluded, but the rows that belong to it would arrive", Receipt: u.missedBy})
		}
	}
	return nil
}

// emptiedByCell finds a cell that a merge by cell would empty: the source has dropped its column, but that deploy is excluded, so the
// target keeps the column.
func (j *Judge) emptiedByCell(rows []tablerow.Row) ([]finding.Finding, error) {
	dropped := map[*sqlcontract.Table][]int{}
	for _, row := range rows {
		cells, known := dropped[row.Table]
		if !known {
			var err error
			if cells, err = j.droppedOnSource(row); err != nil {
				return nil, err
			}
			dropped[row.Table] = cells
		}

		for _, i := range cells {
			if row.Ours != nil && row.Merged != nil && !sqlcontract.SameCell(row.Ours[i], row.Merged[i]) {
				column := incoming.Drop{Contract: row.Contract, Table: row.Table, Column: &row.Table.Columns[row.Table.Values[i]]}
				return []finding.Finding{{Kind: model.Dropped, Text: "the merge would empty cells of " + column.String() + ", whose drop is excluded", Rows: []tablerow.Row{row}}}, nil
			}
		}
	}
	return nil, nil
}

// droppedOnSource returns the cells of a row whose columns the source has seen, and does not have.
func (j *Judge) droppedOnSource(row tablerow.Row) ([]int, error) {
	there, err := j.Target.TableOnSource(row)
	if there == nil {
		return nil, err
	}
	seen, _, err := j.Target.States(j.Target.Source)
	if err != nil {
		return nil, err
	}
	before, err := j.Past.TableIn(seen.Root(), row.Contract, row.Table.StoredAs())
	if before == nil {
		return nil, err
	}

	var cells []int
	for i, at := range row.Table.Values {
		if column := row.Table.Columns[at]; tablerow.CellOf(before, column) >= 0 && tablerow.CellOf(there, column) < 0 {
			cells = append(cells, i)
		}
	}
	return cells, nil
}
