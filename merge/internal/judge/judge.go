package judge

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/filemerge"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablepair"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file has the Judge itself: it collects the findings, and returns them at the end. included.go and excluded.go judge the steps that
// were replayed.

// A Judge compares what each edit did on the source with what it does on the target, and collects the findings. Calls of actions keep
// their verdicts: they matter only where an edit depends on them, or they on an edit.
type Judge struct {
	incoming.Sides
	pairs    *tablepair.Matcher
	comparer *effects.Comparer
	files    *filemerge.Merger

	findings     []finding.Finding
	stepProgress map[*incoming.Step]*stepProgress
	unitProgress map[*incoming.Unit]*unitProgress
	traits       traits

	missed    incoming.Footprint // what the missing steps did on the source
	contested contestedValues
	numbered  map[lineage.NumberedTable]tablerow.Counts // cache of unseenInserts
}

// New returns the judge for one run through the steps.
func New(s incoming.Sides, pairs *tablepair.Matcher, comp *effects.Comparer, files *filemerge.Merger) *Judge {
	return &Judge{
		Sides: s, pairs: pairs, comparer: comp, files: files,
		stepProgress: map[*incoming.Step]*stepProgress{}, unitProgress: map[*incoming.Unit]*unitProgress{},
		missed: incoming.NewFootprint(), contested: newContestedValues(), numbered: map[lineage.NumberedTable]tablerow.Counts{},
	}
}

// Add records a finding about a step, with at most finding.MaxRows of its rows.
func (j *Judge) Add(e *incoming.Step, f finding.Finding) {
	f.Step, f.Rows = j.Source.Steps[e.Transaction.ID()], f.Rows[:min(len(f.Rows), finding.MaxRows)]
	j.findings = append(j.findings, f)
}

// Known judges a transaction of the source that the target has had already. e is nil if the source has no edits.
func (j *Judge) Known(s *sqlcontract.Session, e *incoming.Step) error {
	j.traits.NeedsReplay = true // a merge by cell would take its changes for a conflict
	if e == nil {
		return nil
	}
	j.NoteKnown(e)
	rows, err := j.comparer.UndoneRows(s, e)
	if len(rows) > 0 {
		j.Add(e, finding.Finding{Kind: model.Omitted, Text: "was picked before earlier edits, which would undo it", Rows: rows})
	}
	return err
}

// Stopped notes that the guard has stopped a step with a code.
func (j *Judge) Stopped(s *sqlcontract.Session, e *incoming.Step, code string) error {
	j.traits.NeedsReplay = true
	return j.Miss(s, e, sqlcontract.Receipt{Code: code})
}

// Conclude judges the units and the result as a whole, after the last step. It returns all findings.
func (j *Judge) Conclude(s *sqlcontract.Session, outcomes []model.Outcome) ([]finding.Finding, error) {
	for _, u := range j.Source.Units {
		j.judgeUnit(j.progressOfUnit(u))
		if err := j.judgeReverted(u); err != nil {
			return nil, err
		}
	}
	if err := j.judgeInvalidValues(s, outcomes); err != nil {
		return nil, err
	}
	if j.Terms.IsPick() {
		if err := j.judgeSelection(); err != nil {
			return nil, err
		}
	}
	j.markConversions(outcomes)
	j.traits.NeedsReplay = j.traits.NeedsReplay || slices.ContainsFunc(j.findings, rulesOutByCell)
	return slices.Clone(j.findings), nil
}

// markConversions sets Outcome.Converts, which the report of a merge shows.
func (j *Judge) markConversions(outcomes []model.Outcome) {
	hasFinding := map[*incoming.Unit]bool{}
	for _, f := range j.findings {
		hasFinding[f.Step.Unit] = true
	}
	for i, o := range outcomes {
		e := j.Source.Steps[o.Transaction.ID()]
		if e == nil {
			continue
		}
		outcomes[i].Converts = !hasFinding[e.Unit] && (j.progressOf(e).hasNoMigration || e.Class == incoming.AdHoc && e.Unit.Migrates())
	}
}

// rulesOutByCell is false for a finding that is only about cells, because a merge by cell has conflicts of its own for these.
func rulesOutByCell(f finding.Finding) bool {
	onlyCells := f.Kind == model.Overwritten || f.Step.Unit.Imports() && (f.Kind == model.Omitted || f.Kind == model.Split)
	return !onlyCells
}
