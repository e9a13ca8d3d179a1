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

// heardCalls has the transactions that other producers of a branch have forwarded, so that this producer can include them.
// They are only in memory: the producer that got a transaction from its signer stores it, and forwards it again on request.
type heardCalls struct {
	mu    sync.Mutex
	by    map[objectstore.Hash]heardCall // by id
	bytes map[objectstore.Account]int    // by forwarding producer
}

type heardCall struct {
	sqlcontract.Transaction
	from    objectstore.Account
	account objectstore.Account
	created int64
	bytes   int
}

const (
	// maxHeardCalls is how many bytes of forwarded transactions are kept for each other producer.
	maxHeardCalls = 16 << 20
	// mostCalls is how many transactions a leader puts into a block. There are fewer after a skipped round.
	mostCalls = 1000
)

// add keeps a forwarded transaction if it has all signatures, was not refused here, and there is room. It calls verify
// only if a different copy of the same transaction is known, because the first forwarder may have damaged the signature.
func (c *heardCalls) add(from objectstore.Account, on branch.ID, state dd.State, data []byte, refused func(objectstore.Hash) bool, verify func(sqlcontract.Transaction) (sqlcontract.VerifiedTransaction, error)) error {
	q, err := request.Parse(data)
	if err != nil || q.Kind != request.Transaction {
		return errors.Join(err, errors.New("a request that waits is no transaction"))
	}
	t, quick, err := q.Quick(state)
	if err != nil || !quick || refused(t.ID()) { // a call with several signers is included only by the producer that stores it
		return err
	}
	h, err := sqlcontract.DecodeHeader(t.Data)
	if err != nil || !bytes.Equal(h.Branch, on[:]) { // refusing it here would delete it for its own branch
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	was, known := c.by[t.ID()]
	if known && reflect.DeepEqual(was.Transaction, t) || c.bytes[from]+len(data) > maxHeardCalls {
		return nil
	}
	if known {
		if _, err := verify(t); err != nil {
			return nil //nolint:nilerr // keep the known copy, which may be valid
		}
		c.bytes[was.from] -= was.bytes
	}
	if c.by == nil {
		c.by, c.bytes = map[objectstore.Hash]heardCall{}, map[objectstore.Account]int{}
	}
	c.by[t.ID()] = heardCall{t, from, h.Account, h.Created, len(data)}
	c.bytes[from] += len(data)
	return nil
}

func (c *heardCalls) remove(ids ...objectstore.Hash) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range ids {
		if t, ok := c.by[id]; ok {
			c.bytes[t.from] -= t.bytes
			delete(c.by, id)
		}
	}
}

func (c *heardCalls) len() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.by)
}

// and returns own together with the forwarded transactions, without duplicates. The accounts take turns, so that no account
// can fill the next blocks alone. The forwarded transactions of an account are ordered by the times that it has signed.
func (c *heardCalls) and(own []sqlcontract.Transaction) []sqlcontract.Transaction {
	known := map[objectstore.Hash]bool{}
	for _, t := range own {
		known[t.ID()] = true
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	var more []heardCall
	for id, t := range c.by {
		if !known[id] {
			more = append(more, t)
		}
	}
	slices.SortFunc(more, func(a, b heardCall) int {
		x, y := a.ID(), b.ID()
		return cmp.Or(cmp.Compare(a.created, b.created), slices.Compare(x[:], y[:]))
	})
	all := fairshare.NewQueue[sqlcontract.Transaction](3 * (len(own) + len(more))) // all fit, also if one account has most of them
	for _, t := range own {
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err == nil {
			all.Add(string(h.Account), t)
		}
	}
	for _, t := range more {
		all.Add(string(t.account), t.Transaction)
	}
	return all.Take(all.Len())
}

// judge refuses the stored calls that cannot run. A producer that leads no round has no other way to find them.
func (s *seat) judge(ctx context.Context) error {
	own := s.waits[:min(len(s.waits), mostCalls)]
	_, err := s.runCalls(ctx, nil, own, own)
	return err
}

// runCalls is Repository.Run, and then forgets the calls that can never run. own has the calls that are stored here.
func (s *seat) runCalls(ctx context.Context, turn *Turn, calls, own []sqlcontract.Transaction) (made objectstore.Hash, err error) {
	if len(calls) == 0 {
		return made, nil
	}
	ran, err := s.repo.Run(ctx, turn, calls) // the verdicts count also if the block could not be stored
	stored := map[objectstore.Hash]bool{}
	for _, t := range own {
		stored[t.ID()] = true
	}
	never := map[objectstore.Hash]error{}
	for i, refused := range ran.Refused {
		switch t, why := calls[i], cmp.Or(ran.Invalid[i], refused); {
		case why == nil:
		case ran.Invalid[i] != nil && !stored[t.ID()]: // the forwarder may have damaged the call; accept another copy
			s.calls.remove(t.ID())
		case ran.OnHead: // otherwise the call may have run in the parent, which is not final yet
			never[t.ID()] = why
		}
	}
	return ran.Block, errors.Join(err, s.refuse(never))
}

// refuse deletes requests that cannot run, and remembers why. The other producers do the same in their turn.
func (s *seat) refuse(never map[objectstore.Hash]error) error {
	if len(never) == 0 {
		return nil
	}
	s.all.mu.Lock()
	if s.all.never == nil || len(s.all.never) > maxNever {
		s.all.never = map[objectstore.Hash]error{}
	}
	maps.Copy(s.all.never, never)
	s.all.mu.Unlock()
	ids := slices.Collect(maps.Keys(never))
	s.calls.remove(ids...)
	s.merges.remove(ids...)
	defer s.all.agreed.Send()
	return s.repo.Update(func(b objectstore.Batch) error { return request.Drop(s.ledger, b, ids...) })
}
