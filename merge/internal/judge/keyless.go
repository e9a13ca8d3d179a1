package judge

import (
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A table without a key has the same row twice. Main deletes the first copy, and the branch deletes the second, so each has kept one. The
// two deletions do not collide, because the copies have different row numbers, and a merge would leave none. This file finds that.

// judgeLastCopy adds a finding if a step deletes a row of which the merge would leave no copy, although each side has one.
func (j *Judge) judgeLastCopy(s *sqlcontract.Session, e *incoming.Step, here []sqlcontract.RowChange) error {
	if !e.EditsRows() {
		return nil
	}
	for _, change := range here {
		if len(change.New) > 0 || !tablerow.IsData(change.Key) {
			continue
		}
		table, cells, _, err := tablerow.DecodeChange(s, change)
		if err != nil {
			return tablerow.IgnoreUnreadable(err)
		}
		if table == nil || !tablerow.IsNumbered(table) {
			continue
		}
		last, err := j.Target.LastCopies(e.Block, e.Contract(), table.StoredAs())
		if err != nil {
			return err
		}
		if len(last) > 0 && cells != nil && last[tablerow.Digest(table, cells)] > 0 {
			j.Add(e, j.lastCopyFinding("would delete a row"))
			return nil
		}
	}
	return nil
}

func (j *Judge) lastCopyFinding(deletion string) finding.Finding {
	return finding.Finding{Kind: model.Dropped, Text: deletion + " of which " + j.Terms.Target + " has deleted another copy, although each side has kept one"}
}

// lastCopyByCell is judgeLastCopy for a merge by cell that deletes rows of some tables.
func (j *Judge) lastCopyByCell(tables []tablerow.StoredColumn) ([]finding.Finding, error) {
	for _, t := range tables {
		last, err := j.Target.LastCopies(j.Terms.Source, t.Contract, t.Table)
		if err != nil {
			return nil, err
		}
		if len(last) > 0 {
			return []finding.Finding{j.lastCopyFinding("the merge would delete a row")}, nil
		}
	}
	return nil, nil
}
