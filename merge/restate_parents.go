package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A choice can bring back a row that the target has deleted. This file also brings back the parents that the row needs.

func (r Row) comesBack() bool { return r.Base != nil && r.Ours == nil && r.Merged != nil }

// returnParents adds to the merged rows of a step the deleted ancestors of those that come back. Any other row gets back a parent
// that somebody has chosen to keep, because the step that changes this parent may come later.
func (r *restater) returnParents(e *step, x *effect) error {
	if len(r.choices) == 0 && !slices.ContainsFunc(x.rows, Row.comesBack) {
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
			if isHandled[string(key)] || !isChosen && !x.rows[i].comesBack() {
				continue
			}
			isHandled[string(key)] = true
			parent, err := r.deletedParent(e, key)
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

// deletedParent returns a row that the target has deleted, as catchUp leaves it. Theirs is nil if the row must not come back.
func (r *restater) deletedParent(e *step, key []byte) (Row, error) {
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
	block, err := r.History.Read(deletion.block)
	if err != nil {
		return Row{}, err
	}
	row, err := r.casualty(block.State, sqlcontract.RowChange{Key: key, Old: deletion.Old})
	if err != nil || row.Theirs == nil {
		return Row{}, err
	}
	if ok, err := r.catchUp(e, &row); err != nil || !ok {
		return Row{}, err
	}
	row.Base = row.Merged
	return row, nil
}
