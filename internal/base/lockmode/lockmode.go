// Package lockmode decides whether the transactions of a SQL session lock rows or whole contracts.
//
// A token or a data source may choose. Without a choice, the variable AERGO_LOCKING decides, and without that they lock contracts.
package lockmode

import "github.com/aergo-git/aergo-git/internal/base/fault"

// Variable is the name of the setting in the environment.
const Variable = "AERGO_LOCKING"

// The values of a choice, and of the variable.
const (
	Rows      = "rows"
	Contracts = "contracts"
)

// Check fails unless a choice is Rows or Contracts.
func Check(choice string) error { return check("locking", choice) }

func check(setting, value string) error {
	if value != Rows && value != Contracts {
		return fault.New(fault.InvalidArgument, "", "%s is %s or %s, not %q", setting, Rows, Contracts, value)
	}
	return nil
}

// LocksRows reports whether a session locks rows. choice is empty if it has made none.
func LocksRows(choice string, env func(name string) string) (bool, error) {
	if choice != "" {
		return choice == Rows, Check(choice)
	}

	value := env(Variable)
	if value == "" {
		return false, nil
	}
	return value == Rows, check(Variable, value)
}
