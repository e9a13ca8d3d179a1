package validator

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// callPool has the transactions that other validators of a branch have forwarded, so that this validator can include them.
// They are only in memory: the validator that got a transaction from its signer stores it, and forwards it again on request.
type callPool struct {
	mu    sync.Mutex
	by    map[objectstore.Hash]forwardedCall // by id
	bytes map[objectstore.Account]int        // by forwarding validator
}

type forwardedCall struct {
	sqlcontract.Transaction
	id      objectstore.Hash
	from    objectstore.Account
	account objectstore.Account // whose share it uses
	created int64
	salt    objectstore.Hash // orders the transactions of one millisecond
	bytes   int
}

const (
	// maxPoolBytes is how many bytes of forwarded transactions are kept for each other validator.
	maxPoolBytes = sqlcontract.MaxTransactionSize + 1<<20
	// maxBlockCalls is how many transactions a leader puts into a block. There are fewer after a skipped round.
	maxBlockCalls = 1000
)

// add keeps a forwarded transaction if it has all signatures, was not refused here, and there is room. It calls verify
// only if a different copy of the same transaction is known, because the first forwarder may have damaged the signature.
func (c *callPool) add(from objectstore.Account, on branch.ID, state dd.State, data []byte, refused func(objectstore.Hash) bool, verify func(sqlcontract.Transaction) (sqlcontract.VerifiedTransaction, error)) error {
	q, err := request.Parse(data)
	if err != nil || q.Kind != request.Transaction {
		return errors.Join(err, errors.New("a pending request is not a transaction"))
	}
	t, quick, err := q.Quick(state)
	id := t.ID()
	if err != nil || !quick || refused(id) { // a call with several signers is included only by the validator that stores it
		return err
	}
	h, err := sqlcontract.DecodeHeader(t.Data)
	if err != nil || !bytes.Equal(h.Branch, on[:]) { // refusing it here would delete it for its own branch
		return err
	}
	share, err := state.ShareOf(h.Account, on)
	if err != nil {
		return err
	}
	room := maxPoolBytes
	if share == dd.Strangers { // the rest is for members
		room /= 2
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	was, known := c.by[id]
	if known && reflect.DeepEqual(was.Transaction, t) || c.bytes[from]+len(data) > room {
		return nil
	}
	if known {
		if _, err := verify(t); err != nil {
			return nil //nolint:nilerr // keep the known copy, which may be valid
		}
		c.bytes[was.from] -= was.bytes
	}
	if c.by == nil {
		c.by, c.bytes = map[objectstore.Hash]forwardedCall{}, map[objectstore.Account]int{}
	}
	c.by[id] = forwardedCall{t, id, from, share, h.Created, h.Salt, len(data)}
	c.bytes[from] += len(data)
	return nil
}

func (c *callPool) remove(ids ...objectstore.Hash) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range ids {
		if t, ok := c.by[id]; ok {
			c.bytes[t.from] -= t.bytes
			delete(c.by, id)
		}
	}
}

func (c *callPool) len() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.by)
}

func (c *callPool) hasOtherThan(ids map[objectstore.Hash]bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for id := range c.by {
		if !ids[id] {
			return true
		}
	}
	return false
}

// mergeWith returns own together with the forwarded transactions, without duplicates. It takes from the accounts round-robin, so
// that no account can fill the next blocks alone. The forwarded transactions of an account are ordered by the times that it
// has signed. All strangers count as one account.
func (c *callPool) mergeWith(own []sqlcontract.Transaction, state dd.State, on branch.ID) ([]sqlcontract.Transaction, error) {
	known := map[objectstore.Hash]bool{}
	for _, t := range own {
		known[t.ID()] = true
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	var more []forwardedCall
	for id, t := range c.by {
		if !known[id] {
			more = append(more, t)
		}
	}
	slices.SortFunc(more, func(a, b forwardedCall) int {
		return cmp.Or(cmp.Compare(a.created, b.created), bytes.Compare(a.salt[:], b.salt[:]), bytes.Compare(a.id[:], b.id[:]))
	})
	all := fairshare.NewQueue[sqlcontract.Transaction](3 * (len(own) + len(more))) // all fit, also if one account has most of them
	for _, t := range own {
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			continue
		}
		share, err := state.ShareOf(h.Account, on)
		if err != nil {
			return nil, err
		}
		all.Add(string(share), t)
	}
	for _, t := range more {
		all.Add(string(t.account), t.Transaction)
	}
	return all.Take(all.Len()), nil
}

// recheckCalls refuses the stored calls that cannot run. A validator that leads no round has no other way to find them.
func (n *node) recheckCalls(ctx context.Context) error {
	own := n.localCalls[:min(len(n.localCalls), maxBlockCalls)]
	_, err := n.runCalls(ctx, nil, own, own)
	return err
}

// runCalls is Repository.Run, and then forgets the calls that can never run. own has the calls that are stored here.
func (n *node) runCalls(ctx context.Context, bc *BlockContext, calls, own []sqlcontract.Transaction) (made objectstore.Hash, err error) {
	if len(calls) == 0 {
		return made, nil
	}
	ran, err := n.repo.Run(ctx, bc, calls) // the results are valid even if the block could not be stored
	stored := map[objectstore.Hash]bool{}
	for _, t := range own {
		stored[t.ID()] = true
	}
	refusals := map[objectstore.Hash]error{}
	for i, refused := range ran.Refused {
		switch t, why := calls[i], cmp.Or(ran.Invalid[i], refused); {
		case why == nil:
		case ran.Invalid[i] != nil && !stored[t.ID()]: // the forwarder may have damaged the call; accept another copy
			n.calls.remove(t.ID())
		case ran.OnHead: // otherwise the call may have run in the parent, which is not final yet
			refusals[t.ID()] = why
		}
	}
	return ran.Block, errors.Join(err, n.refuse(refusals))
}

// refuse deletes requests that cannot run, and remembers why. The other validators do the same when they lead.
func (n *node) refuse(refusals map[objectstore.Hash]error) error {
	if len(refusals) == 0 {
		return nil
	}
	n.registry.mu.Lock()
	if n.registry.refusals == nil || len(n.registry.refusals) > maxRefusals {
		n.registry.refusals = map[objectstore.Hash]error{}
	}
	maps.Copy(n.registry.refusals, refusals)
	n.registry.mu.Unlock()
	ids := slices.Collect(maps.Keys(refusals))
	n.calls.remove(ids...)
	n.merges.remove(ids...)
	defer n.registry.decided.Send()
	return n.repo.Update(func(b objectstore.Batch) error { return request.Drop(n.ledger, b, ids...) })
}
