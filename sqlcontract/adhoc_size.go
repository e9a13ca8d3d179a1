package sqlcontract

import (
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// ExceedsDefaultGas reports whether a statement writes all rows of a table that has too many for DefaultGas in a state. How many rows
// any other statement writes is known only when it has run.
func (e *Engine) ExceedsDefaultGas(state objectstore.Hash, t Typed) (bool, error) {
	if t.Sweeps == "" {
		return false, nil
	}
	prefix := statetable.TablePrefix(t.Contract, t.Sweeps)
	rows, err := prolly.Load(e.nodes, state).CountRange(prefix, wire.KeyPrefixEnd(prefix))
	if err != nil {
		return false, err
	}
	return rows*gasRowWritten > DefaultGas*gasUnit, nil
}
