package repo

import "github.com/aergo-git/aergo-git/sqlcontract"

// checkReferences fails if the transaction changes a primary key, and leaves the stored references to the old one as they are. All its
// parts must have ended.
func (t *Transaction) checkReferences() error {
	deployed := t.Deployed()
	for _, p := range t.parts {
		if p.rekeying == nil {
			continue
		}
		contract := p.deploys.Name
		isRewritten := func(table string) (bool, error) { return t.rewritesRows(contract, table) }
		if err := p.rekeying.CheckReferences(deployed[contract], isRewritten); err != nil {
			return err
		}
	}
	return nil
}

// rewritesRows tells whether a statement has updated or deleted a row of the table with a storage name.
func (t *Transaction) rewritesRows(contract, table string) (bool, error) {
	for _, p := range t.parts {
		if p.deploys != nil {
			continue
		}
		changes, _ := p.to.ReadSince(p.from)
		for change, err := range changes {
			if err != nil {
				return false, err
			}
			changedContract, changedTable, _, err := sqlcontract.RowKey(change.Key)
			if err != nil {
				return false, err
			}
			if changedContract == contract && changedTable == table && len(change.Old) > 0 {
				return true, nil
			}
		}
	}
	return false, nil
}
