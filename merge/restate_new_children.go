package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A step that has not run here may delete a row that has got a child on the target. This file gives such a child the conflict that the
// cascade of a replay would give it.

// contestNewChildren adds the children that the author of a failed step has not seen to its merged change.
func (r *restater) contestNewChildren(e *step, x *effect) error {
	if x.here != nil {
		return nil
	}
	gone, err := r.goneWith(e, x)
	if err != nil || len(gone.rows) == 0 {
		return err
	}
	isChanged := map[string]bool{}
	for _, row := range x.rows {
		isChanged[string(row.Key)] = true
	}

	candidates, err := r.unseenChildren(e)
	if err != nil {
		return err
	}
	candidates = slices.DeleteFunc(candidates, func(row Row) bool { return isChanged[string(row.Key)] })
	for {
		var children []Row
		if children, candidates = split(candidates, gone.takesAlong); len(children) == 0 {
			return nil
		}
		gone.add(children...)
		for _, child := range children {
			x.rows = append(x.rows, inConflict(child, KindRow))
		}
	}
}

// goneWith returns the rows that the merged change of a step deletes, also by choice.
func (r *restater) goneWith(e *step, x *effect) (family, error) {
	changes, err := mergedChanges(x)
	if err != nil {
		return family{}, err
	}
	changes = slices.DeleteFunc(changes, func(c sqlcontract.RowChange) bool { return e.newKeys[string(c.Key)] != nil })
	deleted, err := r.deletedForGood(changes)

	for _, row := range x.rows {
		choice, _ := r.choiceFor(row.Key, "")
		if row.Ours != nil && row.Theirs == nil && choice.Take == Theirs && e.newKeys[string(row.keyThere)] == nil {
			row.Merged = row.Ours
			deleted = append(deleted, row)
		}
	}
	return family{rows: deleted}, err
}

// unseenChildren returns the rows of the session that the target has written, without the knowledge of a step's author, in tables
// with ON DELETE CASCADE.
func (r *restater) unseenChildren(e *step) (children []Row, err error) {
	c, err := contractIn(r.s, e.contract())
	if c == nil {
		return nil, err
	}

	var written []Row
	for _, t := range c.Tables {
		if !deletesByCascade(t) {
			continue
		}
		err := r.target.eachUnseenRow(e.Block, c.Name, t.StoredAs(), func(row Row) error {
			written = append(written, Row{Key: row.Key, Contract: row.Contract, Table: t})
			return nil
		})
		if err != nil {
			return nil, err
		}
	}

	present, err := r.withPresent(written)
	if err != nil {
		return nil, err
	}
	for _, row := range present {
		if row.Ours != nil {
			row.Merged = row.Ours
			children = append(children, row)
		}
	}
	return children, nil
}
