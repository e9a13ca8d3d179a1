package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/web/httpapi"
	"github.com/aergo-git/aergo-git/repo"
)

const poolRows = 10_000

// pool measures the API with many concurrent clients: signed transfers over HTTP, each answered when it is synced to disk. For
// comparison, SQLite (WAL, FULL) runs the same transfers from as many goroutines without a network, and PostgreSQL from as many
// pgbench clients, if its programs are in the PATH. The clients run on the same machine and sign in advance.
func pool(b *bench) {
	ctx := context.Background()
	m := serveMoney(ctx, b)
	defer m.close()
	for _, skew := range []float64{0, 1.5} {
		for _, clients := range []int{1, 8, 64} {
			for _, until := range []string{"sealed", "ordered"} {
				if until == "ordered" && skew > 0 {
					continue
				}
				n := max(b.count, 400) * min(clients, 20)
				m.serve(ctx, clients, n, skew, until)
			}
		}
	}
	for _, clients := range []int{1, 8, 64} {
		sqliteClients(b, clients, 400*min(clients, 20))
	}
	postgres(b)
}

// load has 64 clients sign and send transfers for some minutes, and says after each minute what the
// process, with its clients, holds in memory and on disk.
func load(b *bench) {
	ctx := context.Background()
	m := serveMoney(ctx, b)
	defer m.close()
	draw, disk := skewed(0), size(m.dir)
	for minute := range max(b.count, 1) {
		began, cpu := time.Now(), processTime()
		n := m.busy(ctx, draw, time.Minute)
		took, cpu := time.Since(began), processTime()-cpu
		runtime.GC()
		var memory runtime.MemStats
		runtime.ReadMemStats(&memory)
		grown := size(m.dir) - disk
		disk += grown
		figure(fmt.Sprintf("minute %d: signed and sent by 64 clients", minute+1), perSecond(int(n), took),
			fmt.Sprintf("%d us of CPU each; %d MB in use, %d MB from the system; %d bytes of disk a transfer", cpu.Microseconds()/n, memory.HeapAlloc>>20, (memory.Sys-memory.HeapReleased)>>20, grown/n))
	}
}

// money is a server with a ledger of accounts.
type money struct {
	r      *repo.Repository
	key    crypto.Signer
	dir    string
	server *httptest.Server
	failed atomic.Value // the last fault of the server
}

func serveMoney(ctx context.Context, b *bench) *money {
	r, key := b.ledger()
	m := &money{r: r, key: key, dir: b.dir}
	m.server = httptest.NewServer(httpapi.Handler(gateway.New(gateway.Options{
		Find: func(path string, _ []byte) (gateway.Ledger, string, error) {
			return gateway.Ledger{Repository: r, Producer: key}, strings.TrimPrefix(path, "money"), nil
		},
		Failed: func(_ string, err error) { m.failed.Store(err) },
	})))
	must(r.Deploy(ctx, key, "", "money", transferSource))
	must(r.Call(ctx, key, repo.Call{Contract: "money", Action: "fill", Args: map[string]any{"from": int64(0), "n": int64(poolRows), "balance": int64(1_000_000)}}))
	return m
}

func (m *money) close() {
	m.server.Close()
	_ = m.r.Close()
}

// sign makes a transfer between two random accounts.
func (m *money) sign(ctx context.Context, draw func() int) string {
	from, to := draw(), draw()
	if from == to {
		to = (from + 1) % poolRows
	}
	st := must(m.r.Ask(ctx, m.key, repo.Call{Contract: "money", Action: "transfer", Args: map[string]any{"from": int64(from), "to": int64(to), "n": int64(1)}}, ""))
	return must(st.Request.Encode())
}

// client has a connection of its own, like one of pgbench. An http.Client would cost as much as the server's half of HTTP.
type client struct {
	net.Conn
	m    *money
	from *bufio.Reader
}

// send sends a transfer, and waits until it is sealed or ordered.
func (c *client) send(line, until string) {
	must(fmt.Fprintf(c, "POST /api/v1/money/transactions?until=%s HTTP/1.1\r\nHost: bench\r\nContent-Type: text/plain\r\nContent-Length: %d\r\n\r\n%s", until, len(line), line))
	res := must(http.ReadResponse(c.from, nil))
	body := must(io.ReadAll(res.Body))
	if !bytes.Contains(body, []byte(`"status":"ok"`)) {
		check(fmt.Errorf("a transfer was answered %s; the server: %v", body, c.m.failed.Load()))
	}
}

// clients runs do in n concurrent clients.
func (m *money) clients(n int, do func(c *client)) {
	sideBySide(n, func(int) {
		conn := must(net.Dial("tcp", m.server.Listener.Addr().String()))
		defer conn.Close()
		do(&client{conn, m, bufio.NewReader(conn)})
	})
}

