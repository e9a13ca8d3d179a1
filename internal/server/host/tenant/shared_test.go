package tenant

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	gosync "sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/storetest"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// fleet is some hosts with one store, behind a balancer that the test steers.
type fleet struct {
	*testing.T
	set      Settings
	hosts    []*Host
	handlers []http.Handler
	to       atomic.Int64 // the host that gets the requests; greetings always go to the first one
	url      string
}

func (f *fleet) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func newFleet(t *testing.T, address string, n int) *fleet {
	f := &fleet{T: t, set: Settings{Accounts: map[string]objectstore.Account{"acme": keys.Account(keyOf("acme"))}}}
	f.set.Store.Address = address
	for range n {
		f.add(t.TempDir())
	}
	balancer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		to := f.to.Load()
		if r.URL.Path == "/v1/session" {
			to = 0
		}
		f.handlers[to].ServeHTTP(w, r)
	}))
	t.Cleanup(balancer.Close)
	f.url = balancer.URL + "/"
	return f
}

func (f *fleet) add(root string) *Host {
	if len(f.hosts) > 0 {
		key, err := os.ReadFile(filepath.Join(f.hosts[0].root, keyFile))
		f.must(errors.Join(err, os.MkdirAll(filepath.Join(root, ".aergo"), 0o700), os.WriteFile(filepath.Join(root, keyFile), key, 0o600)))
	}
	h, err := Open(root, f.set, slog.New(slog.NewTextHandler(f.Output(), nil)))
	f.must(err)
	f.Cleanup(func() { f.must(h.Close()) })
	f.hosts = append(f.hosts, h)
	f.handlers = append(f.handlers, sync.Handler(h.Serve(sync.Options{Failed: func(place string, err error) { f.Logf("%s: %v", place, err) }})))
	return h
}

// at sends the next requests to a host, and returns the URL of acme's books.
func (f *fleet) at(host int) string {
	f.to.Store(int64(host))
	return f.url + "acme/books"
}

