package main

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// schema has the tables of all scenarios. The first column is the key.
const schema = `CREATE TABLE item (id INTEGER PRIMARY KEY, price INTEGER NOT NULL, stock INTEGER NOT NULL);
CREATE TABLE turn (id INTEGER PRIMARY KEY, content TEXT NOT NULL, words INTEGER NOT NULL);
CREATE TABLE note (name TEXT PRIMARY KEY);
CREATE TABLE task (id INTEGER PRIMARY KEY, status TEXT NOT NULL, version INTEGER NOT NULL);
CREATE TABLE deployed (version TEXT PRIMARY KEY, note TEXT NOT NULL);
CREATE TABLE sale (id INTEGER PRIMARY KEY, day INTEGER NOT NULL, amount INTEGER NOT NULL);
CREATE TABLE revenue (day INTEGER PRIMARY KEY, amount INTEGER NOT NULL);
`

// trunk is the branch from which all others begin.
const trunk = "trunk"

// work gives a database its work. After the first error it does nothing more.
type work struct {
	db           database
	rows, agents int
	took         map[string][]time.Duration // by verb
	total        time.Duration              // of the scenario
	disk         int64                      // peak usage
	checks       int
	failed       []string // checks that do not hold
	err          error
}

func (w *work) do(verb string, run func() error) {
	if w.err != nil {
		return
	}
	start := time.Now()
	w.err = run()
	took := time.Since(start)
	w.took[verb] = append(w.took[verb], took)
	w.total += took
}

func (w *work) branch(name, from string) {
	w.do("branch", func() error { return w.db.Branch(name, from) })
}

func (w *work) commit(branch string, sql ...string) (id string) {
	w.do("commit", func() (err error) { id, err = w.db.Commit(branch, sql...); return err })
	return id
}

func (w *work) merge(into, source string) {
	w.do("merge", func() error { return w.db.Merge(into, source) })
}

func (w *work) rebase(branch, onto string) {
	w.do("rebase", func() error { return w.db.Rebase(branch, onto) })
}

func (w *work) revert(branch, commit string) {
	w.do("revert", func() error { return w.db.Revert(branch, commit) })
}

func (w *work) reset(branch, commit string) {
	w.do("reset", func() error { return w.db.Reset(branch, commit) })
}

func (w *work) delete(branches ...string) {
	if size, err := w.db.Disk(); err == nil {
		w.disk = max(w.disk, size)
	}
	for _, branch := range branches {
		w.do("delete", func() error { return w.db.Delete(branch) })
	}
}

func (w *work) query(revision, sql string) (answer string) {
	w.do("query", func() (err error) { answer, err = w.db.Query(revision, sql); return err })
	return answer
}

// check fails unless a query has this answer.
func (w *work) check(what, revision, sql, want string) {
	w.same(what, w.query(revision, sql), want)
}

// differ fails unless exactly want rows differ.
func (w *work) differ(what, from, to string, want int) {
	var got int
	w.do("diff", func() (err error) { got, err = w.db.Diff(from, to); return err })
	w.same(what, strconv.Itoa(got), strconv.Itoa(want))
}

func (w *work) same(what, got, want string) {
	if w.err == nil && got != want {
		w.failed = append(w.failed, fmt.Sprintf("%s: got %q, want %q", what, got, want))
	}
	w.checks++
}

// seed makes the tables, and fills the table that all branches share.
func (w *work) seed() error {
	if _, err := w.db.Commit(trunk, schema); err != nil {
		return err
	}
	const most = 5000 // rows of one transaction
	for from := 1; from <= w.rows; from += most {
		_, err := w.db.Query(trunk, fmt.Sprintf("INSERT INTO item (id, price, stock) WITH RECURSIVE n(i) AS (VALUES (%d) UNION ALL SELECT i + 1 FROM n WHERE i < %d) SELECT i, i %% 100, 10 FROM n", from, min(from+most-1, w.rows)))
		if err != nil {
			return err
		}
	}
	_, err := w.db.Commit(trunk, "INSERT INTO deployed VALUES ('v0', 'ops')")
	return err
}

var scenarios = []struct {
	name string
	run  func(*work)
}{
	{"S1 learning by trial", (*work).rollouts},
	{"S2 managing context", (*work).context},
	{"S3 agents together", (*work).together},
	{"S4 developing", (*work).developing},
	{"S5 operating", (*work).operating},
	{"S6 loading data", (*work).loading},
}

