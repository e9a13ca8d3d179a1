package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// thinkScript moves an amount between two random accounts, and pauses in between. The lower one comes first, so that no server meets a deadlock.
const thinkScript = `\set a random(1, 50000)
\set b random(50001, 100000)
BEGIN;
UPDATE pgbench_accounts SET abalance = abalance - 1 WHERE aid = :a;
\sleep 5 ms
UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = :b;
COMMIT;
`

// balancesAgree is true if no transaction of pgbench has made or lost money.
const balancesAgree = `SELECT sum(abalance) = (SELECT sum(delta) FROM pgbench_history) AND sum(abalance) = (SELECT sum(bbalance) FROM pgbench_branches)
FROM pgbench_accounts`

// pgbenchServer is a server with the tables of pgbench.
type pgbenchServer struct {
	url string
	pid int
}

// pgbenchResult is the sum of some runs of pgbench.
type pgbenchResult struct {
	transactions int
	seconds      float64
	cpu          time.Duration // of the server; zero if this system does not report it
}

func (r pgbenchResult) perSecond() float64 { return float64(r.transactions) / r.seconds }

func (r pgbenchResult) cpuEach() time.Duration {
	return (r.cpu / time.Duration(r.transactions)).Round(time.Microsecond)
}

// writers measures concurrent transactions with row locks, beside PostgreSQL. The servers take turns, so that a change of the machine's speed hits both.
func writers(b *bench) {
	pg := startPostgres(b)
	if pg == nil {
		return
	}
	pidFile := must(os.ReadFile(filepath.Join(pg.dir, "data", "postmaster.pid")))
	theirs := pgbenchServer{pg.url("postgres"), must(strconv.Atoi(strings.Fields(string(pidFile))[0]))}
	ours := serverWithRowLocks(b)

	pgbench, psql := shell{bin: "pgbench", dir: b.dir}, shell{bin: "psql", dir: b.dir}
	check(os.WriteFile(filepath.Join(b.dir, "think.sql"), []byte(thinkScript), 0o600))
	pgbench.run("-i", "-q", theirs.url)
	pgbench.run("-i", "-q", ours.url)

	compare := func(what string, args ...string) {
		args = append(args, "-n", "-T", strconv.Itoa(cmp.Or(b.count, 3)))
		var our, their pgbenchResult
		for range 2 {
			theirs.measure(pgbench, args, &their)
			ours.measure(pgbench, args, &our)
		}

		figure(what, fmt.Sprintf("%.0f/s", our.perSecond()), fmt.Sprintf("%.2f times PostgreSQL, %.0f/s", our.perSecond()/their.perSecond(), their.perSecond()))
		if their.cpu > 0 {
			figure("  CPU time of each", our.cpuEach(), fmt.Sprintf("%.1f times PostgreSQL, %v", our.cpuEach().Seconds()/their.cpuEach().Seconds(), their.cpuEach()))
		}
	}
	compare("pgbench's TPC-B, 8 clients", "-c", "8")
	compare("two UPDATEs with 5 ms between them, 16 clients", "-c", "16", "-f", "think.sql")

	if agree := psql.run("-XAt", "-c", balancesAgree, ours.url); agree != "t\n" {
		check(fmt.Errorf("the balances do not agree: %s", agree))
	}
}

func serverWithRowLocks(b *bench) pgbenchServer {
	s := newShell(b, build(b))
	s.env = append(s.env, "AERGO_LOCKING=rows")
	s.run("init", ".")
	login := regexp.MustCompile(`app:\w+@`).FindString(s.run("token", "new", "app", "--schema", "public"))

	address := "localhost:" + freePort()
	url := "postgres://" + login + address + "/main"
	server := b.launch("aergo-git", s, "pgx", url+plainSQL, "serve --listen off --sql "+address)
	return pgbenchServer{url, server.pid}
}

// measure runs pgbench, and adds its result to a sum.
func (s pgbenchServer) measure(pgbench shell, args []string, sum *pgbenchResult) {
	before := serverTime(s.pid)
	out := pgbench.run(append(args, s.url)...)
	time.Sleep(100 * time.Millisecond) // the sessions end
	sum.cpu += serverTime(s.pid) - before

	figures := regexp.MustCompile(`(?s)actually processed: ([1-9]\d*).*tps = ([\d.]+)`).FindStringSubmatch(out)
	if figures == nil {
		check(fmt.Errorf("pgbench printed no figures:\n%s", out))
	}
	transactions := must(strconv.Atoi(figures[1]))
	sum.transactions += transactions
	sum.seconds += float64(transactions) / must(strconv.ParseFloat(figures[2], 64))
}

// serverTime returns the CPU time of a process and its children, also those that have ended. It returns 0 on systems other than Linux.
func serverTime(pid int) (total time.Duration) {
	const tick = 10 * time.Millisecond
	for _, path := range must(filepath.Glob("/proc/[0-9]*/stat")) {
		stat, err := os.ReadFile(path)
		if err != nil { // the process has ended
			continue
		}
		own, _, _ := strings.Cut(string(stat), " ")
		fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
		if parent := fields[1]; own != strconv.Itoa(pid) && parent != strconv.Itoa(pid) {
			continue
		}

		for _, ticks := range fields[11:15] {
			total += time.Duration(must(strconv.Atoi(ticks))) * tick
		}
	}
	return total
}
