package sqlsession_test

import (
	"bytes"
	"context"
	"database/sql"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	_ "modernc.org/sqlite"

	"github.com/aergo-git/aergo-git/internal/cli"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgwire"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
)

// schema has a trigger and cascades, whose rows must not be counted.
const schema = `
CREATE TABLE item (id INTEGER PRIMARY KEY NOT NULL, qty INTEGER CHECK (qty >= 0), name TEXT);
CREATE TABLE part (id INTEGER PRIMARY KEY NOT NULL, item INTEGER NOT NULL REFERENCES item ON DELETE CASCADE ON UPDATE CASCADE);
CREATE TABLE tally (id INTEGER PRIMARY KEY NOT NULL, n INTEGER NOT NULL);
CREATE INDEX item_by_name ON item (name);
CREATE TRIGGER counted AFTER UPDATE ON item BEGIN
  INSERT INTO tally VALUES (new.id, 1) ON CONFLICT DO UPDATE SET n = n + 1;
  DELETE FROM tally WHERE n > 3;
END;`

// templates are statements in which # stands for a number, and ~ for a text.
var templates = []string{
	"INSERT INTO item VALUES (#, #, ~)",
	"INSERT INTO item (id, name) VALUES (#, ~), (#, ~)",
	"INSERT OR IGNORE INTO item (id, qty) VALUES (#, #), (#, #)",
	"INSERT INTO item (id, qty) VALUES (#, #), (#, #) ON CONFLICT (id) DO UPDATE SET qty = excluded.qty",
	"INSERT INTO item (id, qty) VALUES (#, #) ON CONFLICT (id) DO UPDATE SET qty = excluded.qty WHERE qty < #",
	"INSERT INTO item (id, name) VALUES (#, ~) ON CONFLICT DO NOTHING RETURNING id, name",
	"INSERT OR REPLACE INTO item (id, qty) VALUES (#, #)",
	"INSERT INTO part (id, item) VALUES (#, #)",
	"INSERT OR IGNORE INTO part SELECT id + #, id FROM item",
	"UPDATE item SET name = name WHERE id > #",
	"UPDATE item SET name = ~ WHERE id = #",
	"UPDATE item SET qty = qty - # WHERE id = # RETURNING id, qty",
	"UPDATE item SET id = # WHERE id = #",
	"WITH low AS (SELECT id FROM item WHERE qty < #) UPDATE item SET qty = qty + 1 WHERE id IN (SELECT id FROM low)",
	"DELETE FROM item WHERE id = #",
	"DELETE FROM item WHERE name = ~ RETURNING id, qty",
	"DELETE FROM part",
	"INSERT INTO part (id, item) VALUES (# + 0 * random(), #)", // no replay is possible
	"UPDATE part SET item = # + 0 * random() WHERE id = # RETURNING id, item",
	"SELECT count(*), 0 * random() FROM part",
	"DELETE FROM item WHERE coalesce(qty, 0) < # AND id IN (#, #)",
	"UPDATE item SET qty = # WHERE id * 2 BETWEEN # AND #",
	"SELECT name, max(qty) FROM item GROUP BY name HAVING max(qty) > #",
	"SELECT id, qty, name FROM item WHERE id >= #",
	"SELECT count(*), sum(qty) FROM item WHERE name <> ~",
	"SELECT part.id, name FROM part JOIN item ON item.id = part.item WHERE qty > #",
}

// step is a statement with the parameters $1, $2 and so on, and what SQLite makes of it.
type step struct {
	sql  string
	args []any
	want string
}

var parameter = regexp.MustCompile(`\$\d+`)

// written returns the statement with each parameter written by a function.
func (s step) written(as func(position int, v any) string) string {
	return parameter.ReplaceAllStringFunc(s.sql, func(p string) string {
		n, _ := strconv.Atoi(p[1:])
		return as(n, s.args[n-1])
	})
}

func (s step) literal() string {
	return s.written(func(_ int, v any) string {
		if text, ok := v.(string); ok {
			return "'" + strings.ReplaceAll(text, "'", "''") + "'"
		}
		return fmt.Sprint(v)
	})
}

func (s step) hasRows() bool {
	return strings.HasPrefix(s.sql, "SELECT") || strings.Contains(s.sql, "RETURNING")
}

func (s step) controls() bool {
	return !s.hasRows() && !strings.Contains(s.sql, "item") && !strings.Contains(s.sql, "part")
}

// outcome describes the result of a step. The order of rows does not count.
func (s step) outcome(rows []string, count int64, err error) string {
	switch {
	case err != nil:
		return "error: " + err.Error()
	case s.hasRows():
		return "rows: " + strings.Join(slices.Sorted(slices.Values(rows)), " | ")
	case s.controls():
		return "done"
	}
	return fmt.Sprint("count: ", count)
}

// reasons has the code and the SQLSTATE for each error of SQLite.
var reasons = map[string][]string{"UNIQUE": {"AG0412", "23505"}, "CHECK": {"AG0411", "23514"}, "FOREIGN KEY": {"AG0414", "23503"}, "no such savepoint": {"AG0132", "3B001"}}

