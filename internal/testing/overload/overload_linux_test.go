package overload

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

const (
	connections = 20
	callEvery   = 10 * time.Millisecond
)

func TestOneOwnerOverloadsTheHost(t *testing.T) {
	program := os.Getenv("AERGO_OVERLOAD")
	if program == "" {
		t.Skip("make overload runs it")
	}
	duration, err := time.ParseDuration(os.Getenv("AERGO_OVERLOAD_TIME"))
	if err != nil {
		t.Fatal(err)
	}
	h := startHost(t, program)
	h.run("boss", "org", "create", "greedy", "--on", "http://"+h.web)
	modest, greedy := h.publish("boss"), h.publish("greedy")
	h.check(runOnce(t.Context(), greedy, "CREATE TABLE t (id serial PRIMARY KEY, v text)"))

	quiet, err := callFor(t.Context(), modest, duration/4)
	h.check(err)
	attack := startAttack(t.Context(), greedy)
	loaded, err := callFor(t.Context(), modest, duration)
	outcomes := attack.stop()

	if !h.lives() {
		t.Fatalf("the host has ended: %s", regexp.MustCompile(`(?m)^(fatal|panic).*(\n.*){0,50}`).Find(h.log()))
	}
	if err != nil {
		t.Fatalf("a call of the other owner has failed: %v", err)
	}
	peak := h.statusBytes("VmHWM")
	t.Logf("capped by %s; peak resident size %d MB; budget %.0f MB", h.cappedBy, peak/1e6, h.metric("aergo_memory_budget_bytes")/1e6)
	t.Logf("outcomes of the oversized work, by SQLSTATE: %v", outcomes)
	t.Logf("p99 of the other owner's calls: %v (%d calls) on the quiet host, %v (%d calls) under load: %.1f times, and the aim is 5",
		p99(quiet), len(quiet), p99(loaded), len(loaded), float64(p99(loaded))/float64(p99(quiet)))
	if peak > memoryCap {
		t.Error("the host has exceeded its cap")
	}
	if outcomes["53200"] == 0 {
		t.Error("nothing was refused for memory, so the load was too small")
	}
	h.awaitRelease()
	h.check(runOnce(t.Context(), greedy, "INSERT INTO t (v) VALUES ('the owner can go on')"))
}

// awaitRelease fails unless the budget becomes free after its clients have left.
func (h *host) awaitRelease() {
	deadline := time.Now().Add(time.Minute)
	for h.metric("aergo_memory_held_bytes") > 0 {
		if time.Now().After(deadline) {
			h.Fatal("clients that have left still hold memory")
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func runOnce(ctx context.Context, url, sql string) error {
	conn, err := pgconn.Connect(ctx, url)
	if err != nil {
		return err
	}
	return errors.Join(conn.Exec(ctx, sql).Close(), conn.Close(ctx))
}

// callFor makes small calls, one after another, and returns their durations.
func callFor(ctx context.Context, url string, duration time.Duration) (times []time.Duration, err error) {
	conn, err := pgconn.Connect(ctx, url)
	if err != nil {
		return nil, err
	}
	defer conn.Close(ctx)
	for end := time.Now().Add(duration); time.Now().Before(end); time.Sleep(callEvery) {
		began := time.Now()
		if err := conn.Exec(ctx, fmt.Sprintf("CALL notes.put(%d, 'call %d')", len(times)%100, len(times))).Close(); err != nil {
			return nil, err
		}
		times = append(times, time.Since(began))
	}
	return times, nil
}

func p99(times []time.Duration) time.Duration {
	return slices.Sorted(slices.Values(times))[len(times)*99/100].Round(10 * time.Microsecond)
}

// oversized returns lists of statements. Each would need hundreds of megabytes, or more.
func oversized() [][]string {
	const rows = "INSERT INTO t (v) SELECT repeat('x', 100000) FROM generate_series(1, %d)"
	const long = "repeat(n::text, 15000000)"
	return [][]string{
		slices.Concat([]string{"BEGIN"}, slices.Repeat([]string{fmt.Sprintf(rows, 100)}, 150)),
		{fmt.Sprintf(rows, 20000)},
		{"SELECT " + strings.Repeat(long+", ", 40) + "n FROM generate_series(1, 3) n"},
		{"SELECT " + strings.Repeat("length(string_agg(repeat('x', 10000), '')) + ", 30) + "0 FROM generate_series(1, 1500)"},
		{"SELECT count(*) FROM (SELECT DISTINCT " + long + " FROM generate_series(1, 9) n, (SELECT count(*) FROM t) c ORDER BY 1) sorted"},
		{"SELECT count(*) FROM t WHERE id IN (0" + strings.Repeat(",1", 900_000) + ")"},
		{"INSERT INTO t (v) VALUES ('" + strings.Repeat("x", 30<<20) + "')"},
		append([]string{"BEGIN"}, cursors("SELECT "+long+" FROM generate_series(1, 2) n")...),
		{"BEGIN", "UPDATE t SET v = CASE" + strings.Repeat(" WHEN id = 1 THEN 'x'", 15000) + " END"},
		{"INSERT INTO t (v) SELECT length(greatest(" + strings.Repeat(long+", ", 50) + "'')) FROM generate_series(1, 2) n"},
	}
}

// cursors returns statements that leave many cursors for a query open.
func cursors(query string) (list []string) {
	for i := range 30 {
		list = append(list, fmt.Sprintf("DECLARE c%d CURSOR FOR %s", i, query), fmt.Sprintf("MOVE 1 FROM c%d", i))
	}
	return list
}

// attack sends oversized work on many connections.
type attack struct {
	cancel  func()
	running sync.WaitGroup

	mu       sync.Mutex
	outcomes map[string]int
}

func startAttack(ctx context.Context, url string) *attack {
	ctx, cancel := context.WithCancel(ctx)
	a, work := &attack{cancel: cancel, outcomes: map[string]int{}}, oversized()
	for i := range connections {
		a.running.Go(func() {
			for ctx.Err() == nil {
				a.note(ctx, a.repeat(ctx, url, work[i%len(work)]))
				time.Sleep(100 * time.Millisecond)
			}
		})
	}
	return a
}

// repeat sends statements again and again, until the connection fails.
func (a *attack) repeat(ctx context.Context, url string, statements []string) error {
	conn, err := pgconn.Connect(ctx, url)
	if err != nil {
		return err
	}
	defer conn.Close(context.Background())
	for {
		for _, sql := range statements {
			if err = conn.Exec(ctx, sql).Close(); err != nil {
				break
			}
		}
		a.note(ctx, err)
		if err := conn.Exec(ctx, "ROLLBACK").Close(); err != nil {
			return err
		}
	}
}

func (a *attack) note(ctx context.Context, err error) {
	outcome := "done"
	if refusal, is := errors.AsType[*pgconn.PgError](err); is {
		outcome = refusal.Code
	} else if ctx.Err() != nil {
		return
	} else if err != nil {
		outcome = "disconnected"
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.outcomes[outcome]++
}

// stop ends the attack, and returns how often each outcome has occurred.
func (a *attack) stop() map[string]int {
	a.cancel()
	a.running.Wait()
	return a.outcomes
}
