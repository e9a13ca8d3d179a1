package validator

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// ask asks other producers for a block, except those whose answer store would drop.
func (s *seat) ask(others []objectstore.Account, id objectstore.Hash) {
	head, err := branch.Head(s.ledger.Store(), s.rec.ID)
	if err != nil {
		s.log(err)
		return
	}
	s.all.mu.Lock()
	if len(s.asks) > maxTold {
		clear(s.asks)
	}
	others = slices.DeleteFunc(slices.Clone(others), func(account objectstore.Account) bool { return s.member(account).stores == maxStores })
	for _, account := range others {
		s.asks[asked{id, account}] = true
	}
	s.all.mu.Unlock()
	s.say(others, -1, spoken{Want: id, Has: head})
}

// asked is a block that a member was asked for.
type asked struct {
	id objectstore.Hash
	of objectstore.Account
}

// answers tells whether a member was asked for a block, and accepts one answer only. Otherwise a member
// could make this seat check and store arbitrary blocks, or answer in place of the others.
func (s *seat) answers(id objectstore.Hash, of objectstore.Account) bool {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	did := s.asks[asked{id, of}]
	delete(s.asks, asked{id, of})
	return did
}

// await waits for a block that the producers have accepted. It asks for the block only after a while,
// because this seat may be checking it already.
func (s *seat) await(ctx context.Context, now validatorset.Council, id objectstore.Hash) error {
	ctx, cancel := context.WithTimeout(ctx, RoundTime)
	defer cancel()
	for {
		came := s.came.Next()
		if here, err := s.ledger.History().Whole(id); err != nil || here {
			return err
		}
		select {
		case <-came:
		case <-time.After(RoundTime / 10):
			s.ask(now.Members, id)
		case <-ctx.Done():
			return fault.Mark(fmt.Errorf("block %s, which the producers have accepted, has not come", id.Short()), fault.Unreachable, "")
		}
	}
}

// give sends a member the blocks after has, up to id. It runs in the background, one transfer at a time for each member.
func (s *seat) give(ctx context.Context, to objectstore.Account, id, has objectstore.Hash) {
	s.all.mu.Lock()
	giving := &s.member(to).giving
	s.all.mu.Unlock()
	if giving.Swap(true) {
		return
	}
	s.works.Go(func() {
		defer giving.Store(false)
		here, err := s.ledger.History().Whole(id)
		if err != nil || !here {
			return
		}
		b, err := s.ledger.History().Read(id)
		if err == nil {
			here, err = s.mayGive(b)
		}
		if err == nil && !here {
			return
		}
		var data []byte
		if err == nil {
			data, err = s.repo.Encode(ctx, id, has)
		}
		if err == nil {
			data, err = wire.Marshal(spoken{Branch: s.rec.ID, Has: id, Blocks: data})
		}
		if err == nil {
			s.send(to, data)
		} else if ctx.Err() == nil && !errors.Is(err, ErrLong) {
			s.log(err)
		}
	})
}

// propose makes a block of the waiting transactions on any stored parent, and moves no head. If there is
// nothing to add, it returns the parent itself. body is the encoded block for the other members.
func (s *seat) propose(ctx context.Context, now validatorset.Council, p simplex.Proposal) (id objectstore.Hash, body []byte, err error) {
	onto := objectstore.Hash(p.Parent)
	if err := s.await(ctx, now, onto); err != nil {
		return id, nil, err
	}
	parent, err := s.ledger.History().Read(onto)
	if err != nil {
		return id, nil, err
	}
	next, ok, err := validatorset.Next(s.ledger, s.rec.ID, parent)
	if err != nil || !ok || next.Epoch != now.Epoch || now.Late(s.ledger.Now().UnixMilli()) { // the epoch is over
		return onto, nil, err
	}
	waiting, err := request.Waiting(s.ledger, s.rec.ID)
	if err != nil {
		return id, nil, err
	}
	merges, _, err := s.mayMerge()
	if err != nil {
		return id, nil, err
	}
	merges = slices.DeleteFunc(merges, func(st request.Status) bool { return !s.spread(now, st.Merging().Source) })
	calls := s.calls.and(waiting)
	if len(calls)+len(merges) == 0 {
		return onto, nil, nil
	}
	skipped := min(missed(p), 8) // perhaps the blocks were too large for a round
	conduct, err := next.Conduct(parent.Header, p.Round, missed(p), s.proven(next))
	if err != nil {
		return id, nil, err
	}
	turn := Turn{Epoch: now.Epoch, Round: p.Round, Onto: onto, Conduct: conduct, Seats: &audit.Seats{Leader: s.account, Named: next.Named(), Liars: next.Liars}}
	if len(calls) == 0 || skipped == 0 && parent.MergeRecord.IsZero() { // merges and calls take turns
		if id, err = s.proposeMerge(ctx, turn, merges, skipped); err != nil {
			return id, nil, err
		} else if !id.IsZero() {
			body, err = s.encodeMerge(ctx, id)
			return id, body, err
		}
	}
	if id, err = s.runCalls(ctx, &turn, calls[:min(len(calls), mostCalls>>skipped)], waiting); err != nil || id.IsZero() {
		return onto, nil, err
	}
	body, err = s.repo.Encode(ctx, id, onto)
	return id, body, err
}

