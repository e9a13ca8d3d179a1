package facts

import (
	"slices"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// ActionsMayReadCaller tells whether an action of a contract may do something else for another caller: it has @caller among the parameters
// that the compiler has found, or it can run code outside the contract. Triggers and defaults cannot have parameters.
func ActionsMayReadCaller(c *sqlcontract.Contract) bool {
	if len(c.Uses) > 0 || c.EVM != nil {
		return true
	}
	readsCaller := func(q *sqlcontract.Query) bool { return q != nil && slices.Contains(q.Params, "@caller") }
	for _, action := range c.Actions {
		for st := range action.Statements() {
			if slices.ContainsFunc(queriesOf(st), readsCaller) {
				return true
			}
		}
	}
	return false
}

// queriesOf returns the queries of a statement, without those of its inner statements. Some may be nil.
func queriesOf(st *sqlcontract.Statement) []*sqlcontract.Query {
	switch {
	case st.Require != nil:
		return []*sqlcontract.Query{st.Require.Cond, st.Require.Else}
	case st.Let != nil:
		return []*sqlcontract.Query{st.Let.Value}
	case st.If != nil:
		return []*sqlcontract.Query{st.If.Cond}
	case st.For != nil:
		return []*sqlcontract.Query{st.For.Rows}
	case st.Return != nil:
		return []*sqlcontract.Query{st.Return.Value}
	case st.Emit != nil:
		return []*sqlcontract.Query{st.Emit.Values}
	case st.Call != nil:
		return []*sqlcontract.Query{st.Call.Values}
	}
	return []*sqlcontract.Query{st.Query}
}
