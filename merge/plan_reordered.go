package merge

import (
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A branch deletes all drafts, while main gets a new one. Main merges that branch by cell, and so keeps its draft. A third branch then
// merges main. Its replay runs both sides of the earlier merge one after the other, which the source never did, and deletes the new draft.
//
// This file finds such rows. On the source, the transactions that write a row normally form a chain, in which each one finds the value
// that the one before it has left. Where a merge by cell has broken that chain, a replay need not arrive at the value of the source.

// A writeChain follows one row through the transactions of the source, in the order of the replay.
type writeChain struct {
	key       []byte
	value     []byte           // what the last transaction has left on the source; empty if the row does not exist
	lastBlock objectstore.Hash // the block of that transaction

	isBroken     bool // a transaction has found another value on the source
	isIncomplete bool // a transaction of the chain is not part of the replay, which explains the difference
}

// compareWith breaks the chain if a state has another value of the row. A value that this replica lacks tells nothing.
func (c *writeChain) compareWith(state *prolly.Map) error {
	found, _, err := state.Get(c.key)
	if history.IsUnavailable(err) {
		return nil
	}
	if err != nil {
		return err
	}
	c.isBroken = c.isBroken || !sqlcontract.SameValue(c.value, found)
	return nil
}

// reorderedRows selects the rows that differ from the source because the replay is not the history that they have had there. entries are
// the transactions of the source that the target lacks. After crosswise merges, a chain must be broken from each merge base.
func (p *Planner) reorderedRows(source objectstore.Hash, entries []history.Entry, rows []Difference, outcomes []Outcome) ([]Difference, error) {
	bases, err := p.past.History.MergeBases(source, p.past.Target)
	if err != nil || len(bases) == 0 {
		return nil, history.Lacking(err)
	}
	for _, base := range bases {
		if rows, err = p.reorderedSince(base, source, entries, rows, outcomes); err != nil {
			return nil, err
		}
	}
	return rows, nil
}

// reorderedSince is reorderedRows for one merge base.
func (p *Planner) reorderedSince(base, source objectstore.Hash, entries []history.Entry, rows []Difference, outcomes []Outcome) ([]Difference, error) {
	chains, err := p.beginChains(base, rows)
	if err != nil || len(chains) == 0 {
		return nil, err
	}

	included := map[objectstore.Hash]Outcome{}
	for _, o := range outcomes {
		if !o.IsExcluded() {
			included[o.Transaction.ID()] = o
		}
	}
	for _, entry := range entries {
		if !entry.OK() || entry.OfMerge {
			continue
		}
		if o, isIncluded := included[entry.Transaction.ID()]; isIncluded {
			err = p.extendChains(chains, entry, o.Changes)
		} else {
			err = p.markIncomplete(chains, entry)
		}
		if err != nil {
			return nil, err
		}
	}

	final, err := p.stateOf(source)
	if err != nil {
		return nil, err
	}
	var reordered []Difference
	for _, row := range rows {
		chain := chains[string(row.Key)]
		if chain == nil || chain.isIncomplete {
			continue
		}
		if err := chain.compareWith(final); err != nil {
			return nil, err
		}
		if chain.isBroken {
			reordered = append(reordered, row)
		}
	}
	return reordered, nil
}

// beginChains returns a chain with the value of the merge base, by state key, for each row whose difference is not the target's own change.
func (p *Planner) beginChains(mergeBase objectstore.Hash, rows []Difference) (map[string]*writeChain, error) {
	base, err := p.stateOf(mergeBase)
	if err != nil {
		return nil, err
	}
	head, err := p.stateOf(p.past.Target)
	if err != nil {
		return nil, err
	}

	chains := map[string]*writeChain{}
	for _, row := range rows {
		if row.Table == nil || row.OnlyTimes {
			continue
		}
		chain, err := beginChain(row, base, head)
		if tablerow.IgnoreUnreadable(err) != nil {
			return nil, err
		}
		if chain != nil {
			chains[string(row.Key)] = chain
		}
	}
	return chains, nil
}

// beginChain is beginChains for one row, and may return nil. base and head are the states of the merge base and of the target.
func beginChain(row Difference, base, head *prolly.Map) (*writeChain, error) {
	onTarget := sqlcontract.RowChange{Key: row.Key}
	var err error
	if onTarget.Old, _, err = base.Get(row.Key); err != nil {
		return nil, tablerow.AsUnreadable(err)
	}
	if onTarget.New, _, err = head.Get(row.Key); err != nil {
		return nil, tablerow.AsUnreadable(err)
	}

	isOwn, err := isOwnChange(row, onTarget)
	if err != nil || isOwn {
		return nil, err
	}
	return &writeChain{key: row.Key, value: onTarget.Old}, nil
}

// isOwnChange tells whether the target's change of a row explains all in which the merged row differs from that of the source.
func isOwnChange(row Difference, onTarget sqlcontract.RowChange) (bool, error) {
	switch {
	case sqlcontract.SameValue(onTarget.Old, onTarget.New):
		return false, nil
	case row.Merged == nil:
		return len(onTarget.New) == 0, nil
	case row.Source == nil:
		return true, nil
	}

	own, err := tablerow.ReadChange(row.Table, onTarget)
	if err != nil {
		return false, err
	}
	for i := range row.Merged {
		if !own.Sets(i) && !sqlcontract.SameCell(row.Merged[i], row.Source[i]) {
			return false, nil
		}
	}
	return true, nil
}

// extendChains adds an included transaction to the chains of the rows that it has written on the source, or writes in the replay.
func (p *Planner) extendChains(chains map[string]*writeChain, entry history.Entry, replayed []sqlcontract.RowChange) error {
	onSource, err := p.sides.Blocks.Changes(entry.Block, entry.Position)
	if err != nil {
		return err
	}
	for _, c := range onSource {
		if chain := chains[string(c.Key)]; chain != nil {
			chain.isBroken = chain.isBroken || !sqlcontract.SameValue(chain.value, c.Old)
			chain.value, chain.lastBlock = c.New, entry.Block
		}
	}

	var before *prolly.Map // the state on which the block has run
	for _, c := range replayed {
		chain := chains[string(c.Key)]
		if chain == nil || chain.lastBlock == entry.Block {
			continue
		}
		if before == nil {
			if before, err = p.stateBefore(entry.Block); err != nil {
				return err
			}
		}
		if err := chain.compareWith(before); err != nil {
			return err
		}
	}
	return nil
}

// markIncomplete marks the chains of the rows that a transaction has written on the source.
func (p *Planner) markIncomplete(chains map[string]*writeChain, entry history.Entry) error {
	onSource, err := p.sides.Blocks.Changes(entry.Block, entry.Position)
	if err != nil {
		return err
	}
	for _, c := range onSource {
		if chain := chains[string(c.Key)]; chain != nil {
			chain.isIncomplete = true
		}
	}
	return nil
}

// stateBefore returns the state of the first parent of a block.
func (p *Planner) stateBefore(block objectstore.Hash) (*prolly.Map, error) {
	b, err := p.past.History.Read(block)
	if err != nil {
		return nil, err
	}
	return p.stateOf(b.Parents[0])
}

func (p *Planner) stateOf(block objectstore.Hash) (*prolly.Map, error) {
	b, err := p.past.History.Read(block)
	if err != nil {
		return nil, history.Lacking(err)
	}
	return prolly.Load(prolly.Shared(p.past.Engine), b.State), nil
}
