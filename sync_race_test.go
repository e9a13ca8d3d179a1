package aergo_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// A racingNetwork lets the office write between the plan of a sync and its push.
type racingNetwork struct {
	*office
	ignoresCondition bool // as a validator or a relay does
	races            int  // the number of pushes before which write is still to be called
	write            func()
	pushes           int
}

func (n *racingNetwork) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasSuffix(r.URL.Path, "/push") {
		n.pushes++
		if n.races > 0 {
			n.races--
			n.write()
		}
	}
	if n.ignoresCondition {
		r = r.Clone(r.Context())
		r.Header.Del("Aergo-Condition")
	}
	return n.office.RoundTrip(r)
}

// newRace returns the network of a van whose office inserts a note before some of its pushes.
func newRace(t *testing.T) (*racingNetwork, *aergo.DB) {
	n := &racingNetwork{office: newOffice(t)}
	must(n.Database("app").Exec("CREATE TABLE note (id TEXT PRIMARY KEY, author TEXT)"))
	n.write = func() { addNote(n.DB, "office", n.pushes) }

	key := n.hire(aergo.Editor, "shop.clerk")
	options := n.options(key)
	options.HTTPClient = &http.Client{Transport: n}
	return n, open(t, "", options)
}

func addNote(db *aergo.DB, author string, number int) {
	must(db.Database("app").Exec("INSERT INTO note VALUES (?, ?)", fmt.Sprint(author, number), author))
}

func wantNotes(t *testing.T, db *aergo.DB, author string, want int) {
	t.Helper()
	wantValue(t, db.Database("app"), fmt.Sprint(want), "SELECT count(*) FROM note WHERE author = '"+author+"'")
}

func TestNewRowsArriveAlthoughTheOfficeInsertsFirst(t *testing.T) {
	for _, ignoresCondition := range []bool{false, true} {
		for _, losesAnswer := range []bool{false, true} {
			t.Run(fmt.Sprintf("ignored=%t,lost=%t", ignoresCondition, losesAnswer), func(t *testing.T) {
				n, van := newRace(t)
				n.ignoresCondition, n.races = ignoresCondition, 1
				for i := range 3 {
					addNote(van, "van", i)
				}
				if losesAnswer {
					n.syncWithoutAnswer(van)
				}

				synced := must(van.Sync(ctx))
				if synced.Waiting != 0 || synced.Delivered == 0 {
					t.Errorf("the sync reports %+v", synced)
				}
				wantNotes(t, n.DB, "van", 3)
				wantNotes(t, van, "van", 3)
				wantNotes(t, van, "office", 1)
				n.wantSame(van)
			})
		}
	}
}

// The first push is still on its way when the next sync restates its write. It then fails in a block, with the salt that both have.
func TestAWriteArrivesAlthoughItsLatePushHasFailed(t *testing.T) {
	n, _ := newRace(t)
	n.ignoresCondition = true
	var delayed []*http.Request
	options := n.options(n.hire(aergo.Editor))
	options.HTTPClient.Transport = roundTripper(func(r *http.Request) (*http.Response, error) {
		if !strings.HasSuffix(r.URL.Path, "/push") || len(delayed) == 2 {
			return n.RoundTrip(r)
		}
		late := r.Clone(ctx)
		late.Body = io.NopCloser(bytes.NewReader(must(io.ReadAll(r.Body))))
		delayed = append(delayed, late)
		return nil, errors.New("the push is delayed")
	})
	van := open(t, "", options)

	addNote(van, "van", 1)
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrNetwork)
	addNote(n.DB, "office", 1)
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrNetwork)
	check(must(n.RoundTrip(delayed[0])).Write(io.Discard))

	wantCounts(t, must(van.Sync(ctx)), "1 delivered, 0 refused, 0 waiting, 0 conflicts")
	wantNotes(t, n.DB, "van", 1)
	n.wantSame(van)
}

