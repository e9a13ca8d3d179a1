package incoming

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
)

// The steps of a plan can have only a part of a unit, as when somebody cherry-picks the deploy of an import without its rows. This file
// looks at the transactions directly before and after a step in the history of the source, to find the parts that are not among the steps.

// MissingPartBeside returns the transaction before or after a step if that belongs to its unit, and neither the steps nor the target have it.
func (w *Work) MissingPartBeside(step *Step) (*Step, error) {
	if err := step.Locate(); err != nil {
		return nil, err
	}
	for _, offset := range []int{-1, 1} {
		other, err := w.Neighbour(step, offset)
		if errors.Is(err, objectstore.ErrNotFound) { // this replica lacks the block
			continue
		}
		if err != nil {
			return nil, err
		}
		if other == nil {
			continue
		}

		first, second := other, step
		if offset > 0 {
			first, second = step, other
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

// Neighbour returns the transaction directly before (offset -1) or after (offset 1) a step on the source, as a step that is not part of the
// Work. It returns nil if there is none, or if that has failed, is no edit, or is among the steps already.
func (w *Work) Neighbour(step *Step, offset int) (*Step, error) {
	block, err := w.past.History.Read(step.Block)
	if err != nil {
		return nil, err
	}
	position := step.Position + offset
	if position < 0 || position >= int(block.Transactions.Count) {
		if block, err = w.blockBeside(block, offset); err != nil || block.Transactions.Count == 0 {
			return nil, err
		}
		position = 0
		if offset < 0 {
			position = int(block.Transactions.Count) - 1
		}
	}

	entry, err := w.entryAt(block, position)
	if err != nil {
		return nil, err
	}
	if !entry.OK() || !entry.Edits || w.Steps[entry.Transaction.ID()] != nil {
		return nil, nil
	}
	other := &Step{work: w, texts: w.texts, Pick: model.Pick{Block: block.ID}, ID: entry.Transaction.ID(), Position: position}
	if other.Header, other.Args, err = entry.Transaction.Read(); err != nil {
		return nil, err
	}
	return other, w.classify(other)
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