// check verifies a proposed block, executes it and stores it.
func (s *seat) check(ctx context.Context, now validatorset.Council, p simplex.Proposal) error {
	id, parent := objectstore.Hash(p.Block), objectstore.Hash(p.Parent)
	if now.Late(s.ledger.Now().UnixMilli()) { // even a repeated proposal could conflict with the next council
		return errors.New("it comes too late: others were appointed to make the first block")
	}
	if err := s.await(ctx, now, parent); err != nil || id == parent { // a voter needs a repeated block, too
		return err
	}
	err := s.take(ctx, id, p.Body, true)
	if lacks, ok := errors.AsType[*Lacking](err); ok {
		if err = s.await(ctx, now, lacks.Source); err == nil {
			err = s.take(ctx, id, p.Body, true)
		}
	}
	if err != nil {
		return err
	}
	b, err := s.ledger.History().Read(id)
	if err == nil && (b.Parents[0] != parent || b.Branch != s.rec.ID || b.Epoch != now.Epoch || b.Round != p.Round) {
		err = fmt.Errorf("the proposal has another block, %s", id.Short())
	}
	if err == nil && missed(p) != said(b) {
		err = fmt.Errorf("it says that %d turns were missed before it, not %d", said(b), missed(p))
	}
	if err == nil {
		err = s.repo.CheckMerge(ctx, b)
	}
	return err
}

// missed returns how many rounds were skipped just before a proposal.
func missed(p simplex.Proposal) uint64 { return p.Round - p.ParentRound - 1 }

func said(b branch.Block) uint64 {
	if b.Conduct == nil {
		return 0
	}
	return b.Conduct.Missed
}

// take verifies and stores the blocks in body, up to last.
//
// A member can sign any number of costly blocks, so it must not make the next proposal wait for them. Therefore each purpose has a
// lock of its own.
func (s *seat) take(ctx context.Context, last objectstore.Hash, body []byte, proposed bool) error {
	as := Missed
	if proposed {
		as = Proposal
	} else if _, source := s.sources.Load(last); source {
		as = Source
		if s.sources.CompareAndSwap(last, lacked, checking) {
			defer s.came.Send()
			defer s.sources.CompareAndSwap(last, checking, lacked) // the next look decides whether the source is usable
		}
	}
	s.taking[as].Lock()
	defer s.taking[as].Unlock()
	err := s.repo.Take(ctx, last, body, as)
	if err == nil {
		s.came.Send()
	}
	return err
}

// finish moves the head of the branch to the newest final block, if it has come.
func (s *seat) finish() error {
	if s.want == nil {
		return nil
	}
	id := objectstore.Hash(s.want.Block)
	if here, err := s.ledger.History().Whole(id); err != nil || !here {
		return err // look asks for the missing block
	}
	certificate, err := wire.Marshal(*s.want)
	if err != nil {
		return err
	}
	err = s.repo.Advance(id, certificate, func(before objectstore.Hash) error { return s.settle(before, id) })
	if err == nil {
		s.want = nil
	}
	return err
}

// settle deletes the stored requests that ran in the blocks of the range (after, last].
func (s *seat) settle(after, last objectstore.Hash) error {
	l := s.ledger
	b := l.Store().NewBatch()
	defer b.Close()
	for id := last; id != after; {
		block, err := l.History().Read(id)
		if err != nil {
			return err
		}
		txs, _, err := l.Bodies(block)
		if err != nil {
			return err
		}
		for _, t := range txs {
			if err := request.Drop(l, b, t.Id); err != nil {
				return err
			}
			s.calls.remove(t.Id)
		}
		if err := s.settleMerge(b, block); err != nil {
			return err
		}
		id = block.Parents[0]
	}
	if err := b.Commit(); err != nil {
		return err
	}
	s.all.agreed.Send()
	return nil
}
