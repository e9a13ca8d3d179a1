package validator

import (
	"context"
	"crypto"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	syncing "github.com/aergo-git/aergo-git/sync"
)

// Seats has the seats of an open repository. The zero value has none. Several goroutines may use it.
type Seats struct {
	mu    sync.Mutex
	on    map[branch.ID]*seat
	never map[objectstore.Hash]error // why this producer did not admit a request

	agreed notify.Signal // sent after the producers of a branch have agreed on a block, or this producer has refused a request
}

// Producer is who takes seats.
type Producer struct {
	Account objectstore.Account
	Key     crypto.Signer
	// Send passes a message to another producer, which gives it to Hear. It may lose messages, and must not block.
	Send func(to objectstore.Account, message []byte)
	Log  func(error)
}

// Take gives the producer a seat on a branch, unless the branch has a seat here or he is none of its producers. Then run is nil.
// Otherwise the caller must call run, which takes part in consensus until ctx ends, and then frees the seat.
func (all *Seats) Take(l *ledger.Ledger, rec branch.Record, by Producer, repo Repository) (run func(context.Context), err error) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.on[rec.ID] != nil {
		return nil, nil
	}
	if is, err := produces(l, rec.ID, by.Account); err != nil || !is {
		return nil, err
	}
	s := &seat{
		all: all, repo: repo, ledger: l, rec: rec, key: by.Key, account: by.Account, send: by.Send, log: by.Log,
		bell: make(chan struct{}, 1), brought: make(chan broughtCall), ended: make(chan struct{}), done: make(chan worked, 2),
		ahead: map[objectstore.Account]claim{}, oldest: map[objectstore.Account]claim{}, told: map[objectstore.Hash]bool{},
		members: map[objectstore.Account]*member{}, asks: map[asked]bool{},
	}
	if all.on == nil {
		all.on = map[branch.ID]*seat{}
	}
	all.on[rec.ID] = s
	return func(ctx context.Context) {
		s.run(ctx)
		all.mu.Lock()
		defer all.mu.Unlock()
		delete(all.on, rec.ID)
	}, nil
}

func produces(l *ledger.Ledger, id branch.ID, account objectstore.Account) (bool, error) {
	list, err := validatorset.Producers(l, id)
	return slices.Contains(list, account), err
}

// Has tells whether a branch has a seat here.
func (all *Seats) Has(id branch.ID) bool { return all.of(id) != nil }

func (all *Seats) of(id branch.ID) *seat {
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.on[id]
}

// Hear passes the message of an authenticated account to its seat. It fails with AG0501 if the account is none of the branch's
// producers, and with AG0805 if the message is damaged. With a nil message it only checks whether the account may send any.
func (all *Seats) Hear(from objectstore.Account, message []byte) error {
	if message == nil {
		all.mu.Lock()
		defer all.mu.Unlock()
		for id, s := range all.on {
			if is, err := produces(s.ledger, id, from); err != nil || is {
				return err
			}
		}
		return Stranger()
	}
	h := heard{from: from, load: len(message) + messageLoad}
	if err := wire.UnmarshalLimit(message, &h.spoken, syncing.MaxSpoken); err != nil {
		return fault.New(fault.ProtocolViolation, "", "the message cannot be read: %w", err)
	}
	all.mu.Lock()
	defer all.mu.Unlock()
	s := all.on[h.Branch]
	if s == nil || from == s.account {
		return Stranger()
	}
	if is, err := produces(s.ledger, h.Branch, from); err != nil || !is {
		return errors.Join(err, Stranger())
	}
	m := s.member(from)
	m.last, m.mute = time.Now(), h.Listens
	if m.load+h.load > maxLoad {
		return nil // the seat is overloaded; the sender will ask again
	}
	m.load += h.load
	s.heard = append(s.heard, h)
	s.ring()
	return nil
}

// Stranger returns the refusal of a message from somebody who is no producer.
func Stranger() error {
	return fault.New(fault.PermissionDenied, "Ask the owner to appoint you: aergo branch protect --producers", "you are not one of the producers of this branch")
}

// Keep lets the seat of a branch store a call, so that callers who come at the same time share the sync of the disk. It returns
// false if the branch has no seat.
func (all *Seats) Keep(ctx context.Context, id branch.ID, q request.Request) (bool, error) {
	s := all.of(id)
	if s == nil {
		return false, nil
	}
	b := broughtCall{q, make(chan error, 1)}
	select {
	case s.brought <- b:
		return true, <-b.kept
	case <-s.ended:
		return false, nil
	case <-ctx.Done():
		return false, ctx.Err()
	}
}

// Await calls look now, and whenever a request may have got its answer, until look is done or fails. look gets the reason for which
// this producer has refused the request, or nil. Await returns false if ctx ends first.
func (all *Seats) Await(ctx context.Context, id objectstore.Hash, look func(refusal error) (done bool, err error)) (bool, error) {
	for {
		agreed := all.agreed.Next()
		if done, err := look(all.refusal(id)); done || err != nil {
			return done, err
		}
		select {
		case <-agreed:
		case <-time.After(RoundTime): // a fetch may have brought the block
		case <-ctx.Done():
			return false, nil
		}
	}
}

func (all *Seats) refusal(id objectstore.Hash) error {
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.never[id]
}

func (all *Seats) refused(id objectstore.Hash) bool { return all.refusal(id) != nil }

// Again forgets the refusals of requests that are submitted again.
func (all *Seats) Again(list ...request.Request) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, q := range list {
		delete(all.never, q.ID())
	}
}

// Checking tells whether another producer of a branch is checking the source of a merge.
func (all *Seats) Checking(id branch.ID, source objectstore.Hash) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	if s := all.on[id]; s != nil {
		for _, m := range s.members {
			if m.wants.lacks(source) && m.wants.checks {
				return true
			}
		}
	}
	return false
}

// Presence is what a seat knows of the members that do not vote.
type Presence struct {
	Listens bool                  // this seat does not vote, because its folder may be an old copy
	Mute    []objectstore.Account // all members that do not vote for that reason
	Silent  []objectstore.Account // members that do not answer or miss their turns
}

// Presence returns false if the branch has no seat here.
func (all *Seats) Presence(id branch.ID, members []objectstore.Account) (p Presence, ok bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	s := all.on[id]
	if s == nil {
		return p, false
	}
	p.Listens = s.listening.Load()
	for _, account := range members {
		gone := account != s.account && s.unanswered(account)
		if m := s.member(account); !gone && m.mute || account == s.account && p.Listens {
			p.Mute = append(p.Mute, account)
		} else if gone || m.absent {
			p.Silent = append(p.Silent, account)
		}
	}
	return p, true
}
