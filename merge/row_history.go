package merge

import (
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Some operations outside a merge need the history of a single row. A restore of customer 7 must know whether that row has got another key
// since, or whether the number belongs to a new customer. This file gives them the answers of package lineage.

// A Write is a change of a row.
type Write struct {
	Transaction objectstore.Hash
	Inserts     bool
	Value       []byte // empty for a deletion
	IsKnown     bool   // the block has the same transaction, or the one that this restates
	MovedFrom   []byte // the earlier state key of an inserted row that a merge has renumbered
}

// WritesSince returns a function that lists the changes of a row which the target has and a block lacks, the newest first. A
// deletion that a revert or a restore has undone is left out, and the return of its row is no insertion. The past needs its Guard.
func (p *Past) WritesSince(block objectstore.Hash) func(key []byte) ([]Write, error) {
	line := lineage.NewSide(p.reader(), p.Guard.blocks, p.Guard.facts, block, false)
	return func(key []byte) ([]Write, error) {
		writes, err := line.WritesBeside(block, key)
		if err != nil {
			return nil, err
		}
		writes, err = line.WithoutUndoneDeletions(writes)
		return slicesx.Map(writes, func(w lineage.Write) Write {
			return Write{Transaction: w.Id, Inserts: w.Inserts(), Value: w.New, IsKnown: w.IsKnown, MovedFrom: w.MovedFrom}
		}), err
	}
}

// MovesSince returns a function that tells whether statements of the target have given a row of an earlier block another key.
func (g *Guard) MovesSince(block objectstore.Hash) func(key []byte) (bool, error) {
	return g.targetSince(block).HasMoved
}

// targetSince returns a reader of what the target has done that a block lacks.
func (g *Guard) targetSince(block objectstore.Hash) *lineage.Side {
	return lineage.NewSide(g.past.reader(), g.blocks, g.facts, block, false)
}

// HasRowOf tells whether the target is known to have the same row under a state key as an earlier block, as when a merge has kept the row
// against its deletion.
func (g *Guard) HasRowOf(block objectstore.Hash, key []byte) (bool, error) {
	first, err := g.rowHistory().Origin(block, key)
	if err != nil || first.IsZero() {
		return false, err
	}
	second, err := g.rowHistory().Origin(g.past.Target, key)
	return first == second, err
}

// rowHistory returns a reader for the changes of single rows, which knows no source.
func (g *Guard) rowHistory() *lineage.Side {
	if g.rowReader == nil {
		g.rowReader = g.targetSince(objectstore.Hash{})
	}
	return g.rowReader
}
