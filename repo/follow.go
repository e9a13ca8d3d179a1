package repo

import (
	"context"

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
// its conflicts are resolved, or new blocks have ended them.
//
// The node's key authenticates the link to the other replica; with a nil key the link is anonymous and only
// fetches. The link calls tell with the result of each fetch and push; tell may be nil.
func (s Node) Follow(to Peer, tell func(Pushed)) *sync.Link {
	return s.FollowWith(to, FollowOptions{}, tell)
}

// FollowOptions say what a link sends.
type FollowOptions struct {
	// Recipient is for a replica that the user has not chosen. It returns the account for which that replica reads the ledger. The link
	// then sends only the blocks and requests that this account may read, and none while it is unknown. In any case it runs the
	// requests that wait there for its key, and returns those that it refuses.
	Recipient func() (account objectstore.Account, isKnown bool)
}

// FollowWith is [Node.Follow] with options.
func (s Node) FollowWith(to Peer, o FollowOptions, tell func(Pushed)) *sync.Link {
	if tell == nil {
		tell = func(Pushed) {}
	}
	report := func(fetched Fetched, sent []SentBranch) { tell(Pushed{Fetched: fetched, Sent: sent}) }
	pair := s.replica().Pair(s.key, to, o.Recipient, linkRequests{s, to, tell}, report)
	return &sync.Link{Pair: gatedPair{pair, s.Repository}}
}

// gatedPair applies the checks of a method that writes to the work of a link, and lets that wait for open transactions.
type gatedPair struct {
	sync.Pair
	r *Repository
}

// Settle implements sync.Pair.
func (p gatedPair) Settle(ctx context.Context, there *sync.News, anew bool) error {
	if err := p.r.admitWrite(ctx); err != nil {
		return err
	}
	task := p.r.newLinkTask()
	defer task.Resume()
	return p.Pair.Settle(task.Context(ctx), there, anew)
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
	s.outbox.linkWaiters.Add(1)
	defer s.outbox.linkWaiters.Add(-1)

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
				err = dropUnreadable(s.ledger, list[i], &a)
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
