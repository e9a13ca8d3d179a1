package sqlcontract

import (
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// ABI describes a contract for programs and people: its actions, tables, invariants and merge
// rules. Its JSON form is stable.
type ABI = ir.ABI

// ABIAction is one action. Private actions are included, because merge rules use them.
type ABIAction = ir.ABIAction

// ABIParam is a parameter or returned column. Default is a literal: 0, 'text', x'00ff' or NULL;
// empty means no default.
type ABIParam = ir.ABIParam

// ABITable is one table.
type ABITable = ir.ABITable

// ABIReference is a FOREIGN KEY: its columns name a row of a table of the same contract.
type ABIReference = ir.ABIReference
