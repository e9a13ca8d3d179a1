package repo

import (
	"context"
	"crypto"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/council"
	"github.com/aergo-git/aergo-git/internal/fault"
	"github.com/aergo-git/aergo-git/internal/wire"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	syncing "github.com/aergo-git/aergo-git/sync"
)

// seats has the seats of an open repository.
type seats struct {
	sync.Mutex
	on    map[branch.ID]*seat
	never map[objectstore.Hash]error // why this producer did not admit a transaction

	agreed signal // sent after the producers of a branch have agreed on a block, or one of them has refused a transaction
}

// Sit takes part in consensus until ctx ends, on all branches where the node's account is one of several producers.
// send passes a message to another producer, which calls Hear with it. send may lose messages, and must not block.
func (s Node) Sit(ctx context.Context, send func(to objectstore.Account, message []byte), log func(error)) {
	var sitting sync.WaitGroup
	defer sitting.Wait()
	for {
		moved := s.changed.next()
		if err := s.sit(ctx, &sitting, s.key, send, log); err != nil {
			log(err)
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return
		}
	}
}

// sit starts a seat for each branch that needs one and has none.
func (r *Repository) sit(ctx context.Context, sitting *sync.WaitGroup, key crypto.Signer, send func(objectstore.Account, []byte), log func(error)) error {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return err
	}
	by, err := partyOf(state, key)
	if err != nil {
		return err
	}
	records, err := branch.Branches(r.ledger.Store())
	if err != nil {
		return err
	}
	if _, err := r.leaveOld(ctx); err != nil {
		return err
	}
	r.seats.Lock()
	defer r.seats.Unlock()
	for _, rec := range records {
		if r.seats.on[rec.ID] != nil {
			continue
		}
		if all, err := council.Producers(r.ledger, rec.ID); err != nil {
			return err
		} else if !slices.Contains(all, by.account) {
			continue
		}
		s := &seat{r: r, key: key, rec: rec, account: by.account, send: send, log: log, bell: make(chan struct{}, 1), done: make(chan worked, 2), stores: map[objectstore.Account]int{}, brought: make(chan broughtCall), ended: make(chan struct{}), told: map[objectstore.Hash]bool{}, ahead: map[objectstore.Account]claim{}, oldest: map[objectstore.Account]claim{},
			last: map[objectstore.Account]time.Time{}, mutes: map[objectstore.Account]bool{}, absent: map[objectstore.Account]bool{}, load: map[objectstore.Account]int{}, giving: map[objectstore.Account]bool{}, asks: map[asked]bool{}, wants: map[objectstore.Account]wanted{}}
		if r.seats.on == nil {
			r.seats.on = map[branch.ID]*seat{}
		}
		r.seats.on[rec.ID] = s
		sitting.Go(func() {
			s.run(ctx)
			r.seats.Lock()
			defer r.seats.Unlock()
			delete(r.seats.on, rec.ID) // a later Sit can start a new seat
		})
	}
	return nil
}

// Hear implements sync.Repository. With a nil message it only checks whether the key may send messages.
func (s Node) Hear(key []byte, message []byte) error {
	state, err := s.ledger.DD().Head()
	if err != nil {
		return err
	}
	denied := fault.New("AG0501", "Ask the owner to appoint you: aergo branch protect --producers", "you are not one of the producers of this branch")
	if key == nil {
		return denied
	}
	account, _, err := state.Signer(nil, keys.Public(key))
	if err != nil {
		return err
	}
	if message == nil {
		s.seats.Lock()
		defer s.seats.Unlock()
		for id := range s.seats.on {
			if all, err := council.Producers(s.ledger, id); err != nil || slices.Contains(all, account) {
				return err
			}
		}
		return denied
	}
	h := heard{from: account, load: len(message) + messageLoad}
	if err := wire.UnmarshalLimit(message, &h.spoken, syncing.MaxSpoken); err != nil {
		return fault.New("AG0805", "", "the message cannot be read: %w", err)
	}
	s.seats.Lock()
	defer s.seats.Unlock()
	seat := s.seats.on[h.Branch]
	if seat == nil || account == seat.account {
		return denied
	}
	if all, err := council.Producers(s.ledger, h.Branch); err != nil || !slices.Contains(all, account) {
		return errors.Join(err, denied)
	}
	seat.last[account], seat.mutes[account] = time.Now(), h.Listens
	if seat.load[account]+h.load > maxLoad {
		return nil // the seat is overloaded; the sender will ask again
	}
	seat.load[account] += h.load
	seat.heard = append(seat.heard, h)
	seat.ring()
	return nil
}

