package main

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	_ "github.com/go-sql-driver/mysql"
)

const rivalRows, rivalBalance = 100_000, 1000

// rival is a server with the empty table account. It syncs each commit, and keeps the history if it can.
type rival struct {
	name    string
	db      *sql.DB
	data    string // its folder
	pid     int    // of a server that launch has started
	call    bool   // it has the procedure transfer
	command *shell // nil for the other products
	api     string // its address, with the token
	// merge is nil, or returns statements that change 100 rows on a new branch and one on its origin, and merge.
	merge        func(branch string) []string
	beforeMerges []string
}

// rivals gives the same work to aergo-git, Dolt, immudb and PostgreSQL, each a process with its usual settings, and prints one table.
// DOLT and IMMUDB name the programs. Rows are measured in turns, so that a change of the machine's speed hits all.
func rivals(b *bench) {
	var all []rival
	for _, r := range []*rival{ourServer(b, 1), ourServer(b, 2), doltServer(b), immudbServer(b), postgresServer(b)} {
		if r != nil {
			all = append(all, *r)
		}
	}
	row := func(what string, measure func(r rival) any) {
		fmt.Print("| ", what)
		for _, r := range all {
			fmt.Print(" | ", measure(r))
		}
		fmt.Println(" |")
	}
	rates := func(what string, measure func(r rival) rate) {
		of := map[string]rate{}
		for _, r := range all {
			of[r.name] = measure(r)
		}
		row(what, func(r rival) any {
			if them := of[r.name]; r.command == nil && them.perSecond > 0 {
				return fmt.Sprintf("%v; ours is %.2f / %.2f of that", them, of[all[0].name].perSecond/them.perSecond, of[all[1].name].perSecond/them.perSecond)
			}
			return of[r.name]
		})
	}
	row("", func(r rival) any { return r.name })
	row("---", func(rival) any { return "---" })
	rates("load 100,000 rows, 500 in each INSERT", func(r rival) rate { return rate{perSecond: rivalRows / repeat(1, r.load).Seconds()} })
	for _, clients := range []int{1, 8} {
		rates(fmt.Sprint("a row by its key; clients: ", clients), func(r rival) rate { return r.busy(clients, readBalance) })
		rates(fmt.Sprint("BEGIN, two UPDATEs, COMMIT; clients: ", clients), func(r rival) rate { return r.busy(clients, typedTransfer) })
	}
	for _, clients := range []int{1, 8, 64} {
		rates(fmt.Sprint("the same by CALL; clients: ", clients), func(r rival) rate { return r.calls(clients) })
	}
	writes := map[string]rate{}
	rates("4 readers beside 4 writers: reads", func(r rival) rate {
		written := make(chan rate)
		go func() { defer close(written); written <- r.calls(4) }()
		defer func() { writes[r.name] = <-written }()
		return r.busy(4, readBalance)
	})
	rates("4 readers beside 4 writers: calls", func(r rival) rate { return writes[r.name] })
	row("sum of all rows", func(r rival) any { return repeat(5, func() { r.sum() }).Round(100 * time.Microsecond) })
	row("money made or lost by the transfers", func(r rival) any { return r.sum() - rivalRows*rivalBalance })
	rates("branch, change both sides, merge, over one connection", rival.merges)
	row("disk afterwards; the faster wrote more", func(r rival) any { return fmt.Sprint(size(r.data)>>20, " MB") })
}

func (r rival) load() {
	for from := 0; from < rivalRows; from += 500 {
		var rows []string
		for i := range 500 {
			rows = append(rows, fmt.Sprintf("(%d, %d)", from+i, rivalBalance))
		}
		must(r.db.Exec("INSERT INTO account (id, balance) VALUES " + strings.Join(rows, ", ")))
	}
}

func (r rival) sum() (sum int64) {
	var f float64 // Dolt adds in floating point
	check(r.db.QueryRow("SELECT sum(balance) FROM account").Scan(&f))
	return int64(f)
}

// rate is how often some work has succeeded.
type rate struct {
	perSecond float64
	refused   int64
}

