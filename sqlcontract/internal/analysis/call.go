package analysis

import (
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Call is a call of an action or of ad-hoc statements, with the arguments that its signer gave.
type Call struct {
	Contract, Action string
	Args             map[string]any
}

func contractNamed(list []*ir.Contract, name string) *ir.Contract {
	return slicesx.Find(list, func(c *ir.Contract) bool { return c.Name == name })
}
