package sqlcontract

import (
	"context"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Snapshot is a state for queries. It need not be the state of a block, and nothing of it is stored.
type Snapshot struct {
	engine *Engine
	state  *prolly.Map
}

// Snapshot gives the state with a root.
func (e *Engine) Snapshot(root objectstore.Hash) Snapshot {
	return Snapshot{e, prolly.Load(e.nodes, root)}
}

// Before returns the state before the given changes. The changes are oldest first, and the last one led to this state.
func (s Snapshot) Before(changes []RowChange) (Snapshot, error) {
	old := map[string][]byte{} // the first change of a row has its oldest value
	for i := len(changes) - 1; i >= 0; i-- {
		old[string(changes[i].Key)] = changes[i].Old
	}
	edits := make([]prolly.Edit, 0, len(old))
	for key, value := range old {
		edits = append(edits, prolly.Edit{Key: []byte(key), Value: value})
	}
	state, err := s.state.Apply(edits)
	if err != nil {
		return Snapshot{}, fmt.Errorf("undoing changes for a query: %w", err)
	}
	return Snapshot{s.engine, state}, nil
}

// Query is Tree.QueryAt on this state. It reads rows from the state map.
func (s Snapshot) Query(ctx context.Context, past Past, sql string, args ...any) (*Rows, error) {
	return s.engine.states().Query(ctx, s.engine.pastState(s.state), past, sql, args...)
}

// Write gives the root of the state and calls put for its nodes and large values that are not stored.
func (s Snapshot) Write(put func(id objectstore.Hash, kind objectstore.Kind, data []byte) error) (objectstore.Hash, error) {
	_, err := s.state.Write(put)
	return s.state.Root(), err
}
