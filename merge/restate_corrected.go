package merge

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An edit can break a constraint of the target with a value that its author has corrected since, such as a UNIQUE name that both sides
// have taken. This file restates such an edit with the corrected values. The corrections then bring only their other changes.

// corrections has the changes of later steps that an earlier step brings: the positions among the values, or WholeRow, by state key.
type corrections map[*step]map[string][]int

func (c corrections) add(e *step, key []byte, cells ...int) {
	if c[e] == nil {
		c[e] = map[string][]int{}
	}
	c[e][string(key)] = append(c[e][string(key)], cells...)
}

func breaksConstraint(r sqlcontract.Receipt) bool {
	return slices.Contains([]string{fault.UniqueViolation, fault.CheckViolation, fault.NotNullViolation, fault.ForeignKeyViolation}, r.Code)
}

// restateCorrected restates a step with the values that later steps give its rows. done is false if there are none, or if they do not help.
func (r *restater) restateCorrected(e *step, x *effect, text string) (done bool, err error) {
	corrected := *x
	corrected.rows = slices.Clone(x.rows)
	found, err := r.correctRows(e, corrected.rows)
	if err != nil || len(found) == 0 {
		return false, err
	}
	changes, err := mergedChanges(&corrected)
	if err != nil {
		return false, err
	}
	if changes, err = r.spareRelatives(&corrected, changes); err != nil {
		return false, err
	}
	result, err := r.runChanges(e, &corrected, changes)
	if err != nil || result.failure.Code != "" {
		return false, err
	}

	for later, rows := range found {
		for key, cells := range rows {
			r.corrected.add(later, []byte(key), cells...)
		}
	}
	requests, err := r.withTrace(e, result.requests)
	if err != nil {
		return false, err
	}
	return true, r.addRestatedRows(e, &corrected, text, requests, result.made)
}

// withTrace gives a waiting step an empty transaction if it and a later step together leave nothing of it. A clone that is
// restored from a backup then sees that the step is done, and does not run it without the other one.
func (r *restater) withTrace(e *step, requests []sqlcontract.Request) ([]sqlcontract.Request, error) {
	if len(requests) > 0 || !r.terms.IsWaiting {
		return requests, nil
	}
	q, err := r.request(e, sqlcontract.KindCall, sqlcontract.RowChanges, map[string]any{sqlcontract.RowsArg: []byte{}})
	if err != nil {
		return nil, err
	}
	_, failure, err := r.tryUnsigned(q)
	if err != nil || failure.Code != "" { // its author may only call the actions of an import
		return nil, err
	}
	return []sqlcontract.Request{q}, nil
}

// A laterChange is the change of a row by a later step.
type laterChange struct {
	rowStates
	by *step
}

// correctRows sets Merged in the rows of a step to the values that its author has assigned later.
func (r *restater) correctRows(e *step, rows []Row) (corrections, error) {
	changes, err := r.laterChanges(e, rows)
	if err != nil {
		return nil, err
	}
	found := corrections{}
	for i := range rows {
		row := &rows[i]
		if row.Merged == nil || len(row.Conflicts) > 0 {
			continue
		}
		later := changes[string(row.Key)]
		if !r.correctByDeletion(e, row, later, found) {
			r.correctCells(e, row, later, found)
		}
	}
	return found, nil
}

// correctByDeletion leaves out a new row if its author has deleted it again, and tells whether it has done so.
func (r *restater) correctByDeletion(e *step, row *Row, later []laterChange, found corrections) bool {
	deletion := slices.IndexFunc(later, func(c laterChange) bool { return c.b == nil })
	later = later[:deletion+1]
	needsRow := slices.ContainsFunc(later, func(c laterChange) bool { return !r.mayCorrect(c.by, e) })
	if row.Ours != nil || deletion < 0 || needsRow {
		return false
	}
	row.Merged = nil
	for _, c := range later {
		found.add(c.by, row.Key, WholeRow)
	}
	return true
}

