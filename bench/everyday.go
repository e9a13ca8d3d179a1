package main

import (
	"cmp"
	"fmt"
	"os"
	"time"
)

// everyday measures the CPU time of commands for version control. AERGO_1_1 may name the program of release 1.1, which then gets the
// same work.
func everyday(b *bench) {
	rows := cmp.Or(b.count, 100_000)
	allWork := func(bin string) []operation {
		log := &operationLog{}
		newOrders(b, bin, log, "table").work(rows)
		newOrders(b, bin, log, "history").history()
		newOrders(b, bin, log, "file").work(rows)
		return log.operations
	}

	ours := allWork(build(b))
	var released []operation
	if program := os.Getenv("AERGO_1_1"); program != "" {
		released = allWork(program)
	}
	for i, op := range ours {
		beside := fmt.Sprintf("%d MB", op.memory/1e6)
		if released != nil {
			beside += fmt.Sprintf("; %.2f of the time of release 1.1", op.ratioTo(released[i]))
		}
		figure(op.name, op.cpu.Round(time.Millisecond), beside)
	}
}

// growth measures the commands of everyday on a table and on one with a tenth of its rows. A small operation should cost the same on both.
func growth(b *bench) {
	rows, bin := cmp.Or(b.count, 1_000_000), build(b)
	var small, large operationLog
	newOrders(b, bin, &small, "table").work(rows / 10)
	newOrders(b, bin, &large, "table").work(rows)
	for i, op := range large.operations {
		beside := fmt.Sprintf("%d MB; %.1f times that of %d rows", op.memory/1e6, op.ratioTo(small.operations[i]), rows/10)
		figure(op.name, op.cpu.Round(time.Millisecond), beside)
	}
}

// usage is what some commands have needed.
type usage struct {
	cpu    time.Duration
	memory int64 // the highest peak, in bytes
}

func (u usage) and(next usage) usage {
	return usage{u.cpu + next.cpu, max(u.memory, next.memory)}
}

// An operation is one row of the results.
type operation struct {
	name string
	usage
}

func (op operation) ratioTo(other operation) float64 { return float64(op.cpu) / float64(other.cpu) }

type operationLog struct{ operations []operation }

const (
	ordersOfOneCustomer = "SELECT count(*), sum(quantity) FROM orders WHERE customer_id = 7"
	smallJoin           = `SELECT c.id, count(o.id) FROM customer c LEFT JOIN orders o ON o.customer_id = c.id
		WHERE c.id <= 20 GROUP BY c.id ORDER BY c.id`
	largeJoin = `SELECT c.country, sum(o.amount) FROM orders o JOIN customer c ON c.id = o.customer_id
		GROUP BY c.country ORDER BY c.country`
)

func addOne(where string) string { return "UPDATE orders SET quantity = quantity + 1 WHERE " + where }

// work plays a working day on a table or on a tracked file.
func (o orders) work(rows int) {
	o.once("import", func() usage { return o.load(rows) })
	o.command("tag", "v1")
	o.often("commit one row", func(i int) usage { return o.commit(addOne(fmt.Sprint("id = ", 10+i))) })
	o.often("status", func(int) usage { return o.command("status") })

	o.once("clone", o.clone)
	clone := o.inClone()
	o.onTable("first query in the clone", func() usage { return clone.command("query", ordersOfOneCustomer) })
	o.often("pull one row", func(i int) usage {
		o.commit(addOne(fmt.Sprint("id = ", 20+i)))
		return clone.command("pull")
	})

	o.branchAndMerge()
	o.onTable("small join on another branch", func() usage { return o.command("query", "--at", "work-0", smallJoin) })
	o.onTable("lookup by an index at a tag", func() usage { return o.command("query", "--at", "v1", ordersOfOneCustomer) })
	o.onTable("join of all rows at a tag", func() usage { return o.command("query", "--at", "v1", largeJoin) })
	o.onTable("small join at a tag", func() usage { return o.command("query", "--at", "v1", smallJoin) })

	o.once("UPDATE of all rows", func() usage { return o.commit("UPDATE orders SET status = 'archived'") })
	o.once("pull of all that, and a query", func() usage {
		pulled := clone.command("pull")
		if o.isTracked() {
			return pulled
		}
		return pulled.and(clone.command("query", ordersOfOneCustomer))
	})
	o.once("ADD COLUMN", func() usage { return o.commit("ALTER TABLE orders ADD COLUMN coupon VARCHAR(20)") })
	o.onTable("first query after a kill", func() usage {
		o.killServerAfter(addOne("customer_id = 7"))
		return o.command("query", ordersOfOneCustomer)
	})
}

