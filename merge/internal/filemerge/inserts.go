package filemerge

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
)

// A merge of a large table may ask for thousands of rows whether a side has inserted them, and each answer reads the history of one row.
// This file is only an optimization of lastInsert: after some lookups in a table, it reads all insertions of that table at once.

// maxSingleLookups is the number of lookups in a table from which it is cheaper to read the history of the whole table.
const maxSingleLookups = 32

// tableInserts has the keys of one table under which a line has inserted rows since its base.
type tableInserts struct {
	lookups int
	keys    map[string]bool // nil unless they were read
}

// mayHaveInserted is false only if no block that the base has not seen inserts a row under a state key.
func (h lineHistory) mayHaveInserted(key []byte) (bool, error) {
	cells, err := wire.DecodeKey(key)
	if err != nil {
		return false, err
	}
	prefix, err := wire.AppendKey(nil, cells[:2]...) // the file and the table
	if err != nil {
		return false, err
	}

	table := h.inserts[string(prefix)]
	table.lookups++
	if table.lookups == maxSingleLookups {
		// The replica may lack a block that does not concern these rows. Their own histories report any other error.
		if keys, err := h.insertedKeys(prefix); err == nil {
			table.keys = keys
		}
	}
	h.inserts[string(prefix)] = table
	return table.keys == nil || table.keys[string(key)], nil
}

// insertedKeys returns the state keys that get a new row in those unseen blocks that change a table.
func (h lineHistory) insertedKeys(prefix []byte) (map[string]bool, error) {
	graph, keys := h.Line.Past.History, map[string]bool{}
	err := graph.Changed(h.Line.Blocks.Scan, h.Line.Past.Target, prefix, true, func(b branch.Block) (bool, error) {
		isSeen, err := graph.IsAncestor(b.ID, h.base)
		if err != nil || isSeen {
			return false, err
		}
		inBlock, err := h.Line.WritesIn(b)
		if err != nil {
			return false, err
		}

		for key, writes := range inBlock {
			if slices.ContainsFunc(writes, lineage.Write.Inserts) {
				keys[key] = true
			}
		}
		return true, nil
	})
	return keys, err
}
