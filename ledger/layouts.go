package ledger

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The layout of a row depends on the version of its contract that was in force when the row was
// written. A deploy with a MIGRATION changes the layout, so the two sides of one change can have
// different versions.

// contracts is a state from which contracts can be read: a tree or a session.
type contracts interface {
	Contract(name string) (c *sqlcontract.Contract, owner objectstore.Account, version int, err error)
	Deployed(name string, number int) (*sqlcontract.Contract, error)
}

// Deploys are the deploys among the transactions of a block, in order.
type Deploys []deployAt

type deployAt struct {
	sqlcontract.Deployment
	position int
}

func DeploysIn(groups map[int][]sqlcontract.RowChange) (Deploys, error) {
	var list Deploys
	for position, rows := range groups {
		d, ok, err := sqlcontract.DeploymentIn(rows)
		if err != nil {
			return nil, err
		}
		if ok {
			list = append(list, deployAt{d, position})
		}
	}
	slices.SortFunc(list, func(a, b deployAt) int { return a.position - b.position })
	return list, nil
}

// DeploysOf returns the deploys of a block. Read rules do not hide the versions of contracts.
func (r *Ledger) DeploysOf(b branch.Block) (Deploys, error) {
	groups, err := r.unfiltered().Changes(b)
	if err != nil {
		return nil, err
	}
	return DeploysIn(groups)
}

// Around returns the versions of a contract before and after the transaction at a position. last is
// the version in force after all transactions.
func (list Deploys) Around(contract string, last, position int) (before, after int) {
	after = last
	for _, d := range slices.Backward(list) {
		switch {
		case d.Contract != contract:
		case d.position > position:
			after = d.Before
		case d.position == position:
			return d.Before, d.After
		}
	}
	return after, after
}

// Layouts finds the tables for the rows that a block changed. state is the state after all
// transactions of the block.
type Layouts struct {
	state contracts
	Deploys
}

func LayoutsOf(state contracts, groups map[int][]sqlcontract.RowChange) (Layouts, error) {
	list, err := DeploysIn(groups)
	return Layouts{state, list}, err
}

// Tables returns a table as it was before and after the transaction at a position. A side is nil if
// the table did not exist. table is the name in state keys.
func (l Layouts) Tables(contract, table string, position int) (before, after *sqlcontract.Table, err error) {
	c, _, last, err := l.state.Contract(contract)
	if err != nil {
		return nil, nil, err
	}
	at := func(number int) (*sqlcontract.Table, error) {
		switch number {
		case last:
			return c.TableStoredAs(table), nil
		case 0:
			return nil, nil
		}
		earlier, err := l.state.Deployed(contract, number)
		if err != nil {
			return nil, err
		}
		return earlier.TableStoredAs(table), nil
	}
	b, a := l.Around(contract, last, position)
	if before, err = at(b); err != nil {
		return nil, nil, err
	}
	after, err = at(a)
	return before, after, err
}

// bothSides returns a table as it was before and after a change. A side is nil if the table did not
// exist.
type bothSides func(contract, table string) (before, after *sqlcontract.Table, err error)

// Remember caches the results of find, so that it calls find once for each table.
func Remember(find bothSides) bothSides {
	type sides struct{ before, after *sqlcontract.Table }
	known := map[[2]string]sides{}
	return func(contract, table string) (before, after *sqlcontract.Table, err error) {
		name := [2]string{contract, table}
		s, ok := known[name]
		if !ok {
			if s.before, s.after, err = find(contract, table); err != nil {
				return nil, nil, err
			}
			known[name] = s
		}
		return s.before, s.after, nil
	}
}

// tableIn finds a table of a state by the name in its state keys. It returns nil if the table does not exist.
func tableIn(state contracts, contract, table string) (*sqlcontract.Table, error) {
	c, _, _, err := state.Contract(contract)
	if fault.Is(err, fault.NotDeployed) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return c.TableStoredAs(table), nil
}

// TableName returns the name, after a block, of the table whose rows have the name stored in their keys. It returns stored if there is
// no such table.
func (r *Ledger) TableName(b branch.Block, contract, stored string) (string, error) {
	if b.Engine < 2 || sqlcontract.IsSystem(contract) { // their tables have no other names
		return stored, nil
	}
	tree, err := r.ContractStates().Tree(b)
	if err != nil {
		return "", err
	}
	defer tree.Close()
	t, err := tableIn(tree, contract, stored)
	if t == nil {
		return stored, err
	}
	return t.Name, nil
}

// ColumnsOf returns the column names of a stored row: first the key columns, then the others.
func ColumnsOf(t *sqlcontract.Table) []string { return t.Names(slices.Concat(t.Key, t.Values)) }

// AppendLean appends rows and saves memory, because a merge can return a hundred thousand rows.
// Neighbouring rows share their column names, and Old and New share equal values.
func AppendLean(list, more []RowDiff) []RowDiff {
	for _, d := range more {
		if n := len(list); n > 0 && slices.Equal(list[n-1].Columns, d.Columns) {
			d.Columns = list[n-1].Columns
		}
		for i := range min(len(d.Old), len(d.New)) {
			if _, blob := d.New[i].([]byte); !blob && d.Old[i] == d.New[i] {
				d.New[i] = d.Old[i]
			}
		}
		list = append(list, d)
	}
	return list
}
