package sqlcontract

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/sqlcontract/internal/txfail"
)

// failure says why a transaction failed. Any other error of the executor ends the session.
type failure = txfail.Failure

func fail(code, text string) *failure { return txfail.New(code, text) }

// hideValue removes the value from the failure of a type or an operator, if an action has entered a contract with read rules. The
// caller reads the failure, and the value may come from a hidden cell.
func (r *run) hideValue(action string, err error) {
	f, failed := errors.AsType[*failure](err)
	ruled := func(p place) bool { return len(p.contract.contract.ReadRules) > 0 }
	if !failed || action == "" || IsTyped(action) || !slices.ContainsFunc(r.touched, ruled) {
		return
	}
	f.HideValue()
}
