package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A trigger may keep a count or a total in another table. It does so again for each change that a merge makes. So these values have no
// conflicts, and no choice is about them.

// counterTables returns the columns that triggers compute from their old values, by the stored names of their tables. It omits the tables
// that some statements write by themselves.
func counterTables(c *sqlcontract.Contract, text *statement.Text) map[string][]string {
	if c == nil || text.Calls || len(text.Targets) == 0 {
		return nil
	}
	counters := map[string][]string{}
	for _, o := range c.Schema {
		if o.Type != "trigger" || c.Table(o.Table) == nil { // that of a view makes the edit itself
			continue
		}
		body := statement.ParseTrigger(o.SQL)
		for _, name := range body.Targets {
			t := c.Table(name)
			if t == nil || slices.Contains(text.Targets, aergosql.Fold(t.Name)) {
				continue
			}
			for _, column := range t.Names(t.Values) {
				if body.Computes(column) {
					counters[t.StoredAs()] = append(counters[t.StoredAs()], column)
				}
			}
		}
	}
	return counters
}

// countersOf is counterTables for a step.
func (j *judge) countersOf(e *step) (map[string][]string, error) {
	if e.class != adHoc {
		return nil, nil
	}
	c, err := j.contractOnSource(e, e.contract())
	return counterTables(c, j.textOf(e)), err
}

// editedRows returns the changes of data that a transaction has made, apart from the updates of counterTables.
func (w *ownWork) editedRows(rows *sourceRows, block objectstore.Hash, position int) (rest []sqlcontract.RowChange, err error) {
	changes, err := rows.of(block, position)
	if err != nil || len(changes) == 0 {
		return nil, err
	}
	counters, err := w.countersAt(block, position, changes[0].Key)
	if err != nil {
		return nil, err
	}

	for _, c := range onlyData(changes) {
		_, table, _, err := sqlcontract.RowKey(c.Key)
		if err != nil {
			return nil, err
		}
		if counters[table] == nil || len(c.Old) == 0 || len(c.New) == 0 {
			rest = append(rest, c)
		}
	}
	return rest, nil
}

// countersAt is counterTables for the transaction at a position of a block. key is that of a row which it has changed.
func (w *ownWork) countersAt(block objectstore.Hash, position int, key []byte) (map[string][]string, error) {
	b, err := w.past.History.Read(block)
	if err != nil {
		return nil, err
	}
	writes, err := w.writesIn(b)
	if err != nil {
		return nil, err
	}
	for _, write := range writes[string(key)] {
		if write.position != position || len(write.statements().Targets) == 0 {
			continue
		}
		versions, _, err := w.guard.versionsIn(block, position, write.header.Contract)
		if err != nil || len(versions) == 0 {
			return nil, err
		}
		return counterTables(versions[0].Contract(), write.statements()), nil
	}
	return nil, nil
}
