package judge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A name that is used again after a deletion means the same thing. But if the row lives on under another key, a new row with its former
// name is a second thing. This file finds the edits that would take one for the other. The guard does that for keys with a number.

// judgeRenamed adds the finding of FindRenamed.
func (j *Judge) judgeRenamed(s *sqlcontract.Session, e *incoming.Step, here []sqlcontract.RowChange) error {
	f, isFound, err := j.FindRenamed(s, e, here)
	if isFound {
		j.traits.NeedsReplay, j.traits.ReusesKey = true, true
		j.Add(e, f)
	}
	return err
}

// FindRenamed returns a finding if a step changes a row, or gives it a child, only because that row has the former key of another one.
func (j *Judge) FindRenamed(s *sqlcontract.Session, e *incoming.Step, here []sqlcontract.RowChange) (f finding.Finding, isFound bool, err error) {
	if !e.EditsRows() || e.Sweeps() {
		return f, false, nil
	}
	reached, err := rowsMeantBy(s, here)
	if err != nil {
		return f, false, err
	}

	for _, key := range reached {
		moved, err := j.Target.FormerHolderOfName(e.Block, []byte(key))
		if err != nil {
			return f, false, err
		}
		if moved == nil {
			continue
		}
		meant, err := j.rowsMeantOnSource(s, e)
		if err != nil {
			return f, false, err
		}
		byOldKey, err := rowsMeantAlike(s, e, here)
		if err != nil {
			return f, false, err
		}
		findsItsOwn := slices.Contains(reached, string(moved)) && !slices.Contains(meant, string(moved)) && !slices.Contains(byOldKey, key)
		if slices.Contains(meant, key) && !findsItsOwn {
			f, err = j.renamedFinding([]byte(key), moved)
			return f, err == nil, err
		}
	}
	return f, false, nil
}

// TangledFinding is the finding about a step with effect.IsTangled.
func (j *Judge) TangledFinding() finding.Finding {
	return finding.Finding{Kind: model.Misplaced, Text: "gives rows one another's keys, but " + j.Terms.Target + " has changed, moved or deleted one of them"}
}

// noteRenamed rules out a merge by cell if an excluded step means a row whose former key another row has now. Restating finds the conflict.
func (j *Judge) noteRenamed(s *sqlcontract.Session, e *incoming.Step) error {
	if !j.SuitsMergeByCell() || !e.EditsRows() {
		return nil
	}
	meant, err := j.rowsMeantOnSource(s, e)
	if err != nil {
		return err
	}

	for _, key := range meant {
		moved, err := j.Target.FormerHolderOfName(e.Block, []byte(key))
		if err != nil {
			return err
		}
		j.traits.ReusesKey = j.traits.ReusesKey || moved != nil
	}
	return nil
}

func (j *Judge) renamedFinding(old, new []byte) (finding.Finding, error) {
	table, oldCells, err := tablerow.SplitKey(old)
	if err != nil {
		return finding.Finding{}, err
	}
	_, newCells, err := tablerow.SplitKey(new)
	if err != nil {
		return finding.Finding{}, err
	}
	text := "means the row of " + table + " whose key " + j.Terms.Target + " has changed to " + tablerow.KeyText(newCells) +
		", but would reach the new row with the key " + tablerow.KeyText(oldCells)
	if bytes.Equal(old, new) {
		text = "means a row of " + table + " that " + j.Terms.Target + " has deleted, but would reach the row that now has the key " + tablerow.KeyText(oldCells)
	}
	return finding.Finding{Kind: model.Misplaced, Text: text}, nil
}

func (j *Judge) rowsMeantOnSource(s *sqlcontract.Session, e *incoming.Step) ([]string, error) {
	there, err := e.Changes()
	if err != nil {
		return nil, err
	}
	return rowsMeantBy(s, there)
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

// rowsMeantBy returns the sorted state keys of the rows that some changes update, delete or begin to refer to.
func rowsMeantBy(s *sqlcontract.Session, changes []sqlcontract.RowChange) ([]string, error) {
	var keys []string
	for _, change := range changes {
		if len(change.Old) > 0 && tablerow.IsData(change.Key) {
			keys = append(keys, string(change.Key))
		}
		_, parents, err := tablerow.NewParentsOf(s, change)
		if err != nil {
			return nil, err
		}
		keys = append(keys, parents...)
	}
	slices.Sort(keys)
	return slices.Compact(keys), nil
}