func TestAValueWrittenAfterThePlanIsAConflict(t *testing.T) {
	n, van := newRace(t)
	n.races, n.write = 1, func() { exec(n.DB, "UPDATE shop.item SET stock = 50 WHERE sku = 'tea'") }
	exec(van, "UPDATE shop.item SET stock = 42 WHERE sku = 'tea'")

	synced, err := van.Sync(ctx)
	wantError(t, err, aergo.ErrConflict)
	if len(synced.Conflicts) != 1 || synced.Waiting != 1 {
		t.Errorf("the sync reports %+v", synced)
	}
	wantTea(t, n.DB, "stock", "50")
}

func TestWorkKeepsWaitingIfEveryPlanIsOutdated(t *testing.T) {
	n, van := newRace(t)
	n.ignoresCondition, n.races = true, 100
	addNote(van, "van", 1)

	synced, err := van.Sync(ctx)
	wantError(t, err, aergo.ErrNetwork)
	if synced.Waiting != 1 || len(synced.Refused) != 0 || n.pushes != 5 {
		t.Errorf("after %d pushes, the sync reports %+v", n.pushes, synced)
	}
	wantNotes(t, van, "van", 1)

	n.races = 0
	must(van.Sync(ctx))
	wantNotes(t, n.DB, "van", 1)
}

// The office keeps writing, so only the turn that it holds for the van lets a plan arrive.
func TestAVanWritesAndReadsBesideItsSync(t *testing.T) {
	tier.Slow(t)
	n, van := newRace(t)
	running, stop := context.WithCancel(ctx)
	var background sync.WaitGroup
	background.Go(func() {
		for i := 0; running.Err() == nil; i++ {
			addNote(n.DB, "office", i)
			time.Sleep(5 * time.Millisecond) // or else each sync would have more to fetch than the last
		}
	})
	background.Go(func() {
		defer stop()
		for range 5 {
			if _, err := van.Sync(ctx); err != nil {
				t.Error(err)
			}
		}
	})

	written := 0
	for running.Err() == nil && written < 100 {
		addNote(van, "van", written)
		written++
		wantNotes(t, van, "van", written)
	}
	background.Wait()
	must(van.Sync(ctx))
	wantNotes(t, n.DB, "van", written)
}

func TestBackgroundWorkWaitsForAnOpenTransaction(t *testing.T) {
	type work func(context.Context) error
	for name, prepare := range map[string]func(office, van *aergo.DB) (writer *aergo.DB, _ work){
		"a merge": func(office, _ *aergo.DB) (*aergo.DB, work) {
			addNote(must(office.Branch(ctx, "agent")), "other", 1)
			return office, func(ctx context.Context) error { return errorOf(office.Merge(ctx, "agent", nil)) }
		},
		"a sync that fetches": func(office, van *aergo.DB) (*aergo.DB, work) {
			addNote(office, "other", 1)
			return van, func(ctx context.Context) error { return errorOf(van.Sync(ctx)) }
		},
		"the push of a clone": func(office, van *aergo.DB) (*aergo.DB, work) {
			addNote(van, "other", 1)
			return office, func(ctx context.Context) error { return errorOf(van.Sync(ctx)) }
		},
	} {
		t.Run(name, func(t *testing.T) {
			n, van := newRace(t)
			writer, run := prepare(n.DB, van)
			tx := must(writer.Database("app").Begin())
			must(tx.Exec("INSERT INTO note VALUES ('open', 'writer')"))

			brief, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
			defer cancel()
			wantError(t, run(brief), context.DeadlineExceeded)

			done := make(chan error)
			go func() { done <- run(ctx) }()
			check(tx.Commit())
			check(<-done)
			wantNotes(t, writer, "writer", 1)
			wantNotes(t, writer, "other", 1)
		})
	}
}

