package judge

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Main changes the key 'jam' to 'plum jam', and inserts a new row 'jam'. The branch sets the price of the old 'jam', so its replay would
// reach the new row. This file finds such edits, whose key another row has taken. Arrive runs judgeTakenKey for each replayed step, and
// package restate asks the exported functions. The guard does the same for keys with a number.
//
// A name that is used again after a mere deletion is no such case, because it is taken to mean the same thing.

// judgeTakenKey adds the finding of FindRenamed, and rules out a merge by cell, which would confuse the two rows too.
func (j *Judge) judgeTakenKey(s *sqlcontract.Session, e *incoming.Step, x *effects.Effect) error {
	f, isFound, err := j.FindRenamed(s, e, x)
	if isFound {
		j.traits.NeedsReplay, j.traits.ReusesKey = true, true
		j.Add(e, f)
	}
	return err
}

// FindRenamed returns a finding if the replay of a step changes a row, or gives it a child, only because that row has the former key of
// another one.
func (j *Judge) FindRenamed(s *sqlcontract.Session, e *incoming.Step, x *effects.Effect) (f finding.Finding, isFound bool, err error) {
	displaced, err := j.displacedRows(s, e)
	if len(displaced) == 0 {
		return f, false, err
	}
	there, err := e.Changes()
	if err != nil {
		return f, false, err
	}
	reached, err := rowsMeantBy(s, x.Here)
	if err != nil {
		return f, false, err
	}
	meant, err := rowsMeantBy(s, there)
	if err != nil {
		return f, false, err
	}
	byOldKey, err := rowsMeantAlike(s, e, x.Here)
	if err != nil {
		return f, false, err
	}

	for _, row := range displaced {
		// A statement may find the moved row by another column. It then changes the new key only here, and the old one not as on the source.
		written := x.Replay.Before(row.Key)
		isCascaded := written != nil && written.To == nil && written.IsIndirect()
		reachesNewKey := row.IsMoved() && has(reached, row.Key) && !isCascaded
		findsItsOwn := reachesNewKey && !has(meant, row.Key) && !has(byOldKey, row.key)
		if has(reached, row.key) && !findsItsOwn {
			f, err = j.takenKeyFinding(row)
			return f, err == nil, err
		}
	}
	return f, false, nil
}

// FindUnreachable returns a finding if a step means a row whose key another row has now, and cannot follow it. That row is deleted, or its
// new key is only a guess.
func (j *Judge) FindUnreachable(s *sqlcontract.Session, e *incoming.Step) (f finding.Finding, isFound bool, err error) {
	change, err := e.Facts()
	if err != nil {
		return f, false, err
	}
	isUnreachable := func(row displacedRow) bool {
		isMeant := row.getsChild || !facts.OnlyFollows(change, row.key)
		return isMeant && (row.Deletion != nil || row.IsGuess)
	}
	return j.findTaken(s, e, isUnreachable)
}

// UsesTakenKey tells whether a step means a displaced row, whose key another row has now.
func (j *Judge) UsesTakenKey(s *sqlcontract.Session, e *incoming.Step) (bool, error) {
	_, isFound, err := j.findTaken(s, e, func(displacedRow) bool { return true })
	return isFound, err
}

// noteTakenKey rules out a merge by cell if an excluded step uses a taken key. Restating follows the row.
func (j *Judge) noteTakenKey(s *sqlcontract.Session, e *incoming.Step) error {
	if !j.SuitsMergeByCell() {
		return nil
	}
	usesTakenKey, err := j.UsesTakenKey(s, e)
	j.traits.ReusesKey = j.traits.ReusesKey || usesTakenKey
	return err
}

