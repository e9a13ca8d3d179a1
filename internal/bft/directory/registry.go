package directory

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Config is a validator's identity, replica and connection to the others.
type Config struct {
	Account object.Account
	Sign    func(ballot object.Hash) (seal []byte, err error)

	Directory *dd.Directory
	Store     *objectstore.DB
	Accept    func([]dd.SealedBlock) error     // verifies blocks, and adds them to the directory
	Changed   func() <-chan struct{}           // the channel is closed when the directory changes next
	Place     func() (string, error)           // returns what to save with a vote
	OwnsVotes func(place string) (bool, error) // is false for votes that came with a copy or a restored backup

	// Send passes a message to another validator, which gives it to Receive. It may lose messages, and must not block.
	Send      func(to object.Account, message []byte)
	Log       func(error)
	Now       func() time.Time
	RoundTime time.Duration // how long a round takes at most when all is well
}

// Registry has the directory's validators that run in an open repository. The zero value has none. It is safe for concurrent use.
type Registry struct {
	mu        sync.Mutex // guards all fields
	nodes     map[object.Account]*node
	newcomers map[object.Account]bool // were served here before their appointment, so they lack no votes
	waiting   map[object.Account]int  // number of each sender's messages in the inboxes
}

// TakesPart reports whether an account exchanges messages about the directory's blocks. Besides the validators, the listed peers
// do, because they may be validators at a head that has not arrived yet.
func TakesPart(head dd.State, a object.Account) (bool, error) {
	if is := slices.Contains(head.Validators(), a); is || !head.HasValidators() {
		return is, nil
	}
	peers, err := head.Peers()
	return slices.ContainsFunc(peers, func(p dd.Peer) bool { return p.Account == a }), err
}

// Join registers a validator. run is nil if the account takes no part, or has joined already. Otherwise the caller must call run,
// which returns when ctx ends or the directory gets a single producer.
func (r *Registry) Join(head dd.State, c Config) (run func(context.Context), err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.nodes == nil {
		r.nodes, r.newcomers, r.waiting = map[object.Account]*node{}, map[object.Account]bool{}, map[object.Account]int{}
	}
	if !slices.Contains(head.Validators(), c.Account) {
		r.newcomers[c.Account] = true
	}
	if part, err := TakesPart(head, c.Account); err != nil || !part || r.nodes[c.Account] != nil {
		return nil, err
	}
	n := &node{
		Config: c, newcomer: r.newcomers[c.Account],
		inbox: make(chan inbound, maxWaiting*(dd.MaxCouncil+dd.MaxPeers)), submissions: make(chan *submission), stopped: make(chan struct{}),
	}
	r.nodes[c.Account] = n
	return func(ctx context.Context) {
		n.run(ctx)
		close(n.stopped)
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.nodes, c.Account)
		for len(n.inbox) > 0 {
			r.waiting[(<-n.inbox).from]--
		}
	}, nil
}

// Validates reports whether one of the validators of a head runs here.
func (r *Registry) Validates(head dd.State) bool { return r.validator(head) != nil }

func (r *Registry) validator(head dd.State) *node {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, a := range head.Validators() {
		if n := r.nodes[a]; n != nil {
			return n
		}
	}
	return nil
}

// Submit has the validators agree on a block with the operations, and returns when this replica has that block, or the directory
// refuses them. If ctx ends or the validator stops first, it fails with fault.OutcomeUnknown.
func (r *Registry) Submit(ctx context.Context, head dd.State, ops []dd.SignedOperation) error {
	n := r.validator(head)
	if n == nil {
		return errNotValidator()
	}
	if fork, err := n.Directory.StandingFork(head); err != nil {
		return err
	} else if fork != nil {
		return head.Refusal(*fork)
	}
	if _, err := head.Draft(n.Now().UnixMilli(), ops); err != nil {
		return err
	}
	reason := n.await(ctx, ops)
	head, err := n.Directory.Head()
	if err != nil {
		return err
	}
	for _, op := range ops {
		if applied, err := head.Applied(op); err != nil {
			return err
		} else if !applied {
			return reason
		}
	}
	return nil
}

// await submits operations, and returns why the wait for them has ended.
func (n *node) await(ctx context.Context, ops []dd.SignedOperation) error {
	done := make(chan error, 1)
	select {
	case n.submissions <- &submission{ops, func(reason error) { done <- reason }}:
	case <-n.stopped:
	case <-ctx.Done():
	}
	select {
	case reason := <-done:
		return reason
	case <-n.stopped:
	case <-ctx.Done():
	}
	return fault.New(fault.OutcomeUnknown, "Start the validators that are down, and look for the change: aergo dd log\nIf too many are lost for good, the admins can replace them: aergo dd producer WHO",
		"the validators of the directory have not agreed on the change in time. It may take effect when enough of them answer again")
}

// envelope is a message as it is sent. It names the receiver, because a server has several keys.
type envelope struct {
	_       struct{} `cbor:",toarray"`
	To      object.Account
	Message message
}

// IsMessage tells a message of this package, which is a CBOR array, from one about a branch, which is a map.
func IsMessage(data []byte) bool {
	const arrayOfTwo = 0x82
	return len(data) > 0 && data[0] == arrayOfTwo
}

// Receive passes on the message of an authenticated account, which the caller has checked with TakesPart.
func (r *Registry) Receive(from object.Account, data []byte) error {
	var e envelope
	if err := wire.UnmarshalLimit(data, &e, maxMessage); err != nil {
		return fault.New(fault.ProtocolViolation, "", "the message cannot be read: %w", err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	n := r.nodes[e.To]
	if n == nil || from == e.To || r.waiting[from] == maxWaiting || len(n.inbox) == cap(n.inbox) {
		return nil // the sender will ask again
	}
	r.waiting[from]++
	n.inbox <- inbound{from, &e.Message, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.waiting[from]--
	}}
	return nil
}
