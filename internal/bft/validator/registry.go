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

// Registry has the running validators of an open repository, by branch. The zero value has none. It is safe for concurrent
// use.
type Registry struct {
	mu       sync.Mutex
	nodes    map[branch.ID]*node
	refusals map[objectstore.Hash]error // why this validator did not admit a request

	decided notify.Signal // sent after the validators of a branch have agreed on a block, or this validator has refused a request
}

// Config is a validator's identity and its connection to the others.
type Config struct {
	Account objectstore.Account
	Key     crypto.Signer
	// Send passes a message to another validator, which gives it to Receive. It may lose messages, and must not block.
	Send func(to objectstore.Account, message []byte)
	Log  func(error)
}

// Join registers a validator on a branch. run is nil if the branch has one here already, or if the account is not among its
// validators. Otherwise the caller must call run, which takes part in consensus until ctx ends, and then unregisters the
// validator.
func (r *Registry) Join(l *ledger.Ledger, rec branch.Record, by Config, repo Repository) (run func(context.Context), err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.nodes[rec.ID] != nil {
		return nil, nil
	}
	if is, err := isValidator(l, rec.ID, by.Account); err != nil || !is {
		return nil, err
	}
	n := &node{
		registry: r, repo: repo, ledger: l, rec: rec, key: by.Key, account: by.Account, send: by.Send, log: by.Log,
		inboxReady: make(chan struct{}, 1), submissions: make(chan submission), stopped: make(chan struct{}), results: make(chan taskResult, 2),
		ahead: map[objectstore.Account]claim{}, oldest: map[objectstore.Account]claim{}, forwarded: map[objectstore.Hash]bool{},
		members: map[objectstore.Account]*member{}, blockRequests: map[blockRequest]bool{},
		callers: map[objectstore.Hash]chan<- *ledger.Found{}, unitsSentAt: map[objectstore.Hash]time.Time{},
	}
	n.blockCalls.Limit = recentBlocks
	if r.nodes == nil {
		r.nodes = map[branch.ID]*node{}
	}
	r.nodes[rec.ID] = n
	return func(ctx context.Context) {
		n.run(ctx)
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.nodes, rec.ID)
	}, nil
}

func isValidator(l *ledger.Ledger, id branch.ID, account objectstore.Account) (bool, error) {
	list, err := validatorset.Producers(l, id)
	return slices.Contains(list, account), err
}

// Has tells whether a branch has a node here.
func (r *Registry) Has(id branch.ID) bool { return r.lookup(id) != nil }

func (r *Registry) lookup(id branch.ID) *node {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.nodes[id]
}

// Receive passes the message of an authenticated account to its node. It fails with AG0501 if the account is not one of the branch's
// validators, and with AG0805 if the message is damaged. With an empty message it only checks whether the account may send any.
func (r *Registry) Receive(from objectstore.Account, message []byte) error {
	if len(message) == 0 {
		r.mu.Lock()
		defer r.mu.Unlock()
		for id, n := range r.nodes {
			if is, err := isValidator(n.ledger, id, from); err != nil || is {
				return err
			}
		}
		return NotValidatorError()
	}
	h := inbound{from: from, load: len(message) + messageLoad}
	if err := wire.UnmarshalLimit(message, &h.envelope, syncing.MaxSpoken); err != nil {
		return fault.New(fault.ProtocolViolation, "", "the message cannot be read: %w", err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	n := r.nodes[h.Branch]
	if n == nil || from == n.account {
		return NotValidatorError()
	}
	if is, err := isValidator(n.ledger, h.Branch, from); err != nil || !is {
		return errors.Join(err, NotValidatorError())
	}
	m := n.member(from)
	m.lastSeen, m.observing = time.Now(), h.Listens
	if m.load+h.load > maxLoad {
		return nil // the node is overloaded; the sender will ask again
	}
	m.load += h.load
	n.inbox = append(n.inbox, h)
	n.signalInbox()
	return nil
}

// NotValidatorError returns the error for a message from an account that is not a validator of the branch.
func NotValidatorError() error {
	return fault.New(fault.PermissionDenied, "Ask the owner to appoint you: aergo branch protect --producers", "you are not one of the validators of this branch")
}

// Await calls poll now, and whenever a request may have been decided, until poll is done or fails. poll gets the reason for
// which this validator has refused the request, or nil. Await returns false if ctx ends first.
func (r *Registry) Await(ctx context.Context, id objectstore.Hash, poll func(refusal error) (done bool, err error)) (bool, error) {
	for {
		agreed := r.decided.Next()
		if done, err := poll(r.refusal(id)); done || err != nil {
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

func (r *Registry) refusal(id objectstore.Hash) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.refusals[id]
}

func (r *Registry) refused(id objectstore.Hash) bool { return r.refusal(id) != nil }

// ForgetRefusals forgets the refusals of requests that are submitted again.
func (r *Registry) ForgetRefusals(list ...request.Request) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, q := range list {
		delete(r.refusals, q.ID())
	}
}

// Checking tells whether another validator of a branch is checking the source of a merge.
func (r *Registry) Checking(id branch.ID, source objectstore.Hash) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if n := r.nodes[id]; n != nil {
		for _, m := range n.members {
			if m.wants.lacks(source) && m.wants.checks {
				return true
			}
		}
	}
	return false
}

// UnitRound returns the last round in which the node of a branch had a unit to propose. A large unit needs several rounds, so each of
// them is progress.
func (r *Registry) UnitRound(id branch.ID) uint64 {
	n := r.lookup(id)
	if n == nil {
		return 0
	}
	return n.unitRound.Load()
}

// Presence is what a node knows of the members that do not vote.
type Presence struct {
	Observing bool                  // this node does not vote, because its folder may be a restored backup
	Observers []objectstore.Account // all members that do not vote for that reason
	Silent    []objectstore.Account // members that do not respond or miss their rounds
}

// Presence returns false if the branch has no node here.
func (r *Registry) Presence(id branch.ID, members []objectstore.Account) (p Presence, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := r.nodes[id]
	if n == nil {
		return p, false
	}
	p.Observing = n.observing.Load()
	for _, account := range members {
		gone := account != n.account && n.unresponsive(account)
		if m := n.member(account); !gone && m.observing || account == n.account && p.Observing {
			p.Observers = append(p.Observers, account)
		} else if gone || m.absent {
			p.Silent = append(p.Silent, account)
		}
	}
	return p, true
}