// correctCells gives each cell that a step sets the last value that its author has assigned to it.
func (r *restater) correctCells(e *step, row *Row, later []laterChange, found corrections) {
	row.Merged = slices.Clone(row.Merged)
	for i := range row.Merged {
		if row.Ours != nil && equalCell(row.Ours[i], row.Merged[i]) {
			continue
		}
		for _, c := range later {
			if c.a == nil || c.b == nil || !equalCell(c.a[i], row.Merged[i]) {
				break
			}
			if !equalCell(c.a[i], c.b[i]) && r.mayCorrect(c.by, e) {
				row.Merged[i] = c.b[i]
				found.add(c.by, row.Key, i)
			}
		}
	}
}

// mayCorrect tells whether a later step only assigns values to rows that it names, and has the author of an earlier one.
func (r *restater) mayCorrect(later, e *step) bool {
	isAccepted, isChosen := r.accepts[later.unit]
	isLeftOut := isChosen && !isAccepted || r.guard.cancelled[later.id]
	if isLeftOut || !later.editsRows() || later.header.Account != e.header.Account {
		return false
	}
	if later.class != adHoc {
		return true
	}
	text := r.textOf(later)
	readsRows := text.Queries || text.ComputesAny() || text.Mentions("select")
	return !readsRows && !text.Calls && !text.Sweeps()
}

// laterChanges returns the changes of some rows by the steps after a step, by state key. They end at the next version of the contract, and
// at a step that the target has had before.
func (r *restater) laterChanges(e *step, rows []Row) (map[string][]laterChange, error) {
	steps, err := r.laterWriters(e, rows)
	if err != nil {
		return nil, err
	}
	version, err := r.contractOnSource(e, e.contract())
	if err != nil || version == nil {
		return nil, err
	}

	changes := map[string][]laterChange{}
	for _, later := range steps {
		c, err := r.contractOnSource(later, e.contract())
		if err != nil || c == nil || c.Code != version.Code {
			return changes, err
		}
		isNew, err := r.areNewToTarget([]*step{later})
		if err != nil || !isNew {
			return changes, err
		}
		err = r.eachRow(r.s, later, &effect{}, false, func(states rowStates) error {
			changes[string(states.key)] = append(changes[string(states.key)], laterChange{states, later})
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return changes, nil
}

// laterWriters returns the steps after a step that change one of some rows, in their order.
func (r *restater) laterWriters(e *step, rows []Row) ([]*step, error) {
	var steps []*step
	for _, row := range rows {
		writers, err := r.writersOf(row.Key)
		if err != nil {
			return nil, err
		}
		steps = append(steps, writers...)
	}
	steps = slices.DeleteFunc(steps, func(other *step) bool { return other.index <= e.index })
	slices.SortFunc(steps, func(a, b *step) int { return a.index - b.index })
	return slices.Compact(steps), nil
}

// bringCorrection decides about a step some of whose changes an earlier step has brought. If the target refuses it, somebody must leave it out.
func (r *restater) bringCorrection(e *step) error {
	o, err := r.run(e, func([]sqlcontract.RowChange) string { return sqlcontract.Decline })
	if errors.Is(err, errStopped) || errors.Is(err, sqlcontract.ErrDeclined) {
		return r.restateFromSource(e, nil)
	}
	if err != nil {
		return err
	}

	isAllowed, err := r.mayRestate(e, o.Receipt)
	if err != nil {
		return err
	}
	if isAllowed && !isRefusal(o.Receipt.Code) {
		return r.restateFromSource(e, nil)
	}
	r.add(e, Finding{Kind: Omitted, Text: "corrects an earlier edit, but would be excluded", Receipt: o.Receipt})
	return r.miss(r.s, e, r.exclude(e))
}

// skipCorrected removes from the change of a row what an earlier step has brought. isDone tells that this is the whole change.
func (j *judge) skipCorrected(e *step, r rowStates) (isDone bool) {
	for _, i := range j.corrected[e][string(r.key)] {
		if i == WholeRow {
			return true
		}
		r.a[i] = r.b[i]
	}
	return false
}
