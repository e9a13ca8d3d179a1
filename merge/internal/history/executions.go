package history

import (
	"errors"
	"fmt"
	"math"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A transaction keeps its id when a merge or a cherry-pick runs it again. A sale can succeed on its branch, be excluded by the merge into
// main, and succeed there later in a cherry-pick. This file collects all executions of a transaction, and PastCall.At tells which of them
// is in effect at a head.

// An Execution is one execution of a transaction, at a position of a block's list.
type Execution struct {
	Block       objectstore.Hash
	Position    int
	Transaction objectstore.Hash
	Account     objectstore.Account
	By          objectstore.Account // account whose first keys signed this execution; empty if that is Account
	Header      []byte              // encoded
	Seal        []byte              // signatures of this execution
	reverts     []objectstore.Hash  // transactions that it reverts; nil: it is no revert, or does not name them
	Status      sqlcontract.Status
	Once        sqlcontract.Once
	ofMerge     bool
	Keyed       bool
}

// Executed makes an execution of an entry of a block's list.
func Executed(block objectstore.Hash, position int, e Entry) (Execution, error) {
	reverted, err := RevertOf(e)
	return Execution{Block: block, Position: position, Transaction: e.Transaction.ID(), Account: e.Account, By: e.by, Seal: e.Transaction.Seal,
		Header: e.Transaction.Data, reverts: reverted, Status: e.Status, Once: e.Once, ofMerge: e.OfMerge, Keyed: e.Keyed}, err
}

// PastCall is a transaction with its executions in all blocks of the store.
type PastCall struct {
	*Past
	Places map[objectstore.Hash]Execution // by block
	Is     Execution                      // any one execution; all have the same account, salt and reverted ids
	lowest uint64                         // lowest generation of these blocks
	known  map[objectstore.Hash]Execution // cache of At
}

// Call returns a transaction with its executions in all blocks of the store, on whichever branch.
func (p *Past) Call(tx objectstore.Hash) (*PastCall, error) {
	if c, ok := p.calls[tx]; ok {
		return c, nil
	}
	blocks, err := p.Places(tx)
	if err != nil {
		return nil, err
	}
	c := &PastCall{Past: p, Places: map[objectstore.Hash]Execution{}, lowest: math.MaxUint64, known: map[objectstore.Hash]Execution{}}
	for _, id := range blocks {
		b, err := p.History.Read(id)
		if err != nil {
			return nil, Lacking(err)
		}
		if c.Is, err = p.Find(id, tx); err != nil {
			return nil, Lacking(err)
		}
		c.Places[id] = c.Is
		c.lowest = min(c.lowest, b.Generation)
	}
	if p.calls == nil {
		p.calls = map[objectstore.Hash]*PastCall{}
	}
	p.calls[tx] = c
	return c, nil
}

// At returns the execution of the transaction that is in effect in the state of the block head. Its Block is zero if there is none. The
// newest block on the line of head that lists the transaction decides, unless a merge by cell is newer still. Such a merge adds or removes
// the rows of calls without listing them, so Merged decides then.
func (c *PastCall) At(head objectstore.Hash) (Execution, error) {
	if e, ok := c.known[head]; ok {
		return e, nil
	}
	found, generation, err := c.nearestOnLine(head)
	if err != nil {
		return found, err
	}
	if found.Status != sqlcontract.StatusOK {
		found = Execution{}
	}

	for b, err := range c.History.Merges(head) {
		if err != nil {
			return found, Lacking(err)
		}
		if _, isListed := c.Places[b.ID]; isListed || b.Generation < generation {
			break
		}
		record, err := branch.ReadMergeRecord(c.Store, b.MergeRecord)
		if err != nil {
			return found, Lacking(err)
		}
		if record.Kind != branch.Consistent {
			continue
		}

		if shallow, err := c.History.Shallow(b.Parents[1]); err != nil || shallow {
			return found, errors.Join(err, c.History.NotHere(b))
		}
		choices, err := c.Choices(b)
		if err != nil {
			return found, err
		}
		if found, err = c.Merged(b.Parents[0], b.Parents[1], record.Bases, choices, c.tables(b)); err != nil {
			return found, err
		}
		break
	}
	c.known[head] = found
	return found, nil
}

// nearestOnLine returns the newest execution on the line of head, whatever its status, and the generation of its block. Without one, it
// returns the lowest generation of all places, because no older merge can have brought the transaction.
func (c *PastCall) nearestOnLine(head objectstore.Hash) (found Execution, generation uint64, err error) {
	generation = c.lowest
	for id, e := range c.Places {
		isOnLine, err := c.History.OnLine(id, head)
		if err != nil {
			return found, generation, Lacking(err)
		}
		b, err := c.History.Read(id)
		if err != nil {
			return found, generation, Lacking(err)
		}
		if isOnLine && b.Generation >= generation {
			found, generation = e, b.Generation
		}
	}
	return found, generation, nil
}

// Find gives the execution of a transaction in a block.
func (p *Past) Find(block, tx objectstore.Hash) (Execution, error) {
	executions, ok := p.read[block]
	if !ok {
		b, err := p.History.Read(block)
		if err != nil {
			return Execution{}, err
		}
		entries, err := ReadBlock(p.History, b)
		if err != nil {
			return Execution{}, err
		}
		executions = make(map[objectstore.Hash]Execution, len(entries))
		for i, e := range entries {
			if executions[e.Transaction.ID()], err = Executed(block, i, e); err != nil {
				return Execution{}, err
			}
		}
		if p.read == nil || len(p.read) == keptBlocks {
			p.read = map[objectstore.Hash]map[objectstore.Hash]Execution{}
		}
		p.read[block] = executions
	}
	e, ok := executions[tx]
	if !ok {
		return Execution{}, fmt.Errorf("block %s should list transaction %s, but does not", block.Short(), tx.Short())
	}
	return e, nil
}

// FirstExecution returns the block for which a transaction was signed, which is the one among its places that is neither a merge nor a
// cherry-pick. The block is zero if this replica lacks it.
func (p *Past) FirstExecution(tx objectstore.Hash) (block objectstore.Hash, position int, err error) {
	places, err := p.Places(tx)
	if err != nil {
		return block, 0, err
	}
	for _, place := range places {
		b, err := p.History.Read(place)
		if errors.Is(err, objectstore.ErrNotFound) { // the branch has begun again, and its old blocks are gone
			continue
		}
		if err != nil {
			return block, 0, err
		}
		if b.MergeRecord.IsZero() {
			ran, err := p.Find(place, tx)
			return ran.Block, ran.Position, err
		}
	}
	return block, 0, nil
}