// sits tells whether this open repository makes the next block of a branch together with others.
func (r *Repository) sits(id branch.ID) (bool, error) {
	r.seats.Lock()
	seat := r.seats.on[id]
	r.seats.Unlock()
	if seat == nil {
		return false, nil
	}
	return council.Shared(r.ledger, id)
}

// mayBegin refuses a single producer's block on parent while an earlier council may still make its first block there.
func (r *Repository) mayBegin(state dd.State, rec branch.Record, parent branch.Block) error {
	p, err := state.Protection(rec.ID)
	if err != nil || p == nil || p.From != parent.ID {
		return err
	}
	c, together, err := council.Next(r.ledger, rec.ID, parent)
	if err == nil && together {
		err = fault.New("AG0502", "Wait until then.", "the previous producers of %s may still make its next block until %s", rec.Name, time.UnixMilli(c.Until).UTC().Format(time.RFC3339))
	}
	return err
}

// agreed waits for the final answer to a stored request if this repository has a seat on its branch. Otherwise it returns a.
func (r *Repository) agreed(ctx context.Context, q request.Request, a Answer) (Answer, error) {
	if q.Kind == request.Merge {
		return r.agreedMerge(ctx, q, a)
	}
	if q.Kind != request.Transaction {
		return a, nil
	}
	h, err := sqlcontract.DecodeHeader(q.Data)
	if err != nil || len(h.Branch) != objectstore.HashSize {
		return a, nil //nolint:nilerr // the error is reported when the request runs
	}
	if together, err := r.sits(branch.ID(h.Branch)); err != nil || !together {
		return a, err
	}
	return r.final(ctx, q)
}

// final waits until a final block has a stored request, and returns its answer. If ctx ends first, the request stays stored.
func (r *Repository) final(ctx context.Context, q request.Request) (a Answer, err error) {
	h, err := sqlcontract.DecodeHeader(q.Data)
	if err != nil {
		return a, err
	}
	effects := effects{l: r.ledger}
	defer effects.close()
	for {
		agreed := r.seats.agreed.next()
		if ran, err := r.ledger.Ran(q.ID(), branch.ID(h.Branch)); err != nil {
			return a, err
		} else if ran {
			if a, ok, err := answered(r.ledger, q, effects.of); ok || err != nil {
				return a, err
			}
		}
		r.seats.Lock()
		why := r.seats.never[q.ID()]
		r.seats.Unlock()
		if why != nil {
			return Answer{Err: why}, nil
		}
		select {
		case <-agreed:
		case <-time.After(roundTime): // a fetch may have brought the block
		case <-ctx.Done():
			return Answer{Waiting: true}, nil
		}
	}
}

// broughtCall is a call that a local caller hands to a seat.
type broughtCall struct {
	request.Request
	kept chan error // gets nil when it is stored
}

// store stores a call for a branch that several producers make. Callers who come at the same time share the sync of the disk.
func (r *Repository) store(ctx context.Context, q request.Request) error {
	h, err := sqlcontract.DecodeHeader(q.Data)
	if err != nil {
		return err
	}
	r.seats.Lock()
	s := r.seats.on[branch.ID(h.Branch)]
	r.seats.Unlock()
	if s == nil {
		return r.keepNew(q)
	}
	b := broughtCall{q, make(chan error, 1)}
	select {
	case s.brought <- b:
	case <-s.ended:
		return r.keepNew(q)
	case <-ctx.Done():
		return ctx.Err()
	}
	return <-b.kept
}

func (r *Repository) keepNew(list ...request.Request) error {
	return r.update(func(b objectstore.Batch) error { return request.KeepNew(r.ledger, b, list) })
}

