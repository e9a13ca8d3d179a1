package judge

import (
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The steps of a unit must arrive together, and only once. If a migration adds a column and its backfill fails on the target, the column
// must not arrive alone. If both sides have converted prices to cents, the conversion must not run again. Conclude calls these checks after
// the last step, when the progress of each unit is known.

// judgeUnit finds a unit that would run a second time, or that would arrive only in part.
func (j *Judge) judgeUnit(u *unitProgress) {
	findsSchemaInPlace := u.Classes[incoming.Deployment] && !u.changesCode && !u.isAcceptedRepeat
	switch {
	case u.repeatedBy != nil:
		j.Add(u.repeatedBy, finding.Finding{Kind: model.Twice, Text: "would change values that have its result already", Rows: u.repeated})
	case findsSchemaInPlace && u.replacesRows != nil && u.missed == nil:
		j.Add(u.replacesRows, finding.Finding{Kind: model.Twice, Text: "belongs to a migration whose schema " + j.Terms.Target + " has already"})
	case u.missed != nil && u.changed != nil:
		split := finding.Finding{Kind: model.Split, Text: "would be excluded, but the rest of its " + u.Noun() + " would arrive"}
		if !verdict.IsLeftOut(u.missedBy) { // otherwise the plan has excluded it, and another finding says why
			split.Receipt = u.missedBy
		}
		j.Add(u.missed, split)
	}
}

// judgeSelection finds the units of which a cherry-pick names only a part. It looks for the other parts beside each step on the source.
func (j *Judge) judgeSelection() error {
	isImported := func(e *incoming.Step) bool { return e.AsWritten().Class == incoming.Imported }
	for _, u := range j.Source.Units {
		for _, e := range u.Steps {
			other, err := j.Source.MissingPartBeside(e)
			if err != nil {
				return err
			}
			if other != nil && j.progressOfUnit(u).changed != nil && isImported(e) == isImported(other) {
				text := "is picked without transaction " + other.ID.Short() + " of block " + other.Block.Short() +
					", which belongs to the same " + u.Noun() + "; a range of blocks such as BRANCH~2..BRANCH picks them together"
				j.Add(e, finding.Finding{Kind: model.Split, Text: text})
				break
			}
		}
	}
	return nil
}

// noteRepetition records for judgeUnit the two signs that a unit runs a second time: a statement changes values that have its result
// already, or a migration replaces values although it has not changed the schema.
func (j *Judge) noteRepetition(s *sqlcontract.Session, e *incoming.Step, x *effects.Effect) error {
	u := j.progressOfUnit(e.Unit)
	if e.Class == incoming.AdHoc && len(x.Repeated) > 0 && u.repeatedBy == nil {
		u.repeatedBy, u.repeated = e, x.Repeated
	}
	if u.replacesRows != nil || u.changesCode || !u.Migrates() {
		return nil
	}
	replaces, err := replacesValues(s, x.Here)
	if replaces {
		u.replacesRows = e
	}
	return err
}

// replacesValues tells whether changes do more than fill empty cells.
func replacesValues(s *sqlcontract.Session, changes []sqlcontract.RowChange) (bool, error) {
	for _, c := range changes {
		if !tablerow.IsData(c.Key) {
			continue
		}
		table, old, new, err := tablerow.DecodeChange(s, c)
		if table == nil || err != nil {
			return true, tablerow.IgnoreUnreadable(err)
		}
		if old == nil || new == nil {
			return true, nil
		}
		for i, cell := range old {
			if cell != nil && !sqlcontract.SameCell(cell, new[i]) {
				return true, nil
			}
		}
	}
	return false, nil
}
