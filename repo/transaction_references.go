package repo

import (
	"math"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// checkReferences fails if the transaction changes a primary key, and leaves the stored references to the old one as they are. All its
// parts must have ended.
func (t *Transaction) checkReferences(r *Repository) error {
	deployed := t.Deployed()
	for _, p := range t.parts {
		if p.rekeying == nil {
			continue
		}
		contract := p.deploys.Name
		count := func(table string, columns []sqlcontract.Column) (int, error) {
			return t.countConverted(r, contract, table, columns)
		}
		if err := p.rekeying.CheckReferences(deployed[contract], count); err != nil {
			return err
		}
	}
	return nil
}

// uncountable stands for a count that net changes do not show. If a reference belongs to the key of its own row, a converted row can take the
// place of another one, so any change of that table has to suffice.
const uncountable = math.MaxInt

// countConverted counts the rows that the transaction deletes from the table with a storage name, or whose cells in some columns it changes.
func (t *Transaction) countConverted(r *Repository, contract, table string, columns []sqlcontract.Column) (int, error) {
	version, err := r.ledger.Engine().ContractAt(t.state, contract)
	if err != nil && !fault.Is(err, fault.NotDeployed) { // the transaction may create it
		return 0, err
	}

	total := 0
	for _, p := range t.parts {
		if p.deploys != nil && p.deploys.Name == contract {
			version = p.deploys
		}
		if p.deploys != nil || version == nil {
			continue
		}
		rows, err := p.countConverted(version, table, columns)
		if err != nil || rows == uncountable {
			return rows, err
		}
		total += rows
	}
	return total, nil
}

// countConverted is [Transaction.countConverted] for one part. Its net changes do not show whether it has also converted the rows that it
// inserts, so they count if it converts others.
func (p part) countConverted(c *sqlcontract.Contract, table string, columns []sqlcontract.Column) (int, error) {
	converted, inserted := 0, 0
	changes, _ := p.to.ReadSince(p.from)
	for change, err := range changes {
		if err != nil {
			return 0, err
		}
		changedContract, changedTable, _, err := sqlcontract.RowKey(change.Key)
		if err != nil {
			return 0, err
		}
		if changedContract != c.Name || changedTable != table {
			continue
		}
		if len(change.Old) == 0 {
			inserted++
			continue
		}
		layout := c.TableStoredAs(table)
		isInKey := func(column sqlcontract.Column) bool {
			return slices.Contains(layout.StoredNames(layout.Key), column.StoredAs())
		}
		if slices.ContainsFunc(columns, isInKey) {
			return uncountable, nil
		}
		isChanged, err := changesColumns(layout, columns, change.Old, change.New)
		if err != nil {
			return 0, err
		}
		if isChanged {
			converted++
		}
	}
	if converted == 0 {
		return 0, nil
	}
	return converted + inserted, nil
}

// changesColumns tells whether a stored row is deleted, or gets another cell in one of some columns.
func changesColumns(t *sqlcontract.Table, columns []sqlcontract.Column, old, new []byte) (bool, error) {
	if len(new) == 0 {
		return true, nil
	}
	before, err := t.DecodeRow(old)
	if err != nil {
		return false, err
	}
	after, err := t.DecodeRow(new)
	if err != nil {
		return false, err
	}

	for i, name := range t.StoredNames(t.Values) {
		mayDependOnCell := func(c sqlcontract.Column) bool { return c.Generated || c.StoredAs() == name }
		if slices.ContainsFunc(columns, mayDependOnCell) && !sqlcontract.SameCell(before[i], after[i]) {
			return true, nil
		}
	}
	return false, nil
}
