package sqlcontract

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// maxNearRows is how many rows a tree changes in about a millisecond.
const maxNearRows = 100

// Near tells whether a tree moves quickly from one state to the other: they have the same contracts,
// and few rows differ.
func (e *Engine) Near(a, b objectstore.Hash) (bool, error) {
	from, to := prolly.Load(e.nodes, a), prolly.Load(e.nodes, b)
	contracts, seen := statetable.ContractPrefix(systemContract), statetable.ContractPrefix(systemSeen)
	rows := 0
	count := func(key, _, _ []byte) error {
		if rows++; rows > maxNearRows || bytes.HasPrefix(key, contracts) {
			return errFar
		}
		return nil
	}
	err := prolly.Diff(from, to, nil, seen, count)
	if err == nil {
		err = prolly.Diff(from, to, wire.KeyPrefixEnd(seen), nil, count) // the SQLite files do not have aergo_seen
	}
	if errors.Is(err, errFar) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("comparing states %s and %s: %w", a.Short(), b.Short(), err)
	}
	return true, nil
}
