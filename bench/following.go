package main

import (
	"context"
	"crypto"
	"fmt"
	"net/http/httptest"
	gosync "sync"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// copied is a copy of a ledger that others can follow.
type copied struct {
	*repo.Repository
	at   sync.Address
	came atomic.Int64 // how often it got blocks
	stop func()
}

func serveCopy(r *repo.Repository, served sync.Repository) *copied {
	ctx, end := context.WithCancel(context.Background())
	server := httptest.NewUnstartedServer(nil)
	server.EnableHTTP2 = true
	server.StartTLS()
	c := &copied{Repository: r, at: sync.Address{URL: server.URL + "/bench", Server: sync.PinOf(server.Certificate())}}
	server.Config.Handler = sync.Handler(sync.Options{Find: func(string, []byte) (sync.Repository, bool) { return served, true }, Server: c.at.Server, Ending: ctx})
	c.stop = func() { end(); server.Close() }
	return c
}

// follow keeps the copy in sync with the others until ctx ends.
func (c *copied) follow(ctx context.Context, ended *gosync.WaitGroup, others ...*copied) {
	for _, o := range others {
		key := must(keys.New(nil))
		client := &sync.Client{Address: o.at, Key: key}
		link := c.Node(key).Follow(client, func(did repo.Pushed) {
			if did.Blocks > 0 {
				c.came.Add(1)
			}
		})
		ended.Go(func() { defer client.Close(); link.Run(ctx) })
	}
}

func (c *copied) head() string {
	rec := must(c.Ledger().Record("main"))
	return must(branch.Head(c.Ledger().Store(), rec.ID)).String()
}

// clone makes another copy with anonymous access.
func (c *copied) clone(ctx context.Context, b *bench) *copied {
	r := c.cloneFor(ctx, b, nil)
	return serveCopy(r, r.Node(nil))
}

// cloneFor makes another copy for the holder of a key.
func (c *copied) cloneFor(ctx context.Context, b *bench, key crypto.Signer) *repo.Repository {
	dir := b.fresh()
	from := &sync.Client{Address: c.at, Key: key}
	defer from.Close()
	r, _, err := repo.Clone(ctx, dir, c.Ledger().ID(), from, repo.FetchOptions{}, repo.Options{})
	check(err)
	return r
}

// following measures how much followers slow down a busy producer.
func following(b *bench) {
	ctx := context.Background()
	m := serveMoney(ctx, b)
	defer m.close()
	check(m.r.Change(ctx, m.key, dd.SetVisibility{Public: true}))
	source := serveCopy(m.r, m.r.Node(m.key))
	defer source.stop()
	for _, followers := range []int{0, 1, 4} {
		m.followed(ctx, b, source, followers)
	}
}

// gossip measures how long a new block takes to reach fifty copies on this machine. Each copy knows eight others.
func gossip(b *bench) {
	const copies, blocks = 50, 20
	r, key := b.ledger()
	ctx, end := context.WithCancel(context.Background())
	all := []*copied{serveCopy(r, r.Node(key))}
	var ended gosync.WaitGroup
	defer func() {
		end()
		ended.Wait()
		for _, c := range all {
			c.stop()
			_ = c.Close()
		}
	}()
	must(r.Deploy(ctx, key, "", "money", transferSource))
	check(r.Change(ctx, key, dd.SetVisibility{Public: true}))
	for len(all) < copies {
		c := all[0].clone(ctx, b)
		all = append(all, c)
	}
	for i, c := range all {
		c.follow(ctx, &ended, all[(i+1)%copies], all[(i+3)%copies], all[(i+9)%copies], all[(i+21)%copies])
	}
	from := 0
	next := func() {
		from++
		must(r.Call(ctx, key, repo.Call{Contract: "money", Action: "fill", Args: map[string]any{"from": int64(from), "n": int64(1), "balance": int64(1)}}))
		reached(all)
	}
	next() // now all are connected
	time.Sleep(2 * time.Second)
	for _, c := range all {
		c.came.Store(0)
	}
	took := repeat(blocks, next)
	most := int64(0)
	for _, c := range all {
		most = max(most, c.came.Load())
	}
	figure(fmt.Sprintf("a new block at %d copies that each know 8 others", copies), took.Round(time.Millisecond), fmt.Sprintf("a copy fetched %.1f times for each block at most", float64(most)/blocks))
}

// reached waits until all copies have the head of the first one.
func reached(all []*copied) {
	want := all[0].head()
	for _, c := range all[1:] {
		for c.head() != want {
			time.Sleep(time.Millisecond)
		}
	}
}

// followed measures transfers of 64 clients with the given number of followers.
func (m *money) followed(ctx context.Context, b *bench, source *copied, followers int) {
	ctx, end := context.WithCancel(ctx)
	var ended gosync.WaitGroup
	all := []*copied{source}
	defer func() {
		end()
		ended.Wait()
		for _, c := range all[1:] {
			c.stop()
			_ = c.Close()
		}
	}()
	for range followers {
		c := source.clone(ctx, b)
		c.follow(ctx, &ended, source)
		all = append(all, c)
	}
	began := time.Now()
	n := m.busy(ctx, skewed(0), 5*time.Second)
	took := time.Since(began)
	reached(all)
	figure(fmt.Sprintf("signed and sent by 64 clients, followed by %d copies", followers), perSecond(int(n), took), fmt.Sprintf("all copies had them %v later", (time.Since(began)-took).Round(time.Millisecond)))
}
