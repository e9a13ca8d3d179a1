package gateway

import (
	"context"
	"crypto"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/gateway/preview"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

const (
	// producerTimeout is how long a write waits for a remote producer. After that it is pending.
	producerTimeout = 10 * time.Second

	// maxRequests is how many requests a client may submit together.
	maxRequests = 1000
)

// Submit runs signed requests, or stores them for their producer and waits for it if it is connected. Answer i belongs to request
// i. It is pending if Waiting is set, and refused if it has an Err or a failed receipt. An anonymous client acts as the account
// that signed each request. promised receives the promises of ordered transactions, and may be nil.
func (s *Session) Submit(ctx context.Context, list []request.Request, promised func(repo.Ordered)) ([]repo.Answer, error) {
	if s.Hidden && (len(list) == 0 || len(list) > maxRequests) { // no signature has identified the client
		return nil, sync.Denied()
	}
	if len(list) > maxRequests {
		return nil, fault.New(fault.InvalidArgument, "Send them in several parts.", "%d requests were sent at once, and the limit is %d", len(list), maxRequests)
	}
	if s.Account == "" {
		if err := CheckBan(s.Dir(), slicesx.Map(list, request.Request.Account)...); err != nil {
			return nil, err
		}
	}
	node := s.Node(s.Producer)
	if s.Client.Signer != nil && len(list) == 1 {
		if st, err := request.Look(s.View.Ledger(), list[0]); err == nil { // otherwise the answer says what is wrong
			node = s.nodeFor(st.Branch)
		}
	}
	if promised != nil {
		node = node.WithPromises(promised)
	}
	return s.run(ctx, list, func(ctx context.Context) ([]repo.Answer, error) { return node.Accept(ctx, s.Account, list) })
}

// SubmitOne is Submit for one request, whose refusal is an error. A call with a failed receipt is none.
func (s *Session) SubmitOne(ctx context.Context, q request.Request) (repo.Answer, error) {
	answers, err := s.Submit(ctx, []request.Request{q}, nil)
	if err != nil {
		return repo.Answer{}, err
	}
	return answers[0], answers[0].Err
}

// Call signs a call with the key of the client's token, and submits it.
func (s *Session) Call(ctx context.Context, call repo.Call) (repo.Answer, error) {
	return s.call(ctx, call, repo.CallOptions{})
}

// Commit is Call for protocols that know only success and failure. It succeeds only if a block has applied the call. The result may lack Changes.
//
// If the producer is not connected, the call is not stored (AG0809): a client that gets an error must not find its write applied
// hours later. If the producer has the call and does not answer in time, the outcome is unknown (AG0808).
func (s *Session) Commit(ctx context.Context, call repo.Call) (repo.Result, error) {
	a, err := s.call(ctx, call, repo.CallOptions{Brief: true, NoQueue: !s.connected()})
	switch {
	case err != nil:
		return repo.Result{}, err
	case a.Err != nil:
		return repo.Result{}, a.Err
	case a.Waiting:
		return repo.Result{}, fault.New(fault.OutcomeUnknown, "Do not repeat the write before you have read whether it was applied.",
			"the producer has not responded in time, so the outcome is unknown: transaction %s is stored, and may still be applied", a.Summary.Transaction.Short())
	}

	err = a.ReceiptError()
	if why := fault.Of(err); why != nil && why.Next == "" && !a.Block.IsZero() {
		why.Next = s.adviceAfterFailure(a.Summary.Transaction.Short())
	}
	return a.Result, err
}

// adviceAfterFailure tells the client where to find a transaction that has failed.
func (s *Session) adviceAfterFailure(id string) string {
	if s.Admit(Unrestricted, "clone") != nil { // aergo show needs a clone
		return "No row changed. The ledger records the attempt as transaction " + id + "."
	}
	return "No row changed. The ledger records the attempt: aergo show " + id
}

func (s *Session) call(ctx context.Context, call repo.Call, o repo.CallOptions) (repo.Answer, error) {
	if err := s.Client.May(call.Contract, call.Action); err != nil {
		return repo.Answer{}, err
	}
	a, err := s.signAndSubmit(ctx, call, o)
	if err != nil || a.Block.IsZero() {
		return a, err
	}
	if err := s.KeepPublished(call.Branch); err != nil {
		return a, fmt.Errorf("the write is stored, but clones cannot fetch it yet: %w", err)
	}
	return a, nil
}

func (s *Session) signAndSubmit(ctx context.Context, call repo.Call, o repo.CallOptions) (repo.Answer, error) {
	node := s.nodeFor(call.Branch)
	if call.IsGroup() {
		return s.callGroup(ctx, node, call)
	}

	signed, err := node.SignFor(ctx, s.Client.Signer, call)
	if err != nil {
		return repo.Answer{}, err
	}
	answers, err := s.run(ctx, []request.Request{signed.Request()}, func(ctx context.Context) ([]repo.Answer, error) {
		a, err := node.CallFor(ctx, s.Account, signed, o)
		return []repo.Answer{a}, err
	})
	if err != nil {
		return repo.Answer{}, err
	}
	return answers[0], nil
}

// nodeFor returns the node that makes the blocks when the client's token writes on a branch.
func (s *Session) nodeFor(name string) repo.Node {
	return s.Node(preview.Producer(s.Repository, s.Producer, s.Client.Signer, name))
}

// A writeFunc hands signed requests to a node. It may be called again, and must then hand over the same bytes.
type writeFunc func(context.Context) ([]repo.Answer, error)

// run charges the requests of a write to the upload quota, runs the write, and waits for the producer of those that are pending.
func (s *Session) run(ctx context.Context, list []request.Request, write writeFunc) ([]repo.Answer, error) {
	if s.Upload != nil {
		size := 0
		for _, q := range list {
			size += len(q.Data) + len(q.Arguments)
		}
		if err := s.Upload(size); err != nil && s.Hidden {
			return nil, sync.Denied()
		} else if err != nil {
			return nil, err
		}
	}
	defer s.Slot.Yield(ctx)()
	answers, err := s.writeWithLease(context.WithoutCancel(ctx), write)
	if err != nil {
		return nil, err
	}
	if s.Hidden && !slices.ContainsFunc(answers, func(a repo.Answer) bool { return !fault.Is(a.Err, fault.PermissionDenied) }) {
		return nil, answers[0].Err // no signer is allowed to know that the ledger exists
	}
	if err := s.Await(ctx, list, answers); err != nil {
		return nil, err
	}
	for i := range answers {
		s.Client.Activity.Fail(answers[i].Err)
		if answers[i].Waiting {
			answers[i].Summary.Transaction = list[i].ID()
		}
	}
	return answers, nil
}

// writeWithLease runs a write. On a host it tries again if another host has written meanwhile; no request runs twice.
func (s *Session) writeWithLease(ctx context.Context, write writeFunc) ([]repo.Answer, error) {
	answers, err := write(ctx)
	if s.Upload == nil || !fault.Is(err, fault.Fenced) {
		return answers, err
	}

	err = Unfenced(func() (err error) {
		if err := s.Upload(0); err != nil {
			return err
		}
		answers, err = write(ctx)
		return err
	})
	return answers, err
}

// Unfenced runs write again while it fails because another host has taken the write lease. write must take the lease itself.
func Unfenced(write func() error) error {
	for began, pause := time.Now(), 5*time.Millisecond; ; pause = min(2*pause, 200*time.Millisecond) {
		if err := write(); !fault.Is(err, fault.Fenced) || time.Since(began) > producerTimeout {
			return err
		}
		time.Sleep(rand.N(pause)) // two hosts must not take the lease from each other in step
	}
}

// Await replaces the pending answers by those of the producer, if it is connected and answers in time. The commands that a server
// runs use it as [repo.Options.Await].
func (l Ledger) Await(ctx context.Context, list []request.Request, answers []repo.Answer) error {
	if !slices.ContainsFunc(answers, func(a repo.Answer) bool { return a.Waiting }) || !l.connected() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, producerTimeout)
	defer cancel()
	return l.Node(nil).AwaitForwarded(ctx, list, answers)
}

