package judge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Both sides set a price, and a later statement of the branch computes a total from it. The replay has overwritten main's price, so the
// total comes out as on the source. But a choice may keep main's price, and then the statement must run again, which a merge by cell cannot
// do. This file remembers the contested values, and finds the statements that read them.

// contestedValues has the troubled rows of the steps so far, and the columns of their conflicts.
type contestedValues struct {
	rows    map[string]bool // by state key
	columns map[tablerow.StoredColumn]bool
}

func newContestedValues() contestedValues {
	return contestedValues{rows: map[string]bool{}, columns: map[tablerow.StoredColumn]bool{}}
}

// add notes a row, and the columns of its conflicts.
func (v contestedValues) add(row tablerow.Row) {
	v.rows[string(row.Key)] = true
	for i, at := range row.Table.Values {
		concerns := func(c model.Conflict) bool { return c.Column == i || c.Column == model.WholeRow }
		if slices.ContainsFunc(row.Conflicts, concerns) {
			v.columns[tablerow.StoredColumn{Contract: row.Contract, Table: row.Table.StoredAs(), Column: row.Table.Columns[at].StoredAs()}] = true
		}
	}
}

// areReadBy tells whether statements that have made some changes may depend on one of the values.
func (v contestedValues) areReadBy(s *sqlcontract.Session, text *sqltype.Usage, changes []sqlcontract.RowChange) (bool, error) {
	isContested := func(c sqlcontract.RowChange) bool { return v.rows[string(c.Key)] }
	inserts := func(c sqlcontract.RowChange) bool { return len(c.Old) == 0 && tablerow.IsData(c.Key) }
	changesKey := text.Updates && slices.ContainsFunc(changes, inserts) // the row takes its values along
	if (text.ComputesAny() || changesKey) && slices.ContainsFunc(changes, isContested) {
		return true, nil
	}

	for stored := range v.columns {
		contract, err := tablerow.ContractIn(s, stored.Contract)
		if err != nil {
			return false, err
		}
		if contract == nil {
			continue
		}
		table, at := tablerow.FindStored(contract, stored)
		if table == nil {
			continue
		}
		name := table.Columns[at].Name
		usesColumn := text.Mentions(table.Name) && (text.DerivesFrom(name) || text.SelectsBy(name))
		if usesColumn || text.HasSource { // a query can reach the column through a view, or count the rows
			return true, nil
		}
	}
	return false, nil
}
