package main

import (
	"cmp"
	"database/sql"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/sqldriver"
)

const (
	orderTable = "CREATE TABLE orders (id INTEGER PRIMARY KEY, customer TEXT NOT NULL, amount INTEGER NOT NULL)"
	// insertInto tells a child process to run one transaction, so that its memory is that of nothing else. It has a kind of database and a number of rows.
	insertInto = "AERGO_BENCH_INSERT"
)

// database opens an empty database of a kind: sqlite, plain or contract.
func (b *bench) database(kind string) *sql.DB {
	if kind == "sqlite" {
		return must(sql.Open("sqlite", filepath.Join(b.fresh(), "db")+"?_pragma=journal_mode(WAL)&_pragma=synchronous(FULL)"))
	}
	r, key := b.ledger()
	db := sql.OpenDB(sqldriver.Connector(r, sqldriver.Options{Key: key, Database: map[string]string{"plain": "site"}[kind]}))
	b.stops = append(b.stops, func() { _, _ = db.Close(), r.Close() })
	return db
}

// insertOrders prints how long one transaction of INSERTs takes.
func insertOrders(db *sql.DB, rows int) {
	must(db.Exec(orderTable))
	fmt.Print(repeat(1, func() {
		tx := must(db.Begin())
		for id := range rows {
			must(tx.Exec("INSERT INTO orders VALUES (?, ?, ?)", id, fmt.Sprint("Customer ", id%10_000), id%1000))
		}
		check(tx.Commit())
	}))
}

// inserts measures large transactions through database/sql. The kinds of databases take turns.
func inserts(b *bench) {
	var kind string
	if _, err := fmt.Sscan(os.Getenv(insertInto), &kind, &b.count); err == nil {
		insertOrders(b.database(kind), b.count)
		return
	}
	small := cmp.Or(b.count, 100_000)
	for _, rows := range []int{small, 10 * small} {
		times, memory := map[string][]time.Duration{}, map[string]int64{}
		for range 3 {
			for _, kind := range []string{"sqlite", "plain", "contract"} {
				cmd := exec.Command(must(os.Executable()), "inserts")
				cmd.Env, cmd.Stderr = append(os.Environ(), fmt.Sprintf("%s=%s %d", insertInto, kind, rows)), os.Stderr
				words := strings.Fields(string(must(cmd.Output())))
				times[kind] = append(times[kind], must(time.ParseDuration(words[len(words)-1])))
				memory[kind] = max(memory[kind], peakMemory(cmd.ProcessState))
			}
		}
		for _, kind := range []string{"plain", "contract"} {
			ours, theirs := median(times[kind]), median(times["sqlite"])
			figure(fmt.Sprintf("%d INSERTs in one transaction: %s", rows, kind), ours.Round(time.Millisecond),
				fmt.Sprintf("%.1f times SQLite, %v; %d MB", ours.Seconds()/theirs.Seconds(), theirs.Round(time.Millisecond), memory[kind]/1e6))
		}
	}
}

// durableInsert measures INSERTs that are each a transaction. The kinds of databases take turns.
func durableInsert(b *bench) {
	const turns = 5
	rows, kinds := cmp.Or(b.count, 2000), []string{"sqlite", "plain"}
	wall, cpu := map[string][]time.Duration{}, map[string][]time.Duration{}
	for range turns {
		for _, kind := range kinds {
			db := b.database(kind)
			must(db.Exec(orderTable))

			began, cpuBefore := time.Now(), processTime()
			for id := range rows {
				must(db.Exec("INSERT INTO orders VALUES (?, ?, ?)", id, fmt.Sprint("Customer ", id), id%1000))
			}
			wall[kind] = append(wall[kind], time.Since(began)/time.Duration(rows))
			cpu[kind] = append(cpu[kind], (processTime()-cpuBefore)/time.Duration(rows))
		}
	}

	report := func(what string, times map[string][]time.Duration) {
		ours, theirs := median(times["plain"]), median(times["sqlite"])
		beside := fmt.Sprintf("%.1f times SQLite, %v", ours.Seconds()/theirs.Seconds(), theirs.Round(time.Microsecond))
		figure(what, ours.Round(time.Microsecond), beside)
	}
	report("one durable INSERT into a plain database", wall)
	report("its CPU time", cpu)
}

// contended lets eight clients read and then write one row, without retries.
func contended(b *bench) {
	const clients, each = 8, 25
	for _, kind := range []string{"plain", "contract"} {
		db := b.database(kind)
		must(db.Exec(orderTable + "; INSERT INTO orders VALUES (1, 'Customer', 0)"))
		var failed atomic.Int64
		var all sync.WaitGroup
		began := time.Now()
		for range clients {
			all.Go(func() {
				for range each {
					if increment(db) != nil {
						failed.Add(1)
					}
				}
			})
		}
		all.Wait()
		figure(fmt.Sprintf("%d transactions on one row: %s", clients*each, kind), fmt.Sprint(failed.Load(), " failed"), perSecond(clients*each, time.Since(began)))
	}
}

func increment(db *sql.DB) error {
	tx, amount := must(db.Begin()), 0
	defer tx.Rollback()
	if err := tx.QueryRow("SELECT amount FROM orders WHERE id = 1").Scan(&amount); err != nil {
		return err
	} else if _, err := tx.Exec("UPDATE orders SET amount = ? WHERE id = 1", amount+1); err != nil {
		return err
	}
	return tx.Commit()
}

// workingCopy measures the commands on a large SQLite file.
func workingCopy(b *bench) {
	rows, s := cmp.Or(b.count, 1_000_000), newShell(b, build(b))
	application := shell{bin: "sqlite3", dir: s.dir}
	application.run("app.db", fmt.Sprintf("%s; INSERT INTO orders SELECT value, 'Customer ' || (value %% 10000), value %% 1000 FROM generate_series(1, %d)", orderTable, rows))
	s.run("init", ".")
	figure(fmt.Sprintf("track of %d rows", rows), repeat(1, func() { s.run("track", "app.db") }).Round(time.Millisecond), "")
	var ours, theirs []time.Duration
	for i := range 5 {
		application.run("app.db", fmt.Sprintf("UPDATE orders SET amount = amount + 1 WHERE id %% %d = %d", rows/100, i))
		timed(&ours, func() { s.run("commit") })
		timed(&theirs, func() { application.run("app.db", ".output app.sql", ".dump") })
	}
	figure("commit of 100 changed rows", median(ours).Round(time.Millisecond),
		fmt.Sprintf("%.1f times sqlite3 .dump, %v", median(ours).Seconds()/median(theirs).Seconds(), median(theirs).Round(time.Millisecond)))
	figure("checkout", repeat(1, func() { s.run("checkout", "app", "copy.db") }).Round(time.Millisecond), "")
}