const (
	hasTable  = "SELECT count(*) FROM information_schema.tables WHERE table_name = '%s'"
	hasColumn = "SELECT count(*) FROM information_schema.columns WHERE table_name = '%s' AND column_name = '%s'"
)

// rollouts lets each task try four ways from its own state. Every second way begins in the middle of the one before it.
func (w *work) rollouts() {
	const ways, steps, path = 4, 5, -1000
	for t := range w.agents {
		task := fmt.Sprint("task", t)
		w.branch(task, trunk)
		start := w.commit(task, fmt.Sprintf("UPDATE item SET stock = -1 WHERE id = %d", w.rows), fmt.Sprintf("INSERT INTO item VALUES (%d, 1, 0), (%d, 0, 0)", -1-t, path))
		var leaves []string
		half := ""
		for way := range ways {
			leaf, first := fmt.Sprint(task, "way", way), 0
			if way%2 == 0 {
				w.branch(leaf, start)
				w.commit(leaf, "CREATE TABLE audit (id INTEGER PRIMARY KEY, step INTEGER)")
			} else {
				w.branch(leaf, half)
				first = steps / 2
			}
			for step := first; step < steps; step++ {
				id := w.commit(leaf, fmt.Sprintf("UPDATE item SET stock = stock + 1 WHERE id BETWEEN %d AND %d", 10*step+1, 10*step+10),
					fmt.Sprintf("INSERT INTO audit VALUES (%d, %d)", step, step), fmt.Sprintf("UPDATE item SET price = %d WHERE id = %d", way+1, path))
				if step == steps/2-1 {
					half = id
				}
			}
			leaves = append(leaves, leaf)
		}
		for way, leaf := range leaves {
			w.check("S1.1 a way has the rows of its task", leaf, fmt.Sprintf("SELECT price FROM item WHERE id = %d", -1-t), "1")
			w.check("S1.2 each way has its own value", leaf, fmt.Sprintf("SELECT price FROM item WHERE id = %d", path), strconv.Itoa(way+1))
			w.check("S1.3 no task sees another one", leaf, fmt.Sprintf("SELECT count(*) FROM item WHERE id < 0 AND id > %d", path), "1")
			w.differ("S1.4 a way differs from its task by what it wrote", start, leaf, 11*steps+1)
			w.check("S1.5 a way has its table", leaf, fmt.Sprintf(hasTable, "audit"), "1")
		}
		w.check("S1.5 the task does not have it", task, fmt.Sprintf(hasTable, "audit"), "0")
		w.delete(append(leaves, task)...)
	}
}

// context compacts an assistant's memory in two ways, chooses one, and later switches to the other.
func (w *work) context() {
	w.branch("memory", trunk)
	turn, want := 0, []string{}
	talk := func() {
		turn++
		w.commit("memory", fmt.Sprintf("INSERT INTO turn VALUES (%d, 'question', 12), (%d, 'answer', 40)", 2*turn, 2*turn+1))
	}
	const notes = "SELECT name FROM note ORDER BY name"
	for cycle := range w.agents {
		talk()
		talk()
		shorter, fewer := fmt.Sprintf("cycle%02dshorter", cycle), fmt.Sprintf("cycle%02dfewer", cycle)
		w.branch(shorter, "memory")
		w.branch(fewer, "memory")
		w.commit(shorter, "UPDATE turn SET content = 'summary'", "INSERT INTO note VALUES ('"+shorter+"')")
		taken := w.commit(fewer, "UPDATE turn SET words = 2", "INSERT INTO note VALUES ('"+fewer+"')")
		w.merge("memory", fewer)
		talk()
		w.revert("memory", taken)
		w.check("S2.1 what was taken back is gone", "memory", notes, strings.Join(want, "\n"))
		w.rebase("memory", shorter)
		want = append(want, shorter)
		w.check("S2.2, S2.3 the other way counts, with those of before", "memory", notes, strings.Join(want, "\n"))
		w.check("S2 the talk since then is there", "memory", "SELECT count(*) FROM turn", strconv.Itoa(2*turn))
		w.delete(shorter, fewer)
	}
	w.delete("memory")
}