func (o orders) branchAndMerge() {
	o.often("branch and first write", func(i int) usage {
		created := o.command("switch", "-c", fmt.Sprint("work-", i))
		return created.and(o.commit(addOne(fmt.Sprint("id = ", 30+i))))
	})
	o.often("switch", func(i int) usage { return o.command("switch", []string{"main", "work-0"}[i%2]) })
	o.command("switch", "main")
	o.often("diff of one row", func(int) usage { return o.command("diff", "main", "work-0") })
	o.onTable("blame one row", func() usage { return o.command("query", "SELECT count(*) FROM blame('shop.orders', 777)") })

	kinds := map[string]string{"cell": "--consistent", "replay": "--automatic"}
	for _, kind := range []string{"cell", "replay"} {
		if o.isTracked() && kind == "cell" {
			continue
		}
		o.often("merge 10 rows by "+kind, func(i int) usage {
			branch := fmt.Sprint("small-", kind, i)
			o.diverge(branch, "id BETWEEN 100 AND 109", "id BETWEEN 200 AND 209")
			return o.command("merge", branch, "--yes", kinds[kind])
		})
		o.diverge(kind, "id % 10 = 1", "id % 10 = 2")
		if kind == "replay" {
			o.once("diff of a fifth", func() usage { return o.command("diff", "main", kind) })
		}
		o.once("merge a tenth by "+kind, func() usage { return o.command("merge", kind, "--yes", kinds[kind]) })
	}
}

// diverge changes some rows on a new branch, and others on main.
func (o orders) diverge(branch, theirs, ours string) {
	o.command("switch", "-c", branch)
	o.commit(addOne(theirs))
	o.command("switch", "main")
	o.commit(addOne(ours))
}

// history makes a thousand commits on a small table, and reads them.
func (o orders) history() {
	commits := func(count, firstID int) (statements []string) {
		for i := range count {
			statements = append(statements, addOne(fmt.Sprint("id = ", firstID+i*7%1000)))
		}
		return statements
	}
	once := func(name string, args ...string) { o.once(name, func() usage { return o.command(args...) }) }

	o.load(2000)
	o.once("1,000 commits", func() usage { return o.commit(commits(1000, 1)...) })
	o.often("one more commit", func(int) usage { return o.commit(addOne("id = 1")) })
	o.often("log of 20", func(int) usage { return o.command("log", "-n", "20") })
	once("whole log", "log")
	once("blame one row", "query", "SELECT count(*) FROM blame('shop.orders', 8)")
	once("history of one row", "query", "SELECT count(*) FROM history('shop.orders', 8)")
	once("lookup by an index halfway back", "query", "--at", "main~500", ordersOfOneCustomer)
	once("diff of one commit halfway back", "diff", "main~501", "main~500")
	o.once("clone", o.clone)

	for _, kind := range []string{"consistent", "automatic"} {
		o.command("switch", "-c", kind)
		o.commit(commits(100, 1001)...)
		o.command("switch", "main")
		o.commit(addOne("id = 2"))
		once("merge 100 commits, "+kind, "merge", kind, "--yes", "--"+kind)
	}
}
