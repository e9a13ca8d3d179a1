package main

import (
	"context"
	"crypto"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"time"

	_ "modernc.org/sqlite" // the baseline for comparison

	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const transferSource = `
DIALECT 1;
CREATE TABLE account (id INTEGER PRIMARY KEY, balance INTEGER NOT NULL CHECK (balance >= 0));
CREATE ACTION fill(:from INTEGER, :n INTEGER, :balance INTEGER) OWNER AS
BEGIN
  INSERT INTO account
  WITH RECURSIVE c(i) AS (SELECT :from UNION ALL SELECT i + 1 FROM c WHERE i < :from + :n - 1) SELECT i, :balance FROM c;
END;
CREATE ACTION transfer(:from INTEGER, :to INTEGER, :n INTEGER) PUBLIC AS
BEGIN
  UPDATE account SET balance = balance - :n WHERE id = :from;
  UPDATE account SET balance = balance + :n WHERE id = :to;
END;
`

// transfers measures signed transfers between two rows, in synced blocks of 1000 and of one. Plain
// SQLite through database/sql does the same, with one synced transaction for each 1000 transfers and
// for each one. CPU time is the figure to trust on a busy machine.
func transfers(b *bench) {
	for _, rows := range []int{10_000, 1_000_000} {
		name := map[int]string{10_000: "10k", 1_000_000: "1M"}[rows]
		ours := ourTransfers(b, name, rows)
		for _, size := range blockSizes {
			theirs := sqliteTransfers(b, rows, 10_000, size)
			figure(fmt.Sprintf("plain SQLite, %s rows, synced every %d", name, size), perSecond(1, theirs.wall),
				fmt.Sprintf("%s; ours takes %.1f times the CPU and %.1f times the time", theirs, ours[size].cpu.Seconds()/theirs.cpu.Seconds(), ours[size].wall.Seconds()/theirs.wall.Seconds()))
		}
	}
}

// blockSizes are the numbers of transfers that are synced together.
var blockSizes = []int{1000, 1}

// cost is what one transfer takes.
type cost struct{ wall, cpu time.Duration }

func (c cost) String() string {
	return fmt.Sprintf("%d us each, %d us of CPU", c.wall.Microseconds(), c.cpu.Microseconds())
}

// costOf measures n transfers.
func costOf(n int, run func()) cost {
	began, cpu := time.Now(), processTime()
	run()
	return cost{time.Since(began) / time.Duration(n), (processTime() - cpu) / time.Duration(n)}
}

// ourTransfers returns the cost of a signed transfer, by the size of its block.
func ourTransfers(b *bench, name string, rows int) map[int]cost {
	ctx := context.Background()
	r, key := b.ledger()
	defer r.Close()
	must(r.Deploy(ctx, key, "", "money", transferSource))
	const chunk = 10_000
	for at := 0; at < rows; at += chunk {
		c := repo.Call{Contract: "money", Action: "fill", GasLimit: sqlcontract.MaxGas,
			Args: map[string]any{"from": int64(at), "n": int64(min(chunk, rows-at)), "balance": int64(1_000_000)}}
		must(r.Call(ctx, key, c))
	}
	loadTransfers(r, key, "", rows, 2000) // warm up
	costs := map[int]cost{}
	for _, block := range blockSizes {
		n := map[int]int{1000: 20_000, 1: 2000}[block]
		before := size(filepath.Join(r.Dir(), ".aergo", "db"))
		costs[block] = costOf(n, func() {
			if block == 1 {
				singleTransfers(ctx, r, key, rows, n)
			} else {
				loadTransfers(r, key, "", rows, n)
			}
		})
		grown := size(filepath.Join(r.Dir(), ".aergo", "db")) - before
		figure(fmt.Sprintf("signed transfers in blocks of %d, %s rows", block, name), perSecond(1, costs[block].wall), fmt.Sprintf("%s; %d bytes of Pebble each before compaction", costs[block], grown/int64(n)))
	}
	const n = 2000
	typed := costOf(n, func() {
		for range n {
			c := randomTransfer(rows).Args
			must(r.Exec(ctx, key, "", "UPDATE account SET balance = balance - ? WHERE id = ?; UPDATE account SET balance = balance + ? WHERE id = ?", c["n"], c["from"], c["n"], c["to"]))
		}
	})
	figure("the same typed as two UPDATEs, "+name+" rows", perSecond(1, typed.wall), fmt.Sprintf("%s, %.2f times that of the action", typed, typed.cpu.Seconds()/costs[1].cpu.Seconds()))
	firstTransfers(ctx, r, key, name, rows)
	return costs
}

// firstTransfers makes one transfer on each of several new branches.
func firstTransfers(ctx context.Context, r *repo.Repository, key crypto.Signer, name string, rows int) {
	var wall, cpu []time.Duration
	for i := range 7 {
		c := randomTransfer(rows)
		c.Branch = fmt.Sprint("new", i)
		must(r.CreateBranch(c.Branch, "", key, false))
		took := costOf(1, func() { must(r.Call(ctx, key, c)) })
		wall, cpu = append(wall, took.wall), append(cpu, took.cpu)
	}
	figure("first transfer on a new branch, "+name+" rows", median(wall).Round(10*time.Microsecond), fmt.Sprintf("%v of CPU", median(cpu).Round(10*time.Microsecond)))
}

func singleTransfers(ctx context.Context, r *repo.Repository, key crypto.Signer, rows, n int) {
	for range n {
		must(r.Call(ctx, key, randomTransfer(rows)))
	}
}

func randomTransfer(rows int) repo.Call {
	from := rand.IntN(rows)
	return repo.Call{Contract: "money", Action: "transfer", Args: map[string]any{"from": int64(from), "to": int64((from + 1 + rand.IntN(rows-1)) % rows), "n": int64(1)}}
}

// loadTransfers makes transfers in blocks of 1000.
func loadTransfers(r *repo.Repository, key crypto.Signer, branch string, rows, n int) {
	write(r, key, branch, 1000, func(call func(repo.Call)) {
		for range n {
			call(randomTransfer(rows))
		}
	})
}

// write writes calls in blocks of the given size.
func write(r *repo.Repository, key crypto.Signer, branch string, block int, calls func(call func(repo.Call))) {
	ctx, line := context.Background(), 0
	var failed error
	w := must(r.NewWriter(key, branch, block, func(line int, _ repo.Result, err error) {
		if err != nil && failed == nil {
			failed = fmt.Errorf("call %d: %w", line, err)
		}
	}))
	calls(func(c repo.Call) {
		line++
		check(w.Add(ctx, line, c))
	})
	check(errors.Join(w.Close(ctx), failed))
}

// sqliteTransfers returns the cost of a transfer in plain SQLite.
func sqliteTransfers(b *bench, rows, n, perCommit int) cost {
	db := b.plainSQLite(`CREATE TABLE account (id INTEGER PRIMARY KEY, balance INTEGER NOT NULL CHECK (balance >= 0)) STRICT, WITHOUT ROWID;
		WITH RECURSIVE c(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM c WHERE i < ` + fmt.Sprint(rows-1) + `) INSERT INTO account SELECT i, 1000000 FROM c`)
	defer db.Close()
	return costOf(n, func() { plainTransfers(db, rows, n, perCommit) })
}

// plainSQLite makes a database with one writer that syncs each transaction.
func (b *bench) plainSQLite(schema string) *sql.DB {
	db := must(sql.Open("sqlite", "file:"+filepath.Join(b.fresh(), "plain.db")+"?_txlock=immediate&_pragma=journal_mode(WAL)&_pragma=synchronous(FULL)&_pragma=busy_timeout(60000)"))
	db.SetMaxOpenConns(1) // more connections would only wait longer
	must(db.Exec(schema))
	return db
}

func plainTransfers(db *sql.DB, rows, n, perCommit int) {
	for done := 0; done < n; done += perCommit {
		tx := must(db.Begin())
		minus := must(tx.Prepare("UPDATE account SET balance = balance - 1 WHERE id = ?"))
		plus := must(tx.Prepare("UPDATE account SET balance = balance + 1 WHERE id = ?"))
		for range perCommit {
			from := rand.IntN(rows)
			must(minus.Exec(from))
			must(plus.Exec((from + 1) % rows))
		}
		check(tx.Commit())
	}
}
