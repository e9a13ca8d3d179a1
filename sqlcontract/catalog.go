package sqlcontract

import (
	"cmp"
	"context"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/deployplan"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/query"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// A catalog answers questions about the contracts in one state. Through it the packages adhoc and deployplan see the state.
type catalog struct {
	engine *Engine
	state  *prolly.Map
}

func (e *Engine) catalogAt(root objectstore.Hash) catalog {
	return catalog{e, prolly.Load(e.nodes, root)}
}

// Contract returns the contract that is deployed under a name and its version number, or nil.
func (c catalog) Contract(name string) (*Contract, int64, error) {
	return versionFinder(func(name string) (*deployed, error) { return c.engine.find(c.state.Get, name, "") })(name)
}

// versionFinder converts a lookup of deployed contracts to the form that package deployplan takes.
func versionFinder(find func(name string) (*deployed, error)) deployplan.Finder {
	return func(name string) (*Contract, int64, error) {
		d, err := find(name)
		if d == nil || err != nil {
			return nil, 0, err
		}
		return d.contract, d.version, nil
	}
}

// Names returns the names of the deployed contracts, without the system contracts.
func (c catalog) Names() ([]string, error) {
	list, err := contractsOf(c.state)
	return slicesx.Map(list, func(info ContractInfo) string { return info.Name }), err
}

// ContractOfTable returns the name of the only contract that has a table or view.
func (c catalog) ContractOfTable(table string) (string, error) {
	return query.ContractOfTable(c.engine.pastState(c.state), table)
}

// CountRows counts the rows of a table, but stops at limit.
func (c catalog) CountRows(contract, table string, limit int) (n int, err error) {
	prefix, cursor := statetable.TablePrefix(contract, table), c.state.Cursor()
	ok, err := cursor.Seek(prefix, wire.KeyPrefixEnd(prefix))
	for ; ok; ok, err = cursor.Next() {
		if n++; n == limit {
			break
		}
	}
	return n, err
}

// Query runs a query on the state. It calls started when the query has compiled, and then row until that returns false.
func (c catalog) Query(sql string, started func(), row func([]any) bool) error {
	rows, err := Snapshot(c).Query(context.Background(), Past{}, sql)
	if err != nil {
		return err
	}
	started()
	for rows.Next() && row(rows.Values()) {
	}
	return cmp.Or(rows.Err(), rows.Close())
}

// Compile compiles a contract with the engine's cache.
func (c catalog) Compile(name, source string) (*Contract, error) {
	return c.engine.Compile(name, source)
}

// CompileAdhoc compiles ad-hoc statements with the engine's cache.
func (c catalog) CompileAdhoc(contract *Contract, text string, args map[string]any) (*Contract, error) {
	return c.engine.compileAdhoc(contract, text, args, compiler.WorkLimit(contract.Dialect))
}
