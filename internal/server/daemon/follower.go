package daemon

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	gosync "sync"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	exchange "github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/peers/gossip"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// maxPeers is how many peers of the directory a replica connects to. Gossip reaches all replicas although each knows few.
const maxPeers = 8

// Follower keeps the links of an open repository to the replicas that it follows.
type Follower struct {
	repo       *repo.Repository
	Key        crypto.Signer               // nil: anonymous
	machine    objectstore.Account         // of this server's own key
	machineKey crypto.Signer               // for replicas that refuse Key
	gossip     atomic.Pointer[gossip.List] // the user's other machines; set while requests already arrive
	log        *slog.Logger
	ctx        context.Context

	mu    gosync.Mutex
	links map[string]*followedRemote // by address
	ended gosync.WaitGroup

	unfollowed error // why the last refresh could not start all links
}

// wantedRemote is a replica that the server is to follow.
type wantedRemote struct {
	tracking.Remote
	machine objectstore.Account // the account of its server, if that is known
	member  bool                // one of the user's other machines, which perhaps lacks the ledger
	chosen  bool                // the user has chosen to follow it, so it is no peer from the directory
}

// followedRemote is the link to one replica.
type followedRemote struct {
	wantedRemote
	*sync.Link
	logins *logins
	end    context.CancelFunc
}

// run follows until ctx ends.
func (f *Follower) run(ctx context.Context) {
	f.mu.Lock()
	f.ctx, f.links = ctx, map[string]*followedRemote{}
	f.mu.Unlock()
	appointed := make(chan struct{}, 1)
	f.ended.Go(func() { f.watchDirectory(ctx, appointed) })
	for {
		f.Refresh()
		select {
		case <-time.After(time.Minute):
		case <-appointed: // new producers get their blocks and the directory through these links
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
		l := &followedRemote{r, &sync.Link{Pair: as}, as, end}
		f.links[address] = l
		f.ended.Go(func() {
			defer as.close()
			l.Run(ctx)
		})
	}
}

// login prepares a connection that key authenticates. Blocks and heads are signed with f.Key in any case.
func (f *Follower) login(r wantedRemote, at sync.Address, key crypto.Signer) *login {
	remote := &sync.Client{Address: at, Key: key, Peer: !r.chosen && !r.member, Machine: f.machine}
	link := exchange.Follow(f.repo, f.Key, remote, func(did exchange.Report) { f.logChanges(r.Name, did) })
	return &login{link.Pair, remote}
}

// wanted gives the replicas to follow by their addresses: those that the user chose, their other machines, and then some peers
// of the directory.
func (f *Follower) wanted() (map[string]wantedRemote, error) {
	list, err := tracking.ReadFile(f.repo.Dir())
	if err != nil {
		return nil, err
	}
	wanted := map[string]wantedRemote{}
	for _, r := range list {
		if r.Followed {
			wanted[r.Address] = wantedRemote{Remote: r, chosen: true}
		}
	}
	own := []objectstore.Account{f.machine}
	if f.Key != nil {
		own = append(own, keys.Account(f.Key))
	}
	with, err := fellowValidators(f.repo, own...)
	if err != nil {
		return nil, err
	}
	living := f.gossip.Load().Alive()
	if len(wanted)+len(living)+len(with) == 0 {
		return wanted, nil
	}
	banned, err := gateway.Banned(f.repo.Dir())
	if err != nil {
		return nil, err
	}
	l := f.repo.Ledger()
	for _, m := range living {
		address := sync.Address{URL: m.URL + "/" + l.ID().String(), Ledger: l.ID(), Server: m.Pin}
		if m.URL != "" && len(wanted) < maxPeers && !slices.Contains(banned, m.Account) {
			remote := tracking.Remote{Name: m.Name(), Address: address.String(), Followed: true}
			wanted[remote.Address] = wantedRemote{Remote: remote, member: true, machine: m.Account}
		}
	}
	peers, err := l.Peers()
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(peers, func(p, q dd.Peer) int {
		return ledger.Rank(slices.Contains(with, q.Account)) - ledger.Rank(slices.Contains(with, p.Account))
	})
	for _, p := range peers {
		address, err := addressOf(p, f.repo)
		if err != nil || p.Account == f.machine || slices.Contains(banned, p.Account) {
			continue // the peer has no address, or is this machine
		}
		if slices.ContainsFunc(slices.Collect(maps.Keys(wanted)), func(known string) bool { return strings.HasPrefix(known, address.URL) }) {
			continue
		}
		if len(wanted) < maxPeers {
			remote := tracking.Remote{Name: p.Name, Address: address.String(), Followed: true}
			wanted[remote.Address] = wantedRemote{Remote: remote, machine: p.Account}
		}
	}
	return wanted, nil
}

// addressOf gives the address of a peer with the pin of its key.
func addressOf(p dd.Peer, r *repo.Repository) (at sync.Address, err error) {
	if len(p.Addresses) == 0 {
		return at, fault.New(fault.NoSuchEntry, "An admin can add the address: aergo peers add NAME WHO https://HOST:PORT/PATH", "peer %s has no address, so this replica cannot connect to it", p.Name)
	}
	if at, err = sync.ParseAddress(p.Addresses[0]); err != nil {
		return at, err
	}
	at.Ledger = r.Ledger().ID()
	descriptor, err := sign.ParseDescriptor(p.Descriptor)
	if err != nil {
		return at, err
	}
	at.Server, err = sync.PinOfKey(descriptor.Keys()[0])
	return at, err
}

// logChanges logs the changes that arrived through a link.
func (f *Follower) logChanges(name string, did exchange.Report) {
	for _, b := range did.Branches {
		switch {
		case b.Refused != nil:
			f.log.Warn("a branch did not move", "from", name, "branch", b.Name, "error", b.Refused)
		case b.Head != b.Before:
			f.log.Info("came", "from", name, "branch", b.Name, "blocks", b.Blocks, "head", b.Head.Short())
		}
	}
	for _, b := range did.Sent {
		if b.Err == nil {
			f.log.Info("sent", "to", name, "branch", b.Name, "head", b.Head.Short())
		}
	}
	for _, plan := range did.Plans {
		if plan.Err != nil {
			f.log.Warn("waiting changes were not sent", "to", name, "branch", plan.Branch, "error", plan.Err, "next", adviceOf(plan.Err))
			continue
		}
		if len(plan.Overwritten) > 0 {
			f.log.Warn("waiting changes overwrite newer values", "to", name, "branch", plan.Branch, "next", "To see them: aergo log, then aergo show BLOCK")
		}
		for _, v := range plan.Verdicts {
			if v.NoEffect {
				f.log.Warn("a waiting change finds nothing to change", "to", name, "branch", plan.Branch, "transaction", v.Transaction.Short(),
					"next", "If you still need it, make it again.")
			}
		}
	}
	for _, answer := range did.Answers {
		switch {
		case answer.Err != nil:
			f.log.Warn("a request was refused", "by", name, "request", answer.Summary.Text, "error", answer.Err, "next", adviceOf(answer.Err))
		case !answer.Block.IsZero() && answer.Receipt.Status != sqlcontract.StatusOK:
			f.log.Warn("a call failed", "call", answer.Summary.Text, "error", sqlcontract.Explain(answer.Receipt), "block", answer.Block.Short())
		case answer.Ahead != nil:
			f.log.Warn("the result of a call changed", "call", answer.Summary.Text, "answer", human.DiffersText(jsonview.DiffersOf(*answer.Ahead, answer.Receipt.Said)), "block", answer.Block.Short())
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
	return f != nil && (f.gossip.Load() != nil || len(f.followed()) > 0)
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
