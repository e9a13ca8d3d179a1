package merge

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A cherry-pick can name a part of a unit, and a merge by cell replays only the deploy of one. This file finds the other parts beside a
// step in the source's history.

// judgeSelection finds units of which a cherry-pick lacks a part.
func (j *judge) judgeSelection() error {
	for _, u := range j.units {
		for _, e := range u.steps {
			other, err := j.missingPartBeside(e)
			if err != nil {
				return err
			}
			if other != nil && u.changed != nil && (e.asWritten().class == imported) == (other.asWritten().class == imported) {
				j.add(e, Finding{Kind: Split, Text: "is picked without transaction " + other.id.Short() + " of block " + other.Block.Short() + ", which belongs to the same " + u.noun() + "; a range of blocks such as BRANCH~2..BRANCH picks them together"})
				break
			}
		}
	}
	return nil
}

// CutUnit tells whether the replay of a part of the source has ended inside a unit, and returns the block in which that unit begins.
func (p *Planner) CutUnit() (first objectstore.Hash, isCut bool, err error) {
	j := &p.judge
	if len(j.units) == 0 {
		return first, false, nil
	}
	steps := j.units[len(j.units)-1].steps
	last := steps[len(steps)-1]
	next, err := j.neighbour(last, 1)
	if next == nil || err != nil {
		return first, false, err
	}
	isCut, err = j.continuesUnit(last, next)
	return steps[0].Block, isCut, err
}

// missingPartBeside returns the transaction before or after a step if that belongs to its unit, and neither the steps nor the target have it.
func (j *judge) missingPartBeside(e *step) (*step, error) {
	if err := j.locate(e); err != nil {
		return nil, err
	}
	for _, offset := range []int{-1, 1} {
		other, err := j.neighbour(e, offset)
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
		isPart, err := j.continuesUnit(first, second)
		if err != nil {
			return nil, err
		}
		if !isPart {
			continue
		}
		if has, err := j.hasRun(other.id); err != nil || !has {
			return other, err
		}
	}
	return nil, nil
}

// hasRun tells whether the target has the effect of a transaction.
func (p *Past) hasRun(tx objectstore.Hash) (bool, error) {
	if counts, err := p.Counts(tx); err != nil || counts {
		return counts, err
	}
	return p.HasRestated(tx)
}

// neighbour returns the edit before or after a step on the source, unless it is a step itself.
func (j *judge) neighbour(e *step, offset int) (*step, error) {
	block, err := j.History.Read(e.Block)
	if err != nil {
		return nil, err
	}
	position := e.position + offset
	if position < 0 || position >= int(block.Transactions.Count) {
		if block, err = j.blockBeside(block, offset); err != nil || block.Transactions.Count == 0 {
			return nil, err
		}
		if position = 0; offset < 0 {
			position = int(block.Transactions.Count) - 1
		}
	}

	c, err := j.entryAt(block, position)
	if err != nil {
		return nil, err
	}
	if !c.OK() || !c.edits || j.steps[c.Transaction.ID()] != nil {
		return nil, nil
	}
	other := &step{Pick: Pick{Block: block.ID}, id: c.Transaction.ID(), position: position}
	if other.header, other.args, err = c.Transaction.Read(); err != nil {
		return nil, err
	}
	return other, j.classify(other)
}

// entryAt returns a transaction of a block with its result.
func (j *judge) entryAt(block branch.Block, position int) (Candidate, error) {
	if j.lastRead.ID != block.ID {
		entries, err := readBlock(j.History, block)
		if err != nil {
			return Candidate{}, err
		}
		j.lastRead = lineBlock{block, entries}
	}
	return j.lastRead.entries[position], nil
}

// blockBeside returns the parent of a block, or its child on the source. The result is empty if there is none.
func (j *judge) blockBeside(b branch.Block, offset int) (branch.Block, error) {
	if offset < 0 {
		if len(b.Parents) == 0 {
			return branch.Block{}, nil
		}
		return j.History.Read(b.Parents[0])
	}

	head := j.terms.Source
	if head.IsZero() && j.Refs != nil {
		var err error
		if head, err = branch.Head(j.Refs, b.Branch); err != nil {
			return branch.Block{}, err
		}
	}
	if head.IsZero() || head == b.ID {
		return branch.Block{}, nil
	}
	if on, err := j.History.OnLine(b.ID, head); err != nil || !on {
		return branch.Block{}, err
	}
	child, err := j.History.AtNumber(head, b.Number+1)
	if err != nil {
		return branch.Block{}, err
	}
	return j.History.Read(child)
}

// concludeByCell returns the findings about a merge by cell, of which the judge has seen the deploys.
func (j *judge) concludeByCell(s *sqlcontract.Session, plan Plan) ([]Finding, error) {
	if j.terms.AllowChanged {
		return nil, nil
	}
	for _, u := range j.units {
		if u.missed == nil {
			continue
		}
		other, err := j.missingPartBeside(u.missed)
		if err != nil {
			return nil, err
		}
		if other != nil {
			j.add(u.missed, Finding{Kind: Split, Text: "would be excluded, but the rows that belong to it would arrive", Receipt: u.missedBy})
		}
	}
	minded, _ := j.sortFindings()
	emptied, err := j.emptiedByCell(plan.Rows)
	if err != nil {
		return nil, err
	}
	files, err := judgeFilesByCell(plan, j.problemsBeforeChoices)
	if err != nil {
		return nil, err
	}
	reused, err := j.reusedByCell(plan.mixed)
	if err != nil {
		return nil, err
	}
	copies, err := j.copiesByCell(plan.shortened)
	if err != nil {
		return nil, err
	}
	minded = slices.Concat(minded, emptied, files, reused, copies)

	changes, err := plan.Changes()
	if err != nil {
		return nil, err
	}
	doubles, err := j.doublesByCell(s, changes)
	if err != nil {
		return nil, err
	}
	invalid, err := j.invalidByCell(s, changes)
	return slices.Concat(minded, doubles, invalid), err
}
