package daemon

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"log/slog"
	"maps"
	"slices"
	gosync "sync"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	exchange "github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/peers/gossip"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// peerPause is the longest time between two tries to reach a peer that the user has not chosen. It may get the ledger at any time.
const peerPause = 15 * time.Second

// Follower keeps the links of an open repository to the replicas that it follows.
type Follower struct {
	repo        *repo.Repository
	Key         crypto.Signer               // nil: anonymous
	machine     objectstore.Account         // of this server's own key
	machineKey  crypto.Signer               // for replicas that refuse Key
	gossip      atomic.Pointer[gossip.List] // the user's other machines; set while requests already arrive
	replication *sync.Server                // of this server; nil if it does not listen. Set before run, as serves is
	serves      string                      // see sync.Client.Serves
	log         *slog.Logger
	ctx         context.Context

	// refreshing is held from reading the wanted replicas until their links are set, so that an older list cannot replace a newer one.
	refreshing gosync.Mutex

	mu    gosync.Mutex
	links map[string]*followedRemote // by address
	ended gosync.WaitGroup

	unfollowed error     // why the last refresh could not start all links
	keptUp     time.Time // when this replica last had a working link to a member, or needed none
}

// wantedRemote is a replica that the server is to follow.
type wantedRemote struct {
	tracking.Remote
	machine   objectstore.Account // the account of its server, if that is known
	member    bool                // one of the user's other machines, which perhaps lacks the ledger
	chosen    bool                // the user has chosen to follow it, so it is no peer from the directory
	server    string              // of a member, its sync.Address.ServerID
	isTrusted bool                // the member is the origin, to which the user pushes anyway
}

// followedRemote is the link to one replica.
type followedRemote struct {
	wantedRemote
	*sync.Link
	logins   *logins
	end      context.CancelFunc
	progress progress // guarded by Follower.mu
}

// isDown reports whether the link has lost its connection, or its first try has failed.
func (l *followedRemote) isDown() bool {
	state := l.State()
	return !state.Connected && state.Problem != nil
}

// run follows until ctx ends.
func (f *Follower) run(ctx context.Context) {
	f.mu.Lock()
	f.ctx, f.links, f.keptUp = ctx, map[string]*followedRemote{}, time.Now()
	f.mu.Unlock()
	appointed, lost := make(chan struct{}, 1), make(chan struct{}, 1)
	f.ended.Go(func() { f.watchDirectory(ctx, appointed) })
	f.ended.Go(func() { f.watchProgress(ctx, lost) })
	for {
		f.Refresh()
		select {
		case <-time.After(time.Minute):
		case <-appointed: // new producers get their blocks and the directory through these links
		case <-lost:
		case <-f.gossip.Load().Changed():
		case <-ctx.Done():
			f.ended.Wait()
			return
		}
	}
}

// watchDirectory signals each new directory block, until ctx ends.
func (f *Follower) watchDirectory(ctx context.Context, changed chan<- struct{}) {
	for last := (objectstore.Hash{}); ; {
		moved := f.repo.Node(nil).Reconfigured()
		if state, err := f.repo.Ledger().DD().Head(); err == nil && state.Block().ID != last {
			last = state.Block().ID
			select {
			case changed <- struct{}{}:
			default:
			}
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return
		}
	}
}

// Refresh starts and stops links after the list of followed replicas has changed.
func (f *Follower) Refresh() {
	f.refreshing.Lock()
	defer f.refreshing.Unlock()

	wanted, err := f.wanted()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.unfollowed = nil; err != nil {
		f.unfollowed = health.Failure("reading the remotes to follow", err)
		return
	}
	if f.ctx == nil || f.ctx.Err() != nil {
		return
	}
	for address, l := range f.links {
		if _, ok := wanted[address]; !ok {
			l.end()
			delete(f.links, address)
		}
	}
	for address, r := range wanted {
		if f.links[address] != nil {
			continue
		}
		at, err := sync.ParseAddress(address)
		if err != nil {
			f.unfollowed = errors.Join(f.unfollowed, health.Failure("following "+r.Name, err))
			continue
		}
		ctx, end := context.WithCancel(f.ctx)
		as := &logins{operator: f.login(r, at, f.Key)}
		if f.Key == nil || keys.Account(f.Key) != f.machine {
			as.machine = f.login(r, at, f.machineKey)
		}
		l := &followedRemote{wantedRemote: r, Link: &sync.Link{Pair: as}, logins: as, end: end, progress: progress{inStep: time.Now()}}
		if !r.chosen {
			ctx, l.MaxPause = sync.AsPeer(ctx), peerPause
		}
		f.links[address] = l
		f.ended.Go(func() {
			defer as.close()
			l.Run(ctx)
		})
	}
}

