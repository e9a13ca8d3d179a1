package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Signed row changes do not cascade, so they fail if they delete a row that has got a child on the target. This file gives such a child
// the conflict that the cascade of a statement would give it.

// contestNewChildren adds the children that the author of a failed step has not seen to its merged change.
func (r *restater) contestNewChildren(e *step, x *effect) error {
	if e.class != signedRows || x.here != nil {
		return nil
	}
	gone, err := r.goneWith(x)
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

// goneWith returns the rows that the merged change of a step deletes.
func (r *restater) goneWith(x *effect) (family, error) {
	changes, err := mergedChanges(x)
	if err != nil {
		return family{}, err
	}
	deleted, err := r.deletedForGood(changes)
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
	cascades := func(k sqlcontract.ForeignKey) bool { return k.OnDelete == cascadeAction }
	for _, t := range c.Tables {
		if !slices.ContainsFunc(sqlcontract.ForeignKeys(t), cascades) {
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
