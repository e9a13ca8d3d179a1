package waiting

import (
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// ErrNoRefit tells that a row of a commit is gone or taken, or that the result would break a constraint.
var ErrNoRefit = errors.New("the commit cannot be made on the present rows")

// RefitRows returns the row changes that make the changes of a commit in the rows of a block.
func RefitRows(l *ledger.Ledger, block objectstore.Hash, t sqlcontract.VerifiedTransaction) ([]byte, error) {
	b, err := l.History().Read(block)
	if err != nil {
		return nil, err
	}
	present, err := l.Engine().Plain(b.State, t.Header().Contract)
	if err != nil {
		return nil, err
	}
	data, _ := t.Arguments()[sqlcontract.RowsArg].([]byte)
	tables, err := rowset.Decode(data)
	if err != nil {
		return nil, err
	}

	var rows []rowset.Change
	layouts := map[string]rowset.Layout{}
	for _, table := range tables {
		layouts[table.Name] = table.Layout
		for _, change := range table.Rows {
			refitted, err := refitRow(l, block, present, change)
			if err != nil {
				return nil, err
			}
			if string(refitted.Old) != string(refitted.New) {
				rows = append(rows, refitted)
			}
		}
	}
	data, err = rowset.Encode(rows, func(_, table string) (rowset.Layout, error) { return layouts[table], nil })
	if err != nil {
		return nil, err
	}
	return data, checkNoNewFlaws(l, present, data)
}

// checkNoNewFlaws fails with ErrNoRefit if some row changes would break a constraint of a version.
func checkNoNewFlaws(l *ledger.Ledger, v plaindb.Version, rows []byte) error {
	next, err := v.After(plaindb.Step{Rows: rows}, l.Engine().CompilePlain)
	if err != nil {
		return err
	}
	flaws, err := next.NewFlaws(v)
	if err != nil {
		return err
	}
	if len(flaws) > 0 {
		return ErrNoRefit
	}
	return nil
}

// refitRow makes a change in the present row. It cannot update a row that is gone, or insert one whose key is taken.
func refitRow(l *ledger.Ledger, block objectstore.Hash, present plaindb.Version, change rowset.Change) (rowset.Change, error) {
	current, exists, err := present.Rows.Get(change.Key)
	if err != nil {
		return change, err
	}
	refitted := rowset.Change{Key: change.Key, Old: current, New: change.New}
	inserts := len(change.Old) == 0
	switch {
	case len(change.New) == 0, inserts && !exists:
		return refitted, nil
	case inserts || !exists:
		return refitted, ErrNoRefit
	}

	table, err := tableOfRow(l, block, change.Key)
	if err != nil {
		return refitted, err
	}
	if table == nil {
		return refitted, ErrNoRefit
	}
	refitted.New, err = withChangedCells(table, current, change)
	return refitted, err
}

// withChangedCells gives a row the cells that an update has changed.
func withChangedCells(table *sqlcontract.Table, row []byte, update rowset.Change) ([]byte, error) {
	cells, err := table.DecodeRow(row)
	if err != nil {
		return nil, err
	}
	before, err := table.DecodeRow(update.Old)
	if err != nil {
		return nil, err
	}
	after, err := table.DecodeRow(update.New)
	if err != nil {
		return nil, err
	}

	for i := range cells {
		if !sqlcontract.SameCell(before[i], after[i]) {
			cells[i] = after[i]
		}
	}
	return table.AppendRow(nil, cells)
}

// IsPlainAt reports whether a block has a plain database of that name.
func IsPlainAt(l *ledger.Ledger, block objectstore.Hash, name string) (bool, error) {
	b, err := l.History().Read(block)
	if err != nil {
		return false, err
	}
	contract, err := l.Engine().ContractAt(b.State, name)
	if fault.Is(err, fault.NotDeployed) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return contract.Plain() != nil, nil
}
