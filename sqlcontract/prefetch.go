package sqlcontract

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/ahead"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
)

// Loading a node of the state map means decompressing and hashing it. For many rows, another processor does that a little earlier.

// prefetchRows is the number of rows whose nodes are loaded in one step.
const prefetchRows = 512

// prefetch loads the nodes that have the keys of some changes. It stops at a node that it cannot read, which the reader of that row
// will report.
func prefetch[Change rowset.Change | RowChange](state *prolly.Map, changes []Change) {
	for _, c := range changes {
		if err := state.Prefetch(rowset.Change(c).Key); err != nil {
			return
		}
	}
}

// eachPrefetched calls fn for some changes, while another processor loads the nodes of a state for the next ones.
func eachPrefetched(state *prolly.Map, changes []rowset.Change, fn func(rowset.Change) error) error {
	isLarge := len(changes) > prefetchRows
	load := func(emit func([]rowset.Change) error) error {
		for step := range slices.Chunk(changes, prefetchRows) {
			if isLarge {
				prefetch(state, step)
			}
			if err := emit(step); err != nil {
				return err
			}
		}
		return nil
	}

	return ahead.Pass(isLarge, load, func(step []rowset.Change) error {
		for _, c := range step {
			if err := fn(c); err != nil {
				return err
			}
		}
		return nil
	})
}
