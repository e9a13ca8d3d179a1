package main

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"
)

// postgreSQL is a running server with the user bench.
type postgreSQL struct {
	dir, port string
	as        []string // the words before a command that runs as its user
}

// startPostgres starts a server with empty databases, until the benchmark ends. It returns nil if this machine has no PostgreSQL.
func startPostgres(b *bench) *postgreSQL {
	debian, _ := filepath.Glob("/usr/lib/postgresql/*/bin") // the pattern is valid
	check(os.Setenv("PATH", strings.Join(append([]string{os.Getenv("PATH")}, debian...), string(os.PathListSeparator))))
	if _, err := exec.LookPath("initdb"); err != nil {
		fmt.Println("PostgreSQL is left out: its programs (initdb, pg_ctl, pgbench) are not in the PATH.")
		return nil
	}
	// The folder is outside of bench.dir, which only its user may enter.
	p := &postgreSQL{dir: must(os.MkdirTemp("", "aergo-postgres")), port: freePort()}
	b.stops = append(b.stops, p.stop)
	if os.Geteuid() == 0 { // PostgreSQL refuses to run as root
		p.as = []string{"setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"}
		check(os.Chown(p.dir, 65534, 65534))
	}
	must(p.do("initdb", "-D", "data", "-U", "bench", "--auth=trust"))
	must(p.do("pg_ctl", "-D", "data", "-w", "-l", "log", "-o", "-k "+p.dir, "start"))
	return p
}

func freePort() string {
	free := must(net.Listen("tcp", "localhost:0"))
	check(free.Close())
	return strconv.Itoa(free.Addr().(*net.TCPAddr).Port)
}

// do runs a program of PostgreSQL.
func (p *postgreSQL) do(name string, args ...string) (string, error) {
	line := append(append(p.as[:len(p.as):len(p.as)], name), args...)
	cmd := exec.Command(line[0], line[1:]...)
	cmd.Dir, cmd.Env = p.dir, append(os.Environ(), "PGPORT="+p.port)
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", name, err, out)
	}
	return string(out), err
}

func (p *postgreSQL) url(database string) string {
	return "postgresql://bench@localhost:" + p.port + "/" + database
}

func (p *postgreSQL) stop() {
	_, _ = p.do("pg_ctl", "-D", "data", "-m", "immediate", "stop")
	_ = os.RemoveAll(p.dir)
}

// serveSQL starts a server with a SQL port. It returns what follows the user and the password in its URL, and a function that stops it
// and returns its CPU time.
func serveSQL(s shell) (at string, stop func() time.Duration) {
	server := exec.Command(s.bin, "serve", "--listen", "localhost:0", "--sql", "localhost:0")
	server.Dir, server.Env = s.dir, s.env
	said := bufio.NewReader(must(server.StdoutPipe()))
	check(server.Start())
	var found []string
	for found == nil {
		found = regexp.MustCompile(`postgres://NAME(@\S+)`).FindStringSubmatch(must(said.ReadString('\n')))
	}

	return found[1], func() time.Duration {
		_ = server.Process.Signal(os.Interrupt) // it may have ended
		_ = server.Wait()
		return server.ProcessState.UserTime() + server.ProcessState.SystemTime()
	}
}

// overSQL measures reads over PostgreSQL's protocol from a table of a million rows, beside PostgreSQL with the same rows.
func overSQL(b *bench) {
	rows := cmp.Or(b.count, 1_000_000)
	s := newShell(b, build(b))
	writeOrders(filepath.Join(s.dir, "orders.csv"), rows)
	steps(s, "init .", "import orders.csv --yes")
	at, stop := serveSQL(s)
	defer stop()
	secret := regexp.MustCompile(`only now: (\w+)`).FindStringSubmatch(s.run("token", "new", "reader"))
	reading("aergo-git", "postgresql://reader:"+secret[1]+at, rows)
	if pg := startPostgres(b); pg != nil {
		writeOrders(filepath.Join(pg.dir, "orders.csv"), rows)
		must(pg.do("psql", pg.url("postgres"), "-c", "CREATE TABLE orders (id BIGINT PRIMARY KEY, customer TEXT, day TEXT, amount FLOAT8)", "-c", `\copy orders FROM orders.csv CSV HEADER`, "-c", "VACUUM ANALYZE"))
		reading("PostgreSQL", pg.url("postgres"), rows)
	}
}

func reading(name, url string, rows int) {
	ctx := context.Background()
	const reads = 6400
	for _, clients := range []int{1, 64} {
		var conns []*pgx.Conn
		for range clients {
			conns = append(conns, must(pgx.Connect(ctx, url)))
		}
		took := repeat(3, func() {
			var all errgroup.Group
			for _, c := range conns {
				all.Go(func() (err error) {
					for i := 0; i < reads/clients && err == nil; i++ {
						var customer string
						err = c.QueryRow(ctx, "SELECT customer FROM orders WHERE id = $1", 1+rand.IntN(rows)).Scan(&customer)
					}
					return err
				})
			}
			check(all.Wait())
		})
		figure(fmt.Sprintf("%s: a row by its key, pgx, %d connections", name, clients), (took / reads).Round(time.Microsecond), perSecond(reads, took))
		for _, c := range conns {
			check(c.Close(ctx))
		}
	}
	out, err := exec.Command("/usr/bin/python3", "-c", `import pandas, sqlalchemy, sys, time
began = time.time()
print(len(pandas.read_sql_query("SELECT * FROM orders", sqlalchemy.create_engine(sys.argv[1]))), "rows in %.1fs" % (time.time() - began), end="")`, url).CombinedOutput()
	if err != nil {
		fmt.Printf("pandas is left out: %v\n%s", err, out)
		return
	}
	figure(name+": the whole table to pandas", string(out), "")
}

// agents runs examples/branchbench beside PostgreSQL.
func agents(b *bench) {
	cmd := exec.Command("go", "run", "github.com/aergo-git/aergo-git/examples/branchbench", "-aergo", build(b), "-agents", strconv.Itoa(cmp.Or(b.count, 8)))
	cmd.Args = append(cmd.Args, "-dolt", os.Getenv("DOLT"))
	if pg := startPostgres(b); pg != nil {
		cmd.Args = append(cmd.Args, "-postgres", pg.url("%s"))
	}
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	check(cmd.Run())
}
