package merge

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// A choice can bring back a row that the target has deleted. This file also brings back the parents that the row needs.

func (r Row) comesBack() bool { return r.Base != nil && r.Ours == nil && r.Merged != nil }

// returnParents adds to the merged rows of a step the deleted ancestors of those that come back. Any other row gets back a parent
// that somebody has chosen to keep, because the step that changes this parent may come later. If the step's unit is accepted, all rows
// get their parents back.
func (r *restater) returnParents(e *step, x *effect, isAccepted bool) error {
	if !isAccepted && len(r.choices) == 0 && !slices.ContainsFunc(x.rows, Row.comesBack) {
		return nil
	}
	isHandled := slicesx.Set(slicesx.Map(x.rows, func(row Row) string { return string(row.Key) }))

	for i := 0; i < len(x.rows); i++ { // the parents join the list
		if x.rows[i].Merged == nil {
			continue
		}
		keys, err := parentKeysOf(r.s, x.rows[i])
		if err != nil {
			return err
		}
		for _, key := range keys {
			_, isChosen := r.choiceFor(key, "")
			if isHandled[string(key)] || !isAccepted && !isChosen && !x.rows[i].comesBack() {
				continue
			}
			isHandled[string(key)] = true
			parent, err := r.deletedParent(e, key, isAccepted)
			if ignoreUnreadable(err) != nil {
				return err
			}
			if err == nil && parent.Theirs != nil {
				x.rows = append(x.rows, parent)
			}
		}
	}
	return nil
}

// offerParents says which deleted rows would come back if somebody accepted a step, or returns "".
func (r *restater) offerParents(e *step, x *effect) (string, error) {
	trial := &effect{rows: slices.Clone(x.rows)}
	if err := r.returnParents(e, trial, true); err != nil || len(trial.rows) == len(x.rows) {
		return "", err
	}
	parents := trial.rows[len(x.rows):]
	table, key, err := tableOfRow(parents[0].Key)
	offer := "bring back the deleted row of " + table + " with the key " + keyText(key)
	if len(parents) > 1 {
		offer += fmt.Sprintf(" and %d more", len(parents)-1)
	}
	return offer, err
}

// deletedParent returns a row that the target has deleted, as catchUp leaves it. If that fails, an accepted step takes the row from the
// source. Theirs is nil if the row must not come back.
func (r *restater) deletedParent(e *step, key []byte, isAccepted bool) (Row, error) {
	choice, isChosen := r.choiceFor(key, "")
	if isChosen && choice.Take != Theirs || r.open[string(key)] != nil {
		return Row{}, nil
	}
	if present, err := r.s.Row(key); err != nil || len(present) > 0 {
		return Row{}, asUnreadable(err)
	}
	pair, err := r.pairOf(r.s, e, key)
	if pair == nil || pair.isRewritten || pair.migration != nil { // its old values may mean something else now
		return Row{}, err
	}

	deletion, err := r.target.lastWrite(r.Target, key, func(rowWrite) bool { return true })
	if deletion == nil || len(deletion.New) > 0 {
		return Row{}, err
	}
	row, err := r.asDeleted(e, *deletion)
	if err != nil || row.Theirs != nil || !isAccepted {
		return row, err
	}

	_, cells, err := r.sourceWith(e, pair, key)
	if cells == nil || pair.here == nil {
		return Row{}, err
	}
	if cells, err = pair.placed(cells, nil, false); err != nil {
		return Row{}, err
	}
	row = Row{Key: key, Contract: pair.contract, Table: pair.here, Base: cells, Theirs: cells}
	r.withoutMissed(e, &row)
	row.Merged = row.Theirs
	return row, nil
}

// asDeleted returns the row of a deletion with the changes of the source up to a step. Theirs is nil if these are unknown.
func (r *restater) asDeleted(e *step, deletion rowWrite) (Row, error) {
	block, err := r.History.Read(deletion.block)
	if err != nil {
		return Row{}, err
	}
	row, err := r.casualty(block.State, deletion.RowChange)
	if err != nil || row.Theirs == nil {
		return Row{}, err
	}
	if ok, err := r.catchUp(e, &row); err != nil || !ok {
		return Row{}, err
	}
	row.Base = row.Merged
	return row, nil
}

// askAboutMovedParent adds a finding if a step refers to a row by a key that the target has changed.
func (r *restater) askAboutMovedParent(e *step, x *effect) error {
	if x.movedParent == nil {
		return nil
	}
	table, key, err := tableOfRow(x.movedParent)
	if err != nil {
		return err
	}
	text := "refers to the row of " + table + " whose key " + r.terms.Target + " has changed to " + keyText(key)
	r.add(e, Finding{Kind: Omitted, Text: text, Receipt: x.failure, IfAccepted: "refer to the new key"})
	return nil
}