// The van writes a visit, its status and a to-do of the visit, fetches, and writes again. Only the visit arrives, because the office changes
// the status after the plan. The block that the van has fetched lacks the visit, but the to-do must not fail for that.
func TestAChildArrivesAfterItsParentHasOvertakenIt(t *testing.T) {
	n := &racingNetwork{office: newOffice(t), ignoresCondition: true}
	office := n.Database("crm", "foreign_keys = ON")
	must(office.Exec(`CREATE TABLE visit (id TEXT PRIMARY KEY); CREATE TABLE todo (id TEXT PRIMARY KEY, visit REFERENCES visit (id));
		CREATE TABLE tour (id INTEGER PRIMARY KEY, status); INSERT INTO tour VALUES (1, 'old'), (2, 'old')`))
	isOffline := false
	options := n.options(n.hire(aergo.Editor))
	options.Resolve = aergo.Conflict.TakeOurs
	options.HTTPClient.Transport = roundTripper(func(r *http.Request) (*http.Response, error) {
		if isOffline && strings.HasSuffix(r.URL.Path, "/push") {
			return nil, errors.New("the connection breaks")
		}
		return n.RoundTrip(r)
	})
	van := open(t, "", options)
	crm := van.Database("crm", "foreign_keys = ON")

	must(crm.Exec("INSERT INTO visit VALUES ('a')"))
	must(crm.Exec("UPDATE tour SET status = 'van' WHERE id = 1"))
	must(crm.Exec("INSERT INTO todo VALUES ('call', 'a')"))
	must(office.Exec("UPDATE tour SET status = 'office' WHERE id = 2"))
	isOffline = true
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrNetwork)
	must(crm.Exec("INSERT INTO todo SELECT 'write', visit FROM todo"))

	isOffline, n.races = false, 1
	n.write = func() { must(office.Exec("UPDATE tour SET status = 'office' WHERE id = 1")) }
	if synced := must(van.Sync(ctx)); synced.Waiting != 0 || len(synced.LeftOut) != 0 {
		t.Errorf("the sync reports %+v", synced)
	}
	wantValue(t, office, "2", "SELECT count(*) FROM todo JOIN visit ON visit.id = visit")
	wantValue(t, office, "van", "SELECT status FROM tour WHERE id = 1")
	n.wantSame(van)
}

// The choice joins the commits of the plain database, which were made before and after the sales.
func TestASaleThatNoLongerFitsIsRefusedAlone(t *testing.T) {
	for _, moment := range []string{"before the sync", "during the choice", "before the push"} {
		t.Run(moment, func(t *testing.T) {
			n := &racingNetwork{office: newOffice(t)}
			n.write = sync.OnceFunc(func() { exec(n.DB, "CALL shop.sell('tea', 5)") })
			must(n.Database("app").Exec("CREATE TABLE note (id TEXT PRIMARY KEY, author TEXT); INSERT INTO note VALUES ('motto', '')"))
			options := n.options(n.hire(aergo.Editor))
			options.HTTPClient = &http.Client{Transport: n}
			options.Resolve = func(c aergo.Conflict) aergo.Choice {
				if moment == "during the choice" {
					n.write()
				}
				return c.TakeOurs()
			}
			van := open(t, "", options)

			must(van.Database("app").Exec("UPDATE note SET author = 'van'"))
			exec(van, "CALL shop.sell('rice', 1)")
			addNote(van, "van", 1)
			exec(van, "CALL shop.sell('tea', 8)")
			addNote(van, "van", 2)
			must(n.Database("app").Exec("UPDATE note SET author = 'office'"))
			n.races = 1
			if moment == "before the sync" {
				n.write()
			}

			synced, err := van.Sync(ctx)
			wantError(t, err, aergo.ErrRefused)
			wantCounts(t, synced, "2 delivered, 1 refused, 0 waiting, 0 conflicts")
			if refused := synced.Refused[0].Write; refused != "shop.sell(n=8, sku='tea')" {
				t.Errorf("the sync has refused %s", refused)
			}
			wantNotes(t, n.DB, "van", 3)
			wantTea(t, n.DB, "stock", "5")
			wantValue(t, n.SQL(), "9", "SELECT stock FROM shop.item WHERE sku = 'rice'")
			n.wantSame(van)
		})
	}
}
