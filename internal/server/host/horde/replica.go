package horde

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	gosync "sync"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// replica is what a node knows of one of its ledgers.
type replica struct {
	job         Job       // as the node last did it
	wanted      time.Time // when the node last had the job
	released    bool      // the job has moved away
	cloned      bool
	fetched     time.Time
	lastReached time.Time // when the job's address last answered
	lastError   string    // the last error in the log

	number, settled int64 // blocks of main now, and at the beginning of the last round; 0: none
	bytes           int64

	end   func()        // of the link and the hooks; nil if they do not run
	ended chan struct{} // closed if they have ended by themselves
	hooks string        // that run

	// Node.mu guards these fields.
	silent bool // the job's address did not answer the last time
	lacks  bool // a witness has asked for something that is not here
}

func (h *replica) stop() {
	if h.end != nil {
		h.end()
		h.end = nil
	}
}

// runJob does one job, if it is due. A replica is fetched now and then. A ledger with a standby or hooks here is also followed.
func (n *Node) runJob(ctx context.Context, j Job, rank int, h *replica, online bool) error {
	live, hooks := j.standsBy(rank) || j.runsHooks(rank), ""
	if j.runsHooks(rank) {
		hooks = j.Hooks
	}
	select {
	case <-h.ended:
		h.stop()
	default:
	}
	changed := j.Client != h.job.Client || j.Address != h.job.Address || j.Bytes != h.job.Bytes || hooks != h.hooks
	if changed || !live {
		h.stop()
	}
	pause := n.tables.Round / fetchesPerRound
	if live || !h.cloned {
		pause = n.tables.Round / stepsPerRound
	}
	if !changed && n.now().Sub(h.fetched) < pause {
		return nil
	}
	if old, err := sync.ParseAddress(h.job.Address); err == nil && h.cloned && h.job.Address != j.Address {
		old.Ledger = j.Ledger
		_ = n.fetch(ctx, h.job, h, old, false) // the new address may hide that its client is no admin any more
	}
	h.job, h.hooks, h.fetched, h.released = j, hooks, n.now(), false
	origin, err := sync.ParseAddress(j.Address)
	if err != nil {
		return err
	}
	origin.Ledger = j.Ledger
	behind := n.fetch(ctx, j, h, origin, live)
	if !h.cloned {
		return behind
	}
	r, done, err := n.Host.Use(placeOf(j.Ledger))
	if err != nil {
		return errors.Join(behind, err)
	}
	defer done()
	if err := j.allowed(r); err != nil {
		h.stop()
		h.number, h.settled = 0, 0 // so this node blames no other for the ledger
		return errors.Join(err, install(r, nil, 0))
	}
	main, err := r.Ledger().Branch("main")
	if err != nil {
		return errors.Join(behind, err)
	}
	h.number, h.bytes = int64(main.Number)+1, n.Host.Size(placeOf(j.Ledger))
	if h.end == nil && h.bytes <= j.Bytes {
		handed, err := n.lockbox.open(hooks, n.account, j.Ledger)
		if err == nil {
			err = install(r, handed, j.Bytes)
		}
		if behind = errors.Join(behind, err); err == nil && live {
			behind = errors.Join(behind, n.follow(ctx, j, h, origin))
		}
	}
	if j.standsBy(rank) && online && h.silent && n.now().Sub(h.lastReached) >= n.tables.Round/fetchesPerRound {
		return errors.Join(behind, n.takeOver(ctx, r, j))
	}
	return behind
}

// tooLarge has its advice in the message, because the log of a node shows only the message.
func tooLarge(reserved int64) error {
	return fault.New(fault.JobQuotaExceeded, "", "the ledger needs more than the %d bytes that are reserved for it; its owner can reserve more: aergo node use URL --reserve SIZE", reserved)
}

// limitSize returns a context that ends when the folder of a ledger is larger than its reserved bytes.
func (n *Node) limitSize(ctx context.Context, j Job) (context.Context, func()) {
	ctx, end := context.WithCancelCause(ctx)
	var measure func()
	measure = func() {
		if size := n.Host.Size(placeOf(j.Ledger)); size > j.Bytes {
			end(tooLarge(j.Bytes))
		} else if ctx.Err() == nil {
			time.AfterFunc(measureEvery, measure)
		}
	}
	measure()
	return ctx, func() { end(nil) }
}

