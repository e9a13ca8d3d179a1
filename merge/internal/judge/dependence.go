package judge

import (
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The branch inserts customer 7, and then an order for that customer. If the first step is excluded, the second must not arrive alone. Miss
// records what each missing step did on the source, and HandedOver and judgeDependence compare each later step with that record.
//
// A step depends on an earlier one if it changes a row that the other inserted, stores the key of such a row, computes from what the other
// wrote, or destroys what the other was to copy or to move out of its reach.

// Miss records that the change of a step does not arrive, and what the step has read and written on the source.
func (j *Judge) Miss(s *sqlcontract.Session, e *incoming.Step, receipt sqlcontract.Receipt) error {
	j.progressOf(e).failure = receipt
	if e.Class != incoming.Action {
		if u := j.progressOfUnit(e.Unit); u.missed == nil && !j.progressOf(e).runsIfAccepted {
			u.missed, u.missedBy = e, receipt
		}
	}
	if e.Class == incoming.Deployment || e.Class == incoming.Tracked {
		return nil
	}

	if e.Class == incoming.AdHoc && e.SQL().CopiesValues() {
		j.missed.Readers[e.Contract()+" "+e.Header.Action] = incoming.Reader{By: e, Text: e.SQL()}
	}
	if err := j.missMoves(e); err != nil {
		return err
	}
	return j.pairs.EachChangeOnSource(s, e, func(c tablerow.Change) error {
		j.missed.Add(e, c)
		j.missed.Updates[string(c.Key)] = append(j.missed.Updates[string(c.Key)], c.UpdatedCells()...)
		return nil
	})
}

// MissedUpdates returns the cells of a row that the missing steps have changed, in their order.
func (j *Judge) MissedUpdates(key []byte) []tablerow.CellChange { return j.missed.Updates[string(key)] }

// HasMissedRow tells whether a missing step has changed a row.
func (j *Judge) HasMissedRow(key []byte) bool { return j.missed.Rows[string(key)] }

// MissingInserterOf returns a missing step that has inserted a row which one of some changes updates or deletes, or nil.
func (j *Judge) MissingInserterOf(changes []sqlcontract.RowChange) *incoming.Step {
	return j.missed.InserterOf(changes)
}

// missMoves records the keys that a missing edit has handed from one row to another, as id = id + 1 does. They now mean another row on the
// source than here. It also records the new key of every moved row.
func (j *Judge) missMoves(e *incoming.Step) error {
	if !e.EditsRows() || e.Args == nil {
		return nil
	}
	change, err := e.Facts()
	if err != nil {
		return err
	}
	for _, row := range change.Moved() {
		j.missed.HandedOver[string(row.To)] = e // a choice could bring the row a second time
		if change.After(row.From) != nil {
			j.missed.HandedOver[string(row.From)] = e
		}
	}
	return nil
}

// HandedOver adds a finding if an edit names a row or a parent by a key that missMoves has recorded for another unit, and tells whether it does.
func (j *Judge) HandedOver(s *sqlcontract.Session, e *incoming.Step) (bool, error) {
	if len(j.missed.HandedOver) == 0 || !e.EditsRows() || e.Sweeps() {
		return false, nil
	}
	changes, err := e.Changes()
	if err != nil {
		return false, err
	}
	named, err := rowsMeantBy(s, changes)
	if err != nil {
		return false, err
	}
	for _, c := range changes { // an insertion names a key too
		named = append(named, string(c.Key))
	}

	for _, key := range named {
		if needed := j.missed.HandedOver[key]; needed != nil && needed.Unit != e.Unit {
			j.AddDependent(e, needed, "changes a row under its new key")
			return true, nil
		}
	}
	return false, nil
}

// judgeDependence adds a finding about the first missing step on which a step depends. A call may depend on another call, because only its
// action decides what that means.
func (j *Judge) judgeDependence(s *sqlcontract.Session, e *incoming.Step, x *effects.Effect) error {
	if len(j.missed.Written)+len(j.missed.Inserted) == 0 || e.Class == incoming.Tracked || !x.ChangesRows() {
		return nil
	}

	var needed *incoming.Step
	var how string
	dependsOn := func(other *incoming.Step, text string) { // other is nil if no missing step matches
		if other != nil && needed == nil && (e.Class != incoming.Action || other.Class != incoming.Action) {
			needed, how = other, text
		}
	}

	changedHere := tablerow.KeysOf(x.Here)
	isChecked := map[incoming.Drop]bool{}
	var migration *sqltype.Usage
	if e.Class == incoming.AdHoc && e.Unit.Migrates() {
		migration = e.SQL()
	}
	deletedThere := map[string]bool{}
	err := j.pairs.EachChangeOnSource(s, e, func(c tablerow.Change) error {
		deletedThere[string(c.Key)] = c.New == nil
		isChangedHere := changedHere[string(c.Key)] || changedHere[string(j.comparer.NewKeyOf(e, c.Key))]
		if c.Old != nil && isChangedHere {
			dependsOn(j.missed.Inserted[string(c.Key)], "changes the row "+c.Contract+"."+c.Table.Name+"["+tablerow.KeyText(c.Primary)+"], whose insertion is missing here")
		}
		dependsOn(j.missed.InsertOfKeyIn(c), "stores the key of a row that is missing here")
		for _, d := range j.missed.DestroyedBy(c, migration) {
			if !isChecked[d] {
				isChecked[d] = true
				dependsOn(j.missed.ReaderOf(d), "removes values of "+d.String())
			}
		}
		return nil
	})
	if err != nil {
		return err
	}

	for _, c := range x.Here { // as by a cascade from the parent that the missing step was to replace
		if len(c.New) == 0 && !deletedThere[string(c.Key)] {
			dependsOn(j.missed.Changed[string(c.Key)], "deletes a row that it has left alone on its branch")
		}
	}
	if e.Class == incoming.AdHoc && x.Unlike {
		dependsOn(j.missed.WriterOf(e.Contract(), e.SQL()), "computes from values that are missing here")
	}
	if needed != nil {
		j.AddDependent(e, needed, how)
	}
	return nil
}

// AddDependent records that a step depends on a missing one. Within one unit, judgeUnit says that.
func (j *Judge) AddDependent(e, needed *incoming.Step, how string) {
	if e.Unit == needed.Unit {
		return
	}
	text := how + ", but depends on transaction " + needed.ID.Short() + ", which would be excluded"
	failure := j.progressOf(needed).failure
	if needed.Class == incoming.Action && failure.Said.Text != "" && !verdict.IsLeftOut(failure) { // no other finding says why a call has failed
		text += " (" + needed.Contract() + "." + needed.Header.Action + ": " + sqlcontract.Explain(failure) + ")"
	}
	j.Add(e, finding.Finding{Kind: model.Dependent, Text: text})
}
