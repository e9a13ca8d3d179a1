package migrate

import (
	"context"
	"fmt"
	"slices"
)

// oldOrigin is the ledger from which a private branch began. The store has its directory, and the history of one of its
// blocks. Of a block from which that history has cherry-picked, the store has only the header and the transactions.
type oldOrigin struct {
	*oldLedger
	history      map[hash]bool // the block at which the private branch began, and its ancestors
	firstParents map[hash]bool // the first-parent history of that block
	firstBlock   hash
}

// readOrigin reads the origin that the genesis names, and the origins of that one.
func (l *oldLedger) readOrigin(ctx context.Context) (*oldOrigin, error) {
	named := l.genesis.Origin
	ledger := &oldLedger{oldStore: l.oldStore, nodes: l.nodes, keys: l.keys, id: named.Ledger, head: named.Directory}
	if err := ledger.load(ctx); err != nil {
		return nil, fmt.Errorf("origin %s: %w", named.Ledger.Short(), err)
	}

	origin := &oldOrigin{oldLedger: ledger, history: map[hash]bool{}, firstParents: map[hash]bool{}}
	for todo := []hash{named.Block}; len(todo) > 0; {
		id := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if origin.history[id] {
			continue
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		h, err := l.header(id)
		if err != nil {
			return nil, err
		}

		origin.history[id] = true
		if origin.firstBlock.IsZero() { // the walk follows first parents until it reaches the first block
			origin.firstParents[id] = true
			if len(h.Parents) == 0 {
				origin.firstBlock = id
			}
		}
		slices.Reverse(h.Parents)
		todo = append(todo, h.Parents...)
	}
	return origin, nil
}

// inherits reports whether a block is in the history that the ledger has taken from its origin.
func (l *oldLedger) inherits(block hash) bool { return l.origin != nil && l.origin.history[block] }

// descendsFrom reports whether a ledger is one of the origins.
func (l *oldLedger) descendsFrom(ledger hash) bool {
	return l.origin != nil && (l.origin.id == ledger || l.origin.descendsFrom(ledger))
}
