package incoming

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
)

// MissingPartBeside returns the transaction before or after a step if that belongs to its unit, and neither the steps nor the target have it.
func (w *Work) MissingPartBeside(e *Step) (*Step, error) {
	if err := e.Locate(); err != nil {
		return nil, err
	}
	for _, offset := range []int{-1, 1} {
		other, err := w.Neighbour(e, offset)
		if errors.Is(err, objectstore.ErrNotFound) { // this replica lacks the block
			continue
		}
		if err != nil {
			return nil, err
		}
		if other == nil {
			continue
		}

		first, second := other, e
		if offset > 0 {
			first, second = e, other
		}
		isPart, err := w.ContinuesUnit(first, second)
		if err != nil {
			return nil, err
		}
		if !isPart {
			continue
		}
		if has, err := w.past.HasRun(other.ID); err != nil || !has {
			return other, err
		}
	}
	return nil, nil
}

// Neighbour returns the edit before or after a step on the source, unless it is a step itself.
func (w *Work) Neighbour(e *Step, offset int) (*Step, error) {
	block, err := w.past.History.Read(e.Block)
	if err != nil {
		return nil, err
	}
	position := e.Position + offset
	if position < 0 || position >= int(block.Transactions.Count) {
		if block, err = w.blockBeside(block, offset); err != nil || block.Transactions.Count == 0 {
			return nil, err
		}
		if position = 0; offset < 0 {
			position = int(block.Transactions.Count) - 1
		}
	}

	c, err := w.entryAt(block, position)
	if err != nil {
		return nil, err
	}
	if !c.OK() || !c.Edits || w.Steps[c.Transaction.ID()] != nil {
		return nil, nil
	}
	other := &Step{work: w, texts: w.texts, Pick: model.Pick{Block: block.ID}, ID: c.Transaction.ID(), Position: position}
	if other.Header, other.Args, err = c.Transaction.Read(); err != nil {
		return nil, err
	}
	return other, w.classify(other)
}

// entryAt returns a transaction of a block with its result.
func (w *Work) entryAt(block branch.Block, position int) (history.Entry, error) {
	if w.lastRead.ID != block.ID {
		entries, err := history.ReadBlock(w.past.History, block)
		if err != nil {
			return history.Entry{}, err
		}
		w.lastRead = history.LineBlock{Block: block, Entries: entries}
	}
	return w.lastRead.Entries[position], nil
}

// blockBeside returns the parent of a block, or its child on the source. The result is empty if there is none.
func (w *Work) blockBeside(b branch.Block, offset int) (branch.Block, error) {
	if offset < 0 {
		if len(b.Parents) == 0 {
			return branch.Block{}, nil
		}
		return w.past.History.Read(b.Parents[0])
	}

	head := w.terms.Source
	if head.IsZero() && w.past.Refs != nil {
		var err error
		if head, err = branch.Head(w.past.Refs, b.Branch); err != nil {
			return branch.Block{}, err
		}
	}
	if head.IsZero() || head == b.ID {
		return branch.Block{}, nil
	}
	if on, err := w.past.History.OnLine(b.ID, head); err != nil || !on {
		return branch.Block{}, err
	}
	child, err := w.past.History.AtNumber(head, b.Number+1)
	if err != nil {
		return branch.Block{}, err
	}
	return w.past.History.Read(child)
}