func (s step) agrees(got string) bool {
	for reason, codes := range reasons {
		if strings.HasPrefix(s.want, "error") && strings.Contains(s.want, reason) {
			return strings.HasPrefix(got, "error") && slices.ContainsFunc(codes, func(code string) bool { return strings.Contains(got, code) })
		}
	}
	return got == s.want
}

// draw makes a random history, and runs it on SQLite. After an error in a transaction it rolls back, as PostgreSQL's clients must.
func draw(t *testing.T, random *rand.Rand, length int) (steps []step) {
	plain, err := sql.Open("sqlite", ":memory:?_pragma=foreign_keys(1)")
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Close()
	plain.SetMaxOpenConns(1)
	if _, err := plain.Exec(schema); err != nil {
		t.Fatal(err)
	}
	add := func(text string) bool {
		var s step
		s.sql = regexp.MustCompile(`[#~]`).ReplaceAllStringFunc(text, func(mark string) string {
			if s.args = append(s.args, random.Int64N(7)); mark == "~" {
				s.args[len(s.args)-1] = []string{"tea", "it's", "a; b", "7"}[random.IntN(4)]
			}
			return fmt.Sprint("$", len(s.args))
		})
		s.want = throughSQL(plain, s, s.literal())
		steps = append(steps, s)
		return !strings.HasPrefix(s.want, "error")
	}
	data := func() string { return templates[random.IntN(len(templates))] }
	for len(steps) < length {
		if random.IntN(5) > 0 {
			add(data())
			continue
		}
		add("BEGIN")
		end := []string{"COMMIT", "COMMIT", "ROLLBACK"}[random.IntN(3)]
		for range random.IntN(12) {
			name, next := []string{"a", "b"}[random.IntN(2)], data()
			if k := random.IntN(12); k < 5 {
				next = []string{"SAVEPOINT ", "SAVEPOINT ", "SAVEPOINT ", "RELEASE ", "ROLLBACK TO SAVEPOINT "}[k] + name
			}
			if !add(next) && !add("ROLLBACK TO "+name) {
				end = "ROLLBACK"
				break
			}
		}
		add(end)
	}
	for _, table := range []string{"item", "part", "tally"} {
		add("SELECT * FROM " + table)
	}
	return steps
}

func throughSQL(db interface {
	Exec(string, ...any) (sql.Result, error)
	Query(string, ...any) (*sql.Rows, error)
}, s step, text string, args ...any) string {
	if !s.hasRows() {
		res, err := db.Exec(text, args...)
		if err != nil {
			return s.outcome(nil, 0, coded(err))
		}
		n, err := res.RowsAffected()
		return s.outcome(nil, n, err)
	}
	rows, err := db.Query(text, args...)
	if err != nil {
		return s.outcome(nil, 0, coded(err))
	}
	list, err := lines(rows)
	return s.outcome(list, 0, err)
}

// viaDriver runs the steps through database/sql, with the parameters in a form that changes from step to step.
func viaDriver(t *testing.T, steps []step) (got []string) {
	db := open(t).db()
	must(t, db, schema)
	var tx *sql.Tx
	for i, s := range steps {
		text, args := s.sql, s.args
		switch i % 4 {
		case 0:
			text, args = s.literal(), nil
		case 1:
			text = s.written(func(int, any) string { return "?" })
		case 2:
			names := []string{"time", "height", "created", "caller"} // the names of system values
			args = nil
			text = s.written(func(n int, v any) string {
				args = append(args, sql.Named(names[n-1], v))
				return "@" + names[n-1]
			})
		}
		var err error
		switch {
		case s.sql == "BEGIN":
			tx, err = db.Begin()
		case s.sql == "COMMIT":
			tx, err = nil, tx.Commit()
		case s.sql == "ROLLBACK":
			tx, err = nil, tx.Rollback()
		case tx != nil:
			got = append(got, throughSQL(tx, s, text, args...))
			continue
		default:
			got = append(got, throughSQL(db, s, text, args...))
			continue
		}
		got = append(got, s.outcome(nil, 0, err))
	}
	return got
}

// connect serves a ledger on the PostgreSQL port, and connects its owner.
func (l *fixture) connect() *pgx.Conn {
	login, err := token.NewLogin("secret")
	if err != nil {
		l.Fatal(err)
	}
	user := pgwire.User{Login: login, Key: l.key, May: token.Token{Calls: []string{token.All}}.May}
	server := pgwire.New(pgwire.Options{
		Gateway: gateway.New(gateway.Options{}), Ledger: gateway.Ledger{Repository: l.Repository, Producer: l.key}, Name: "ledger",
		Log: slog.New(slog.NewTextHandler(l.Output(), nil)), User: func(string) (pgwire.User, bool, error) { return user, true, nil },
	})
	listener, err := net.Listen("tcp", "localhost:0")
	if err != nil {
		l.Fatal(err)
	}
	serving, stop := context.WithCancel(ctx)
	ended := make(chan error)
	go func() { ended <- server.Serve(serving, listener) }()
	l.Cleanup(func() {
		if stop(); <-ended != nil {
			l.Error("the server has failed")
		}
	})
	c, err := pgx.Connect(ctx, "postgres://owner:secret@"+listener.Addr().String()+"/ledger?sslmode=disable")
	if err != nil {
		l.Fatal(err)
	}
	l.Cleanup(func() { _ = c.Close(ctx) })
	return c
}

