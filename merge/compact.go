package merge

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Row has four decoded versions. They serve to explain and settle conflicts, so a large plan without any keeps only what its patch needs.

// compactFrom is the number of rows from which a plan becomes compact.
const compactFrom = 10_000

// ErrCompact means that a compact plan cannot describe its conflicts. Compute it again without Input.Compact, in a new session.
var ErrCompact = errors.New("the merge has conflicts")

// patchRows are the arguments of Session.Patch.
type patchRows struct {
	changes []sqlcontract.RowChange
	touched [][]byte
}

// add appends the next row of the merge.
func (p *Plan) add(r Row, mayCompact bool) error {
	if p.Touched++; p.Touched > MaxRows {
		return fmt.Errorf("the consistent merge changes more than %d rows", MaxRows)
	}
	p.touches[r.Contract] = p.touches[r.Contract].with(r)
	p.Open += len(r.Conflicts)
	if p.compact != nil {
		return p.addCompact(r)
	}
	if p.Rows = append(p.Rows, r); !mayCompact || p.Open > 0 || len(p.Rows) < compactFrom {
		return nil
	}
	rows := p.Rows
	p.Rows, p.compact = nil, &patchRows{}
	for _, r := range rows {
		if err := p.addCompact(r); err != nil {
			return err
		}
	}
	return nil
}

func (p *Plan) addCompact(r Row) error {
	if len(r.Conflicts) > 0 {
		return ErrCompact
	}
	if r.Renumbered || r.mayOverwrite() {
		p.Rows = append(p.Rows, r)
	}
	return errors.Join(p.compact.touch(r, p.plain[r.Contract]), p.compact.change(r))
}

// mayOverwrite reports whether the merge may replace a value that the target has written since the merge base.
func (r Row) mayOverwrite() bool {
	return (r.Unknown != nil || !equalRow(r.Base, r.Ours)) && !equalRow(r.Ours, r.Merged) && len(r.Unlike()) > 0
}

// touch notes a row whose constraints must be checked. plain is nil for the row of a contract.
func (w *patchRows) touch(r Row, plain *plainMerge) error {
	if plain != nil {
		if orphan, err := plain.wasOrphan(r); orphan || r.Merged == nil || err != nil {
			return err
		}
	}
	w.touched = append(w.touched, r.Key)
	return nil
}

func (w *patchRows) change(r Row) error {
	c, changed, err := r.Change()
	if changed {
		w.changes = append(w.changes, c)
	}
	return err
}

// Changes returns the changes of the rows that are merged by cell, in key order. They are valid until Write.
func (p *Plan) Changes() ([]sqlcontract.RowChange, error) {
	if p.compact != nil {
		return slices.Clip(p.compact.changes), nil
	}
	var w patchRows
	for _, r := range p.Rows {
		if err := w.change(r); err != nil {
			return nil, err
		}
	}
	return w.changes, nil
}

// takeRows returns the rows of the patch. A compact plan gives them up.
func (p *Plan) takeRows(s *sqlcontract.Session) (changes []sqlcontract.RowChange, touched [][]byte, err error) {
	var w patchRows
	if w.changes, err = p.plainChanges(s); p.compact != nil {
		changes, touched, *p.compact = append(p.compact.changes, w.changes...), p.compact.touched, patchRows{}
		return changes, touched, err
	}
	for i := 0; i < len(p.Rows) && err == nil; i++ {
		plain := p.plain[p.Rows[i].Contract]
		if err = w.touch(p.Rows[i], plain); err == nil && plain == nil {
			err = w.change(p.Rows[i])
		}
	}
	return w.changes, w.touched, err
}
