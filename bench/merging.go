package main

import (
	"context"
	"crypto"
	"fmt"
	"time"

	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// editSource is a contract whose action edits n single rows at a fixed distance.
const editSource = `
DIALECT 1;
CREATE TABLE item (id INTEGER PRIMARY KEY, price INTEGER NOT NULL, note TEXT NOT NULL DEFAULT '');
CREATE ACTION fill(:from INTEGER, :n INTEGER) OWNER AS
BEGIN
  INSERT INTO item(id, price)
  WITH RECURSIVE c(i) AS (SELECT :from UNION ALL SELECT i + 1 FROM c WHERE i < :from + :n - 1) SELECT i, i % 1000 FROM c;
END;
CREATE ACTION edit(:from INTEGER, :step INTEGER, :n INTEGER, :price INTEGER) PUBLIC AS
BEGIN
  UPDATE item SET price = :price WHERE id IN
    (WITH RECURSIVE c(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM c WHERE i < :n - 1) SELECT :from + i * :step FROM c);
END;
`

const mergeRows = 1_000_000

// book is a repository with a large table.
type book struct {
	*repo.Repository
	key   crypto.Signer
	ctx   context.Context
	rows  int
	price int64
}

func newBook(b *bench, rows int) *book {
	r, key := b.ledger()
	l := &book{Repository: r, key: key, ctx: context.Background(), rows: rows, price: 5000}
	const chunk = 10_000
	must(l.Deploy(l.ctx, key, "", "shop", editSource))
	for at := 0; at < rows; at += chunk {
		l.call("", "fill", map[string]any{"from": int64(at), "n": int64(min(chunk, rows-at))})
	}
	return l
}

func (l *book) call(branch, action string, args map[string]any) {
	must(l.Call(l.ctx, l.key, repo.Call{Branch: branch, Contract: "shop", Action: action, Args: args, GasLimit: sqlcontract.MaxGas}))
}

// edit gives n rows a new price. The rows begin at from and are spread over the table.
func (l *book) edit(branch string, from, n int) {
	l.price++
	l.call(branch, "edit", map[string]any{"from": int64(from), "step": int64(l.rows / n), "n": int64(n), "price": l.price})
}

// merging measures merges, diffs and branches of a table with a million rows.
// Plain SQLite does the same edits for comparison.
func merging(b *bench) {
	l := newBook(b, mergeRows)
	l.merges(b)
	check(l.Close())
	replays(b)
	plans(b)
}

// merges measures with an open repository.
func (l *book) merges(b *bench) {
	const runs = 5
	var branches, first, merges, cpu, after, diffs, previews []time.Duration
	for i := range runs {
		name := fmt.Sprint("b", i)
		timed(&branches, func() { must(l.CreateBranch(name, "", l.key, false)) })
		timed(&first, func() { l.edit(name, 2*i, 1000) })
		l.edit("", 2*i+1, 1000)
		before := processTime()
		timed(&merges, func() {
			m := must(l.Merge(l.ctx, l.key, name, repo.MergeOptions{Consistent: true}))
			if m.Rows != 2000 || m.Block.IsZero() {
				check(fmt.Errorf("a merge of %d rows, %d conflicts", m.Rows, len(m.Conflicts)))
			}
		})
		cpu = append(cpu, processTime()-before)
		timed(&after, func() { l.edit("", 100+i, 1) })
	}
	must(l.CreateBranch("side", "", l.key, false))
	l.edit("side", 1, 100)
	l.edit("", 1, 100)
	for range runs {
		timed(&previews, func() {
			m := must(l.Merge(l.ctx, l.key, "side", repo.MergeOptions{Consistent: true, DryRun: true}))
			if len(m.Conflicts) != 100 {
				check(fmt.Errorf("a preview of %d conflicts", len(m.Conflicts)))
			}
		})
		timed(&diffs, func() {
			n := 0
			check(l.Ledger().Diff(l.ctx, "main~1", "main", func(ledger.RowDiff) error { n++; return nil }))
			if n != 100 {
				check(fmt.Errorf("a diff of %d rows", n))
			}
		})
	}
	plain := sqliteEdits(b, runs)
	ms := func(all []time.Duration) time.Duration { return median(all).Round(10 * time.Microsecond) }
	figure("new branch, 1M rows", ms(branches), "")
	figure("first call on a new branch, 1000 of 1M rows", ms(first), "")
	figure("consistent merge of 1000 + 1000 of 1M rows", ms(merges), fmt.Sprintf("%v of CPU; plain SQLite, the 1000 edits, synced: %v", ms(cpu), plain.Round(10*time.Microsecond)))
	figure("first call after the merge", ms(after), "")
	figure("diff of 100 of 1M rows", ms(diffs), "")
	figure("preview of 100 conflicts, 1M rows", ms(previews), "")
	figure("peak memory of this process so far", peak(), "")
}

// sqliteEdits gives the time that plain SQLite takes for 1000 single-row edits in one synced
// transaction, the least that a merge of 1000 rows must write.
func sqliteEdits(b *bench, runs int) time.Duration {
	db := b.plainSQLite(`CREATE TABLE item (id INTEGER PRIMARY KEY, price INTEGER NOT NULL, note TEXT NOT NULL DEFAULT '') STRICT, WITHOUT ROWID;
		WITH RECURSIVE c(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM c WHERE i < ` + fmt.Sprint(mergeRows-1) + `) INSERT INTO item SELECT i, i % 1000, '' FROM c`)
	defer db.Close()
	price := 5000
	return repeat(runs, func() {
		price++
		tx := must(db.Begin())
		st := must(tx.Prepare("UPDATE item SET price = ? WHERE id = ?"))
		for i := range 1000 {
			must(st.Exec(price, i*(mergeRows/1000)+price%1000))
		}
		check(tx.Commit())
	})
}

// replays measures automatic merges of many transactions, and plain execution of the same ones.
func replays(b *bench) {
	const rows, n = 10_000, 10_000
	l := newBook(b, rows)
	defer l.Close()
	must(l.CreateBranch("eu", "", l.key, false))
	l.call("", "fill", map[string]any{"from": int64(rows), "n": int64(1)}) // main needs a first block to merge into
	var plain, merge, full, cells []time.Duration
	cpu := processTime()
	timed(&plain, func() {
		write(l.Repository, l.key, "eu", 1000, func(call func(repo.Call)) {
			for i := range n {
				call(repo.Call{Contract: "shop", Action: "edit", Args: map[string]any{"from": int64(i), "step": int64(1), "n": int64(1), "price": int64(7000)}})
			}
		})
	})
	plainCPU := processTime() - cpu
	must(l.CreateBranch("cells", "main", l.key, false))
	cpu = processTime()
	timed(&merge, func() {
		m := must(l.Merge(l.ctx, l.key, "eu", repo.MergeOptions{}))
		if m.Included != n {
			check(fmt.Errorf("%d included, %d excluded", m.Included, m.Excluded))
		}
	})
	mergeCPU := processTime() - cpu
	timed(&cells, func() {
		m := must(l.Merge(l.ctx, l.key, "eu", repo.MergeOptions{Into: "cells", Consistent: true}))
		if m.Block.IsZero() {
			check(fmt.Errorf("%d conflicts", len(m.Conflicts)))
		}
	})
	timed(&full, func() { must(l.Verify(l.ctx, audit.Options{Full: true})) })
	each := func(d time.Duration) string { return fmt.Sprintf("%.0f us of CPU each", float64(d.Microseconds())/n) }
	figure("plain execution of 10,000 signed calls, blocks of 1000", perSecond(n, plain[0]), each(plainCPU))
	figure("automatic merge of them", perSecond(n, merge[0]), each(mergeCPU)+fmt.Sprintf("; merge / plain = %.2f", plain[0].Seconds()/merge[0].Seconds()))
	figure("consistent merge of them", perSecond(n, cells[0]), "")
	figure("verify --full of calls and merges", full[0].Round(10*time.Millisecond), "")
}
