package header

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// DefinitionsKey is the extension of a header of engine 2 that commits to the definitions of all tables in the block's state, so that
// a proof can name the columns of a row without the contract's source. docs/formats/row.md describes the tree.
const DefinitionsKey = 6

// HasDefinitions tells whether the header has that extension. It has none while no contract has a table.
func (h Header) HasDefinitions() bool { return h.Extensions[DefinitionsKey] != nil }

// Definitions returns the root of the definitions, with the number of contracts. It is zero if the header has none.
func (h Header) Definitions() (contracts List, err error) {
	if !h.HasDefinitions() {
		return contracts, nil
	}
	if err := wire.Unmarshal(h.Extensions[DefinitionsKey], &contracts); err != nil {
		return contracts, fmt.Errorf("the root of its table definitions: %w", err)
	}
	return contracts, nil
}

// RedactedStateKey is the extension of a header of engine 2 that has the root of the block's state without the tables that have read
// rules. Proofs for restricted readers lead to it. docs/formats/row.md describes the tree.
const RedactedStateKey = 8
