package merge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A name that is used again after a deletion means the same thing. But if the row lives on under another key, a new row with its former
// name is a second thing. This file finds the edits that would take one for the other. The guard does that for keys with a number.

// judgeRenamed adds the finding of findRenamed.
func (j *judge) judgeRenamed(s *sqlcontract.Session, e *step, here []sqlcontract.RowChange) error {
	f, isFound, err := j.findRenamed(s, e, here)
	if isFound {
		j.needsReplay, j.reusesKey = true, true
		j.add(e, f)
	}
	return err
}

// findRenamed returns a finding if a step changes a row, or gives it a child, only because that row has the former key of another one.
func (j *judge) findRenamed(s *sqlcontract.Session, e *step, here []sqlcontract.RowChange) (f Finding, isFound bool, err error) {
	if !e.editsRows() || j.sweeps(e) {
		return f, false, nil
	}
	reached, err := rowsMeantBy(s, here)
	if err != nil {
		return f, false, err
	}

	for _, key := range reached {
		moved, err := j.target.formerHolder(e.Block, []byte(key))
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
		findsItsOwn := slices.Contains(reached, string(moved)) && !slices.Contains(meant, string(moved))
		if slices.Contains(meant, key) && !findsItsOwn {
			f, err = j.renamedFinding([]byte(key), moved)
			return f, err == nil, err
		}
	}
	return f, false, nil
}

// tangledFinding is the finding about a step with effect.isTangled.
func (j *judge) tangledFinding() Finding {
	return Finding{Kind: Misplaced, Text: "gives rows one another's keys, but " + j.terms.Target + " has changed, moved or deleted one of them"}
}

// noteRenamed rules out a merge by cell if an excluded step means a row whose former key another row has now. Restating finds the conflict.
func (j *judge) noteRenamed(s *sqlcontract.Session, e *step) error {
	if !j.suitsMergeByCell() || !e.editsRows() {
		return nil
	}
	meant, err := j.rowsMeantOnSource(s, e)
	if err != nil {
		return err
	}

	for _, key := range meant {
		moved, err := j.target.formerHolder(e.Block, []byte(key))
		if err != nil {
			return err
		}
		j.reusesKey = j.reusesKey || moved != nil
	}
	return nil
}

func (j *judge) renamedFinding(old, new []byte) (Finding, error) {
	table, oldCells, err := tableOfRow(old)
	if err != nil {
		return Finding{}, err
	}
	_, newCells, err := tableOfRow(new)
	if err != nil {
		return Finding{}, err
	}
	text := "means the row of " + table + " whose key " + j.terms.Target + " has changed to " + keyText(newCells) +
		", but would reach the new row with the key " + keyText(oldCells)
	if bytes.Equal(old, new) {
		text = "means a row of " + table + " that " + j.terms.Target + " has deleted, but would reach the row that now has the key " + keyText(oldCells)
	}
	return Finding{Kind: Misplaced, Text: text}, nil
}

func (j *judge) rowsMeantOnSource(s *sqlcontract.Session, e *step) ([]string, error) {
	there, err := j.changesOnSource(e)
	if err != nil {
		return nil, err
	}
	return rowsMeantBy(s, there)
}

// rowsMeantBy returns the sorted state keys of the rows that some changes update, delete or begin to refer to.
func rowsMeantBy(s *sqlcontract.Session, changes []sqlcontract.RowChange) ([]string, error) {
	var keys []string
	for _, change := range changes {
		if len(change.Old) > 0 && isData(change.Key) {
			keys = append(keys, string(change.Key))
		}
		_, parents, err := newParentsOf(s, change)
		if err != nil {
			return nil, err
		}
		keys = append(keys, parents...)
	}
	slices.Sort(keys)
	return slices.Compact(keys), nil
}

// formerHolder returns the present key of the row that the author of a block knew by a name, if the target has given that name to
// another row. Otherwise it returns nil.
func (w *ownWork) formerHolder(block objectstore.Hash, key []byte) ([]byte, error) {
	if mayHaveMoved, err := w.mayHaveMoved(block, key); err != nil || !mayHaveMoved {
		return nil, err
	}
	if shifted, err := w.shiftedTo(block, key); err != nil || shifted != nil {
		return shifted, err
	}
	_, cells, err := tableOfRow(key)
	if err != nil || slices.ContainsFunc(cells, isNumber) {
		return nil, err
	}
	moved, err := w.movedTo(key)
	if moved == nil || bytes.Equal(moved, key) {
		return nil, err
	}
	last, err := w.lastWrite(w.past.Target, key, func(rowWrite) bool { return true })
	if last == nil || len(last.New) == 0 { // no other row has the name
		return nil, err
	}

	// The author's branch may have changed the key too, or may have picked that change.
	known, err := w.lastWrite(block, key, rowWrite.inserts)
	if known == nil {
		return nil, err
	}
	isShared, err := w.past.History.IsAncestor(known.block, w.past.Target)
	if !isShared {
		return nil, lacking(err)
	}
	return moved, nil
}

// mostProbes is the number of rows up to which asking the index about each is cheaper than reading all statements of the target.
const mostProbes = 100

// mayHaveMoved is false only if the author of a block has seen the last change of a row on the target.
func (w *ownWork) mayHaveMoved(block objectstore.Hash, key []byte) (bool, error) {
	if w.moves != nil || w.probes == mostProbes {
		return true, nil
	}
	w.probes++

	isSeen := true
	err := w.past.History.Changed(w.guard.sources.Scan, w.past.Target, key, false, func(last branch.Block) (more bool, err error) {
		isSeen, err = w.past.History.IsAncestor(last.ID, block)
		return false, err
	})
	return !isSeen, lacking(err)
}
