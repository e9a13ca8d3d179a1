package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A replay overwrites a contested value, so later statements that read it only seem to do the same as on the source. A choice may keep
// the target's value, and then they must run again. This file finds such statements, which rule out a merge by cell.

// contestedValues has what the replay has left otherwise than a merged change would.
type contestedValues struct {
	rows    map[string]bool // by state key
	columns map[storedColumn]bool
}

func newContestedValues() contestedValues {
	return contestedValues{rows: map[string]bool{}, columns: map[storedColumn]bool{}}
}

// add notes a row, and the columns of its conflicts.
func (v contestedValues) add(row Row) {
	v.rows[string(row.Key)] = true
	for i, at := range row.Table.Values {
		concerns := func(c Conflict) bool { return c.Column == i || c.Column == WholeRow }
		if slices.ContainsFunc(row.Conflicts, concerns) {
			v.columns[storedColumn{row.Contract, row.Table.StoredAs(), row.Table.Columns[at].StoredAs()}] = true
		}
	}
}

// areReadBy tells whether statements that have made some changes may depend on one of the values.
func (v contestedValues) areReadBy(s *sqlcontract.Session, text *statement.Text, changes []sqlcontract.RowChange) (bool, error) {
	isContested := func(c sqlcontract.RowChange) bool { return v.rows[string(c.Key)] }
	inserts := func(c sqlcontract.RowChange) bool { return len(c.Old) == 0 && isData(c.Key) }
	changesKey := text.Mentions("update") && slices.ContainsFunc(changes, inserts) // the row takes its values along
	if (text.ComputesAny() || changesKey) && slices.ContainsFunc(changes, isContested) {
		return true, nil
	}

	for stored := range v.columns {
		contract, err := contractIn(s, stored.contract)
		if err != nil {
			return false, err
		}
		if contract == nil {
			continue
		}
		table, at := findStored(contract, stored)
		if table == nil {
			continue
		}
		name := table.Columns[at].Name
		usesColumn := text.Mentions(table.Name) && (text.DerivesFrom(name) || text.SelectsBy(name))
		if usesColumn || text.Mentions("select") { // a query can reach the column through a view, or count the rows
			return true, nil
		}
	}
	return false, nil
}
