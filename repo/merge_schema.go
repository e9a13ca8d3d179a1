package repo

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// schemaChanges returns what the included deploys among the outcomes change in the contracts of the draft's parent.
func (d *draft) schemaChanges(outcomes []merge.Outcome) ([]sqlcontract.SchemaChange, error) {
	deployed := map[string]bool{}
	for _, o := range outcomes {
		header := o.Transaction.Header()
		if o.Code != branch.Excluded && header.Kind == sqlcontract.KindDeploy {
			deployed[header.Contract] = true
		}
	}

	var list []sqlcontract.SchemaChange
	for _, name := range slices.Sorted(maps.Keys(deployed)) {
		old, err := d.r.ledger.Engine().ContractAt(d.Parent().State, name)
		if err != nil && !fault.Is(err, fault.NotDeployed) {
			return nil, err
		}
		new, _, _, err := d.Session().Contract(name)
		if err != nil && !fault.Is(err, fault.NotDeployed) {
			return nil, err
		}
		changes, err := sqlcontract.CompareSchemas(old, new)
		if err != nil {
			return nil, err
		}
		list = append(list, changes...)
	}
	return list, nil
}
