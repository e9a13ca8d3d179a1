package compiler

import (
	"errors"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/txfail"
)

func functionNames(c *ir.Contract) []string {
	return slicesx.Map(c.Functions, func(f *ir.Function) string { return f.Name })
}

// functions refuses a function with the name of one of SQLite's. It would replace that function in the schema, too.
func (c *compiler) functions() error {
	for _, f := range c.contract.Functions {
		c.conn.SetAuthorizer(nil)
		st, _, err := c.conn.Prepare("SELECT " + aergosql.Name(f.Name) + "()")
		if c.conn.SetAuthorizer(c.auth.Authorize); st != nil {
			st.Finalize()
		}
		if fault.IsLocalFailure(err) {
			return err
		}
		if c.Dialect > 1 {
			if err := c.checkFunction(f); err != nil {
				return err
			}
		}
		if why, _ := sqlfunc.Refusal(f.Name); err == nil || !strings.Contains(err.Error(), "no such function") || why != sqlfunc.NotListed {
			return c.Fail(fault.InvalidSchema, c.offsets[f], "choose another name", "%s is a function of SQLite", f.Name)
		}
	}
	return c.declareFunctions()
}

// checkFunction refuses a function with the name of one of dialect 2, or with a type that foreign code does not know.
func (c *compiler) checkFunction(f *ir.Function) error {
	if sqltype.IsFunction(f.Name) {
		return c.Fail(fault.InvalidSchema, c.offsets[f], "choose another name", "%s is a function of dialect 2", f.Name)
	}
	for _, p := range append([]ir.Param{{Type: f.Returns}}, f.Params...) {
		if !ir.IsBasicType(p.Type) {
			return c.Fail(fault.InvalidSchema, c.offsets[f], "declare it as TEXT, and cast the result", "a function takes and returns INTEGER, TEXT, BLOB and FILE, but not %s", p.Type)
		}
	}
	return nil
}

// Generators are the SQL functions of dialect 2 whose results depend on the transaction. A scratch database never calls them.
type Generators struct {
	Now     func() (any, error)
	UUID    func(site string) (any, error)
	NextKey func(table, column string) (any, error)

	// ConstantNow lets SQLite call Now once for each run of a statement. That changes the number of steps, so only queries set it.
	ConstantNow bool
}

// DefineGenerators defines the generators and [sqltype.HiddenFunction] on a connection.
func DefineGenerators(conn *sqlite.Conn, g Generators) error {
	text := func(v any) string { s, _ := v.(string); return s }
	return errors.Join(
		conn.CreateFunction(sqltype.NowFunction, 0, g.ConstantNow, func([]any) (any, error) { return g.Now() }),
		conn.CreateFunction(sqltype.UUIDFunction, 1, false, func(x []any) (any, error) { return g.UUID(text(x[0])) }),
		conn.CreateFunction(ir.NextKeyFunction, 2, false, func(x []any) (any, error) { return g.NextKey(text(x[0]), text(x[1])) }),
		conn.CreateFunction(sqltype.HiddenFunction, 1, false, func(x []any) (any, error) { return nil, txfail.OnData(fault.Restricted, text(x[0])) }),
	)
}

// declareFunctions makes the contract's functions known to the scratch database, which never calls them. The schema is created without
// them, so only actions can use them.
func (c *compiler) declareFunctions() error {
	for _, f := range c.contract.Functions {
		if err := c.conn.CreateFunction(f.Name, len(f.Params), true, nil); err != nil {
			return err
		}
	}
	return nil
}

// The error for a function of the contract outside an action.
const (
	onlyInActions  = "only actions and MIGRATIONs can call the function "
	storeTheResult = "call it in the action, and store its result in a column"
)
