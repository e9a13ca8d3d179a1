package sqlcontract

import (
	"bytes"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// activeContracts has the contracts that were looked up in a state, by name. A block without a deploy shares it with its parent.
type activeContracts = opaque.Memo[string, *deployed]

func (e *Engine) activeAt(state objectstore.Hash) *activeContracts {
	active, _ := opaque.MemoOf(&e.active).Do(state, func() (*activeContracts, error) { return new(activeContracts), nil })
	return active
}

// findIn is find in a whole state. The result is shared, and has no owner for a system contract.
func (e *Engine) findIn(state *prolly.Map, name string) (*deployed, error) {
	if len(name) > maxName {
		return nil, nil
	}
	active := e.activeAt(state.Root())
	d, known := opaque.MemoOf(active).Get(name)
	if known {
		return d, nil
	}
	d, err := e.find(state.Get, name, "")
	if err == nil {
		opaque.MemoOf(active).Put(strings.Clone(name), d)
	}
	return d, err
}

// A mention asks whether the source of one of some contracts contains a name.
type mention struct {
	active   *activeContracts
	contract string
	name     string
}

// mayDeclare returns false if the source of a contract does not even contain the name of a table. from reads the state with this root.
// A plain database may always have the table, because SQLite adds tables of its own.
func (e *Engine) mayDeclare(root objectstore.Hash, from get, contract, table string) (bool, error) {
	name, isSpelledOut := aergosql.PlainName(table) // other names may be written with escapes
	_, isValid := aergosql.PlainName(contract)
	if !isSpelledOut || !isValid || IsSystem(contract) {
		return true, nil
	}
	active := e.activeAt(root)
	if _, isCompiled := opaque.MemoOf(active).Get(contract); isCompiled {
		return true, nil
	}

	key := mention{
		active:   active,
		contract: strings.Clone(contract),
		name:     strings.Clone(name),
	}
	return opaque.MemoOf(&e.mentions).Do(key, func() (bool, error) {
		source, err := activeSource(from, contract)
		return plaindb.Is(source) || strings.Contains(aergosql.Fold(source), name), err
	})
}

// SharesContracts reports whether two states are known to have the same contracts. It reads nothing, so false proves no difference.
func (e *Engine) SharesContracts(a, b objectstore.Hash) bool {
	return a == b || e.activeAt(a) == e.activeAt(b)
}

// passContracts gives the state after the block the contracts of its parent, unless the block has changed one.
func (s *Session) passContracts(next *Sealed) {
	next.deploys = slices.ContainsFunc(s.overlay.Rows(), func(r *rowset.Change) bool { return bytes.HasPrefix(r.Key, contractRows) })
	if e := s.tree.engine; !next.deploys {
		opaque.MemoOf(&e.active).Put(next.State, e.activeAt(s.base.Root()))
	}
}

var contractRows = statetable.ContractPrefix(systemContract)

// findNow is Tree.find for the state inside the block. Only a deploy of the block can make it differ from the parent's.
func (s *Session) findNow(name string) (*deployed, error) {
	key, err := currentKey(name)
	if err != nil || IsSystem(name) || s.capture.find(key) >= 0 || s.overlay.Find(key) != nil {
		return s.tree.find(s.get, name)
	}
	return s.tree.engine.findIn(s.base, name)
}
