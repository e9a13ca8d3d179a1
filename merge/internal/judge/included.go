package judge

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A step that succeeds may still be wrong: the branch's price = 450 runs without an error, and overwrites the 380 that main has set. This
// file judges each step that has run. Included turns its effect into a finding, and Arrive calls the checks of the other files.

// Included judges a step that has run. here has the changes of its replay.
func (j *Judge) Included(s *sqlcontract.Session, e *incoming.Step, here []sqlcontract.RowChange) error {
	p := j.progressOf(e)
	p.hasRun, p.here = true, here

	if err := j.judgeReassignedKeys(e, here); err != nil {
		return err
	}
	if e.Class == incoming.Deployment {
		if err := j.judgeHeaders(s, e); err != nil {
			return err
		}
		return j.Deploy(s, e, here)
	}
	if e.Class == incoming.Action || e.Class == incoming.Tracked { // a call keeps its verdict, and Files judges the commits
		return j.Arrive(s, e, &effects.Effect{Here: here})
	}
	if isDependent, err := j.HandedOver(s, e); err != nil || isDependent {
		return err
	}

	x, err := j.comparer.Compare(s, e, here)
	if err != nil {
		return err
	}
	if err := j.noteOtherEffect(e, x); err != nil {
		return err
	}
	if err := j.judgeEffect(s, e, x); err != nil {
		return err
	}
	return j.Arrive(s, e, x)
}

// noteOtherEffect records for Undone whether the replay of an edit has done something that its revert on the source would not undo exactly.
func (j *Judge) noteOtherEffect(e *incoming.Step, x *effects.Effect) error {
	there, err := e.Changes()
	if err != nil {
		return err
	}
	findsWorkDone := tablerow.CountChanged(x.Here) < tablerow.CountChanged(there) // so its revert would undo what the target has done
	p := j.progressOf(e)
	meetsOtherValues := x.ReplacesOther || deletesOtherValues(there, x.Here) // its revert would bring back those of the source
	p.hasOtherEffect = p.hasOtherEffect || x.Computes || len(x.Troubled) > 0 || findsWorkDone || meetsOtherValues
	return nil
}

// deletesOtherValues tells whether a replay deletes a row with other values than on the source.
func deletesOtherValues(there, here []sqlcontract.RowChange) bool {
	return slices.ContainsFunc(here, func(c sqlcontract.RowChange) bool {
		original := tablerow.ChangeOf(there, c.Key)
		return len(c.New) == 0 && tablerow.IsData(c.Key) && (original == nil || !original.Same(c))
	})
}

// judgeEffect adds at most one finding about the effect of an edit: that of the first case which applies.
func (j *Judge) judgeEffect(s *sqlcontract.Session, e *incoming.Step, x *effects.Effect) error {
	mayRunAgain := e.Class == incoming.AdHoc && (e.SQL().ComputesAny() || len(x.Troubled) > 0) // the next merge may find rows for it
	missesConversion, err := j.pairs.MissesConversion(s, e)
	if err != nil {
		return err
	}
	repeats, err := j.Past.HasChangeOf(e.Pick)
	if err != nil {
		return err
	}

	switch {
	case repeats && (x.ChangesRows() || mayRunAgain):
		j.addRepeated(e)
	case x.Stranger != nil:
		j.Add(e, finding.Finding{Kind: model.Misplaced, Text: "would change another row that has the same key", Rows: x.Stranger})
	case x.IsTangled:
		j.Add(e, j.TangledFinding())
	case missesConversion:
		j.Add(e, finding.Finding{Kind: model.Omitted, Text: "would insert a default that " + j.Terms.Target + " has converted in the other rows"})
	case x.OtherParent:
		j.Add(e, finding.Finding{Kind: model.Misplaced, Text: "would not give a row the parent that its author did"})
	case len(x.Troubled) > 0:
		j.Add(e, x.Finding())
	case x.SkipsUnfit && e.Class == incoming.AdHoc && !e.Sweeps():
		j.AddSkipped(e, x)
	}
	return nil
}

// AddSkipped records that a step arrives without one of its rows, which has no form on the target.
func (j *Judge) AddSkipped(e *incoming.Step, x *effects.Effect) {
	j.Add(e, finding.Finding{Kind: model.Omitted, Text: "would not change one of its rows: " + x.Unfit})
}

// addRepeated records that the target has the change of a step already, in another transaction. Restating skips such a step.
func (j *Judge) addRepeated(e *incoming.Step) {
	j.traits.NeedsReplay = true
	j.Add(e, finding.Finding{Kind: model.Twice, Text: "has arrived already, through a merge that restated it"})
}

// Arrive runs the checks for a step whose change arrives, whether it was replayed or restated, and records what later steps need to know.
func (j *Judge) Arrive(s *sqlcontract.Session, e *incoming.Step, x *effects.Effect) error {
	u := j.progressOfUnit(e.Unit)
	if e.Class != incoming.Action && u.changed == nil && x.ChangesRows() {
		u.changed = e
	}
	if err := j.noteTriggersAndRules(s, e); err != nil {
		return err
	}
	if err := j.noteSwappedKeys(e); err != nil {
		return err
	}
	if err := j.noteNewChildren(s, e, x); err != nil {
		return err
	}
	if err := j.judgeHiddenCollisions(s, e, x); err != nil {
		return err
	}

	if e.Class == incoming.AdHoc {
		if err := j.judgeStatement(s, e, x); err != nil {
			return err
		}
	}
	for _, row := range x.Troubled {
		j.contested.add(row)
	}
	if e.Class == incoming.Imported {
		if err := j.judgeImport(s, e, x); err != nil {
			return err
		}
	}

	if err := j.noteRepetition(s, e, x); err != nil {
		return err
	}
	return j.judgeDependence(s, e, x)
}

// judgeHiddenCollisions finds the losses that an effect cannot show, because the step makes the same changes on both sides.
func (j *Judge) judgeHiddenCollisions(s *sqlcontract.Session, e *incoming.Step, x *effects.Effect) error {
	if err := j.judgeLastCopy(s, e, x.Here); err != nil {
		return err
	}
	if !x.IsTranslated {
		if err := j.judgeTakenKey(s, e, x); err != nil {
			return err
		}
	}
	if err := j.judgeHiddenEdits(s, e); err != nil {
		return err
	}
	if err := j.judgeUniqueParents(s, e, x.Here); err != nil {
		return err
	}
	if err := j.judgeAgreedCells(e, x.Here); err != nil {
		return err
	}
	return j.judgeTwins(e, x.Here)
}

// judgeStatement is the part of Arrive for SQL. It reports an empty lookup, and records what the statements have copied and computed.
func (j *Judge) judgeStatement(s *sqlcontract.Session, e *incoming.Step, x *effects.Effect) error {
	sql := e.SQL()
	if x.EmptyLookup != "" {
		j.Add(e, finding.Finding{Kind: model.Stale, Text: "would store NULL in " + x.EmptyLookup + ", because a subquery finds no value"})
	}
	j.comparer.AddCarrier(effects.CarrierName{Contract: e.Contract(), Text: sql}, x.Differing)
	j.comparer.NoteRekeyed(x.Differing)

	readsContested, err := j.contested.areReadBy(s, sql, x.Here)
	if err != nil {
		return err
	}
	j.traits.NeedsReplay = j.traits.NeedsReplay || sql.Calls || x.Computes || readsContested
	j.traits.recomputes = j.traits.recomputes || x.Computes && sql.ComputesAny() || readsContested
	j.traits.Backfills = j.traits.Backfills || e.Unit.Migrates() && len(x.Differing) > 0
	return nil
}