// viaPort runs the steps on a plain database through the PostgreSQL port. query sends one of them.
func viaPort(query func(*pgx.Conn, step) (pgx.Rows, error)) func(*testing.T, []step) []string {
	return func(t *testing.T, steps []step) (got []string) {
		l := open(t)
		l.plain(schema)
		c := l.connect()
		for _, s := range steps {
			rows, err := query(c, s)
			var list []string
			var tag pgconn.CommandTag
			if err == nil {
				list, err = pgx.CollectRows(rows, func(row pgx.CollectableRow) (string, error) {
					values, err := row.Values()
					return line(values), err
				})
				tag = rows.CommandTag()
			}
			got = append(got, s.outcome(list, tag.RowsAffected(), err))
		}
		if _, err := l.Verify(ctx, audit.Options{Full: true}); err != nil {
			t.Error(err)
		}
		return got
	}
}

var (
	matchedRows = regexp.MustCompile(`matched (\d+) row|(\d+) rows? written`)
	changedRows = regexp.MustCompile(`(\d+) rows? (?:changed )?in `)
)

// viaShell runs the steps as one script of aergo sql. The answer of .format separates their output.
func viaShell(t *testing.T, steps []step) (got []string) {
	home := t.TempDir()
	env := map[string]string{"HOME": home, "XDG_CONFIG_HOME": home, "XDG_STATE_HOME": home}
	aergo := func(script string, args ...string) (string, int) {
		var out bytes.Buffer
		status := cli.Run(ctx, append([]string{"aergo"}, args...), strings.NewReader(script), &out, &out, func(name string) string { return env[name] })
		return out.String(), status
	}
	dir := filepath.Join(home, "ledger")
	for _, args := range [][]string{{"init", dir}, {"-C", dir, "sql"}} {
		if out, status := aergo(schema, args...); status != 0 {
			t.Fatal(out)
		}
	}
	var script strings.Builder
	for _, s := range steps {
		script.WriteString(s.literal() + ";\n.format\n")
	}
	out, _ := aergo(script.String(), "-C", dir, "sql", "--keep-going", "--format", "csv")
	parts := strings.Split(out, "csv\n")
	if len(parts) != len(steps)+1 {
		t.Fatalf("%d answers to %d statements:\n%s", len(parts)-1, len(steps), out)
	}
	for i, s := range steps {
		var err error
		if strings.Contains(parts[i], "✗") {
			err = fmt.Errorf("%s", parts[i])
		}
		rows := slices.DeleteFunc(strings.Split(strings.ReplaceAll(parts[i], "\r", ""), "\n"), func(l string) bool { return !strings.Contains(l, ",") || strings.Contains(l, "✓") })
		counts, count := matchedRows.FindAllStringSubmatch(parts[i], -1), int64(0)
		if counts == nil {
			counts = changedRows.FindAllStringSubmatch(parts[i], -1)
		}
		for _, m := range counts {
			n, _ := strconv.ParseInt(strings.Join(m[1:], ""), 10, 64)
			count += n
		}
		got = append(got, s.outcome(rows[min(1, len(rows)):], count, err))
	}
	return got
}

// TestSameAsSQLite sends a random history through the shell, the driver and the port. Each must give the rows, the row counts
// and the errors that SQLite gives. With AERGO_SOAK=1m it draws histories for so long.
func TestSameAsSQLite(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	clients := map[string]func(*testing.T, []step) []string{
		"shell":  viaShell,
		"driver": viaDriver,
		"simple protocol": viaPort(func(c *pgx.Conn, s step) (pgx.Rows, error) {
			return c.Query(ctx, s.literal(), pgx.QueryExecModeSimpleProtocol)
		}),
		"prepared statements": viaPort(func(c *pgx.Conn, s step) (pgx.Rows, error) { return c.Query(ctx, s.sql, s.args...) }),
		"parameters without types": viaPort(func(c *pgx.Conn, s step) (pgx.Rows, error) {
			var values [][]byte
			for _, v := range s.args {
				values = append(values, fmt.Append(nil, v))
			}
			return pgx.RowsFromResultReader(c.TypeMap(), c.PgConn().ExecParams(ctx, s.sql, values, nil, nil, nil)), nil
		}),
	}
	first := seed.New(t)
	soak, _ := time.ParseDuration(os.Getenv("AERGO_SOAK"))
	for round, until := uint64(0), time.Now().Add(soak); !t.Failed() && (round == 0 || time.Now().Before(until)); round++ {
		steps := draw(t, rand.New(rand.NewPCG(first+round, 1)), 150)
		for name, run := range clients {
			t.Run(name, func(t *testing.T) {
				for i, got := range run(t, steps) {
					if s := steps[i]; !s.agrees(got) {
						t.Fatalf("AERGO_SEED=%d, step %d: %s\n%s\nSQLite gives %s", first+round, i, s.literal(), got, s.want)
					}
				}
			})
		}
	}
}
