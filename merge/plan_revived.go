package merge

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A branch deletes all drafts, and gives that up in a conflict of a merge by cell. The transaction is then not in effect, but it stays a
// candidate of later replays, and verifiers repeat that rule. The comparison with the source protects only the rows of the conflict,
// whereas the statement also finds the new drafts of the target. This file finds such a transaction.

// revivedTransaction returns a finding if a transaction that the source has given up changes further rows in a replay, or nil.
func (p *Planner) revivedTransaction(source objectstore.Hash, outcomes []Outcome) (*Finding, error) {
	for _, o := range outcomes {
		isRevived, err := p.isRevived(source, o)
		if history.IsUnavailable(err) { // a history that this replica lacks tells nothing
			continue
		}
		if err != nil {
			return nil, err
		}
		if isRevived {
			text := fmt.Sprintf("a replay would let transaction %s change further rows, although it was given up", o.Transaction.ID().Short())
			return &Finding{Kind: Differs, Text: text}, nil
		}
	}
	return nil, nil
}

// isRevived is revivedTransaction for one outcome.
func (p *Planner) isRevived(source objectstore.Hash, o Outcome) (bool, error) {
	if !o.Different || len(o.Changes) == 0 {
		return false, nil
	}
	isGivenUp, err := p.wasGivenUp(o.Transaction.ID(), source)
	if err != nil || !isGivenUp {
		return false, err
	}
	return p.changesFurtherRows(o)
}

// wasGivenUp tells whether a transaction is not in effect at a head, or only because a replay has brought it from a branch where it was not.
func (p *Planner) wasGivenUp(tx, head objectstore.Hash) (bool, error) {
	for {
		ranIn, _, err := p.past.reader().ExecutionAt(tx, head)
		if err != nil {
			return false, err
		}
		if ranIn.IsZero() {
			return true, nil
		}
		block, err := p.past.History.Read(ranIn)
		if err != nil {
			return false, err
		}
		if isMerge := len(block.Parents) > 1; !isMerge {
			return false, nil
		}
		head = block.Parents[1]
	}
}

// changesFurtherRows tells whether the replay of a transaction changes a row that its last execution on the source has not changed.
func (p *Planner) changesFurtherRows(o Outcome) (bool, error) {
	execution, err := p.past.reader().Find(o.Block, o.Transaction.ID())
	if err != nil {
		return false, err
	}
	onSource, err := p.sides.Blocks.Changes(execution.Block, execution.Position)
	if err != nil {
		return false, err
	}

	changed := make(map[string]bool, len(onSource))
	for _, c := range onSource {
		changed[string(c.Key)] = true
	}
	return slices.ContainsFunc(o.Changes, func(c sqlcontract.RowChange) bool { return !changed[string(c.Key)] }), nil
}