// together lets agents change one plan concurrently, and merges their branches while the plan keeps changing.
func (w *work) together() {
	w.branch("plan", trunk)
	w.commit("plan", "INSERT INTO task VALUES (0, 'open', 0), (1, 'open', 0), (2, 'open', 0), (3, 'open', 0)")
	version := 0
	for round := range 2 {
		name := func(agent int) string { return fmt.Sprintf("round%dagent%d", round, agent) }
		for agent := range w.agents {
			w.branch(name(agent), "plan")
			w.commit(name(agent), fmt.Sprintf("UPDATE task SET status = 'busy', version = version + 1 WHERE id = %d", 1+agent%3),
				fmt.Sprintf("INSERT INTO task VALUES (%d, 'open', 0)", 100*(round+1)+agent),
				"UPDATE task SET status = '"+name(agent)+"', version = version + 1 WHERE id = 0")
			version += 2
		}
		for agent := range w.agents {
			w.commit("plan", "UPDATE task SET version = version + 1 WHERE id = 1")
			version++
			w.merge("plan", name(agent))
			w.check("S3.1, S3.2 the plan has the word of who came last", "plan", "SELECT status FROM task WHERE id = 0", name(agent))
			w.delete(name(agent))
		}
	}
	w.check("S3 no change is lost", "plan", "SELECT sum(version), count(*) FROM task", fmt.Sprintf("%d|%d", version, 4+2*w.agents))
	w.delete("plan")
}

// developing writes a feature on branches, while production changes the same table. In the last round both add the same column.
func (w *work) developing() {
	w.branch("production", trunk)
	feature := func(branch, column string) {
		w.commit(branch, "CREATE TABLE loyalty (id INTEGER PRIMARY KEY, name TEXT)")
		w.commit(branch, "ALTER TABLE item ADD COLUMN "+column+" TEXT")
		w.commit(branch, "INSERT INTO loyalty VALUES (1, 'gold'), (2, 'silver')", "UPDATE item SET "+column+" = 'gold' WHERE id BETWEEN 1 AND 100")
	}
	whole := func(branch, column string) {
		w.check("S4.4 the branch keeps its table", branch, "SELECT count(*) FROM loyalty", "2")
		w.check("S4.4 the branch keeps its column", branch, "SELECT count(*) FROM item WHERE "+column+" = 'gold'", "100")
	}
	for i := range w.agents {
		dev, last := fmt.Sprint("dev", i), i == w.agents-1
		sentinel := fmt.Sprintf("SELECT count(*) FROM item WHERE id = %d", -1-i)
		column, kind := fmt.Sprint("category", i), " INTEGER"
		if last {
			column = "tier"
		}
		w.branch(dev, "production")
		feature(dev, "tier")
		w.commit("production", "ALTER TABLE item ADD COLUMN "+column+kind)
		w.commit("production", fmt.Sprintf("INSERT INTO item (id, price, stock) VALUES (%d, 1, 1)", -1-i))
		w.check("S4.2a production's row is not on the branch", dev, sentinel, "0")
		if last {
			w.do("rebase", func() error {
				if err := w.db.Rebase(dev, "production"); err == nil || !strings.Contains(err.Error(), "tier") && !strings.Contains(err.Error(), "schema conflict") {
					return fmt.Errorf("S4.3a both sides added the column tier, and the rebase did not say so: %v", err)
				}
				return nil
			})
			whole(dev, "tier")
			w.delete(dev) // and begin again with another name
			w.branch(dev, "production")
			feature(dev, "loyalty_tier")
			whole(dev, "loyalty_tier")
		} else {
			w.rebase(dev, "production")
			whole(dev, "tier")
			if i == 0 { // and once more
				w.commit("production", "CREATE TABLE coupon (id INTEGER PRIMARY KEY)")
				w.rebase(dev, "production")
				whole(dev, "tier")
			}
		}
		w.check("S4.2b now it is", dev, sentinel, "1")
		w.check("S4.3b, S4.4 with production's column", dev, fmt.Sprintf(hasColumn, "item", column), "1")
		w.delete(dev)
	}
	w.check("S4.1 the feature never reached production", "production", fmt.Sprintf(hasTable, "loyalty"), "0")
	w.delete("production")
}

const (
	sell  = "INSERT INTO revenue VALUES (%d, %d) ON CONFLICT (day) DO UPDATE SET amount = revenue.amount + excluded.amount"
	wrong = "SELECT count(*) FROM revenue WHERE amount <> (SELECT sum(amount) FROM sale WHERE sale.day = revenue.day)"
)