// findTaken returns the finding about the first of some displaced rows whose key another row has.
func (j *Judge) findTaken(s *sqlcontract.Session, e *incoming.Step, selects func(displacedRow) bool) (f finding.Finding, isFound bool, err error) {
	displaced, err := j.displacedRows(s, e)
	if err != nil {
		return f, false, err
	}
	for _, row := range displaced {
		isTaken, err := s.HasRow(row.key)
		if err != nil {
			return f, false, err
		}
		if isTaken && selects(row) {
			f, err = j.takenKeyFinding(row)
			return f, err == nil, err
		}
	}
	return f, false, nil
}

// A displacedRow is a row that a step means by a key which it no longer has in the session.
type displacedRow struct {
	key       []byte // on the source
	getsChild bool   // the step gives it one
	lineage.Trail
}

// displacedRows returns the displaced rows that the statements of a step update, delete or give a child.
func (j *Judge) displacedRows(s *sqlcontract.Session, e *incoming.Step) (rows []displacedRow, err error) {
	if !e.EditsRows() || e.Sweeps() {
		return nil, nil
	}
	there, err := e.Changes()
	if err != nil {
		return nil, err
	}
	meant, err := rowsMeantBy(s, there)
	if err != nil {
		return nil, err
	}

	parents, err := newParentsIn(s, there)
	if err != nil {
		return nil, err
	}

	for _, key := range meant {
		trail, err := j.comparer.TrailOf(s, e, []byte(key))
		if err != nil {
			return nil, err
		}
		if trail.Key != nil {
			rows = append(rows, displacedRow{key: []byte(key), getsChild: parents[key], Trail: trail})
		}
	}
	return rows, nil
}

// rowsMeantBy returns the sorted state keys of the rows that some changes update, delete or begin to refer to.
func rowsMeantBy(s *sqlcontract.Session, changes []sqlcontract.RowChange) ([]string, error) {
	keys, err := newParentsIn(s, changes)
	if err != nil {
		return nil, err
	}
	for _, change := range changes {
		if len(change.Old) > 0 && tablerow.IsData(change.Key) {
			keys[string(change.Key)] = true
		}
	}
	return slices.Sorted(maps.Keys(keys)), nil
}

// newParentsIn returns the state keys of the rows to which some changes begin to refer.
func newParentsIn(s *sqlcontract.Session, changes []sqlcontract.RowChange) (map[string]bool, error) {
	keys := map[string]bool{}
	for _, change := range changes {
		_, parents, err := tablerow.NewParentsOf(s, change)
		if err != nil {
			return nil, err
		}
		for _, parent := range parents {
			keys[parent] = true
		}
	}
	return keys, nil
}

// rowsMeantAlike is rowsMeantBy for the changes of a replay that are the same as on the source.
func rowsMeantAlike(s *sqlcontract.Session, e *incoming.Step, here []sqlcontract.RowChange) ([]string, error) {
	there, err := e.Changes()
	if err != nil {
		return nil, err
	}
	differs := func(c sqlcontract.RowChange) bool {
		original := tablerow.ChangeOf(there, c.Key)
		return original == nil || !original.Same(c)
	}
	return rowsMeantBy(s, slices.DeleteFunc(slices.Clone(here), differs))
}

// has tells whether a result of rowsMeantBy has a key.
func has(sorted []string, key []byte) bool {
	_, isFound := slices.BinarySearch(sorted, string(key))
	return isFound
}

func (j *Judge) takenKeyFinding(row displacedRow) (finding.Finding, error) {
	table, oldCells, err := tablerow.SplitKey(row.key)
	if err != nil {
		return finding.Finding{}, err
	}
	_, newCells, err := tablerow.SplitKey(row.Key)
	if err != nil {
		return finding.Finding{}, err
	}

	text := "means the row of " + table + " whose key " + j.Terms.Target + " has changed to " + tablerow.KeyText(newCells) +
		", but would reach the new row with the key " + tablerow.KeyText(oldCells)
	if row.Deletion != nil {
		text = "means a row of " + table + " that " + j.Terms.Target + " has deleted, but would reach the row that now has the key " + tablerow.KeyText(oldCells)
	}
	return finding.Finding{Kind: model.Misplaced, Text: text}, nil
}
