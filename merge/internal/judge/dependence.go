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

// A step depends on an earlier one if it changes a row that the other inserted, stores the key of such a row, computes from what the other
// wrote, or destroys what the other was to copy or to move out of its reach. If that earlier step is missing on the target, the later one
// must not run.

// Miss notes that the change of a step does not arrive.
func (j *Judge) Miss(s *sqlcontract.Session, e *incoming.Step, receipt sqlcontract.Receipt) error {
	j.progressOf(e).failure = receipt
	if e.Class != incoming.Action && j.progressOfUnit(e.Unit).missed == nil && !j.progressOf(e).runsIfAccepted {
		j.progressOfUnit(e.Unit).missed, j.progressOfUnit(e.Unit).missedBy = e, receipt
	}
	if e.Class == incoming.Deployment || e.Class == incoming.Tracked {
		return nil
	}
	if e.Class == incoming.AdHoc && e.SQL().CopiesValues() {
		j.Missed.Readers[e.Contract()+" "+e.Header.Action] = incoming.Reader{By: e, Text: e.SQL()}
	}
	if err := j.missMoves(e); err != nil {
		return err
	}
	return j.pairs.EachChangeOnSource(s, e, func(c tablerow.Change) error {
		j.Missed.Add(e, c)
		j.Missed.Updates[string(c.Key)] = append(j.Missed.Updates[string(c.Key)], c.UpdatedCells()...)
		return nil
	})
}

// missMoves notes the keys that mean another row on the source than here, because an edit is missing.
func (j *Judge) missMoves(e *incoming.Step) error {
	if !e.EditsRows() || e.Args == nil {
		return nil
	}
	change, err := e.Facts()
	if err != nil {
		return err
	}
	for _, row := range change.Moved() {
		if change.Before(row.To) != nil || j.Terms.Careful { // a choice could bring the row a second time
			j.Missed.HandedOver[string(row.To)] = e
		}
		if change.After(row.From) != nil {
			j.Missed.HandedOver[string(row.From)] = e
		}
	}
	return nil
}

// HandedOver adds a finding if an edit names a row or a parent by one of those keys, and tells whether it does.
func (j *Judge) HandedOver(s *sqlcontract.Session, e *incoming.Step) (bool, error) {
	if len(j.Missed.HandedOver) == 0 || !e.EditsRows() || e.Sweeps() {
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
		if needed := j.Missed.HandedOver[key]; needed != nil && needed.Unit != e.Unit {
			j.AddDependent(e, needed, "changes a row under its new key")
			return true, nil
		}
	}
	return false, nil
}

// judgeDependence finds a missing step on which a step with an effect depends.
func (j *Judge) judgeDependence(s *sqlcontract.Session, e *incoming.Step, x *effects.Effect) error {
	if len(j.Missed.Written)+len(j.Missed.Inserted) == 0 || e.Class == incoming.Tracked || !x.ChangesRows() {
		return nil
	}

	var needed *incoming.Step
	var how string
	note := func(other *incoming.Step, text string) {
		if other != nil && needed == nil && (e.Class != incoming.Action || other.Class != incoming.Action) {
			needed, how = other, text
		}
	}
	changedHere := tablerow.KeysOf(x.Here)
	asked := map[incoming.Drop]bool{}
	var migration *sqltype.Usage
	if e.Class == incoming.AdHoc && e.Unit.Migrates() {
		migration = e.SQL()
	}
	deletedThere := map[string]bool{}
	err := j.pairs.EachChangeOnSource(s, e, func(c tablerow.Change) error {
		deletedThere[string(c.Key)] = c.New == nil
		if c.Old != nil && changedHere[string(c.Key)] {
			note(j.Missed.Inserted[string(c.Key)], "changes the row "+c.Contract+"."+c.Table.Name+"["+tablerow.KeyText(c.Primary)+"], whose insertion is missing here")
		}
		note(j.Missed.InsertOfKeyIn(c), "stores the key of a row that is missing here")
		for _, d := range j.Missed.DestroyedBy(c, migration) {
			if !asked[d] {
				asked[d] = true
				note(j.Missed.ReaderOf(d), "removes values of "+d.String())
			}
		}
		return nil
	})
	if err != nil {
		return err
	}

	for _, c := range x.Here { // as by a cascade from the parent that the missing step was to replace
		if len(c.New) == 0 && !deletedThere[string(c.Key)] {
			note(j.Missed.Changed[string(c.Key)], "deletes a row that it has left alone on its branch")
		}
	}
	if e.Class == incoming.AdHoc && x.Unlike {
		note(j.Missed.WriterOf(e.Contract(), e.SQL()), "computes from values that are missing here")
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
	if needed.Class == incoming.Action && j.progressOf(needed).failure.Said.Text != "" && !verdict.IsLeftOut(j.progressOf(needed).failure) { // no other finding is about a call
		text += " (" + needed.Contract() + "." + needed.Header.Action + ": " + sqlcontract.Explain(j.progressOf(needed).failure) + ")"
	}
	j.Add(e, finding.Finding{Kind: model.Dependent, Text: text})
}