func (r rate) String() string {
	if r == (rate{}) {
		return "has none"
	}
	return strings.TrimSuffix(fmt.Sprintf("%.0f/s, %d refused", r.perSecond, r.refused), ", 0 refused")
}

// movement is an amount between two of the first thousand accounts. The lower one comes first, so that no server meets a deadlock.
type movement struct{ from, to, n int }

// busy has clients work for three seconds.
func (r rival) busy(clients int, work func(*sql.Conn, movement) error) rate {
	conns := make([]*sql.Conn, clients)
	for i := range conns {
		conns[i] = must(r.db.Conn(context.Background()))
		defer conns[i].Close()
	}
	var done, refused atomic.Int64
	began := time.Now()
	sideBySide(clients, func(i int) {
		for time.Since(began) < 3*time.Second {
			a := rand.IntN(1000)
			b := (a + 1 + rand.IntN(999)) % 1000
			if err := work(conns[i], movement{min(a, b), max(a, b), cmp.Compare(a, b)}); err == nil {
				done.Add(1)
			} else if refused.Add(1); clients == 1 {
				check(fmt.Errorf("%s: %w", r.name, err))
			}
		}
	})
	return rate{float64(done.Load()) / time.Since(began).Seconds(), refused.Load()}
}

func (r rival) calls(clients int) rate {
	if !r.call {
		return rate{}
	}
	return r.busy(clients, func(c *sql.Conn, m movement) error {
		return send(c, fmt.Sprintf("CALL transfer(%d, %d, %d)", m.from, m.to, m.n))
	})
}

// merges takes the median of 25 merges, and checks that both sides have arrived.
func (r rival) merges() rate {
	if r.merge == nil {
		return rate{}
	}
	c, n := must(r.db.Conn(context.Background())), 0
	defer c.Close()
	check(send(c, r.beforeMerges...))
	took := repeat(25, func() { n++; check(send(c, r.merge(fmt.Sprint("work/b", n))...)) })
	check(readRow(c, fmt.Sprint("SELECT id FROM account WHERE id = 5099 AND balance = ", rivalBalance+n)))
	check(readRow(c, fmt.Sprint("SELECT id FROM account WHERE id = 6000 AND balance = ", rivalBalance-n)))
	return rate{perSecond: 1 / took.Seconds()}
}

func readBalance(c *sql.Conn, _ movement) error {
	return readRow(c, fmt.Sprint("SELECT balance FROM account WHERE id = ", rand.IntN(rivalRows)))
}

func typedTransfer(c *sql.Conn, m movement) error {
	const update = "UPDATE account SET balance = balance + (%d) WHERE id = %d"
	return send(c, "BEGIN", fmt.Sprintf(update, -m.n, m.from), fmt.Sprintf(update, m.n, m.to), "COMMIT")
}

// launch starts a server, and waits until it answers. PORT in url and in the arguments becomes a free port.
func (b *bench) launch(name string, s shell, driver, url, args string) *rival {
	port := strings.NewReplacer("PORT", freePort())
	cmd := exec.Command(s.bin, strings.Fields(port.Replace(args))...)
	cmd.Dir, cmd.Env = s.dir, s.env
	check(cmd.Start())
	b.stops = append(b.stops, func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	r := &rival{name: name, db: must(sql.Open(driver, port.Replace(url))), data: s.dir, pid: cmd.Process.Pid}
	for began := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		if _, err := r.db.Exec("SELECT 1"); err == nil {
			return r
		} else if time.Since(began) > time.Minute {
			check(fmt.Errorf("%s does not answer: %w", name, err))
		}
	}
}

const (
	plainSQL    = "?sslmode=disable&default_query_exec_mode=simple_protocol"
	plainTable  = "CREATE TABLE account (id INTEGER PRIMARY KEY, balance INTEGER NOT NULL CHECK (balance >= 0))"
	twoUpdates  = "UPDATE account SET balance = balance - n WHERE id = a; UPDATE account SET balance = balance + n WHERE id = b;"
	onTheBranch = "UPDATE account SET balance = balance + 1 WHERE id >= 5000 AND id < 5100"
	onItsOrigin = "UPDATE account SET balance = balance - 1 WHERE id = 6000"
)

