package main

import (
	"bufio"
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const ordersSchema = `
CREATE TABLE customer (id INTEGER PRIMARY KEY, name VARCHAR(60) NOT NULL, country VARCHAR(8) NOT NULL);
CREATE TABLE orders (id INTEGER PRIMARY KEY, customer_id INTEGER NOT NULL, placed DATE NOT NULL,
  status VARCHAR(12) NOT NULL, amount DECIMAL(12,2) NOT NULL, quantity INTEGER NOT NULL, sku VARCHAR(20) NOT NULL,
  city VARCHAR(40), note VARCHAR(100), updated TIMESTAMP, FOREIGN KEY (customer_id) REFERENCES customer (id));
CREATE INDEX orders_customer ON orders (customer_id);
CREATE INDEX orders_placed ON orders (placed);
`

// orders is a ledger with orders and their customers. In the part "file", they are in a tracked file, which sqlite3 writes. Its time is
// not counted.
type orders struct {
	shell
	part     string
	cloneDir string
	log      *operationLog
}

func newOrders(b *bench, bin string, log *operationLog, part string) orders {
	return orders{shell: newShell(b, bin), part: part, cloneDir: filepath.Join(b.fresh(), "clone"), log: log}
}

func (o orders) isTracked() bool { return o.part == "file" }

func (o orders) once(name string, work func() usage) {
	o.log.operations = append(o.log.operations, operation{o.part + ": " + name, work()})
}

// onTable is once for an operation that a tracked file does not have.
func (o orders) onTable(name string, work func() usage) {
	if !o.isTracked() {
		o.once(name, work)
	}
}

// often records the median of three runs.
func (o orders) often(name string, work func(run int) usage) {
	runs := []usage{work(0), work(1), work(2)}
	slices.SortFunc(runs, func(a, b usage) int { return cmp.Compare(a.cpu, b.cpu) })
	o.once(name, func() usage { return runs[1] })
}

func (o orders) command(args ...string) usage { return o.execute(o.bin, "", args...) }

func (o orders) execute(program, input string, args ...string) usage {
	var problems strings.Builder
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Env = o.dir, o.env
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &problems
	if err := cmd.Run(); err != nil {
		check(fmt.Errorf("%s: %w\n%s", strings.Join(args, " "), err, &problems))
	}
	return usage{cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), peakMemory(cmd.ProcessState)}
}

func (o orders) load(rows int) usage {
	o.writeFiles(rows)
	total := o.command("init")
	if o.isTracked() {
		script := ordersSchema + ".import --csv --skip 1 customer.csv customer\n.import --csv --skip 1 orders.csv orders\n"
		o.execute("sqlite3", script, "-bail", "app.db")
		return total.and(o.command("track", "app.db", "--as", "shop"))
	}

	total = total.and(o.command("deploy", "shop.sql", "--yes"))
	for _, table := range []string{"customer", "orders"} {
		total = total.and(o.command("import", table+".csv", "--as", "shop", "--table", table, "--yes"))
	}
	return total
}

// commit makes a commit of each statement. In a tracked file, it makes one of all.
func (o orders) commit(statements ...string) usage {
	script := strings.Join(statements, ";\n") + ";\n"
	if o.isTracked() {
		o.execute("sqlite3", script, "-bail", "app.db")
		return o.command("commit", "-m", "change")
	}
	return o.execute(o.bin, strings.ReplaceAll(script, " orders ", " shop.orders "), "sql", "--yes")
}

func (o orders) clone() usage {
	cloned := o.command("clone", ".", o.cloneDir)
	if !o.isTracked() {
		return cloned
	}
	return cloned.and(o.inClone().command("checkout", "shop", "app.db"))
}

func (o orders) inClone() orders {
	o.dir = o.cloneDir
	return o
}

// killServerAfter starts a server, lets it commit a statement, and kills it.
func (o orders) killServerAfter(statement string) {
	server := exec.Command(o.bin, "serve", "--listen", "127.0.0.1:0")
	server.Dir, server.Env = o.dir, o.env
	lines := bufio.NewScanner(must(server.StdoutPipe()))
	check(server.Start())
	defer func() {
		check(server.Process.Kill())
		must(server.Process.Wait())
	}()

	for lines.Scan() {
		if strings.Contains(lines.Text(), "clone") {
			o.commit(statement)
			return
		}
	}
	check(fmt.Errorf("the server has not started: %v", lines.Err()))
}

// writeFiles writes the contract, and the rows as CSV files. There is a customer for every ten orders.
func (o orders) writeFiles(rows int) {
	check(os.WriteFile(filepath.Join(o.dir, "shop.sql"), []byte("DIALECT 2;"+ordersSchema), 0o600))
	o.writeCSV("customer", "id,name,country", rows/10, func(id int) string { return fmt.Sprintf("%d,Customer %d,C%d", id, id, id%40) })

	random := rand.New(rand.NewPCG(1, 1))
	o.writeCSV("orders", "id,customer_id,placed,status,amount,quantity,sku,city,note,updated", rows, func(id int) string {
		placed := time.Date(2022, 1, 1+random.IntN(1460), random.IntN(24), random.IntN(60), 0, 0, time.UTC)
		status := []string{"new", "paid", "sent", "done"}[random.IntN(4)]
		return fmt.Sprintf("%d,%d,%s,%s,%d.%02d,%d,SKU-%05d,City %d,note %x%x,%s",
			id, 1+random.IntN(rows/10), placed.Format(time.DateOnly), status, 1+random.IntN(999), random.IntN(100), 1+random.IntN(9),
			random.IntN(5000), random.IntN(300), random.Uint64(), random.Uint32(), placed.Format(time.DateTime))
	})
}

func (o orders) writeCSV(table, header string, rows int, row func(id int) string) {
	file := must(os.Create(filepath.Join(o.dir, table+".csv")))
	out := bufio.NewWriter(file)
	fmt.Fprintln(out, header)
	for id := 1; id <= rows; id++ {
		fmt.Fprintln(out, row(id))
	}
	check(out.Flush())
	check(file.Close())
}
