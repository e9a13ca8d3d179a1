package judge

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Patch has what a merge by cell would write.
type Patch struct {
	Rows      []tablerow.Row
	Changes   []sqlcontract.RowChange
	Mixed     MixedRows
	Shortened []tablerow.StoredColumn // the tables without a key from which it deletes rows
}

// ConcludeByCell returns the findings about a merge by cell, of which the judge has seen the deploys.
func (j *Judge) ConcludeByCell(s *sqlcontract.Session, merged Patch) ([]finding.Finding, error) {
	for _, whole := range j.Source.Units {
		u := j.progressOfUnit(whole)
		if u.missed == nil {
			continue
		}
		other, err := j.Source.MissingPartBeside(u.missed)
		if err != nil {
			return nil, err
		}
		if other != nil {
			j.Add(u.missed, finding.Finding{Kind: model.Split, Text: "would be excluded, but the rows that belong to it would arrive", Receipt: u.missedBy})
		}
	}
	minded, _ := j.sortFindings()
	emptied, err := j.emptiedByCell(merged.Rows)
	if err != nil {
		return nil, err
	}
	reused, err := j.reusedByCell(merged.Mixed)
	if err != nil {
		return nil, err
	}
	copies, err := j.copiesByCell(merged.Shortened)
	if err != nil {
		return nil, err
	}
	minded = slices.Concat(minded, emptied, reused, copies)

	doubles, err := j.doublesByCell(s, merged.Changes)
	if err != nil {
		return nil, err
	}
	invalid, err := j.invalidByCell(s, merged.Changes)
	return slices.Concat(minded, doubles, invalid), err
}
