package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// wire is a server of a ledger over HTTPS. It counts its requests, and the bytes that it writes to its connections.
type wire struct {
	net.Listener
	at           sync.Address
	asked, bytes atomic.Int64
	stop         func()
}

func serveCopy(served sync.Repository) *wire {
	server := httptest.NewUnstartedServer(nil)
	w := &wire{Listener: server.Listener, stop: server.Close}
	server.Listener, server.EnableHTTP2 = w, true
	server.StartTLS()
	w.at = sync.Address{URL: server.URL + "/bench", Server: sync.PinOf(server.Certificate())}
	handler := sync.Handler(sync.Options{Find: func(string, []byte) (sync.Repository, bool) { return served, true }, Server: w.at.Server})
	server.Config.Handler = http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		w.asked.Add(1)
		handler.ServeHTTP(out, r)
	})
	return w
}

func (w *wire) Accept() (net.Conn, error) {
	c, err := w.Listener.Accept()
	return wired{c, w}, err
}

type wired struct {
	net.Conn
	*wire
}

func (w wired) Write(p []byte) (int, error) {
	n, err := w.Conn.Write(p)
	w.bytes.Add(int64(n))
	return n, err
}

// fetching measures a full clone over HTTPS on this machine, a local verification of the same ledger for comparison, and then a
// fetch of 100 changed rows.
func fetching(b *bench) {
	ctx, transfers := context.Background(), cmp.Or(b.count, 100_000)
	r, key := b.ledger()
	defer func() { _ = r.Close() }()
	must(r.Deploy(ctx, key, "", "money", transferSource))
	must(r.Call(ctx, key, repo.Call{Contract: "money", Action: "fill", GasLimit: sqlcontract.MaxGas, Args: map[string]any{"from": 0, "n": 10_000, "balance": 1_000_000}}))
	check(r.Change(ctx, key, dd.SetVisibility{Public: true}))
	out := serveCopy(r.Node(key))
	defer out.stop()
	client := &sync.Client{Address: out.at}
	defer client.Close()
	clone := func() (*repo.Repository, time.Duration, int64) {
		before, began := out.bytes.Load(), time.Now()
		c, _, err := repo.Clone(ctx, filepath.Join(b.fresh(), "clone"), objectstore.Hash{}, client, repo.FetchOptions{}, repo.Options{})
		check(err)
		return c, time.Since(began), out.bytes.Load() - before
	}
	first, _, empty := clone()
	check(first.Close())
	loadTransfers(r, key, "", 10_000, transfers)
	began, work := time.Now(), processTime()
	must(r.Verify(ctx, audit.Options{}))
	verified, verifyWork := time.Since(began), processTime()-work
	work = processTime()
	c, took, bytes := clone()
	defer func() { _ = c.Close() }()
	cloneWork := processTime() - work
	figure(fmt.Sprintf("clone of %d transfers over HTTPS", transfers), took.Round(time.Millisecond), fmt.Sprintf("%.2f times verify, %v; %.2f times its CPU time, server included", took.Seconds()/verified.Seconds(), verified.Round(time.Millisecond), cloneWork.Seconds()/verifyWork.Seconds()))
	figure("  bytes on the wire for a transfer", (bytes-empty)/int64(transfers), "")
	bundle := must(os.Create(filepath.Join(b.fresh(), "bundle")))
	check(errors.Join(r.WriteBundle(ctx, bundle, key, "", nil, false), bundle.Close()))
	plainCopies(b, bundle.Name(), func(d time.Duration) string { return d.Round(time.Millisecond).String() })
	var all []time.Duration
	for range 9 {
		loadTransfers(r, key, "", 10_000, 50)
		bytes = out.bytes.Load()
		out.asked.Store(0)
		timed(&all, func() { must(c.Fetch(ctx, client, repo.FetchOptions{})) })
	}
	figure("fetch of 50 transfers, which change 100 rows", median(all).Round(100*time.Microsecond), fmt.Sprintf("%d bytes, round trips: %d", out.bytes.Load()-bytes, out.asked.Load()))
}
