package judge

import (
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The branch inserts a sale of goods that main has deleted, so the replay fails and the step is excluded. That loses its author's work,
// unless the target has the same change already. This file judges each edit that has failed; excluded_reverts.go has the calls and reverts.

// Excluded judges a step that has failed.
func (j *Judge) Excluded(s *sqlcontract.Session, e *incoming.Step, receipt sqlcontract.Receipt) error {
	conflicting := e.ExcludedOutcome(receipt).Conflicting()
	if e.Class == incoming.Action {
		return j.ExcludedCall(s, e, receipt)
	}
	repeats, err := j.Past.HasChangeOf(e.Pick)
	switch {
	case err != nil:
		return err
	case repeats && verdict.IsRefusal(receipt.Code):
		return nil
	case repeats:
		j.addRepeated(e)
		return nil
	case conflicting: // row changes that do not fit; compareWithSource in package merge has one finding about all of them
		if err := j.noteRecordedWrites(e); err != nil {
			return err
		}
		return j.noteReusedKeys(s, e)
	}

	arrived, err := j.HasArrived(s, e)
	if err != nil {
		return err
	}
	if arrived {
		j.addArrived(e, receipt)
		return j.judgeNeedlessRemoval(s, e)
	}
	return j.judgeLostEdit(s, e, receipt)
}

// HasArrived tells whether the target has all that an excluded step would bring.
func (j *Judge) HasArrived(s *sqlcontract.Session, e *incoming.Step) (bool, error) {
	if e.Class != incoming.AdHoc && e.Class != incoming.Imported {
		return false, nil
	}
	if e.Class == incoming.AdHoc && (e.SQL().Calls || e.Unit.Migrates()) {
		return false, nil
	}
	x, err := j.comparer.MergeRows(s, e, nil)
	if err != nil {
		return false, err
	}
	if x.Unfit != "" || len(x.LostColumns) > 0 || len(x.Rows) > 0 {
		return false, nil
	}

	change, err := e.Facts()
	if err != nil {
		return false, err
	}
	return !change.HasEffectsOfTemporaryRow(), nil
}

// addArrived adds a finding if waiting work fails although the target has all that it would bring. A merge can simply exclude such a step,
// but waiting work would stay in its clone for ever. A step that was refused, or has read other rows than on the source, gets no such
// finding, because its author must run it again.
func (j *Judge) addArrived(e *incoming.Step, receipt sqlcontract.Receipt) {
	if j.Terms.IsWaiting && !verdict.IsRefusal(receipt.Code) && !verdict.IsStale(receipt.Code) {
		j.Add(e, finding.Finding{Kind: model.Twice, Text: "makes a change that " + j.Terms.Target + " has already", Receipt: receipt})
	}
}

// judgeLostEdit adds the finding about a failed edit whose change the target lacks, and records the step as missing.
func (j *Judge) judgeLostEdit(s *sqlcontract.Session, e *incoming.Step, receipt sqlcontract.Receipt) error {
	refused := verdict.IsRefusal(receipt.Code)
	j.traits.NeedsReplay = j.traits.NeedsReplay || refused || e.Class != incoming.Imported
	if err := j.noteTriggersAndRules(s, e); err != nil {
		return err
	}
	if err := j.judgeHeaders(s, e); err != nil {
		return err
	}
	if err := j.noteTakenKey(s, e); err != nil {
		return err
	}

	f := finding.Finding{Kind: model.Omitted, Text: "would be excluded", Receipt: receipt}
	if verdict.IsStale(receipt.Code) {
		f.Kind = model.Stale
	}
	j.Add(e, f)
	return j.Miss(s, e, receipt)
}
