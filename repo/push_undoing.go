package repo

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A waiting edit hides the value with which it collides, also from the edits that are made after a fetch. These belong to a later stage,
// whose plan takes that value as seen. So if a choice keeps the value, such an edit would undo the choice. It is refused instead.
// So is an edit that was made while a conflict hid an earlier one, and that finds other rows once the earlier one has arrived.

// undoingSteps returns the later steps that overwrite a chosen value or find other rows, once some transactions have replaced the work.
// upcoming has the steps that will run: those transactions, and then the later steps.
func (r *Repository) undoingSteps(
	ctx context.Context, rec branch.Record, work draftedWork,
	later, upcoming []request.Step, choices []merge.Choice,
) ([]request.Step, error) {
	chosen := map[string][]string{} // the columns, by state key
	for _, c := range choices {
		if slices.Contains([]merge.Side{merge.Ours, merge.Value, merge.ForceOurs, merge.ForceValue}, c.Take) {
			chosen[string(c.Key)] = append(chosen[string(c.Key)], c.Column)
		}
	}
	if len(later) == 0 {
		return nil, nil
	}

	landed := stepsOf(work.landedLater)
	meant, err := r.rowsEditedInReads(ctx, rec, work.onto, slices.Concat(landed, work.steps, later))
	if err != nil {
		return nil, err
	}
	made, err := r.rowsEditedOn(ctx, rec, work.onto, slices.Concat(landed, upcoming))
	if err != nil {
		return nil, err
	}

	seen := map[editedKey]editedRow{}
	for _, row := range meant {
		seen[row.editedKey] = row
	}
	isUndoing := stepsWithOtherRows(meant, made, later)
	for _, row := range made {
		columns := chosen[row.key]
		if columns == nil || isUndoing[row.step] {
			continue
		}
		if isUndoing[row.step], err = overwritesUnseen(r.ledger, work.onto, seen[row.editedKey], row, columns); err != nil {
			return nil, err
		}
	}
	undoing := slices.DeleteFunc(slices.Clone(later), func(s request.Step) bool { return !isUndoing[s.ID] })
	return withoutFailingRows(undoing, made)
}

// withoutFailingRows leaves out the signed row changes that will not run. They undo nothing, and a later plan has their conflicts.
func withoutFailingRows(steps []request.Step, made []editedRow) (rest []request.Step, err error) {
	runs := slicesx.Set(slicesx.Map(made, func(row editedRow) objectstore.Hash { return row.step }))
	for _, step := range steps {
		hasRows, err := hasSignedRows([]request.Step{step})
		if err != nil {
			return nil, err
		}
		if runs[step.ID] || !hasRows {
			rest = append(rest, step)
		}
	}
	return rest, nil
}

// stepsWithOtherRows returns the later steps that miss a row because a hidden edit changes it first, or that delete a row which their
// author has not deleted. meant has the edits as the author saw them, and made as they will run.
func stepsWithOtherRows(meant, made []editedRow, later []request.Step) map[objectstore.Hash]bool {
	isLater := slicesx.Set(slicesx.Map(later, func(s request.Step) objectstore.Hash { return s.ID }))
	keyOf := func(row editedRow) editedKey { return row.editedKey }
	isMeant, isMade := slicesx.Set(slicesx.Map(meant, keyOf)), slicesx.Set(slicesx.Map(made, keyOf))

	differs := map[objectstore.Hash]bool{}
	hidden := map[string][]byte{} // the rows after the earlier work, by state key
	for _, row := range made {
		if !isLater[row.step] {
			hidden[row.key] = row.new
		} else if len(row.new) == 0 && !isMeant[row.editedKey] {
			differs[row.step] = true
		}
	}
	for _, row := range meant {
		earlier, isHidden := hidden[row.key]
		if !isLater[row.step] { // the author has seen that edit
			delete(hidden, row.key)
		} else if isHidden && !isMade[row.editedKey] && !bytes.Equal(earlier, row.new) {
			differs[row.step] = true
		}
	}
	return differs
}

// rowsEditedInReads is rowsEditedOn, as the reads of a clone show the steps.
func (r *Repository) rowsEditedInReads(ctx context.Context, rec branch.Record, base objectstore.Hash, steps []request.Step) ([]editedRow, error) {
	blocks := r.newProvisionalBlocks()
	defer blocks.release()
	blocks.isForReads = true
	return blocks.editedRows(ctx, rec, base, steps)
}

// overwritesUnseen tells whether an edit replaces a value in one of some columns, where its author has seen another one. meant is what the
// edit did for its author, or zero if it left the row as it was. The column "" stands for the whole row.
func overwritesUnseen(l *ledger.Ledger, block objectstore.Hash, meant, made editedRow, columns []string) (bool, error) {
	if bytes.Equal(meant.old, made.old) {
		return false, nil
	}
	if meant.old == nil {
		meant.old, meant.new = made.old, made.old
	}
	if slices.Contains(columns, "") || len(made.new) == 0 || len(meant.new) == 0 {
		return true, nil
	}

	table, err := tableOfRow(l, block, []byte(made.key))
	if table == nil {
		return true, err
	}
	var cells [4][]any
	for i, value := range [][]byte{meant.old, meant.new, made.old, made.new} {
		cells[i], err = table.DecodeRow(value)
		if errors.Is(err, sqlcontract.ErrColumns) { // waiting work has changed the table
			return true, nil
		}
		if err != nil {
			return false, err
		}
	}
	row := merge.Row{Table: table, Base: cells[0], Theirs: cells[1], Ours: cells[2], Merged: cells[3]}
	return slices.ContainsFunc(row.Unlike(), func(name string) bool { return slices.Contains(columns, name) }), nil
}

// tableOfRow returns the table that a state key has in a block, or nil.
func tableOfRow(l *ledger.Ledger, block objectstore.Hash, key []byte) (*sqlcontract.Table, error) {
	name, table, _, err := sqlcontract.RowKey(key)
	if err != nil {
		return nil, err
	}
	b, err := l.History().Read(block)
	if err != nil {
		return nil, err
	}
	contract, err := l.Engine().ContractAt(b.State, name)
	if err != nil {
		return nil, err
	}
	return contract.TableStoredAs(table), nil
}

// refuseUndoing stores the results of undoingSteps as refused.
func refuseUndoing(l *ledger.Ledger, b objectstore.Batch, steps []request.Step) error {
	for _, step := range steps {
		for _, t := range step.Transactions {
			why := strandedError(t.ID(), "rows as they were shown during a conflict, and would now overwrite a chosen value or find other rows")
			if err := request.Refuse(l, b, t.ID(), request.RefusalOf(why)); err != nil {
				return err
			}
		}
	}
	return nil
}
