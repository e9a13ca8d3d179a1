package compiler

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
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
		if why, _ := sqlfunc.Refusal(f.Name); err == nil || !strings.Contains(err.Error(), "no such function") || why != sqlfunc.NotListed {
			return c.Fail(fault.InvalidSchema, c.offsets[f], "choose another name", "%s is a function of SQLite", f.Name)
		}
	}
	return c.declareFunctions()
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