// ledger makes a ledger of acme at home.
func ledger(t *testing.T) *repo.Repository {
	r, err := repo.Init(t.TempDir(), keyOf("acme"), repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	return r
}

// pushes makes changes of the directory, and pushes the ledger.
func pushes(t *testing.T, r *repo.Repository, url string, changes ...dd.Change) error {
	for _, c := range changes {
		if err := r.Change(context.Background(), keyOf("acme"), c); err != nil {
			return err
		}
	}
	what, err := r.Node(keyOf("acme")).Readable([]byte(keyOf("acme").Public().(ed25519.PublicKey)))
	if err != nil {
		return err
	}
	verdicts, err := asks(t, url, keyOf("acme")).Give(context.Background(), what, sync.Request{})
	for _, v := range verdicts {
		err = errors.Join(err, v.Err)
	}
	return err
}

func grant(name string) dd.Change {
	return dd.Grant{Role: dd.Reader, Pattern: "main", Account: keys.Account(keyOf(name))}
}

func (f *fleet) denied(what string, err error) {
	f.Helper()
	if !fault.Is(err, "AG0501") {
		f.Errorf("%s: %v", what, err)
	}
}

// TestHostsShareAStore: what one host has acknowledged counts on all others at once, rights too.
func TestHostsShareAStore(t *testing.T) {
	tier.Slow(t)
	for name, address := range map[string]func(*testing.T) string{"folder": (*testing.T).TempDir, "s3": storetest.Engine} {
		t.Run(name, func(t *testing.T) {
			f, r := newFleet(t, address(t), 3), ledger(t)
			f.must(pushes(t, r, f.at(0)))
			f.must(reads(t, f.at(1), keyOf("acme")))
			f.denied("before his grant", reads(t, f.at(1), keyOf("bob")))
			f.must(pushes(t, r, f.at(2), grant("bob")))
			for host := range 3 {
				f.must(reads(t, f.at(host), keyOf("bob")))
			}
			if is, err := f.hosts[1].use("acme/books"); err != nil || is.r.Ledger().Store().Writable() == nil {
				t.Errorf("a reader has moved the turn: %v", err)
			} else {
				f.hosts[1].unref(is)
			}
			f.must(pushes(t, r, f.at(0), dd.Revoke{Role: dd.Reader, Pattern: "main", Account: keys.Account(keyOf("bob"))}))
			f.hosts[2].closeIdle(time.Now().Add(time.Hour))
			for host := range 3 {
				f.denied("after the revocation", reads(t, f.at(host), keyOf("bob")))
				l, err := f.hosts[host].Read("acme/books", keyOf("bob").Public().(ed25519.PublicKey))
				l.Done()
				f.denied("at the other doors", err)
			}
			if err := pushes(t, ledger(t), f.at(1)); !fault.Is(err, "AG0603") {
				t.Errorf("another ledger at the same place: %v", err)
			}
			f.hosts[1].Set(Settings{Accounts: f.set.Accounts, Quota: Quota{Ledgers: 2}})
			f.at(0)
			f.must(pushes(t, ledger(t), f.url+"acme/second"))
			f.at(1)
			if err := pushes(t, ledger(t), f.url+"acme/third"); !fault.Is(err, "AG0804") {
				t.Errorf("the quota counts the ledgers of one host: %v", err)
			}
		})
	}
}

// TestTwoHostsMakeOnePlace pushes two ledgers to the same place at the same time. One push is acknowledged, and all hosts have that
// ledger.
func TestTwoHostsMakeOnePlace(t *testing.T) {
	tier.Slow(t)
	f := newFleet(t, t.TempDir(), 2)
	var arrived, pushing gosync.WaitGroup
	arrived.Add(2)
	var winners []objectstore.Hash
	var mu gosync.Mutex
	for i, h := range f.hosts {
		h.store.bucket = meeting{h.store.bucket, gosync.OnceFunc(func() { arrived.Done(); arrived.Wait() })}
		server, r := httptest.NewServer(f.handlers[i]), ledger(t)
		defer server.Close()
		pushing.Go(func() {
			err := pushes(t, r, server.URL+"/acme/books")
			mu.Lock()
			defer mu.Unlock()
			if err == nil {
				winners = append(winners, r.Ledger().ID())
			} else if !fault.Is(err, "AG0804") {
				t.Error(err)
			}
		})
	}
	pushing.Wait()
	if len(winners) != 1 {
		t.Fatalf("%d pushes were acknowledged", len(winners))
	}
	for _, h := range f.hosts {
		r, done, err := h.Use("acme/books")
		f.must(err)
		if r.Ledger().ID() != winners[0] {
			t.Error("a host serves the other ledger")
		}
		done()
	}
	logs := map[string]bool{}
	names, err := f.hosts[0].store.list(logsPrefix + "acme/books/")
	f.must(err)
	for _, name := range names {
		logs[strings.Split(name, "/")[0]] = true
	}
	if len(logs) != 1 {
		t.Errorf("the store has the logs %v", logs)
	}
}

// meeting is a bucket that calls a function before it gives a place away.
type meeting struct {
	objectstore.Bucket
	before func()
}

func (m meeting) Create(ctx context.Context, name string, data []byte) error {
	if strings.HasPrefix(name, placesPrefix) {
		m.before()
	}
	return m.Bucket.Create(ctx, name, data)
}

// TestDenialWithAStore: a hidden ledger costs the same requests as an empty place, and is not copied to the host.
func TestDenialWithAStore(t *testing.T) {
	tier.Slow(t)
	f := newFleet(t, t.TempDir(), 2)
	f.must(pushes(t, ledger(t), f.at(0)))
	bill := &storetest.Bill{Bucket: f.hosts[1].store.bucket}
	f.hosts[1].store.bucket = bill
	f.at(1)
	for _, place := range []string{"acme/books", "acme/nothing", "nobody/books"} {
		before := bill.Requests()
		f.denied(place, reads(t, f.url+place, keyOf("mallory")))
		if n := bill.Requests() - before; n != 3 { // for the key, for everybody, and for strangers
			t.Errorf("the denial of %s cost %d requests", place, n)
		}
	}
	if hasDatabase(f.hosts[1].dir("acme/books")) {
		t.Error("a stranger has made the host copy the ledger")
	}
	token := greeted(t, f.url, keyOf("mallory"))
	forged := strings.Replace(token, fmt.Sprintf("%x", keyOf("mallory").Public()), fmt.Sprintf("%x", keyOf("acme").Public()), 1)
	for token, valid := range map[string]bool{token: true, forged: false, "Bearer 00": false} {
		r := httptest.NewRequest(http.MethodPost, "/", nil)
		r.Header.Set("Authorization", token)
		if _, err := f.handlers[1].(*sync.Server).Key(r); (err == nil) != valid || forged == token && valid {
			t.Errorf("the token %s: %v", token, err)
		}
		late := sync.Handler(f.hosts[1].Serve(sync.Options{Now: func() time.Time { return time.Now().Add(2 * time.Hour) }}))
		if _, err := late.Key(r); err == nil {
			t.Error("a token does not end")
		}
	}
}

// TestFolderAndStore: a host sends the ledgers of its folder to a new store, deletes what it has not used, and deletes nothing that
// the store has lost. It answers nothing while it cannot read the store.
func TestFolderAndStore(t *testing.T) {
	tier.Slow(t)
	address, root := filepath.Join(t.TempDir(), "store"), t.TempDir()
	f := newFleet(t, address, 0)
	f.must(os.Mkdir(address, 0o700))
	r, err := repo.Init(filepath.Join(root, "acme", "books"), keyOf("acme"), repo.Options{})
	f.must(err)
	f.must(errors.Join(r.Change(t.Context(), keyOf("acme"), grant("bob")), r.Close()))
	first := f.add(root)
	first.scan(time.Time{})
	if _, err := Open(t.TempDir(), f.set, first.log); !fault.Is(err, "AG0921") {
		t.Errorf("a host without the key: %v", err)
	}
	second := f.add(t.TempDir())
	f.must(reads(t, f.at(1), keyOf("bob")))

	first.closeIdle(time.Now().Add(time.Hour))
	first.scan(time.Now().Add(time.Hour))
	if hasDatabase(first.dir("acme/books")) {
		t.Error("the folder of an unused ledger stays")
	}
	f.must(reads(t, f.at(0), keyOf("bob")))

	f.must(os.Rename(address, address+".away"))
	if err := reads(t, f.at(1), keyOf("bob")); !fault.Is(err, "AG0801") || strings.Contains(err.Error(), address) || second.Healthy() == nil {
		t.Errorf("without its store, the host says: %v", err)
	}
	second.failures.Refresh() // the periodic look at the open ledgers happens during the outage
	f.must(os.Rename(address+".away", address))
	f.must(errors.Join(reads(t, f.at(1), keyOf("bob")), second.Healthy()))

	for _, prefix := range []string{placesPrefix, logsPrefix, readerPrefix} {
		f.must(os.RemoveAll(filepath.Join(address, prefix, "acme", "books")))
	}
	for _, h := range f.hosts {
		closeAll(h)
	}
	f.denied("a deleted ledger", reads(t, f.at(1), keyOf("bob")))
	if aside, _ := filepath.Glob(filepath.Join(second.root, ".aergo", "aside", "*", ".aergo", "db")); len(aside) != 1 {
		t.Errorf("the last copies are %v", aside)
	}
	f.must(pushes(t, ledger(t), f.at(0)))
	f.must(reads(t, f.at(1), keyOf("acme")))
}

// TestOpenedAgainAfterAFailedWrite takes the folder of a ledger away while it is written, and puts it back.
func TestOpenedAgainAfterAFailedWrite(t *testing.T) {
	h, url := hosted(t, Quota{})
	r, done, err := h.Use("acme/books")
	if err != nil {
		t.Fatal(err)
	}
	db, dir := r.Ledger().Store(), filepath.Join(r.Dir(), ".aergo", "db")
	if runtime.GOOS == "windows" {
		t.Skip("Windows does not move open files")
	}
	if err := os.Rename(dir, dir+".away"); err != nil {
		t.Fatal(err)
	}
	for i := 0; !db.Stuck() && i < 1000; i++ { // until Pebble needs a new file
		b := db.NewBatch()
		_, _, _ = b.SetIndex([]byte("filler"), make([]byte, 1<<20)), b.Commit(), b.Close()
	}
	if err := os.Rename(dir+".away", dir); err != nil || !db.Stuck() {
		t.Fatal("no write has failed", err)
	}
	done()
	if err := reads(t, url+"acme/books", keyOf("bob")); err != nil {
		t.Error(err)
	}
}

// closeAll closes the repositories of a host.
func closeAll(h *Host) {
	for open := 1; open > 0; { // an answer may be just ending
		h.closeIdle(time.Now().Add(time.Hour))
		h.mu.Lock()
		open = len(h.open)
		h.mu.Unlock()
	}
}

// TestDetachedFolder: a host neither serves nor deletes a folder that somebody has detached from the store.
func TestDetachedFolder(t *testing.T) {
	tier.Slow(t)
	f, r := newFleet(t, t.TempDir(), 2), ledger(t)
	h := f.hosts[0]
	f.must(pushes(t, r, f.at(0)))
	for i, next := range []func(){
		func() { f.must(pushes(t, r, f.at(0), grant("bob"))) },
		func() { h.scan(time.Now().Add(time.Hour)) },
	} {
		h.scans.Lock()
		closeAll(h)
		err := repo.Detach(h.dir("acme/books"), true, repo.Options{Bucket: h.store.open})
		h.scans.Unlock()
		f.must(err)
		next()
		f.must(reads(t, f.at(1), keyOf("bob")))
		if aside, _ := filepath.Glob(filepath.Join(h.root, ".aergo", "aside", "*", ".aergo", "db")); len(aside) != i+1 {
			t.Errorf("the detached folders are %v", aside)
		}
	}
}

// TestEviction: a host deletes only what the store has, and the bytes count until the store has them no more.
func TestEviction(t *testing.T) {
	tier.Slow(t)
	address := t.TempDir()
	f := newFleet(t, address, 1)
	h, later := f.hosts[0], time.Now().Add(time.Hour)
	f.must(pushes(t, ledger(t), f.at(0)))
	closeAll(h)
	dir := h.dir("acme/books")
	for _, name := range []string{"notes.txt", ".aergo/hooks", ".aergo/tokens.json", ".aergo/password.json"} {
		f.must(os.WriteFile(filepath.Join(dir, name), nil, 0o600))
		h.scan(later)
		f.must(os.Remove(filepath.Join(dir, name)))
	}
	used := func() int64 {
		h.mu.Lock()
		defer h.mu.Unlock()
		return h.usageOf("acme/books").bytes
	}
	before := used()
	h.scan(later)
	h.scan(later)
	if hasDatabase(dir) || before == 0 || used() != before {
		t.Errorf("the folder stays: %v; %d of %d bytes count", hasDatabase(dir), used(), before)
	}
	f.must(os.Remove(filepath.Join(address, placesPrefix, "acme", "books")))
	if h.scan(later); used() != 0 {
		t.Errorf("%d bytes of a deleted ledger count", used())
	}
}

// TestHoldWithAStore: background work sees what another host has written, leaves the turn there, and ends for a new opening.
func TestHoldWithAStore(t *testing.T) {
	tier.Slow(t)
	f, r := newFleet(t, t.TempDir(), 2), ledger(t)
	f.must(pushes(t, r, f.at(0)))
	h, over := f.hosts[1], make(chan struct{})
	var moved <-chan struct{}
	end, err := h.Hold(t.Context(), "acme/books", func(r *repo.Repository) (func(context.Context), error) {
		moved = r.Node(nil).Moved()
		return func(ctx context.Context) { <-ctx.Done(); close(over) }, nil
	})
	f.must(err)
	defer end()
	f.must(pushes(t, r, f.at(0), grant("bob")))
	for holder, late := false, time.Now().Add(time.Minute); !holder; time.Sleep(10 * time.Millisecond) {
		h.scan(time.Time{})
		holder, _, err = h.index.readers("acme/books", keyOf("bob").Public().(ed25519.PublicKey))
		if f.must(err); time.Now().After(late) {
			t.Fatal("the work does not see the other host's write")
		}
	}
	select {
	case <-moved:
	case <-time.After(time.Minute):
		t.Error("the work is not woken")
	}
	is, err := h.use("acme/books")
	f.must(err)
	if is.r.Ledger().Store().Writable() == nil {
		t.Error("the work has taken the turn")
	}
	h.retire(is)
	h.unref(is)
	<-over
	end()
	f.must(reads(t, f.at(1), keyOf("bob")))
}

// TestRequestsOfSleepingLedgers: a ledger that wakes costs one list, that of its log. A scan costs few requests, however many
// ledgers only the store has.
func TestRequestsOfSleepingLedgers(t *testing.T) {
	tier.Slow(t)
	f := newFleet(t, t.TempDir(), 1)
	h := f.hosts[0]
	bill := &storetest.Bill{Bucket: h.store.bucket}
	h.scans.Lock()
	h.store.bucket = bill
	h.scans.Unlock()
	f.must(pushes(t, ledger(t), f.at(0)))
	closeAll(h)
	before := bill.Writes.Load()
	f.must(reads(t, f.at(0), keyOf("acme")))
	if n := bill.Writes.Load() - before; n != 1 {
		t.Errorf("a waking cost %d lists", n)
	}

	const scans = 5
	h.scans.Lock()
	for i := range scans * maxAsked { // they were evicted, and then deleted in the store
		f.must(h.evicted(fmt.Sprint("acme/", i)))
	}
	h.scans.Unlock()
	before = bill.Writes.Load()
	for i := range scans {
		h.scan(time.Time{})
		h.mu.Lock()
		n := len(h.stamps)
		h.mu.Unlock()
		if lists := bill.Writes.Load() - before; lists != 0 || i == 0 && n == 1 || i == scans-1 && n != 1 {
			t.Errorf("after %d scans with %d lists, the host counts %d ledgers", i+1, lists, n)
		}
	}
}

// Files that only the store has count against the quota.
func TestFilesInTheStoreCount(t *testing.T) {
	tier.Slow(t)
	f := newFleet(t, t.TempDir(), 2)
	f.must(pushes(t, ledger(t), f.at(0)))
	const size = 4 << 20
	r, done, err := f.hosts[0].Use("acme/books")
	f.must(err)
	w := r.Files().NewWriter()
	_, err = w.Write(io.LimitReader(rand.Reader, size))
	f.must(errors.Join(err, w.Flush()))
	done()
	for i, h := range f.hosts {
		_, done, err := h.Use("acme/books")
		f.must(err)
		done()
		h.mu.Lock()
		if used := h.usageOf("acme/books").bytes; used < size || used >= SizeOf(h.dir("acme/books"))+int64(2*i+1)*size/2 {
			t.Errorf("host %d counts %d bytes", i, used)
		}
		h.mu.Unlock()
	}
}
