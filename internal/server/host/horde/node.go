package horde

import (
	"context"
	"crypto"
	"encoding/hex"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	gosync "sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// Folder is the owner's name under which a node keeps its ledgers, each by its id.
const Folder = "horde"

func placeOf(ledger objectstore.Hash) string { return Folder + "/" + ledger.String() }

// Node is one machine of a horde: a host of many ledgers that finds its ledgers by itself.
type Node struct {
	Host    *tenant.Host
	Dir     string        // of the host
	Key     crypto.Signer // of the machine
	Hub     Hub
	Address string // at which others reach Folder
	Store   int64  // bytes that it offers
	Log     *slog.Logger
	// Hooks returns the runner for the hooks of a replica. carried tells whether the replica is connected to its producer.
	Hooks func(r *repo.Repository, carried func() bool) *hook.Runner

	account       objectstore.Account
	lockbox       lockbox
	tablesBlock   objectstore.Hash // the block of the tables
	tables        Tables
	clients       map[string]*sync.Client // by server, so that all ledgers of a server share a session
	hanging       map[string]error        // servers that have let this step wait in vain
	roundStart    time.Time               // when the last round began
	lastPlacement Placement               // of the last round
	missed        map[objectstore.Account]challenge

	mu       gosync.Mutex // guards what ServeChallenge uses: the following fields, and two of each replica
	placed   Placement
	replicas map[objectstore.Hash]*replica
}

func (n *Node) now() time.Time { return n.Hub.Ledger().Now() }

// Join offers the node to the hub. A node that was put out waits in Run until it may join again.
func (n *Node) Join(ctx context.Context) (Member, error) {
	n.account, n.replicas, n.clients, n.missed = keys.Account(n.Key), map[objectstore.Hash]*replica{}, map[string]*sync.Client{}, map[objectstore.Account]challenge{}
	n.disconnect()
	var err error
	if n.lockbox, err = openLockbox(filepath.Join(n.Dir, ".aergo", "lockbox")); err != nil {
		return Member{}, err
	}
	entries, _ := os.ReadDir(filepath.Join(n.Dir, Folder)) // a new node has no such folder
	for _, e := range entries {
		if id, err := objectstore.ParseHash(e.Name()); err == nil {
			n.replicas[id] = &replica{wanted: n.now(), lastReached: n.now()}
		}
	}
	if err := n.refreshPlacement(ctx); err != nil && n.tablesBlock.IsZero() {
		return Member{}, err
	}
	me := n.tables.Member(n.account)
	switch {
	case me.Name == "":
		return me, NotAdmitted(n.account)
	case me.State == Out, me.State == In && me.Address == n.Address && me.Store == n.Store && me.Lockbox == hex.EncodeToString(n.lockbox.public[:]):
		return me, nil // so a node also starts while the hub is down
	}
	me.State = In
	return me, n.enter(ctx)
}

// NotAdmitted is the error for a machine that the hub does not know.
func NotAdmitted(account objectstore.Account) error {
	return fault.New(fault.NodeNotAdmitted, "Send this command to the owner of the hub, and then run yours again:\naergo node admit NAME "+string(account), "the hub has not admitted this machine as a node")
}

func (n *Node) enter(ctx context.Context) error {
	return n.Hub.Call(ctx, "enter", map[string]any{"address": n.Address, "lockbox": hex.EncodeToString(n.lockbox.public[:]), "store": n.Store})
}

// refreshPlacement fetches the tables, and computes the placement. If the hub does not answer, the last tables stay in effect.
func (n *Node) refreshPlacement(ctx context.Context) error {
	did, unreached := n.Hub.Fetch(ctx, n.Hub.Client, onlyMain)
	unreached = errors.Join(unreached, did.Err())
	head, err := n.Hub.Ledger().Resolve("main")
	if err != nil || head == n.tablesBlock {
		return errors.Join(unreached, err)
	}
	t, err := Read(ctx, n.Hub.Repository)
	if err != nil {
		return err
	}
	placed := Place(t.Members, t.Jobs)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.tablesBlock, n.tables, n.placed = head, t, placed
	return unreached
}

// Run does the node's jobs until ctx ends. Call Join first.
func (n *Node) Run(ctx context.Context) {
	news := make(chan struct{}, 1)
	var watch gosync.WaitGroup
	defer watch.Wait()
	defer n.stopAll()
	watch.Go(func() {
		for ctx.Err() == nil {
			_ = n.Hub.Client.Watch(ctx, func(sync.News) { // step reports a hub that does not answer
				select {
				case news <- struct{}{}:
				default:
				}
			})
			select {
			case <-time.After(reconnectDelay):
			case <-ctx.Done():
			}
		}
	})
	for ctx.Err() == nil {
		n.step(ctx)
		select {
		case <-news:
		case <-time.After(max(n.tables.Round/stepsPerRound, time.Second/2)):
		case <-ctx.Done():
		}
	}
}

// stopAll ends all background work.
func (n *Node) stopAll() {
	for _, h := range n.replicas {
		h.stop()
	}
	n.disconnect()
}

// step does all that is due.
func (n *Node) step(ctx context.Context) {
	unreached := n.refreshPlacement(ctx)
	n.Host.Health.Report("reading the jobs from the hub", unreached)
	if me := n.tables.Member(n.account); me.State == Out && unreached == nil && n.now().After(me.Until) {
		n.Log.Info("joining again", "error", n.enter(ctx))
	}
	n.reconcile(ctx, unreached == nil)
	if n.now().Sub(n.roundStart) >= n.tables.Round && n.tables.Member(n.account).State == In && unreached == nil && ctx.Err() == nil {
		n.Host.Health.Report("reporting to the hub", n.witness(ctx))
	}
	n.disconnect()
}

// reconcile brings the node's folder in line with the placement.
func (n *Node) reconcile(ctx context.Context, online bool) {
	mine := map[objectstore.Hash]bool{}
	for _, j := range n.tables.Jobs {
		rank := slices.Index(n.placed[j.Ledger], n.account)
		if rank < 0 || ctx.Err() != nil {
			continue
		}
		h := n.replicas[j.Ledger]
		if h == nil {
			h = &replica{lastReached: n.now()}
			n.mu.Lock()
			n.replicas[j.Ledger] = h
			n.mu.Unlock()
		}
		mine[j.Ledger], h.wanted = true, n.now()
		err := n.runJob(ctx, j, rank, h, online)
		if err != nil && err.Error() != h.lastError && ctx.Err() == nil {
			h.lastError = err.Error()
			n.Log.Warn("a job of this node has failed", "ledger", j.Ledger.Short(), "error", err)
		}
	}
	var undeleted error
	for id, h := range n.replicas {
		if mine[id] || ctx.Err() != nil {
			continue
		}
		undeleted = errors.Join(undeleted, n.release(id, h))
	}
	n.Host.Health.Report("deleting ledgers that other nodes keep", undeleted)
}

// release ends a job that has moved away, and deletes its replica after keptRounds.
func (n *Node) release(id objectstore.Hash, h *replica) error {
	h.stop()
	old := n.now().Sub(h.wanted) >= keptRounds*n.tables.Round
	if !old && h.released {
		return nil
	}
	h.released, h.fetched = true, time.Time{}
	if r, done, err := n.Host.Use(placeOf(id)); err == nil {
		producer, err := producerOf(r)
		err = errors.Join(err, install(r, nil, 0))
		if done(); err != nil || producer == n.account { // nobody else may have its newest blocks
			h.wanted = n.now()
			return err
		}
	} else if !fault.Is(err, fault.PermissionDenied) && !fault.Is(err, fault.NoLedger) { // with these codes, nothing has arrived
		h.wanted = n.now()
		return err
	}
	if !old {
		return nil
	}
	if err := n.Host.Remove(placeOf(id)); err != nil {
		return err
	}
	n.Log.Info("a ledger was deleted here, because other nodes store it", "ledger", id.Short())
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.replicas, id)
	return nil
}

// client returns a client for a ledger. It is valid until the next call of client, or the end of the step.
func (n *Node) client(at sync.Address) *sync.Client {
	server := sync.Address{URL: serverOf(at), Server: at.Server}.String()
	if n.clients[server] == nil {
		n.clients[server] = &sync.Client{Key: n.Key}
	}
	n.clients[server].Address = at
	return n.clients[server]
}

func (n *Node) disconnect() {
	for _, c := range n.clients {
		c.Close()
	}
	clear(n.clients)
	n.hanging = map[string]error{}
}
