package pgwire

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// hintOf returns the advice of an error in a form that the user of an SQL client can follow.
func hintOf(f *fault.Error) string {
	cure := ""
	switch {
	case f.ID == fault.OutOfGas:
		cure = "Change fewer rows at a time, for example with a range of keys in WHERE. "
	case f.ID == fault.CallerNotAllowed && strings.Contains(f.What, "with SQL"):
		cure = "Call an action of the contract, or ask its owner for a role that the contract names in ROLE (…) MAY WRITE. "
	}
	return strings.TrimSpace(cure + fault.ForProtocol(f.Next, nil))
}
