package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
)

// reportRuns is how often a query is measured, after one run that fills the caches.
const reportRuns = 3

// reportServer is a connection to a server whose CPU time can be read.
type reportServer struct {
	conn    *pgx.Conn
	process int // does all work for the connection
}

// reports runs everyday report queries over the SQL port and in PostgreSQL, and compares their results and the servers' CPU time.
func reports(b *bench) {
	pg := startPostgres(b)
	if pg == nil {
		return
	}
	theirs, ours := reportingPostgres(pg), reportingLedger(b)
	orders := cmp.Or(b.count, 300_000)

	fmt.Printf("%-44s %12s %12s %7s\n", fmt.Sprint("CPU time of the server, ", orders, " orders"), "aergo-git", "PostgreSQL", "ratio")
	loadShop(ours, theirs, orders)

	var ratios []float64
	for _, r := range reportQueries {
		ourRows, ourTime := ours.measure(r.sql)
		theirRows, theirTime := theirs.measure(r.sql)
		if !slices.Equal(ourRows, theirRows) {
			check(fmt.Errorf("%s: the results differ:\n%.20q\n%.20q", r.name, ourRows[:min(5, len(ourRows))], theirRows[:min(5, len(theirRows))]))
		}
		ratios = append(ratios, printCosts(r.name, ourTime, theirTime))
	}

	worst := slices.Index(ratios, slices.Max(ratios))
	sorted := slices.Sorted(slices.Values(ratios))
	middle := (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
	fmt.Printf("%-70s %7.1f\n", fmt.Sprint("median of ", len(ratios), " queries"), middle)
	fmt.Printf("%-70s %7.1f\n", "worst: "+reportQueries[worst].name, ratios[worst])
}

func printCosts(name string, ours, theirs time.Duration) (ratio float64) {
	ratio = ours.Seconds() / theirs.Seconds()
	fmt.Printf("%-44s %9.2f ms %9.2f ms %7.1f\n", name, ours.Seconds()*1000, theirs.Seconds()*1000, ratio)
	return ratio
}

// reportingPostgres connects to PostgreSQL, which then works in one process, and sorts texts by their bytes as a ledger does.
func reportingPostgres(pg *postgreSQL) reportServer {
	must(pg.do("psql", pg.url("postgres"), "-c", "CREATE DATABASE shop TEMPLATE template0 ENCODING 'UTF8' LOCALE 'C'"))
	s := reportServer{conn: must(pgx.Connect(context.Background(), pg.url("shop")))}
	s.process = int(s.conn.PgConn().PID())
	s.run("SET max_parallel_workers_per_gather = 0; SET max_parallel_maintenance_workers = 0; SET jit = off; SET TimeZone = 'UTC'")
	return s
}

// reportingLedger serves an empty ledger until the benchmark ends, and connects to it.
func reportingLedger(b *bench) reportServer {
	s := newShell(b, build(b))
	s.run("init", ".")
	secret := regexp.MustCompile(`only now: (\w+)`).FindStringSubmatch(s.run("token", "new", "app", "--schema", "public"))
	address := "localhost:" + freePort()

	server := exec.Command(s.bin, "serve", "--listen", "off", "--sql", address, "--call-timeout", "10m")
	server.Dir, server.Env = s.dir, s.env
	check(server.Start())
	b.stops = append(b.stops, func() { _ = server.Process.Kill(); _ = server.Wait() })

	for began := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		conn, err := pgx.Connect(context.Background(), "postgres://app:"+secret[1]+"@"+address+"/main?sslmode=disable")
		if err == nil {
			return reportServer{conn, server.Process.Pid}
		}
		if time.Since(began) > time.Minute {
			check(err)
		}
	}
}

// run sends SQL as a simple query, and returns the rows of its last statement as texts.
func (s reportServer) run(sql string) (rows []string) {
	results, err := s.conn.PgConn().Exec(context.Background(), sql).ReadAll()
	if err != nil {
		check(fmt.Errorf("%s: %w", sql, err))
	}
	for _, row := range results[len(results)-1].Rows {
		var cells []string
		for _, cell := range row {
			if cell == nil {
				cell = []byte(`\N`)
			}
			cells = append(cells, string(cell))
		}
		rows = append(rows, strings.Join(cells, "|"))
	}
	return rows
}

// measure returns the rows of a query, and its median CPU time. A quick query is repeated, because the clock is coarse.
func (s reportServer) measure(sql string) (rows []string, cost time.Duration) {
	began := time.Now()
	rows = s.run(sql)
	repeats := int(min(1+20*time.Millisecond/time.Since(began), 20))

	var costs []time.Duration
	for range reportRuns {
		costs = append(costs, s.cost(func() {
			for range repeats {
				s.run(sql)
			}
		})/time.Duration(repeats))
	}
	return rows, median(costs)
}

// cost returns the CPU time that the server has used during some work.
func (s reportServer) cost(work func()) time.Duration {
	before := s.cpuTime()
	work()
	return s.cpuTime() - before
}

// cpuTime returns the time that all threads of the server have run. It needs Linux.
func (s reportServer) cpuTime() (sum time.Duration) {
	time.Sleep(time.Millisecond) // the kernel adds the time of a thread when that stops running
	tasks := fmt.Sprintf("/proc/%d/task/", s.process)
	for _, task := range must(os.ReadDir(tasks)) {
		fields := strings.Fields(string(must(os.ReadFile(tasks + task.Name() + "/schedstat"))))
		sum += time.Duration(must(strconv.ParseInt(fields[0], 10, 64)))
	}
	return sum
}