// operating finds the commit that broke production, and sets production back to the one before it.
func (w *work) operating() {
	w.branch("production", trunk)
	var commits []string
	count := 4 * w.agents
	bad := count - w.agents/2
	for i := range count {
		commits = append(commits, w.commit("production", fmt.Sprintf("INSERT INTO sale VALUES (%d, %d, 5)", i, i%7), fmt.Sprintf(sell, i%7, 5)))
		if i == bad {
			w.commit("production", "CREATE TABLE flag (id INTEGER PRIMARY KEY)")
			w.commit("production", "ALTER TABLE deployed ADD COLUMN share INTEGER")
			commits[i] = w.commit("production", "INSERT INTO deployed (version, note) VALUES ('bad', 'ops')", "UPDATE revenue SET amount = amount + 1 WHERE day = 0")
		}
	}
	good := ""
	for i, id := range commits[count-w.agents:] {
		look := fmt.Sprint("look", i)
		w.branch(look, id)
		found := w.query(look, wrong)
		w.commit(look, "INSERT INTO note VALUES ('"+found+" days are wrong')")
		if found == "0" {
			good = id
			w.check("S5.1 an earlier commit has no bad version", look, "SELECT count(*) FROM deployed WHERE version = 'bad'", "0")
		}
	}
	w.same("S5 the agent finds the last good commit", good, commits[bad-1])
	w.reset("production", good)
	w.check("S5.2 the bad version is gone", "production", "SELECT count(*) FROM deployed WHERE version = 'bad'", "0")
	w.check("S5.3 its table is gone", "production", fmt.Sprintf(hasTable, "flag"), "0")
	w.check("S5.3 its column is gone", "production", fmt.Sprintf(hasColumn, "deployed", "share"), "0")
	w.differ("S5.5a production is as it was", good, "production", 0)
	w.commit("production", "INSERT INTO deployed VALUES ('v1', 'ops')", "UPDATE deployed SET note = 'checked' WHERE version = 'v0'")
	w.differ("S5.5b one row is new and one has changed", good, "production", 2)
	var log []string
	w.do("log", func() (err error) { log, err = w.db.Log("production"); return err })
	w.same("S5 the log goes on from the good commit", fmt.Sprint(w.err == nil && log[1] == good), "true")
	for i := range w.agents {
		w.delete(fmt.Sprint("look", i))
	}
	w.delete("production")
}

// loading fills a warehouse with batches that change the same sums. A step of each batch fails once and is done again.
func (w *work) loading() {
	const steps, rows = 4, 100
	w.branch("warehouse", trunk)
	name := func(batch int) string { return fmt.Sprint("batch", batch) }
	sales := func(batch int) string {
		return fmt.Sprintf("SELECT count(*) FROM sale WHERE id / 1000 = %d", batch+1)
	}
	for batch := range w.agents {
		w.branch(name(batch), "warehouse")
		w.commit(name(batch), "INSERT INTO note VALUES ('"+name(batch)+"')")
		step := func(i int) string {
			values := make([]string, rows)
			for row := range values {
				values[row] = fmt.Sprintf("(%d, %d, 3)", 1000*(batch+1)+rows*i+row, i)
			}
			return w.commit(name(batch), "INSERT INTO sale VALUES "+strings.Join(values, ", "), fmt.Sprintf(sell, i, 3*rows))
		}
		step(0)
		done := step(1)
		step(2)
		w.reset(name(batch), done)
		w.check("S6.2 a reset brings back the rows of its commit", name(batch), sales(batch), strconv.Itoa(2*rows))
		for i := 2; i < steps; i++ {
			step(i)
		}
	}
	for batch := range w.agents {
		known := "SELECT count(*) FROM note WHERE name = '" + name(batch) + "'"
		w.check("S6.1 nobody sees a batch before its merge", "warehouse", known, "0")
		w.rebase(name(batch), "warehouse")
		w.merge("warehouse", name(batch))
		w.check("S6.1 everybody sees it afterwards", "warehouse", known, "1")
		w.check("S6.4 all its rows are there", "warehouse", sales(batch), strconv.Itoa(steps*rows))
		w.check("S6.3 the sums are right", "warehouse", wrong, "0")
		w.delete(name(batch))
	}
	w.delete("warehouse")
}
