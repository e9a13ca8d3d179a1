package ledger

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// DiffSchema returns what differs between the contracts and plain databases of two revisions, in the order of their names. Diff
// returns the rows. Read rules do not hide schemas.
func (r *Ledger) DiffSchema(a, b string) ([]sqlcontract.SchemaChange, error) {
	from, err := r.contractStateOf(a)
	if err != nil {
		return nil, err
	}
	to, err := r.contractStateOf(b)
	if err != nil || from == to {
		return nil, err
	}

	names, err := r.engine.Contracts(from)
	if err != nil {
		return nil, err
	}
	newNames, err := r.engine.Contracts(to)
	if err != nil {
		return nil, err
	}
	maps.Copy(names, newNames)

	var list []sqlcontract.SchemaChange
	for _, name := range slices.Sorted(maps.Keys(names)) {
		isSame, err := r.engine.SameSource(from, to, name)
		if err != nil {
			return nil, err
		}
		if isSame {
			continue
		}

		old, err := r.contractOrNil(from, name)
		if err != nil {
			return nil, err
		}
		new, err := r.contractOrNil(to, name)
		if err != nil {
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

// contractStateOf is ContractState for a revision.
func (r *Ledger) contractStateOf(rev string) (objectstore.Hash, error) {
	b, err := r.blockOf(rev)
	if err != nil {
		return objectstore.Hash{}, err
	}
	return r.ContractState(b)
}

func (r *Ledger) contractOrNil(state objectstore.Hash, name string) (*sqlcontract.Contract, error) {
	c, err := r.engine.ContractAt(state, name)
	if fault.Is(err, fault.NotDeployed) {
		return nil, nil
	}
	return c, err
}

// schemaChangesOf returns what the deploys of a block have changed. It does not need the state of the parent, which a replica may lack.
func (r *Ledger) schemaChangesOf(b branch.Block) ([]sqlcontract.SchemaChange, error) {
	before := map[string]int{} // the version before the block, by contract; 0 for none
	err := r.unfiltered().EachChange(b, func(_ int, rows []sqlcontract.RowChange) error {
		d, deploys, err := sqlcontract.DeploymentIn(rows)
		if _, known := before[d.Contract]; deploys && !known {
			before[d.Contract] = d.Before
		}
		return err
	})
	if err != nil || len(before) == 0 {
		return nil, err
	}
	tree, err := r.ContractStates().Tree(b)
	if err != nil {
		return nil, err
	}
	defer tree.Close()

	var list []sqlcontract.SchemaChange
	for _, name := range slices.Sorted(maps.Keys(before)) {
		var old *sqlcontract.Contract
		if before[name] > 0 {
			if old, err = tree.Deployed(name, before[name]); err != nil {
				return nil, err
			}
		}
		new, _, _, err := tree.Contract(name)
		if err != nil {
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
