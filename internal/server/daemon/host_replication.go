package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"
	gosync "sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/peers/gossip"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// A host only fetches from the other hosts of its gossip, with its own key. So each ledger's directory decides which hosts get it.
// A watch for each ledger would keep all of them open, so a host asks for a list of stamps instead.

const (
	// offersEvery is how often a host asks another for its ledgers. A long list makes the pause longer.
	offersEvery = time.Second
	// offersRetry is the pause after a failure, also for a single ledger.
	offersRetry = 5 * time.Second
)

// replicates reports whether a host exchanges ledgers with others. Hosts with a store share their ledgers through that.
func (m hostService) replicates(s *server) bool {
	return s.Settings.Serve.GossipKey != "" && m.set.Store.Address == ""
}

// replicate fetches from each living member of the gossip, until ctx ends.
func (m hostService) replicate(ctx context.Context, s *server) {
	var running gosync.WaitGroup
	defer running.Wait()
	stops := map[gossip.Member]context.CancelFunc{}
	for {
		isAlive := slicesx.Set(s.gossip.Alive())
		for member, stop := range stops {
			if !isAlive[member] {
				stop()
				delete(stops, member)
			}
		}
		for member := range isAlive {
			if stops[member] != nil || member.URL == "" {
				continue
			}
			fetching, stop := context.WithCancel(sync.AsPeer(ctx))
			stops[member] = stop
			other := &otherHost{Member: member, host: m.Host, server: s, seen: map[objectstore.Hash]seenOffer{}}
			running.Go(func() { other.run(fetching) })
		}
		select {
		case <-s.gossip.Changed():
		case <-ctx.Done():
			return
		}
	}
}

// otherHost is a member of the gossip from which a host fetches.
type otherHost struct {
	gossip.Member
	host       *tenant.Host
	server     *server
	seen       map[objectstore.Hash]seenOffer // by ledger
	wasOffered map[hosting.Offer]bool         // the public ledgers of this host, at the last look
}

// seenOffer is the last exchange of a ledger.
type seenOffer struct {
	there, here hosting.Offer // before it
	at          time.Time
	err         error
}

// run fetches what has changed, until ctx ends. It reports failures that last.
func (o *otherHost) run(ctx context.Context) {
	task := "replicating with " + o.Name()
	defer o.server.health.Report(task, nil)
	send, done := hosting.Dial(sync.Address{URL: o.URL, Server: o.Pin})
	defer func() { done() }()

	for lastGood := time.Now(); ; {
		began := time.Now()
		offers, err := hosting.OpOffers.Do(ctx, &hosting.Client{Send: send, Key: o.host.Key}, hosting.None{})
		pause := max(offersEvery, 10*time.Since(began))
		if err != nil { // the session may have ended with a restart
			done()
			send, done = hosting.Dial(sync.Address{URL: o.URL, Server: o.Pin})
			pause = offersRetry
		}
		if isNoHost := fault.Is(err, fault.NotHosted) || fault.Is(err, fault.InvalidArgument); isNoHost || err == nil {
			err = errors.Join(o.withholdUnoffered(offers), o.fetchAll(ctx, offers.Ledgers))
		}
		if err == nil {
			lastGood = time.Now()
		}
		if err == nil || time.Since(lastGood) >= lagTimeout {
			o.server.health.Report(task, err)
		}
		if !notify.Sleep(ctx, pause) {
			return
		}
	}
}

// withholdUnoffered hides the public copies of those ledgers from strangers that the other host makes and no longer offers.
func (o *otherHost) withholdUnoffered(offers hosting.Offers) error {
	if offers.Host == "" {
		return nil
	}
	replicas, err := o.host.OpenReplicas()
	if err != nil {
		return err
	}
	isOffered := slicesx.Set(slicesx.Map(offers.Ledgers, func(there hosting.Offer) objectstore.Hash { return there.Ledger }))
	now := map[hosting.Offer]bool{}
	for _, here := range replicas {
		here.Stamp = ""
		now[here] = isOffered[here.Ledger]
		if was, isKnown := o.wasOffered[here]; isKnown && was == now[here] {
			continue
		}
		isChanged, err := o.host.Withhold(here.Place, offers.Host, !now[here])
		if err != nil {
			return fmt.Errorf("%s: %w", here.Place, err)
		}
		if isChanged && !now[here] {
			o.server.Log.Warn("the host of a public ledger no longer offers it, so only its members can read it here", "from", o.Name(), "place", here.Place)
		}
	}
	o.wasOffered = now
	return nil
}

// fetchAll exchanges the ledgers that have changed on either host. It returns the errors of all offered ledgers.
func (o *otherHost) fetchAll(ctx context.Context, offers []hosting.Offer) error {
	var failures []error
	seen := map[objectstore.Hash]seenOffer{}
	for _, there := range offers {
		if _, isSecondCopy := seen[there.Ledger]; isSecondCopy {
			continue
		}
		last, here := o.seen[there.Ledger], o.host.Find(there.Ledger)
		isDue := last.there != there || last.here != here
		if last.err != nil {
			isDue = time.Since(last.at) >= offersRetry
		}
		if isDue {
			last = o.try(ctx, there, here, last)
		}
		seen[there.Ledger] = last
		if last.err != nil && !isDeclined(last.err) {
			failures = append(failures, fmt.Errorf("%s: %w", there.Place, last.err))
		}
	}
	o.seen = seen
	return errors.Join(failures...)
}

// isDeclined reports whether one of the hosts does not want to exchange a ledger, which is no fault of either.
func isDeclined(err error) bool {
	return slices.ContainsFunc([]string{fault.AlreadyExists, fault.Archived, fault.Restricted, fault.PermissionDenied}, func(code string) bool {
		return fault.Is(err, code)
	})
}

// try exchanges one ledger, and logs a new failure.
func (o *otherHost) try(ctx context.Context, there, here hosting.Offer, last seenOffer) seenOffer {
	err := o.fetch(ctx, there, here)
	if err != nil && last.err == nil && ctx.Err() == nil {
		o.server.Log.Warn("a ledger is not replicated", "from", o.Name(), "place", there.Place, "error", err, "next", adviceOf(err))
	}
	return seenOffer{there: there, here: here, at: time.Now(), err: err}
}

func (o *otherHost) fetch(ctx context.Context, there, here hosting.Offer) error {
	if here.Place == "" && !o.server.ReplicateAll {
		return nil
	}
	if err := tenant.CheckPlace(there.Place); err != nil {
		return err
	}
	from := &sync.Client{Address: sync.Address{URL: o.URL + "/" + there.Place, Ledger: there.Ledger, Server: o.Pin}, Key: o.host.Key}
	defer from.Close()
	if here.Place == "" {
		if err := o.host.Adopt(ctx, there, from); err != nil {
			return err
		}
		o.server.Log.Info("a ledger came", "from", o.Name(), "place", there.Place)
		return nil
	}

	news, err := from.Look(ctx)
	if err != nil {
		return err
	}
	log := o.server.Log.With("place", here.Place)
	return o.host.Receive(here.Place, func(r *repo.Repository) error {
		tell := func(did repo.Pushed) { logChanges(log, o.Name(), did) }
		nobody := func() (objectstore.Account, bool) { return "", false } // so the link only fetches
		link := r.Node(o.host.Key).FollowWith(from, repo.FollowOptions{Recipient: nobody}, tell)
		return link.Settle(ctx, &news, true)
	})
}
