package daemon

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"
	gosync "sync"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/peers/gossip"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// pingWait is how long a connected replica may take to show that it is not frozen.
const pingWait = time.Second

// Members returns the user's other machines, with those that are gone. f may be nil.
func (f *Follower) Members() []gossip.Known {
	if f == nil {
		return nil
	}
	return f.gossip.Load().Known()
}

// machineAt returns the member that serves an address, or "".
func machineAt(members []gossip.Known, address string) objectstore.Account {
	at, err := sync.ParseAddress(address)
	if err != nil {
		return ""
	}
	for _, m := range members {
		if m.URL != "" && (m.Pin != sync.Pin{} && m.Pin == at.Server || endpointOf(m.URL) == endpointOf(at.URL)) {
			return m.Account
		}
	}
	return ""
}

// endpointOf returns the host and port of a URL in one spelling.
func endpointOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return address
	}
	host := strings.ToLower(u.Hostname())
	if host == "127.0.0.1" || host == "::1" {
		host = "localhost"
	}
	return host + ":" + cmp.Or(u.Port(), "443")
}

// Knows tells whether the server knows the state of a remote, so that nobody need ask it. f may be nil.
func (f *Follower) Knows(r tracking.Remote) bool {
	return f.IsMember(r) || slices.ContainsFunc(f.followed(), func(l *followedRemote) bool { return l.Address == r.Address })
}

// Probe pings the replicas that seem connected, and corrects those that do not answer. Gossip and the links take over ten seconds
// to notice a frozen process. f may be nil.
func (f *Follower) Probe(ctx context.Context, replicas []jsonview.Copy) {
	var pings gosync.WaitGroup
	for _, l := range f.followed() {
		i := slices.IndexFunc(replicas, func(c jsonview.Copy) bool { return c.Address == l.Address })
		if i < 0 || !l.State().Connected {
			continue
		}
		pings.Go(func() {
			if c, err := &replicas[i], l.logins.current().client.Ping(ctx, pingWait); err != nil {
				c.Connected, c.Follower, c.Since, c.Problem = false, false, nil, jsonview.Problem(err)
			}
		})
	}
	pings.Wait()
}

// byMachine joins the links to and from each machine into one entry, and adds what gossip knows. The links to others come first.
func byMachine(links []jsonview.Copy, members []gossip.Known, remotes []tracking.Remote) []jsonview.Copy {
	all := []jsonview.Copy{}
	find := func(machine string) int {
		return slices.IndexFunc(all, func(c jsonview.Copy) bool { return machine != "" && c.Machine == machine })
	}
	for _, c := range links {
		switch i := find(c.Machine); {
		case i < 0, all[i].Follower && all[i].Account != c.Account: // a follower cannot hide behind another's machine
			all = append(all, c)
		case c.Follower:
			all[i].Follower, all[i].Account = true, c.Account
		case c.Connected && !all[i].Connected:
			all[i] = c
		}
	}
	for _, m := range members {
		i := find(string(m.Account))
		if i < 0 {
			i, all = len(all), append(all, jsonview.Copy{Name: m.Name(), Address: m.URL, Machine: string(m.Account), Branches: []jsonview.CopyBranch{}})
		}
		c := &all[i]
		if c.Member = true; !m.Gone.IsZero() {
			c.Name, c.Address = m.Name(), m.URL
			c.Gone, c.Connected, c.Follower, c.Since = true, false, false, &m.Gone
		}
		if r := slices.IndexFunc(remotes, func(r tracking.Remote) bool { return machineAt(members, r.Address) == m.Account }); r >= 0 {
			c.Name = remotes[r].Name
		}
	}
	return all
}

// AbsentProducer returns the producer of a branch if this server gossips, and neither it, nor the user, nor a connected machine can
// make the branch's blocks. Otherwise it returns "". replicas come from CompareReplicas.
func (f *Follower) AbsentProducer(branch string, user objectstore.Account, replicas []jsonview.Copy) (objectstore.Account, error) {
	if !f.Gossips() {
		return "", nil
	}
	l := f.repo.Ledger()
	state, err1 := l.DD().Head()
	rec, err2 := l.Record(branch)
	own, err3 := l.AccountFor(f.Key)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return "", err
	}
	b, registered, err := state.Branch(rec.ID)
	if err != nil || !registered || l.MayProduce(state, b.Producer, rec) != nil { // validators have their own report
		return "", err
	}
	present := []objectstore.Account{user, own, f.machine}
	for _, c := range replicas {
		if c.Connected && c.Followed && (!c.Member || f.replication == nil) {
			return "", nil // its key is unknown, or it may pass calls on
		}
		isNoNeighbour := c.Member && !c.Gone && !c.Followed && !c.Follower && len(f.gossip.Load().Alive()) > maxNeighbours
		if isNoNeighbour {
			return "", nil // its key is unknown
		}
		if c.Follower {
			present = append(present, objectstore.Account(c.Account), objectstore.Account(c.Machine))
		}
	}
	if slices.ContainsFunc(present, func(a objectstore.Account) bool { return a != "" && l.MayProduce(state, a, rec) == nil }) {
		return "", nil
	}
	return b.Producer, nil
}

// awaitPresentProducer returns the repo.Options.Await of commands. It does not wait for a producer that is known to be gone.
func (o ledgerService) awaitPresentProducer(s *server) func(context.Context, []request.Request, []repo.Answer) error {
	return func(ctx context.Context, list []request.Request, answers []repo.Answer) error {
		if len(list) > 0 && list[0].HasTransactions() && o.follower.Gossips() {
			isAbsent, err := o.isProducerAbsent(s, list[0].BranchID())
			if err != nil || isAbsent {
				return err
			}
		}
		return o.gatewayLedger(s).Await(ctx, list, answers)
	}
}

// isProducerAbsent reports whether a server of the gossip does not answer, and none of the others makes the blocks of a branch.
func (o ledgerService) isProducerAbsent(s *server, id branch.ID) (bool, error) {
	rec, err := o.Ledger().BranchByID(id)
	if errors.Is(err, objectstore.ErrNotFound) { // the request is for any branch
		return false, nil
	}
	if err != nil {
		return false, err
	}
	replicas, err := CompareReplicas(o.Ledger(), o.follower, s.replication, o.Ledger().Called)
	if err != nil || !slices.ContainsFunc(replicas, func(c jsonview.Copy) bool { return c.Member && !c.Connected }) {
		return false, err
	}
	producer, err := o.follower.AbsentProducer(string(rec.Name), "", replicas)
	return producer != "", err
}
