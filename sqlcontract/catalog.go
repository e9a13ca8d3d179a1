package sqlcontract

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/deployplan"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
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
	return versionFinder(func(name string) (*deployed, error) { return c.engine.findIn(c.state, name) })(name)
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

// CountRows returns the number of rows of a table, or limit if it has more.
func (c catalog) CountRows(contract, table string, limit int) (int, error) {
	prefix := statetable.TablePrefix(contract, table)
	n, err := c.state.CountRange(prefix, wire.KeyPrefixEnd(prefix))
	return int(min(n, uint64(limit))), err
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
	return clientCatalog{c, context.Background()}.CompileAdhoc(contract, text, args)
}

// clientCatalog is the catalog for the statement of a client, whose context can stop the compiler.
type clientCatalog struct {
	catalog
	ctx context.Context
}

func (c clientCatalog) CompileAdhoc(contract *Contract, text string, args map[string]any) (*Contract, error) {
	return c.engine.compileAdhoc(c.ctx, contract, text, args, compiler.WorkLimit(ir.LimitsOf(contract)))
}

// withoutPlain is the catalog for statements that edit the source of a contract. They fail if they name a plain database.
type withoutPlain struct{ catalog }

func (c withoutPlain) Contract(name string) (*Contract, int64, error) {
	contract, version, err := c.catalog.Contract(name)
	if contract != nil && contract.Plain() != nil {
		return nil, 0, plaindb.NeedsSession(name)
	}
	return contract, version, err
}

func (c withoutPlain) Names() ([]string, error) {
	names, err := c.catalog.Names()
	return slices.DeleteFunc(names, func(name string) bool {
		_, _, err := c.Contract(name)
		return errors.Is(err, plaindb.Named(name))
	}), err
}

// ContractsIn returns the deployed contracts whose tables or actions a statement names. It leaves errors to whatever runs the statement.
func (e *Engine) ContractsIn(state objectstore.Hash, sql string) (names []string) {
	c := e.catalogAt(state)
	outline, _ := sqltype.OutlineOf(sql, nil)
	if call, _ := ParseCall(sql); call != nil {
		names = append(names, call.Contract)
	}
	for _, t := range outline.Tables {
		if t.Schema == "" {
			t.Schema, _ = c.ContractOfTable(t.Name)
		}
		if _, deployed, _ := currentIn(c.state.Get, t.Schema); deployed && !slices.Contains(names, t.Schema) {
			names = append(names, t.Schema)
		}
	}
	return names
}

// SameContract reports whether a contract has the same source and rows in two states.
func (e *Engine) SameContract(a, b objectstore.Hash, name string) (bool, error) {
	if a == b {
		return true, nil
	}
	x, y, prefix := prolly.Load(e.nodes, a), prolly.Load(e.nodes, b), statetable.ContractPrefix(name)
	if same, err := e.sameCode(x, y, name); !same {
		return false, err
	}
	return prolly.Same(x, y, prefix, wire.KeyPrefixEnd(prefix))
}

// SameRows is SameContract for the rows with some state keys.
func (e *Engine) SameRows(a, b objectstore.Hash, name string, keys []string) (bool, error) {
	x, y := prolly.Load(e.nodes, a), prolly.Load(e.nodes, b)
	for _, key := range keys {
		if same, err := prolly.Same(x, y, []byte(key), []byte(key+"\x00")); !same {
			return false, err
		}
	}
	return e.sameCode(x, y, name)
}

func (e *Engine) sameCode(x, y *prolly.Map, name string) (bool, error) {
	if e.SharesContracts(x.Root(), y.Root()) {
		return true, nil
	}
	was, err1 := replacedIn(x.Get, name)
	is, err2 := replacedIn(y.Get, name)
	err := cmp.Or(err1, err2)
	return err == nil && cmp.Or(was, &Replaced{}).Code == cmp.Or(is, &Replaced{}).Code, err
}
