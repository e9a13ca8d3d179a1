package merge

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/gcpace"
	"github.com/aergo-git/aergo-git/merge/internal/judge"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file collects the rows of a merge by cell into its Plan, and turns them into the changes of its patch. A Row has four decoded
// versions, which serve to explain and settle conflicts, and would take too much memory for a million rows. So a large plan becomes
// compact: it keeps of most rows only the bytes that its patch needs. If it needs more of them later, it merges the rows again.

// compactFrom is the number of rows from which a plan becomes compact.
const compactFrom = 10_000

// spareRows is the room in a compact patch for the rows that join it last, such as those of fees.
const spareRows = 1000

// ErrCompact means that a compact plan cannot describe the rows that break a declaration. Compute it again without Input.Compact, in a new session.
var ErrCompact = errors.New("the merged rows break a rule of a contract")

// patchRows are the arguments of Session.Patch.
type patchRows struct {
	changes []sqlcontract.RowChange
	touched [][]byte
}

// mergeRows computes the rows of the plan, with the present choices, and replaces any earlier result. If mayCompact is set and there are
// many, it packs their changes, and keeps only the rows that a conflict, a report or a cascade may need.
func (p *Plan) mergeRows(mayCompact bool) (err error) {
	p.Rows, p.Touched, p.Open, p.compact, p.touches = nil, 0, 0, nil, map[string]touch{}
	p.mixed, p.shortened = judge.MixedRows{}, nil
	for _, plain := range p.plain {
		clear(plain.rowids)
	}
	hasRowChoices := slices.ContainsFunc(p.choices, func(c Choice) bool { return c.Column == "" })
	var packed packedRows
	kept := 0 // the rows of a compact plan before this one are in its patch
	p.Unused, err = p.each(p.choices, func(r Row) error {
		if p.Touched++; p.Touched > MaxRows {
			return fmt.Errorf("the consistent merge changes more than %d rows", MaxRows)
		}
		if p.canRestate && !r.isPlain && len(r.Conflicts) > 0 {
			r.canKeepBoth = r.planned().SharesNumber() && tablerow.HasOwnNumber(r.Table)
		}
		p.Rows, p.Open, p.touches[r.Contract] = append(p.Rows, r), p.Open+len(r.Conflicts), p.touches[r.Contract].with(r)
		p.noteMixed(r)
		p.noteShortened(r)
		if !mayCompact || p.Touched < compactFrom {
			return nil
		}
		if p.Touched%compactFrom == 0 {
			gcpace.Bulk()
		}
		for _, r := range p.Rows[kept:] {
			needsCheck, err := r.needsCheck(p.plain[r.Contract])
			if err != nil {
				return err
			}
			c, _, err := r.Change()
			if err != nil {
				return err
			}
			c.Key = r.Key
			packed.add(c, needsCheck)

			isReported := r.contested() || r.Renumbered || r.mayOverwrite()
			mayReturnWithParent := hasRowChoices && r.Merged == nil
			if isReported || mayReturnWithParent || p.wanted[string(r.Key)] {
				p.Rows[kept], kept = r, kept+1
			}
		}
		p.Rows = p.Rows[:kept]
		return nil
	})
	if err == nil && packed.chunks != nil {
		p.compact = packed.unpack(len(p.seen) + spareRows)
	}
	return err
}

// contested reports whether the row has a conflict, settled or not.
func (r Row) contested() bool { return len(r.Conflicts)+len(r.settled) > 0 }

// mayOverwrite reports whether the merge may replace a value that the target has written since the merge base.
func (r Row) mayOverwrite() bool {
	return (r.Unknown != nil || !tablerow.Same(r.Base, r.Ours)) && !tablerow.Same(r.Ours, r.Merged) && len(r.Unlike()) > 0
}

// needsCheck reports whether the constraints of the row must be checked. plain is nil for the row of a contract.
func (r Row) needsCheck(plain *plainMerge) (bool, error) {
	if plain == nil {
		return true, nil
	}
	orphan, err := plain.wasOrphan(r)
	return !orphan && r.Merged != nil, err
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
		var check bool
		if check, err = p.Rows[i].needsCheck(plain); check {
			w.touched = append(w.touched, p.Rows[i].Key)
		}
		if err == nil && plain == nil {
			err = w.change(p.Rows[i])
		}
	}
	return w.changes, w.touched, err
}
