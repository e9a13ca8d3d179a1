package main

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/keys"
)

// syncLoad measures devices that write and sync at the same time.
type syncLoad struct {
	pushes atomic.Int64

	mu            sync.Mutex // guards the following fields
	tags          []string   // of the acknowledged writes
	writes, syncs []time.Duration
	postponed     int // syncs that have left their write waiting
}

// devices lets 20 clones write and sync without pause, beside an office that writes too. SQLite numbers the rows, so each write collides
// with those that its device has not seen.
func devices(b *bench) {
	ctx, run := context.Background(), &syncLoad{}
	office := must(aergo.Open(ctx, b.fresh(), aergo.Options{Key: must(keys.New(nil))}))
	defer office.Close()
	must(office.Database("app").Exec("CREATE TABLE sale (id INTEGER PRIMARY KEY, tag TEXT)"))
	server := httptest.NewServer(run.countingPushes(office.Handler()))
	defer server.Close()

	var clones []*aergo.DB
	for range 20 {
		key := must(keys.New(nil))
		check(office.Grant(ctx, keys.PublicLine(key, ""), aergo.Editor))
		clone := must(aergo.Open(ctx, b.fresh(), aergo.Options{Key: key, Remote: server.URL + "/ledger", Resolve: aergo.Conflict.KeepBoth}))
		defer clone.Close()
		clones = append(clones, clone)
	}

	duration := time.Duration(cmp.Or(b.count, 60)) * time.Second
	end := time.Now().Add(duration)
	failures := make([]error, len(clones)+1)
	var group sync.WaitGroup
	for i, db := range append(clones, office) {
		group.Go(func() { failures[i] = run.work(db, i, db == office, end) })
	}
	group.Wait()
	check(errors.Join(failures...))

	plans := float64(run.pushes.Load()) / float64(len(run.syncs))
	for _, clone := range clones {
		must(clone.Sync(ctx))
	}
	lost, doubled := run.compare(office.Database("app"))
	figure(fmt.Sprintf("%d devices and an office for %v: writes lost", len(clones), duration), lost, fmt.Sprintf("of %d; %d arrived twice", len(run.tags), doubled))
	figure("  plans for each sync", fmt.Sprintf("%.2f", plans), fmt.Sprintf("%d syncs, of which %d left their write waiting", len(run.syncs), run.postponed))
	longestWait("a sync", run.syncs)
	longestWait("a write", run.writes)
	if lost+doubled > 0 {
		check(errors.New("the office does not have each write once"))
	}
}

func longestWait(what string, all []time.Duration) {
	figure("  longest wait for "+what, slices.Max(all).Round(time.Millisecond), fmt.Sprintf("median: %v", median(all).Round(time.Millisecond)))
}

func (run *syncLoad) countingPushes(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/v1/push") {
			run.pushes.Add(1)
		}
		next.ServeHTTP(w, r)
	})
}

// work writes until the end. A device syncs after each write, and the office waits for 10 ms.
func (run *syncLoad) work(db *aergo.DB, writer int, isOffice bool, end time.Time) error {
	for n := 0; time.Now().Before(end); n++ {
		if err := run.write(db, fmt.Sprint(writer, "/", n)); err != nil {
			return err
		}
		if isOffice {
			time.Sleep(10 * time.Millisecond)
		} else if err := run.sync(db); err != nil {
			return err
		}
	}
	return nil
}

func (run *syncLoad) write(db *aergo.DB, tag string) error {
	began := time.Now()
	if _, err := db.Database("app").Exec("INSERT INTO sale (tag) VALUES (?)", tag); err != nil {
		return err
	}

	run.mu.Lock()
	defer run.mu.Unlock()
	run.writes = append(run.writes, time.Since(began))
	run.tags = append(run.tags, tag)
	return nil
}

func (run *syncLoad) sync(db *aergo.DB) error {
	began := time.Now()
	synced, err := db.Sync(context.Background())
	if err != nil && !errors.Is(err, aergo.ErrNetwork) { // that includes an office which stays too busy
		return err
	}

	run.mu.Lock()
	defer run.mu.Unlock()
	run.syncs = append(run.syncs, time.Since(began))
	if synced.Waiting > 0 {
		run.postponed++
	}
	return nil
}

// compare counts the acknowledged writes that a database lacks, and those that it has more than once.
func (run *syncLoad) compare(db *sql.DB) (lost, doubled int) {
	var stored string
	check(db.QueryRow("SELECT group_concat(tag, ' ') FROM sale").Scan(&stored))
	copies := map[string]int{}
	for tag := range strings.FieldsSeq(stored) {
		copies[tag]++
	}

	for _, tag := range run.tags {
		if copies[tag] == 0 {
			lost++
		} else if copies[tag] > 1 {
			doubled++
		}
	}
	return lost, doubled
}
