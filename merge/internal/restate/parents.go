package restate

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
)

// A choice can bring back a row that the target has deleted. This file also brings back the parents that the row needs.

// returnParents adds to the merged rows of a step the deleted ancestors of those that come back. Any other row gets back a parent
// that somebody has chosen to keep, because the step that changes this parent may come later. If the step's unit is accepted, all rows
// get their parents back.
func (r *Restater) returnParents(e *incoming.Step, x *effects.Effect, isAccepted bool) error {
	if !isAccepted && len(r.choices) == 0 && !slices.ContainsFunc(x.Rows, tablerow.Row.ComesBack) {
		return nil
	}
	isHandled := slicesx.Set(slicesx.Map(x.Rows, func(row tablerow.Row) string { return string(row.Key) }))

	for i := 0; i < len(x.Rows); i++ { // the parents join the list
		if x.Rows[i].Merged == nil {
			continue
		}
		keys, err := tablerow.ParentKeysOf(r.s, x.Rows[i])
		if err != nil {
			return err
		}
		for _, key := range keys {
			_, isChosen := r.choiceFor(key, "")
			if isHandled[string(key)] || !isAccepted && !isChosen && !x.Rows[i].ComesBack() {
				continue
			}
			isHandled[string(key)] = true
			parent, err := r.deletedParent(e, key, isAccepted)
			if tablerow.IgnoreUnreadable(err) != nil {
				return err
			}
			if err == nil && parent.Theirs != nil {
				x.Rows = append(x.Rows, parent)
			}
		}
	}
	return nil
}

// offerParents says which deleted rows would come back if somebody accepted a step, or returns "".
func (r *Restater) offerParents(e *incoming.Step, x *effects.Effect) (string, error) {
	trial := &effects.Effect{Rows: slices.Clone(x.Rows)}
	if err := r.returnParents(e, trial, true); err != nil || len(trial.Rows) == len(x.Rows) {
		return "", err
	}
	parents := trial.Rows[len(x.Rows):]
	table, key, err := tablerow.SplitKey(parents[0].Key)
	offer := "bring back the deleted row of " + table + " with the key " + tablerow.KeyText(key)
	if len(parents) > 1 {
		offer += fmt.Sprintf(" and %d more", len(parents)-1)
	}
	return offer, err
}

// deletedParent returns a row that the target has deleted, as catchUp leaves it. If that fails, an accepted step takes the row from the
// source. Theirs is nil if the row must not come back.
func (r *Restater) deletedParent(e *incoming.Step, key []byte, isAccepted bool) (tablerow.Row, error) {
	choice, isChosen := r.choiceFor(key, "")
	if isChosen && choice.Take != model.Theirs || r.open[string(key)] != nil {
		return tablerow.Row{}, nil
	}
	if present, err := r.s.Row(key); err != nil || len(present) > 0 {
		return tablerow.Row{}, tablerow.AsUnreadable(err)
	}
	pair, err := r.Pairs.Of(r.s, e, key)
	if pair == nil || pair.IsRewritten || pair.Migration != nil { // its old values may mean something else now
		return tablerow.Row{}, err
	}

	deletion, err := r.deletionOf(e, key)
	if deletion == nil || !bytes.Equal(deletion.Key, key) {
		return tablerow.Row{}, err
	}
	row, err := r.asDeleted(e, *deletion)
	if err != nil || row.Theirs != nil || !isAccepted {
		return row, err
	}

	_, cells, err := r.sourceWith(e, pair, key)
	if cells == nil || pair.Here == nil {
		return tablerow.Row{}, err
	}
	if cells, err = pair.Placed(cells, nil, false); err != nil {
		return tablerow.Row{}, err
	}
	row = tablerow.Row{Key: key, Contract: pair.Contract, Table: pair.Here, Base: cells, Theirs: cells}
	r.withoutMissed(e, &row)
	row.Merged = row.Theirs
	return row, nil
}

// asDeleted returns the row of a deletion with the changes of the source up to a step. Theirs is nil if these are unknown.
func (r *Restater) asDeleted(e *incoming.Step, deletion lineage.Write) (tablerow.Row, error) {
	block, err := r.Past.History.Read(deletion.Block)
	if err != nil {
		return tablerow.Row{}, err
	}
	row, err := r.casualty(block.State, deletion.RowChange)
	if err != nil || row.Theirs == nil {
		return tablerow.Row{}, err
	}
	if ok, err := r.catchUp(e, &row); err != nil || !ok {
		return tablerow.Row{}, err
	}
	row.Base = row.Merged
	return row, nil
}