// fetch takes what is new from the job's address, and from the other nodes if that is not enough. With push it also sends
// blocks and calls.
func (n *Node) fetch(ctx context.Context, j Job, h *replica, origin sync.Address, push bool) error {
	ctx, end := n.limitSize(ctx, j)
	defer end()
	from := func(at sync.Address) error {
		if err := cmp.Or(context.Cause(ctx), n.hanging[serverOf(at)]); err != nil {
			return err
		}
		began := time.Now()
		err := n.fetchFrom(ctx, j, h, n.client(at), push)
		if fault.Is(err, fault.Unreachable) && time.Since(began) > hangsAfter { // the server may have hundreds of jobs
			n.hanging[serverOf(at)] = err
		}
		return err
	}
	err := from(origin)
	n.mu.Lock()
	if h.silent = fault.Is(err, fault.Unreachable); !h.silent {
		h.lastReached = n.now()
	}
	lacks := h.lacks
	h.lacks = false
	n.mu.Unlock()
	if err != nil || lacks {
		for _, at := range n.peerAddresses(j) {
			_ = from(at) // the other node may be as new as this one
		}
	}
	return err
}

// fetchFrom is fetch for one server.
func (n *Node) fetchFrom(ctx context.Context, j Job, h *replica, with *sync.Client, push bool) error {
	ctx, end := context.WithTimeout(ctx, fetchTimeout)
	defer end()
	if !h.cloned {
		err := n.Host.Clone(ctx, placeOf(j.Ledger), j.Ledger, with)
		if h.cloned = err == nil || fault.Is(err, fault.AlreadyExists); err == nil || !h.cloned {
			return err
		}
	}
	r, done, err := n.Host.Use(placeOf(j.Ledger))
	if err != nil {
		return err
	}
	defer done()
	if err := j.allowed(r); err != nil {
		return err
	}
	if push {
		did, err := r.Push(ctx, n.Key, with, nil, repo.FetchOptions{})
		return errors.Join(err, did.Err())
	}
	did, err := r.Fetch(ctx, with, repo.FetchOptions{})
	return errors.Join(err, did.Err())
}

// peerAddresses returns the addresses of a ledger on other nodes: its holders, and all nodes that may have taken it over.
func (n *Node) peerAddresses(j Job) (list []sync.Address) {
	for _, m := range n.tables.Members {
		if m.Account == n.account || !slices.Contains(n.placed[j.Ledger], m.Account) && !(j.Standby && slices.Contains(j.Nodes, m.Account)) {
			continue
		}
		if at, err := m.At(j.Ledger); err == nil {
			list = append(list, at)
		}
	}
	return list
}

// follow keeps a ledger open, linked to its address, and runs its hooks.
func (n *Node) follow(ctx context.Context, j Job, h *replica, origin sync.Address) (err error) {
	ended := make(chan struct{})
	h.ended = ended
	h.end, err = n.Host.Hold(ctx, placeOf(j.Ledger), func(r *repo.Repository) (func(context.Context), error) {
		return func(ctx context.Context) {
			defer close(ended)
			ctx, end := n.limitSize(ctx, j)
			defer end()
			c := &sync.Client{Address: origin, Key: n.Key}
			defer c.Close()
			link := r.Node(n.Key).Follow(c, nil)
			var both gosync.WaitGroup
			both.Go(func() { link.Run(ctx) })
			hooks := n.Hooks(r, func() bool { return link.State().Connected })
			hooks.Strangers = true
			hooks.Run(ctx)
			both.Wait()
		}, nil
	})
	return err
}

func producerOf(r *repo.Repository) (objectstore.Account, error) {
	main, err := r.Ledger().Branch("main")
	if err != nil || main.Protection == nil {
		return "", err
	}
	return main.Protection.Producer, nil
}

// takeOver makes this node the producer of main, because the job's address is silent. The fault may be in this node's own
// network. So the hub must answer, and another holder must find the address silent, and none may reach it.
func (n *Node) takeOver(ctx context.Context, r *repo.Repository, j Job) error {
	producer, err := producerOf(r)
	if err != nil || n.tables.Member(producer).State == In { // this node or another one has taken over
		return err
	}
	agreed := false
	for _, account := range n.placed[j.Ledger][1:] {
		a, err := n.sendChallenge(ctx, n.tables.Member(account), challenge{Ledger: j.Ledger})
		if err == nil && !a.Silent {
			return fmt.Errorf("not taking over, because node %s reaches the producer", n.tables.Member(account).Name)
		}
		agreed = agreed || err == nil
	}
	if !agreed {
		return errors.New("not taking over, because no other node confirms that the producer is unreachable")
	}
	var list []dd.Change
	if list, _, _, err = change.TakeOver(r.Ledger(), "main", n.account); err != nil {
		return err
	}
	for _, c := range list {
		if err := r.Change(ctx, n.Key, c); err != nil {
			return err
		}
	}
	n.Log.Warn("this node has taken over, because the producer does not answer", "ledger", j.Ledger.Short())
	return nil
}