// ProducerFollows reports whether one of the replicas that follow this server makes the blocks of main in its place. That
// replica runs stored requests at once, although this server has no connection of its own to it.
func (l Ledger) ProducerFollows(followers []sync.Follower) bool {
	return slices.ContainsFunc(followers, func(f sync.Follower) bool { return f.Key != nil && l.ProducesMain(keys.Public(f.Key)) }) &&
		(l.Producer == nil || !l.ProducesMain(l.Producer))
}

// ProducesMain reports whether a key may make the next block of main alone.
func (l Ledger) ProducesMain(key crypto.Signer) bool {
	r := l.Repository.Ledger()
	state, err := r.DD().Head()
	if err != nil {
		return false // a write finds the same error
	}
	rec, err := r.Record(string(branch.Main))
	if err != nil {
		return false
	}
	account, _, err := state.Signer(nil, key)
	return err == nil && r.MayProduce(state, account, rec) == nil
}

// callGroup commits several transactions together.
func (s *Session) callGroup(ctx context.Context, node repo.Node, call repo.Call) (a repo.Answer, err error) {
	if err := s.Admit(Unrestricted, "commit a transaction of this size"); err != nil {
		return a, err
	}
	if s.Upload != nil {
		if err := s.Upload(call.Size()); err != nil {
			return a, err
		}
	}
	defer s.Slot.Yield(ctx)()
	a.Result, err = s.Delivering(node, call.Branch).Call(context.WithoutCancel(ctx), s.Client.Signer, call)
	if a.Waiting = err == nil && a.Block.IsZero(); a.Waiting {
		a.Summary.Transaction = a.Transaction
	}
	return a, err
}

// Delivering returns the view through which a node's client writes on a branch. If this server is connected to another producer, the
// view's changes go there, and wait for its answer.
func (l Ledger) Delivering(node repo.Node, branch string) *repo.Repository {
	r := node.Sealing(branch)
	if !l.connected() {
		return r
	}
	return r.Via(repo.Origin{Await: l.Await})
}