// busy has 64 clients sign and send transfers for some time. It returns how many were sealed.
func (m *money) busy(ctx context.Context, draw func() int, long time.Duration) int64 {
	began := time.Now()
	var n atomic.Int64
	m.clients(64, func(c *client) {
		for time.Since(began) < long {
			c.send(m.sign(ctx, draw), "sealed")
			n.Add(1)
		}
	})
	return n.Load()
}

// skewed returns a function that picks a random account: uniformly with skew 0, otherwise by Zipf's law.
func skewed(skew float64) func() int {
	if skew == 0 {
		return func() int { return rand.IntN(poolRows) }
	}
	z := rand.NewZipf(rand.New(rand.NewPCG(1, 2)), skew, 1, poolRows-1)
	return func() int { return int(z.Uint64()) }
}

func (m *money) serve(ctx context.Context, clients, n int, skew float64, until string) {
	draw, lines := skewed(skew), make([]string, n)
	for i := range lines {
		lines[i] = m.sign(ctx, draw)
	}
	waits := make([]time.Duration, n)
	var next atomic.Int64
	runtime.GC() // collect the garbage from signing
	c := costOf(n, func() {
		m.clients(clients, func(c *client) {
			for {
				i := int(next.Add(1)) - 1
				if i >= n {
					return
				}
				began := time.Now()
				c.send(lines[i], until)
				waits[i] = time.Since(began)
			}
		})
	})
	what := fmt.Sprintf("signed transfers over HTTP, %d clients, %s", clients, until)
	if skew > 0 {
		what += fmt.Sprintf(", skew %.1f", skew)
	}
	figure(what, perSecond(1, c.wall), fmt.Sprintf("%s; p50 %s, p99 %s", c, percentile(waits, 50), percentile(waits, 99)))
}

func percentile(d []time.Duration, p int) time.Duration {
	s := slices.Sorted(slices.Values(d))
	return s[len(s)*p/100].Round(10 * time.Microsecond)
}

// sqliteClients has goroutines write to one SQLite file, each transfer synced.
func sqliteClients(b *bench, clients, n int) {
	db := b.plainSQLite(`CREATE TABLE account (id INTEGER PRIMARY KEY, balance INTEGER NOT NULL CHECK (balance >= 0)) STRICT, WITHOUT ROWID;
		WITH RECURSIVE c(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM c WHERE i < ` + fmt.Sprint(poolRows-1) + `) INSERT INTO account SELECT i, 1000000 FROM c`)
	defer db.Close()
	waits := make([]time.Duration, n)
	c := costOf(n, func() {
		sideBySide(clients, func(at int) {
			for i := at; i < n; i += clients {
				began := time.Now()
				plainTransfers(db, poolRows, 1, 1)
				waits[i] = time.Since(began)
			}
		})
	})
	figure(fmt.Sprintf("plain SQLite, %d goroutines, each synced", clients), perSecond(1, c.wall), fmt.Sprintf("%s; p50 %s, p99 %s", c, percentile(waits, 50), percentile(waits, 99)))
}

// postgres runs the same transfers with pgbench on a server of its own.
func postgres(b *bench) {
	pg := startPostgres(b)
	if pg == nil {
		return
	}
	dir, do := pg.dir, pg.do
	script := filepath.Join(dir, "transfer.sql")
	check(os.WriteFile(script, []byte(`\set a random(0, 9999)
\set b random(0, 9999)
BEGIN;
UPDATE account SET balance = balance - 1 WHERE id = :a;
UPDATE account SET balance = balance + 1 WHERE id = :b;
COMMIT;
`), 0o644))
	must(do("psql", "-h", dir, "-U", "bench", "postgres", "-c", "CREATE TABLE account (id INT PRIMARY KEY, balance BIGINT NOT NULL CHECK (balance >= 0)); INSERT INTO account SELECT i, 1000000 FROM generate_series(0, 9999) i"))
	for _, clients := range []int{1, 8, 64} {
		// Two clients that change the same two rows in other orders deadlock; pgbench tries again.
		out := must(do("pgbench", "-h", dir, "-U", "bench", "-n", "-M", "prepared", "-c", strconv.Itoa(clients), "-j", "2", "-T", "5", "--max-tries=10", "-f", script, "postgres"))
		tps, latency := regexp.MustCompile(`tps = ([0-9]+)`).FindStringSubmatch(out), regexp.MustCompile(`latency average = (.*)`).FindStringSubmatch(out)
		if tps == nil || latency == nil {
			check(fmt.Errorf("pgbench printed no figures:\n%s", out))
		}
		figure(fmt.Sprintf("PostgreSQL, %d clients, each synced", clients), tps[1]+"/s", "mean wait "+latency[1])
	}
}
