package waiting

import (
	"bytes"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An EditedKey names a step, and the state key of a row that it changes.
type EditedKey struct {
	Step objectstore.Hash
	Key  string
}

// An EditedRow is an existing row that a step updates or deletes.
type EditedRow struct {
	EditedKey
	Old, New []byte
}

// OverwritesUnseen tells whether an edit replaces a value in one of some columns, where its author has seen another one. meant is what the
// edit did for its author, or zero if it left the row as it was. The column "" stands for the whole row.
func OverwritesUnseen(l *ledger.Ledger, block objectstore.Hash, meant, made EditedRow, columns []string) (bool, error) {
	if bytes.Equal(meant.Old, made.Old) {
		return false, nil
	}
	if meant.Old == nil {
		meant.Old, meant.New = made.Old, made.Old
	}
	if slices.Contains(columns, "") || len(made.New) == 0 || len(meant.New) == 0 {
		return true, nil
	}

	table, err := tableOfRow(l, block, []byte(made.Key))
	if table == nil {
		return true, err
	}
	var cells [4][]any
	for i, value := range [][]byte{meant.Old, meant.New, made.Old, made.New} {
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

// StepsWithOtherRows returns the later steps that miss a row because a hidden edit changes it first, or that delete a row which their
// author has not deleted. meant has the edits as the author saw them, and made as they will run.
func StepsWithOtherRows(meant, made []EditedRow, later []request.Step) map[objectstore.Hash]bool {
	isLater := slicesx.Set(slicesx.Map(later, func(s request.Step) objectstore.Hash { return s.ID }))
	keyOf := func(row EditedRow) EditedKey { return row.EditedKey }
	isMeant, isMade := slicesx.Set(slicesx.Map(meant, keyOf)), slicesx.Set(slicesx.Map(made, keyOf))

	differs := map[objectstore.Hash]bool{}
	hidden := map[string][]byte{} // the rows after the earlier work, by state key
	for _, row := range made {
		if !isLater[row.Step] {
			hidden[row.Key] = row.New
		} else if len(row.New) == 0 && !isMeant[row.EditedKey] {
			differs[row.Step] = true
		}
	}
	for _, row := range meant {
		earlier, isHidden := hidden[row.Key]
		if !isLater[row.Step] { // the author has seen that edit
			delete(hidden, row.Key)
		} else if isHidden && !isMade[row.EditedKey] && !bytes.Equal(earlier, row.New) {
			differs[row.Step] = true
		}
	}
	return differs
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

// WithoutFailingRows leaves out the signed row changes that will not run. They undo nothing, and a later plan has their conflicts.
func WithoutFailingRows(steps []request.Step, made []EditedRow) (rest []request.Step, err error) {
	runs := slicesx.Set(slicesx.Map(made, func(row EditedRow) objectstore.Hash { return row.Step }))
	for _, step := range steps {
		hasRows, err := HasSignedRows([]request.Step{step})
		if err != nil {
			return nil, err
		}
		if runs[step.ID] || !hasRows {
			rest = append(rest, step)
		}
	}
	return rest, nil
}
