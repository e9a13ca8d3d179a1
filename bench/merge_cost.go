package main

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// The benchmarks of this file measure the CPU time of commands. AERGO may name the program, which is built otherwise. AERGO_OTHER may name
// another one to compare with, such as a release.

const (
	stockTables = `CREATE TABLE item (id INTEGER PRIMARY KEY, name TEXT NOT NULL, qty INTEGER NOT NULL);
CREATE TABLE total (id INTEGER PRIMARY KEY, qty INTEGER NOT NULL);`
	stockTrigger = `CREATE TRIGGER counts AFTER UPDATE OF qty ON item BEGIN UPDATE total SET qty = qty + NEW.qty - OLD.qty WHERE id = 1; END;`
	stockRows    = `INSERT INTO total VALUES (1, 0);
INSERT INTO item WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < %d) SELECT i, 'item', 0 FROM c`

	costRuns = 5
)

var stockSchemas = []struct{ name, sql string }{{"without a trigger", stockTables}, {"with a trigger", stockTables + stockTrigger}}

func programToMeasure(b *bench) string {
	if bin := os.Getenv("AERGO"); bin != "" {
		return bin
	}
	return build(b)
}

// newStock makes a ledger with items. part is "table" or "file", as for orders.
func newStock(b *bench, bin, part, schema string, rows int) orders {
	o := newOrders(b, bin, nil, part)
	o.command("init")
	if o.isTracked() {
		o.execute("sqlite3", schema, "-bail", "app.db")
		o.command("track", "app.db", "--as", "shop")
	} else {
		check(os.WriteFile(filepath.Join(o.dir, "shop.sql"), []byte("DIALECT 2;"+schema), 0o600))
		o.command("deploy", "shop.sql", "--yes")
	}
	o.commit(fmt.Sprintf(stockRows, rows))
	return o
}

// commitApart commits some statements on the new branch work, and others on main.
func (o orders) commitApart(onWork, onMain []string) {
	o.command("switch", "-c", "work")
	o.commit(onWork...)
	o.command("switch", "main")
	o.commit(onMain...)
}

// itemUpdates returns statements that each update one of the first rows, in turn.
func itemUpdates(count, rows int, assignment string) (statements []string) {
	for i := range count {
		statements = append(statements, fmt.Sprintf("UPDATE item SET %s WHERE id = %d", assignment, 1+i%rows))
	}
	return statements
}

// mergeBehind merges ten edits into a main that is far ahead, and has changed one of their rows.
func mergeBehind(b *bench) {
	const rowsOfMain = 100
	commits, bin := cmp.Or(b.count, 5000), programToMeasure(b)
	edits := itemUpdates(rowsOfMain+9, rowsOfMain+9, "qty = qty + 5")[rowsOfMain:]
	edits = append(edits, "UPDATE item SET qty = qty + 5 WHERE id = 1")
	for _, schema := range stockSchemas {
		compareMerges(bin, fmt.Sprintf("10 edits, %d commits behind, %s", commits, schema.name), func(program string) orders {
			o := newStock(b, program, "table", schema.sql, 1000)
			o.commitApart(edits, itemUpdates(commits, rowsOfMain, "qty = qty + 1"))
			return o
		})
	}
}

// mergeLarge merges statements that change all rows, a hundred each.
func mergeLarge(b *bench) {
	rows, bin := cmp.Or(b.count, 50_000), programToMeasure(b)
	var edits []string
	for from := 1; from <= rows; from += 100 {
		edits = append(edits, fmt.Sprintf("UPDATE item SET qty = qty + 5 WHERE id BETWEEN %d AND %d", from, from+99))
	}
	for _, schema := range stockSchemas {
		compareMerges(bin, fmt.Sprintf("%d rows, %s", rows, schema.name), func(program string) orders {
			o := newStock(b, program, "table", schema.sql, rows)
			o.commitApart(edits, itemUpdates(10, 10, "qty = qty + 1"))
			return o
		})
	}
}

// compareMerges lets a program take turns with the one that AERGO_OTHER names. Each prepares a ledger of its own, because an earlier release
// cannot open a folder with packed lists.
func compareMerges(bin, what string, prepare func(program string) orders) {
	own, otherProgram := prepare(bin), os.Getenv("AERGO_OTHER")
	var other orders
	if otherProgram != "" {
		other = prepare(otherProgram)
	}

	var ours, others []time.Duration
	for range costRuns {
		ours = append(ours, own.mergeWork())
		if otherProgram != "" {
			others = append(others, other.mergeWork())
		}
	}
	beside := "AERGO_OTHER: not here"
	if others != nil {
		beside = fmt.Sprintf("%.2f times the CPU time of AERGO_OTHER", median(ours).Seconds()/median(others).Seconds())
	}
	figure(what, median(ours).Round(time.Millisecond), beside)
}

// mergeWork returns the cost of merging work into a new branch of main.
func (o orders) mergeWork() time.Duration {
	o.command("branch", "into", "main")
	o.command("sql", "--branch", "into", "INSERT INTO total VALUES (2, 0)") // this also fills the branch's working tree
	merged := o.command("merge", "work", "--into", "into", "--careful")     // AERGO_OTHER may need the flag
	o.command("branch", "-D", "into")
	return merged.cpu
}

// resolving compares the commands of an open merge with a query of one row.
func resolving(b *bench) {
	conflicts, bin := max(cmp.Or(b.count, 1000), costRuns+1), programToMeasure(b)
	for _, part := range []string{"table", "file"} {
		o := newStock(b, bin, part, stockTables, conflicts)
		o.commitApart(itemUpdates(conflicts, conflicts, "name = 'theirs'"), itemUpdates(conflicts, conflicts, "name = 'ours'"))
		for _, opening := range [][]string{{"merge", "work"}, {"cherry-pick", "..work"}} {
			o.stopsAt(conflicts, opening...)
			var queries, lists, choices []time.Duration
			for i := range costRuns {
				queries = append(queries, o.command("query", "SELECT * FROM item WHERE id = 1").cpu)
				lists = append(lists, o.stopsAt(conflicts-i, "conflicts"))
				choices = append(choices, o.stopsAt(conflicts-i-1, "resolve", "--theirs", fmt.Sprintf("shop.item[%d]", i+1)))
			}
			o.command("merge", "--abort")

			report := func(what string, cpu time.Duration) {
				beside := fmt.Sprintf("%.1f times a query", cpu.Seconds()/median(queries).Seconds())
				figure(fmt.Sprintf("%s, %s: %s %d conflicts", part, opening[0], what, conflicts), cpu.Round(time.Millisecond), beside)
			}
			report("list", median(lists))
			report("resolve one of", median(choices))
		}
	}
}

// stopsAt returns the cost of a command that must report a number of conflicts.
func (o orders) stopsAt(conflicts int, args ...string) time.Duration {
	cmd := exec.Command(o.bin, args...)
	cmd.Dir, cmd.Env = o.dir, o.env
	out, err := cmd.CombinedOutput()
	report := strings.NewReplacer(",", "", " open ", " ").Replace(string(out))
	if !strings.Contains(report, fmt.Sprint(conflicts, " conflict")) {
		check(fmt.Errorf("%s does not report %d conflicts: %v\n%s", strings.Join(args, " "), conflicts, err, out))
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}