// callTogether is Call on a branch that several producers make together.
func (r *Repository) callTogether(ctx context.Context, t sqlcontract.VerifiedTransaction) (Result, error) {
	q, err := request.Of(t.Raw())
	if err != nil {
		return Result{}, err
	}
	st, err := request.Look(r.ledger, q)
	if err == nil && st.Problem == nil {
		err = r.store(ctx, st.Request)
	}
	if err != nil {
		return Result{}, err
	}
	a := Answer{Err: st.Problem}
	if a.Err == nil {
		soon, cancel := context.WithTimeout(ctx, finalWait)
		defer cancel()
		a, err = r.final(soon, q)
	}
	if err == nil && fault.Is(a.Err, "AG0434") { // another call used the idempotency key first, perhaps elsewhere
		j := &judge{Node: Node{Repository: r}, sees: r.ledger.For(t.Header().Account)}
		err = j.first(q, &a)
	}
	if err == nil && a.Waiting {
		err = fault.New("AG0808", "aergo status shows which producers do not answer. The call is stored and runs when enough of them answer again.", "the producers of the branch have not agreed on a block with the call in %v", finalWait)
	}
	if err = errors.Join(err, a.Err); err != nil {
		return Result{Transaction: t.ID()}, err
	}
	return a.Result, refusal(a.Receipt)
}

// Together is the status of a branch with several producers.
type Together struct {
	Members []objectstore.Account // producers of the next block
	Waiting []objectstore.Account // stand-bys, which replace members that lie or miss their turns
	Liars   []objectstore.Account // proven to have lied; they have no seat, or lose it when the epoch ends
	Signed  []objectstore.Account // signers of the head's certificate; nil: the council has made no block yet
	Seats   int                   // number of producers that the owner has asked for
	Quorum  int                   // number of members that must sign a block
	Missed  []int                 // for each member, how many more turns it has missed than kept lately; at 3 a stand-by can replace it
	Silent  []objectstore.Account // members that do not answer or miss their turns; nil if this repository has no seat
	Until   time.Time             // when the next council takes over if this one has made no block; zero: never
	Listens bool                  // this node does not vote in this epoch, because its folder may be an old copy
	Mute    []objectstore.Account // all members known not to vote for that reason
	Stopped bool                  // too few members vote: nothing is final until a member in Silent or Mute votes again
}

// Together returns nil if one producer makes the blocks of a branch alone.
func (s Node) Together(id branch.ID) (*Together, error) {
	list, err := council.Producers(s.ledger, id)
	if err != nil || len(list) == 0 {
		return nil, err
	}
	b, err := s.ledger.History().ReadHead(s.ledger.Store(), id)
	if err != nil {
		return nil, err
	}
	now, ok, err := council.Next(s.ledger, id, b)
	if err != nil {
		return nil, err
	}
	t := &Together{Members: list, Seats: len(list)}
	if ok {
		t = &Together{Members: now.Members, Waiting: now.Waiting, Liars: now.Liars, Seats: len(now.Members) + int(now.Vacant), Quorum: int(now.Quorum())}
		if now.Until > 0 {
			t.Until = time.UnixMilli(now.Until)
		}
	}
	for _, account := range t.Members {
		t.Missed = append(t.Missed, now.Missed(account))
	}
	lies, err := council.Lies(s.ledger, id)
	if err != nil {
		return nil, err
	}
	for _, lie := range lies { // proofs that are in no block yet
		if now.CheckLie(lie) == nil {
			t.Liars = append(t.Liars, lie.By)
		}
	}
	if b.Together(id) {
		if t.Signed, err = council.Signed(s.ledger, b); err != nil {
			return nil, err
		}
	}
	s.seats.Lock()
	defer s.seats.Unlock()
	if on := s.seats.on[id]; on != nil {
		t.Listens = on.listening.Load()
		for _, account := range t.Members {
			gone := account != on.account && on.unanswered(account)
			if !gone && on.mutes[account] || account == on.account && t.Listens {
				t.Mute = append(t.Mute, account)
			} else if gone || on.absent[account] {
				t.Silent = append(t.Silent, account)
			}
		}
		t.Stopped = len(t.Members)-len(t.Silent)-len(t.Mute) < t.Quorum
	}
	return t, err
}
