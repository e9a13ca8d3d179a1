package adhoc

import "github.com/aergo-git/aergo-git/sqlcontract/internal/ir"

// A Catalog shows the state against which statements are rewritten.
type Catalog interface {
	// Contract returns the contract that is deployed under a name and its version number, or nil.
	Contract(name string) (c *ir.Contract, version int64, err error)
	// Names returns the names of the deployed contracts, without the system contracts.
	Names() ([]string, error)
	// ContractOfTable returns the name of the contract that has a table or view. It fails unless there is exactly one.
	ContractOfTable(table string) (string, error)
	// CountRows counts the rows of the table that is stored under a name, but stops at limit.
	CountRows(contract, table string, limit int) (int, error)
	// Query runs a query. It calls started when the query has compiled, and then row until that returns false.
	Query(sql string, started func(), row func([]any) bool) error
	// Compile returns the result of compiler.Compile, which it may cache.
	Compile(name, source string) (*ir.Contract, error)
	// CompileAdhoc returns the result of compiler.CompileAdhoc, which it may cache.
	CompileAdhoc(c *ir.Contract, text string, args map[string]any) (*ir.Contract, error)
}
