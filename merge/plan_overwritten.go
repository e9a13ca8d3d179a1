package merge

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A branch sets a city to Rome, and then merges main, which overwrites it with Bern. Main merges that branch by cell, and has Bern. A replay
// of main runs the edits of both sides of that merge, main's first, and would end with Rome. This file finds such cells.

// revivalFinding returns a finding if some of the rows in which a replay differs from its source have such a cell, or nil.
func (p *Planner) revivalFinding(source objectstore.Hash, rows []Difference, outcomes []Outcome) (*Finding, error) {
	if !hasPatch(outcomes) {
		return nil, nil
	}
	revived, err := p.overwrittenValues(source, rows, outcomes)
	if err != nil || len(revived) == 0 {
		return nil, err
	}
	return &Finding{Kind: Differs, Text: "a replay would bring back values that the source has overwritten", Differences: revived}, nil
}

// overwrittenValues selects the rows in which a replay brings back a value that an edit of the source has set, and that the source has
// replaced since. It considers only cells that the target has not changed, in rows of which no step is missing.
func (p *Planner) overwrittenValues(source objectstore.Hash, rows []Difference, outcomes []Outcome) (revived []Difference, err error) {
	written, err := p.editsByRow(outcomes)
	if err != nil {
		return nil, err
	}
	base, head, err := p.sides.Target.States(source)
	if err != nil {
		return nil, err
	}

	for _, row := range rows {
		edits := written[string(row.Key)]
		if row.Merged == nil || row.Source == nil || len(edits) == 0 {
			continue
		}
		isRevived, err := hasOverwrittenValue(row, edits, base, head)
		if tablerow.IgnoreUnreadable(err) != nil {
			return nil, err
		}
		if isRevived {
			revived = append(revived, row)
		}
	}
	return revived, nil
}

// editsByRow returns the changes that edits have made on the source, by state key. It leaves out the rows of excluded steps.
func (p *Planner) editsByRow(outcomes []Outcome) (map[string][]sqlcontract.RowChange, error) {
	written, incomplete := map[string][]sqlcontract.RowChange{}, map[string]bool{}
	for _, o := range outcomes {
		step := p.sides.Source.Steps[o.Transaction.ID()]
		if step == nil || isPatch(o) {
			continue
		}
		changes, err := step.Changes()
		if err != nil {
			return nil, err
		}
		for _, c := range changes {
			incomplete[string(c.Key)] = incomplete[string(c.Key)] || o.IsExcluded()
			if step.Class != incoming.Action {
				written[string(c.Key)] = append(written[string(c.Key)], c)
			}
		}
	}
	maps.DeleteFunc(written, func(key string, _ []sqlcontract.RowChange) bool { return incomplete[key] })
	return written, nil
}

// hasOverwrittenValue is overwrittenValues for one row. base and head are the states of the merge base and of the target.
func hasOverwrittenValue(row Difference, edits []sqlcontract.RowChange, base, head *prolly.Map) (bool, error) {
	onTarget := sqlcontract.RowChange{Key: row.Key}
	var err error
	if onTarget.Old, _, err = base.Get(row.Key); err != nil {
		return false, tablerow.AsUnreadable(err)
	}
	if onTarget.New, _, err = head.Get(row.Key); err != nil {
		return false, tablerow.AsUnreadable(err)
	}
	own, err := tablerow.ReadChange(row.Table, onTarget)
	if err != nil {
		return false, err
	}
	isNewToTarget := own.Old == nil && own.New == nil

	for _, c := range edits {
		edit, err := tablerow.ReadChange(row.Table, c)
		if err != nil {
			return false, err
		}
		for i, value := range edit.New {
			comesBack := edit.Sets(i) && sqlcontract.SameCell(value, row.Merged[i]) && !sqlcontract.SameCell(value, row.Source[i])
			if comesBack && (isNewToTarget || !own.Sets(i)) {
				return true, nil
			}
		}
	}
	return false, nil
}

// isPatch tells whether an outcome is that of the patch of a merge by cell on the source.
func isPatch(o Outcome) bool { return o.Transaction.Header().OfMerge() }

func hasPatch(outcomes []Outcome) bool { return slices.ContainsFunc(outcomes, isPatch) }
