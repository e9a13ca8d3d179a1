package main

import (
	"fmt"
	"runtime"
	"time"

	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// plans measures what the plan adds to merges of SQL, and how its cost grows with the changed rows.
func plans(b *bench) {
	for _, rows := range []int{10_000, 100_000} {
		l := newBook(b, rows)
		l.planWithoutFindings()
		l.planWithBackfill()
		l.planWithRestating()
		check(l.Close())
	}
}

// A mergeCost is the CPU time and the allocated memory of one merge.
type mergeCost struct {
	cpu   time.Duration
	bytes uint64
}

func (c mergeCost) perRow(rows int) string {
	return fmt.Sprintf("%.1f us of CPU and %d bytes allocated per row", float64(c.cpu.Microseconds())/float64(rows), c.bytes/uint64(rows))
}

// cheapestMerge merges source into several new branches of target, and returns the costs of the fastest merge.
func (l *book) cheapestMerge(source, target string, isRight func(repo.MergeResult) bool) mergeCost {
	const runs = 3
	var lowest mergeCost
	for i := range runs {
		l.price++
		o := repo.MergeOptions{Into: fmt.Sprint("into", l.price), Brief: true}
		must(l.CreateBranch(o.Into, target, l.key, false))
		l.sql(o.Into, "INSERT INTO item (id, price) VALUES (-1, 0);") // this also fills the branch's working tree

		var before, after runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&before)
		start := processTime()
		m := must(l.Merge(l.ctx, l.key, source, o))
		cpu := processTime() - start
		runtime.ReadMemStats(&after)
		if m.Block.IsZero() || m.Excluded > 0 || !isRight(m) {
			check(fmt.Errorf("the merge of %s has %d excluded transactions and %d conflicts, or took another way", source, m.Excluded, len(m.Conflicts)))
		}

		if i == 0 || cpu < lowest.cpu {
			lowest = mergeCost{cpu, after.TotalAlloc - before.TotalAlloc}
		}
		check(l.DeleteBranch(o.Into, true))
	}
	return lowest
}

func (l *book) sql(branch, statement string) {
	must(l.Call(l.ctx, l.key, repo.Call{Branch: branch, Contract: "shop", Action: statement, GasLimit: sqlcontract.MaxGas}))
}

// sqlOnAllRows creates a branch, and runs an UPDATE on it in statements of 100 rows.
func (l *book) sqlOnAllRows(branch, assignment string) {
	const rowsInStatement = 100
	must(l.CreateBranch(branch, "main", l.key, false))
	write(l.Repository, l.key, branch, 100, func(call func(repo.Call)) {
		for from := 0; from < l.rows; from += rowsInStatement {
			args := map[string]any{"p1": int64(from), "p2": int64(from + rowsInStatement)}
			call(repo.Call{Contract: "shop", Action: "UPDATE item SET " + assignment + " WHERE id >= :p1 AND id < :p2;", Args: args})
		}
	})
}

func replayed(m repo.MergeResult) bool { return m.Kind == "automatic" && !m.Verdicts[0].Restated }

// planWithoutFindings merges statements on rows that the target has not changed.
func (l *book) planWithoutFindings() {
	l.sqlOnAllRows("prices", "price = 7000")
	planned := l.cheapestMerge("prices", "main", replayed)
	figure(fmt.Sprintf("merge of SQL on %d rows", l.rows), planned.perRow(l.rows), "")
}

// planWithBackfill merges statements that compute from rows which the target has changed, all of them.
func (l *book) planWithBackfill() {
	l.sqlOnAllRows("notes", "note = CAST(price AS TEXT)")
	planned := l.cheapestMerge("notes", "prices", replayed)
	figure("the same, if the target has changed all of them", planned.perRow(l.rows), "")
}

// planWithRestating merges statements that would write back the old price of every row, beside a call that rules out a merge by cell.
func (l *book) planWithRestating() {
	l.sqlOnAllRows("orm", "note = 'new', price = id % 1000")
	l.call("orm", "fill", map[string]any{"from": int64(l.rows), "n": int64(1)})
	restated := func(m repo.MergeResult) bool { return m.Verdicts[0].Restated }
	planned := l.cheapestMerge("orm", "prices", restated)
	figure("the same, if all of them must be restated", planned.perRow(l.rows), "")
}
