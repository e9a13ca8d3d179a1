package repo

import (
	"context"
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/replicate"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// Peer is a replica that announces its changes. It is a Target with the method Watch of a *sync.Client.
type Peer = replicate.Peer

// Follow returns a link whose Run keeps this replica and another one in sync. The directory and the blocks of all
// producers go both ways. A branch that the other replica does not show is not sent until it has been pushed once, because
// perhaps nobody there may read it. Requests are forwarded towards the producers of their branches; if the node's key
// is the producer, the link runs them. A refused request comes back with the reason, and request.Kept lists it.
//
// Edits that have waited in this replica are planned as by [Repository.PushWork]. What a plan keeps here is reported once, and is sent when
// its conflicts are resolved.
//
// The node's key authenticates the link to the other replica; with a nil key the link is anonymous and only
// fetches. The link calls tell with the result of each fetch and push; tell may be nil.
func (s Node) Follow(to Peer, tell func(Pushed)) *sync.Link {
	if tell == nil {
		tell = func(Pushed) {}
	}
	report := func(fetched Fetched, sent []SentBranch) { tell(Pushed{Fetched: fetched, Sent: sent}) }
	pair := s.replica().Pair(s.key, to, linkRequests{s, to, tell}, report)
	return &sync.Link{Pair: gatedPair{pair, s.Repository}}
}

// gatedPair applies the checks of a method that writes to the work of a link.
type gatedPair struct {
	sync.Pair
	r *Repository
}

// Settle implements sync.Pair.
func (p gatedPair) Settle(ctx context.Context, there *sync.News, anew bool) error {
	if err := p.r.admitWrite(ctx); err != nil {
		return err
	}
	return p.Pair.Settle(ctx, there, anew)
}

// UntilClosed lets the link end with the repository.
func (p gatedPair) UntilClosed(ctx context.Context) (context.Context, context.CancelFunc) {
	return p.r.untilClosed(ctx)
}

// AwaitForwarded waits for the answers to stored requests that a link forwards to their producer, see Follow. It
// replaces each waiting entry of answers until none is left, except those that a plan keeps here, or ctx ends.
// answers[i] belongs to list[i].
func (s Node) AwaitForwarded(ctx context.Context, list []request.Request, answers []Answer) error {
	if err := s.checkOpen(); err != nil {
		return err
	}

	effects := changeReader{l: s.ledger}
	defer effects.close()
	for {
		changed := s.changed.Next() // before looking, otherwise an answer could be missed
		waits := false
		for i := range answers {
			if !answers[i].Waiting {
				continue
			}
			a, ran, err := priorAnswer(s.ledger, list[i], effects.read)
			if err == nil {
				err = s.dropUnreadable(list[i], &a)
			}
			if err != nil {
				return err
			}
			q, err := request.Stored(s.ledger, list[i].ID())
			switch {
			case ran:
				answers[i] = a
			case err == nil && q.Refused != nil:
				answers[i].Waiting, answers[i].Err = false, q.Refused.Fault()
			case !s.outbox.isHeld(list[i].ID()):
				waits = true
			}
		}
		if !waits {
			return nil
		}
		select {
		case <-changed:
		case <-s.lifetime.Done():
			return s.checkOpen()
		case <-ctx.Done():
			return nil
		}
	}
}

// linkRequests implements replicate.Requests, which describes its methods.
type linkRequests struct {
	Node
	to   Peer
	tell func(Pushed)
}

func (p linkRequests) RunStored(ctx context.Context) error { return p.runStored(ctx, p.key) }

func (p linkRequests) IsHeld(id objectstore.Hash) bool { return p.outbox.isHeld(id) }

func (p linkRequests) Forward(ctx context.Context, ready []request.Status) (Fetched, map[objectstore.Hash]error, error) {
	needsPlan, err := p.hasWaitingEdits(ready)
	if err != nil {
		return Fetched{}, nil, err
	}
	if !needsPlan {
		return p.send(ctx, ready)
	}

	release, err := p.outbox.takeTurn(ctx)
	if err != nil {
		return Fetched{}, nil, err
	}
	defer release()
	if ready, err = p.planWaiting(ctx, ready); err != nil {
		return Fetched{}, nil, err
	}
	return p.send(ctx, ready)
}

// send is Forward for requests that need no further plan.
func (p linkRequests) send(ctx context.Context, ready []request.Status) (Fetched, map[objectstore.Hash]error, error) {
	p.outbox.stopHolding(ready) // a push may have sent them, or the edit before them may be dropped

	retry := map[objectstore.Hash]error{}
	var did Pushed
	err := p.deliver(ctx, p.to, ready, FetchOptions{}, &did, func(b objectstore.Batch, a Answer) error {
		mayRun, err := p.storeProducersRefusal(b, a)
		if mayRun { // try again later
			retry[a.Summary.Transaction] = a.Err
		}
		return err
	})
	stranded, failure := p.refuseStrandedAfter(ready, did.Answers)
	err = errors.Join(err, failure)
	for i, a := range did.Answers {
		if why := stranded[a.Summary.Transaction]; why != nil {
			did.Answers[i].Err = why
			delete(retry, a.Summary.Transaction)
		}
		// With AG0806 the block comes later, or the other replica is about to drop it.
		if fault.Is(a.Err, fault.BlockWithheld) || retry[a.Summary.Transaction] != nil {
			did.Answers[i].Waiting, did.Answers[i].Err = true, nil
		}
	}
	if len(did.Answers) > 0 {
		p.tell(did)
	}
	return did.Fetched, retry, err
}

func (p linkRequests) ReportCompleted() error {
	var did Pushed
	effects := changeReader{l: p.ledger}
	defer effects.close()
	var ran []objectstore.Hash
	if err := request.Each(p.ledger, func(id objectstore.Hash, data []byte) error {
		q, err := request.Parse(data)
		if err != nil {
			return err
		}
		if q.HasTransactions() { // there may be thousands
			if on, err := p.ledger.Appearances(id); err != nil || len(on) == 0 {
				return err
			}
		}
		a, ok, err := priorAnswer(p.ledger, q, effects.read)
		if ok {
			did.Answers, ran = append(did.Answers, a), append(ran, id)
		}
		return err
	}); err != nil || len(ran) == 0 {
		return err
	}
	p.tell(did)
	return p.pipeline.Update(func(b objectstore.Batch) error { return request.Drop(p.ledger, b, ran...) })
}
