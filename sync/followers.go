package sync

import (
	"slices"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Follower is a client that watches a ledger and fetches its changes.
type Follower struct {
	Key     []byte // nil: anonymous
	Address string
	Since   time.Time // when the connection began
	Heads   []NewHead // heads that the client has fetched or sent since then

	Directory objectstore.Hash    // newest directory block at its last fetch or push; zero before the first
	Machine   objectstore.Account // its Client.Machine, which nothing proves; may be empty
	Serves    string              // likewise, its Client.Serves
}

// followers are the clients who watch the ledgers of a server.
type followers struct {
	mu  sync.Mutex
	all []*following
}

type following struct {
	Follower
	who    string
	ledger objectstore.Hash
	watch  string    // the client's random name for its watch; may be empty
	heard  time.Time // of the last heartbeat; zero if the client sends none
}

// maxSilence is how long a client that sends heartbeats counts as a follower without one. The connection proves nothing: the
// kernel of a frozen process still accepts the server's messages.
const maxSilence = 5 * tick / 2

// heartbeat notes that the client of a watch is alive.
func (f *followers) heartbeat(watch string, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, is := range f.all {
		if is.watch == watch {
			is.heard = now
		}
	}
}

// Followers lists the clients that watch a ledger, oldest connection first. It leaves out those whose heartbeats have stopped.
func (h *Server) Followers(ledger objectstore.Hash) (list []Follower) {
	h.followers.mu.Lock()
	defer h.followers.mu.Unlock()
	for _, f := range h.followers.all {
		if f.ledger == ledger && (f.heard.IsZero() || h.Now().Sub(f.heard) < maxSilence) {
			list = append(list, f.Follower)
		}
	}
	return list
}

// begin notes that a client watches a ledger, until it calls end.
func (f *followers) begin(a *asked, ledger objectstore.Hash) (end func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	is := &following{Follower: Follower{Key: a.key, Address: a.from, Since: a.h.Now()}, who: a.who, ledger: ledger, watch: a.URL.Query().Get("id")}
	is.Serves = a.URL.Query().Get("serves")
	machine := a.URL.Query().Get("machine")
	if _, _, err := sign.ParseAccount(machine); err == nil {
		is.Machine = objectstore.Account(machine)
	}
	f.all = append(f.all, is)
	return func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.all = slices.DeleteFunc(f.all, func(other *following) bool { return other == is })
	}
}

// has notes that a client has the heads for which known returns true. It calls read only if the client is watching.
func (f *followers) has(a *asked, read func() (Readable, error), known func(Head) bool) error {
	f.mu.Lock()
	watches := slices.ContainsFunc(f.all, func(is *following) bool { return is.who == a.who })
	f.mu.Unlock()
	if !watches {
		return nil
	}
	what, err := read()
	if err != nil {
		return err
	}
	what.Heads = slices.DeleteFunc(slices.Clone(what.Heads), func(h Head) bool { return !known(h) })
	now, err := newsOf(what)
	if err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, is := range f.all {
		if is.who == a.who && is.ledger == what.Directories[0].Ledger() {
			has := News{Heads: is.Heads}
			has.Add(now)
			is.Heads, is.Directory = has.Heads, now.Directory
		}
	}
	return nil
}