func ourServer(b *bench, dialect int) *rival {
	s := newShell(b, build(b))
	check(os.WriteFile(filepath.Join(s.dir, "money.sql"), []byte(strings.Replace(transferSource, "DIALECT 1", fmt.Sprint("DIALECT ", dialect), 1)+"ROLE (clerk) MAY WRITE;"), 0o600))
	steps(s, "init .", "deploy money.sql --yes")
	secret := regexp.MustCompile(`only now: (\w+)`).FindStringSubmatch(s.run("token", "new", "tool", "--call", "*"))
	steps(s, "grant clerk --contract money --to tool", "grant writer --to tool --branch work/*")
	listen := "localhost:" + freePort()
	r := b.launch(fmt.Sprint("aergo-git, dialect ", dialect), s, "pgx", "postgres://tool:"+secret[1]+"@localhost:PORT/main"+plainSQL, "serve --listen "+listen+" --sql localhost:PORT")
	r.command, r.api = &s, "http://tool:"+secret[1]+"@"+listen+"/api/v1/"+filepath.Base(s.dir)
	const origin = "work/origin" // a token merges only into its own branches
	call := func(verb, branch string) string { return fmt.Sprintf("CALL aergo_branch.%s('%s')", verb, branch) }
	r.beforeMerges = []string{call("create", origin), call("switch", origin)}
	r.call, r.merge = true, func(branch string) []string {
		return []string{call("create", branch), call("switch", branch), onTheBranch, call("switch", origin), onItsOrigin, call("merge", branch)}
	}
	return r
}

// other returns a shell for the program that a variable names.
func other(b *bench, variable string) (s shell, ok bool) {
	if os.Getenv(variable) == "" {
		fmt.Printf("A rival is left out: %s names no program.\n", variable)
		return s, false
	}
	return newShell(b, os.Getenv(variable)), true
}

func doltServer(b *bench) *rival {
	s, ok := other(b, "DOLT")
	if !ok {
		return nil
	}
	steps(s, "config --global --add user.name bench", "config --global --add user.email bench@example.org", "config --global --add metrics.disabled true")
	s.run("sql", "-q", "CREATE DATABASE db")
	r := b.launch("Dolt", s, "mysql", "root@tcp(localhost:PORT)/db?dolt_transaction_commit=1", "sql-server --host localhost --port PORT --loglevel error")
	must(r.db.Exec(plainTable))
	// Dolt 2.3 does not find a parameter behind SET, but it finds a variable.
	must(r.db.Exec("CREATE PROCEDURE transfer(a INT, b INT, n INT) BEGIN SET @n = n; START TRANSACTION; " + strings.ReplaceAll(twoUpdates, " n ", " @n ") + " COMMIT; END"))
	r.call, r.merge = true, func(branch string) []string {
		return []string{"CALL dolt_checkout('-b', '" + branch + "')", onTheBranch, "CALL dolt_checkout('main')", onItsOrigin, "CALL dolt_merge('" + branch + "')"}
	}
	return r
}

func immudbServer(b *bench) *rival {
	s, ok := other(b, "IMMUDB")
	if !ok {
		return nil
	}
	r := b.launch("immudb", s, "pgx", "postgres://immudb:immudb@localhost:PORT/defaultdb"+plainSQL, "--address 127.0.0.1 --port 0 --pgsql-server-port PORT --web-server=false --metrics-server=false")
	must(r.db.Exec(plainTable))
	return r
}

func postgresServer(b *bench) *rival {
	pg := startPostgres(b)
	if pg == nil {
		return nil
	}
	r := &rival{name: "PostgreSQL", db: must(sql.Open("pgx", pg.url("postgres")+plainSQL)), data: pg.dir, call: true}
	must(r.db.Exec(plainTable + "; CREATE PROCEDURE transfer(a INT, b INT, n INT) LANGUAGE plpgsql AS 'BEGIN " + twoUpdates + " END'"))
	return r
}
