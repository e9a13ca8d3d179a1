package judge

import (
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Some findings depend on several steps, such as a unit of which one step has run and another has failed. So the checks record here what
// has become of each step and each unit, and Conclude, Undone and package restate read it.

// A stepProgress is what a replay has done with a step.
type stepProgress struct {
	failure sqlcontract.Receipt // why its change does not arrive, see Judge.Miss

	here []sqlcontract.RowChange // the changes of its replay

	hasRun         bool // its replay has succeeded
	isKnown        bool // the target has a verdict on it already
	hasNoMigration bool // it is a deploy that has run without a MIGRATION block
	hasOtherEffect bool // it changes other rows or values than on the source
	runsIfAccepted bool // it cannot be restated, but its replay succeeds
}

// A unitProgress is what a replay has done with a unit.
type unitProgress struct {
	*incoming.Unit

	changed      *incoming.Step // the first step that has changed something
	missed       *incoming.Step // the first step whose change has not arrived
	missedBy     sqlcontract.Receipt
	changesCode  bool           // a deploy has changed its contract
	replacesRows *incoming.Step // the first step that has done more than fill empty cells
	repeated     []tablerow.Row // rows that had the result of a step already, and were changed again
	repeatedBy   *incoming.Step
	// isAcceptedRepeat tells that its deploy has found the schema in place on the source too.
	isAcceptedRepeat bool
	// numberedTables has the tables without a key to which an import has added rows.
	numberedTables []string
	// hasOtherRows has the tables without a key to which an import has added rows that the target lacks. Its functions tell whether the target
	// has new rows there that the import lacks. They compute that once, after the loads.
	hasOtherRows map[string]func() bool
}

// progressOf returns the record of a step, which is empty at first.
func (j *Judge) progressOf(e *incoming.Step) *stepProgress {
	if j.stepProgress[e] == nil {
		j.stepProgress[e] = &stepProgress{}
	}
	return j.stepProgress[e]
}

// progressOfUnit is progressOf for a unit.
func (j *Judge) progressOfUnit(u *incoming.Unit) *unitProgress {
	if j.unitProgress[u] == nil {
		j.unitProgress[u] = &unitProgress{Unit: u}
	}
	return j.unitProgress[u]
}

// IsKnown tells whether the target has had a verdict on a step before this merge.
func (j *Judge) IsKnown(e *incoming.Step) bool { return j.progressOf(e).isKnown }

// HasFailed tells whether the change of a step does not arrive.
func (j *Judge) HasFailed(e *incoming.Step) bool { return j.progressOf(e).failure.Code != "" }

// NoteKnown notes that the target has a verdict on a step already.
func (j *Judge) NoteKnown(e *incoming.Step) { j.progressOf(e).isKnown = true }

// NoteRunsIfAccepted notes whether a step that cannot be restated would succeed as it was signed.
func (j *Judge) NoteRunsIfAccepted(e *incoming.Step, runs bool) {
	j.progressOf(e).runsIfAccepted = runs
}
