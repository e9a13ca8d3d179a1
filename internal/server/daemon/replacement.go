package daemon

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	gosync "sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// Another producer may have taken over while a server was down, and whatever the server confirms after that is lost. So it asks the servers
// that it knows before it admits a client. It asks again now and then, because it may have been cut off.

const (
	// replacementWait is how long a server waits for another one's answer. One that is down must not keep it from starting.
	replacementWait = 5 * time.Second
	// replacementPause is the time between two rounds of questions.
	replacementPause = 30 * time.Second
	// maxHeadsAsked is the number of ledgers in one request.
	maxHeadsAsked = 1000
)

// An inquiry asks whether the holder of a key still produces some ledgers.
type inquiry struct {
	key     crypto.Signer
	heads   []hosting.DirectoryHead
	servers []sync.Address // besides the members of the gossip
	// use runs a function on a ledger of heads.
	use func(hosting.Replacement, func(*repo.Repository) error) error
}

// holdClients makes requests wait until ready is closed. It lets the same question of another server pass, which may be starting too.
func holdClients(next http.Handler, ready <-chan struct{}) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != hosting.Path+string(hosting.OpReplacements) && r.URL.Path != "/v1/session" {
			select {
			case <-ready:
			case <-r.Context().Done():
				return
			}
		}
		next.ServeHTTP(w, r)
	})
}

// watchReplacement repeats learnOfReplacement until ctx ends.
func (s *server) watchReplacement(ctx context.Context, what service) {
	for notify.Sleep(ctx, replacementPause) {
		s.learnOfReplacement(ctx, what)
	}
}

// learnOfReplacement asks all known servers at once, and takes each directory in which this one is no longer a producer.
func (s *server) learnOfReplacement(ctx context.Context, what service) {
	inquiries, err := what.inquiries(s)
	s.health.Report("asking whether another producer has taken over", err)

	var asking gosync.WaitGroup
	defer asking.Wait()
	for _, q := range inquiries {
		for _, other := range s.serversFor(q) {
			asking.Go(func() {
				if err := s.inquire(ctx, q, other); err != nil && ctx.Err() == nil {
					s.Log.Warn("a newer directory cannot be taken", "from", other.URL, "error", err)
				}
			})
		}
	}
}

// serversFor returns the other servers to ask, each once and without the place of a ledger. The members of the gossip count also if they seem
// to be gone, as all do at the start.
func (s *server) serversFor(q inquiry) (list []sync.Address) {
	known := slices.Clone(q.servers)
	for _, member := range s.gossip.Known() {
		known = append(known, sync.Address{URL: member.URL, Server: member.Pin})
	}
	for _, at := range known {
		u, err := url.Parse(at.URL)
		if err != nil || u.Host == "" { // it does not listen
			continue
		}
		server := sync.Address{URL: u.Scheme + "://" + u.Host, Server: at.Server}
		if !slices.Contains(list, server) {
			list = append(list, server)
		}
	}
	return list
}

// inquire asks one server. It is no error if that gives no answer.
func (s *server) inquire(ctx context.Context, q inquiry, other sync.Address) (failed error) {
	send, done := hosting.Dial(other)
	defer done()
	for heads := range slices.Chunk(q.heads, maxHeadsAsked) {
		waiting, cancel := context.WithTimeout(sync.AsPeer(ctx), replacementWait)
		replacements, err := hosting.OpReplacements.Do(waiting, &hosting.Client{Send: send, Key: q.key}, heads)
		cancel()
		if err != nil {
			s.Log.Debug("a server does not say whether another producer has taken over", "server", other.URL, "error", err)
			return failed
		}
		for _, replacement := range replacements {
			failed = errors.Join(failed, q.use(replacement, func(r *repo.Repository) error {
				taken, err := r.TakeDirectory(ctx, replacement.Directory) // which verifies it
				if err == nil && taken.Block != taken.Before {
					s.Log.Warn("another producer has taken over", "ledger", replacement.Ledger.Short(), "from", other.URL)
				}
				return err
			}))
		}
	}
	return failed
}

func (m hostService) inquiries(s *server) ([]inquiry, error) {
	if !m.replicates(s) {
		return nil, nil
	}
	heads, err := m.DirectoryHeads()
	if err != nil {
		return nil, err
	}
	use := func(replacement hosting.Replacement, fn func(*repo.Repository) error) error {
		place := m.Find(replacement.Ledger).Place
		if place == "" {
			return fault.New(fault.ProtocolViolation, "", "this host lacks the ledger %s", replacement.Ledger.Short())
		}
		return m.Write(place, func(n repo.Node) error { return fn(n.Repository) })
	}
	return []inquiry{{key: m.Key, heads: heads, use: use}}, nil
}

func (o ledgerService) inquiries(*server) (list []inquiry, err error) {
	l := o.Ledger()
	state, err := l.DD().Head()
	if err != nil {
		return nil, err
	}
	servers, err := o.follower.knownServers()
	if err != nil {
		return nil, err
	}

	signers := []crypto.Signer{o.follower.machineKey}
	if keys.Account(o.key) != o.follower.machine {
		signers = append(signers, o.key)
	}
	heads := []hosting.DirectoryHead{{Ledger: l.ID(), Block: state.Block().ID}}
	use := func(_ hosting.Replacement, fn func(*repo.Repository) error) error { return fn(o.Repository) }
	for _, key := range signers {
		account, err := l.AccountFor(key)
		if err != nil {
			return nil, err
		}
		produces, err := l.IsSoleProducer(account)
		if err != nil {
			return nil, err
		}
		if produces {
			list = append(list, inquiry{key: key, heads: heads, servers: servers, use: use})
		}
	}
	return list, nil
}

// knownServers returns the remotes that are servers, and the peers of the directory except this machine.
func (f *Follower) knownServers() (list []sync.Address, err error) {
	remotes, err := tracking.ReadFile(f.repo.Dir())
	if err != nil {
		return nil, fmt.Errorf("reading the remotes: %w", err)
	}
	peers, err := f.peersOfDirectory()
	if err != nil {
		return nil, err
	}
	for _, peer := range peers {
		if peer.machine != f.machine {
			remotes = append(remotes, peer.Remote)
		}
	}

	for _, remote := range remotes {
		if at, err := sync.ParseAddress(remote.Address); err == nil { // otherwise it is a folder, a bucket or a Git remote
			list = append(list, at)
		}
	}
	return list, nil
}