// login prepares a connection that key authenticates. Blocks and heads are signed with f.Key in any case.
func (f *Follower) login(r wantedRemote, at sync.Address, key crypto.Signer) *login {
	remote := &sync.Client{Address: at, Key: key, Peer: !r.chosen && !r.member, Machine: f.machine, Serves: f.serves}
	var recipient func() (objectstore.Account, bool)
	if r.member && !r.isTrusted {
		recipient = func() (objectstore.Account, bool) { return f.readerAt(r) }
	}
	link := exchange.Follow(f.repo, f.Key, remote, recipient, func(did exchange.Report) { logChanges(f.log, r.Name, did.Pushed) })
	return &login{link.Pair, remote}
}

// logChanges logs the changes that arrived through a link.
func logChanges(log *slog.Logger, name string, did repo.Pushed) {
	for _, b := range did.Branches {
		switch {
		case b.Refused != nil:
			log.Warn("a branch did not move", "from", name, "branch", b.Name, "error", b.Refused)
		case b.Head != b.Before:
			log.Info("came", "from", name, "branch", b.Name, "blocks", b.Blocks, "head", b.Head.Short())
		}
	}
	for _, renamed := range did.Renamed {
		log.Info("a branch has another name", "from", name, "branch", renamed.Old, "now", renamed.New)
	}
	for _, deleted := range did.Pruned {
		log.Info("a branch was deleted", "from", name, "branch", deleted)
	}
	for _, b := range did.Sent {
		if b.Err == nil {
			log.Info("sent", "to", name, "branch", b.Name, "head", b.Head.Short())
		}
	}
	for _, plan := range did.Plans {
		if plan.Err != nil {
			log.Warn("waiting changes were not sent", "to", name, "branch", plan.Branch, "error", plan.Err, "next", adviceOf(plan.Err))
			continue
		}
		if len(plan.Overwritten) > 0 {
			log.Warn("waiting changes overwrite newer values", "to", name, "branch", plan.Branch, "next", "To see them: aergo log, then aergo show BLOCK")
		}
		for _, v := range plan.Verdicts {
			if v.NoEffect {
				log.Warn("a waiting change finds nothing to change", "to", name, "branch", plan.Branch, "transaction", v.Transaction.Short(),
					"next", "If you still need it, make it again.")
			}
		}
	}
	for _, answer := range did.Answers {
		switch {
		case answer.Err != nil:
			log.Warn("a request was refused", "by", name, "request", answer.Summary.Text, "error", answer.Err, "next", adviceOf(answer.Err))
		case !answer.Block.IsZero() && answer.Receipt.Status != sqlcontract.StatusOK:
			log.Warn("a call failed", "call", answer.Summary.Text, "error", sqlcontract.Explain(answer.Receipt), "block", answer.Block.Short())
		case answer.Ahead != nil:
			log.Warn("the result of a call changed", "call", answer.Summary.Text, "answer", human.DiffersText(jsonview.DiffersOf(*answer.Ahead, answer.Receipt.Said)), "block", answer.Block.Short())
		}
	}
}

// adviceOf returns the next step that an error names, or "".
func adviceOf(err error) string {
	if f := fault.Of(err); f != nil {
		return f.Next
	}
	return ""
}

// ForwardsRequests tells whether requests are forwarded to their producers automatically, now or when a link reconnects.
func (f *Follower) ForwardsRequests() bool {
	return f.Gossips() || len(f.followed()) > 0
}

// connected tells whether a link has a connection now.
func (f *Follower) connected() bool {
	return slices.ContainsFunc(f.followed(), func(l *followedRemote) bool { return l.State().Connected })
}

// followed returns the links, sorted by name.
func (f *Follower) followed() []*followedRemote {
	if f == nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.SortedFunc(maps.Values(f.links), func(a, b *followedRemote) int { return cmp.Compare(a.Name, b.Name) })
}

// Denied returns the answer of a followed replica if all of them refuse this key, so that no request can reach its producer.
func (f *Follower) Denied() (err error) {
	for _, l := range f.followed() {
		if err = l.State().Problem; !fault.Is(err, fault.PermissionDenied) {
			return nil
		}
	}
	return err
}
