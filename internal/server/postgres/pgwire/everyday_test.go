package pgwire_test

import (
	"crypto"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgwire"
	"github.com/aergo-git/aergo-git/internal/testing/pgtest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

// verdict says how the answer of the port compares with that of PostgreSQL.
type verdict string

const (
	sameAnswer verdict = "the same"
	refusal    verdict = "refused"
	otherError verdict = "another error"
	silent     verdict = "silently different"
)

// twins are an empty ledger and an empty database of PostgreSQL that get the same statements.
type twins struct {
	*testing.T
	ledger       *repo.Repository
	ours, theirs *pgconn.PgConn
}

func succeeds[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// userWithRowLocks is the only user of an applicationPort whose transactions lock rows.
const userWithRowLocks = "rows"

// applicationPort serves a new ledger to an application that has the schema public, and returns its URL.
func applicationPort(t testing.TB) (*repo.Repository, string) {
	return applicationPortOf(t, succeeds(keys.New(nil)))
}

func applicationPortOf(t testing.TB, key crypto.Signer, edits ...func(*pgwire.User)) (*repo.Repository, string) {
	return applicationPortBehind(t, gateway.New(gateway.Options{}), key, edits...)
}

func applicationPortBehind(t testing.TB, g *gateway.Gateway, key crypto.Signer, edits ...func(*pgwire.User)) (*repo.Repository, string) {
	r, listener := succeeds(repo.Init(t.TempDir(), key, repo.Options{})), succeeds(net.Listen("tcp", "localhost:0"))
	user := pgwire.User{Login: succeeds(token.NewLogin("secret")), Key: key, May: token.Token{Calls: []string{token.All}}.May, Schema: "public"}
	for _, edit := range edits {
		edit(&user)
	}
	server := pgwire.New(pgwire.Options{
		Gateway: g, Ledger: gateway.Ledger{Repository: r, Producer: key}, Name: "ledger",
		Log: slog.New(slog.NewTextHandler(t.Output(), nil)), User: func(name string) (pgwire.User, bool, error) {
			named := user
			named.RowLocks = name == userWithRowLocks
			return named, true, nil
		},
	})
	ended := make(chan error)
	go func() { ended <- server.Serve(t.Context(), listener) }()
	t.Cleanup(func() {
		served := <-ended
		_, err := r.Verify(ctx, audit.Options{Full: true})
		if err := errors.Join(served, err, r.Close()); err != nil {
			t.Error(err)
		}
	})
	return r, "postgres://judge:secret@" + listener.Addr().String() + "/ledger?sslmode=disable"
}

// emptyDatabase creates a database with the locale C.UTF-8, and returns its address.
func emptyDatabase(t *testing.T, judge *pgtest.Server) string {
	name := "d" + judge.Ask("SELECT count(*) FROM pg_database").Values[0]
	if a := judge.Ask("CREATE DATABASE " + name + " TEMPLATE template0 LOCALE 'C.UTF-8'"); a.State != "" {
		t.Fatal(a.Error)
	}
	return judge.Address + " dbname=" + name
}

func newTwins(t *testing.T, judge *pgtest.Server) twins {
	r, url := applicationPort(t)
	w := twins{t, r, succeeds(pgconn.Connect(ctx, url)), succeeds(pgconn.Connect(ctx, emptyDatabase(t, judge)))}
	t.Cleanup(func() { _, _ = w.ours.Close(ctx), w.theirs.Close(ctx) })
	return w
}

// answer returns the columns, rows and tag of a statement. Values for its parameters follow \bind, with | between them.
func (w twins) answer(c *pgconn.PgConn, line string) (lines []string, failure *pgconn.PgError) {
	sql, bound, _ := strings.Cut(line, ` \bind `)
	var values [][]byte
	for v := range strings.FieldsFuncSeq(bound, func(r rune) bool { return r == '|' }) {
		if values = append(values, []byte(v)); v == "NULL" {
			values[len(values)-1] = nil
		}
	}
	rows := c.ExecParams(ctx, sql, values, nil, nil, nil)
	columns := slicesx.Map(rows.FieldDescriptions(), func(f pgconn.FieldDescription) string {
		return fmt.Sprint(f.Name, ":", min(f.DataTypeOID, 16384)) // each server numbers its enums
	})
	for rows.NextRow() {
		lines = append(lines, strings.Join(slicesx.Map(rows.Values(), func(v []byte) string { return map[bool]string{true: "∅"}[v == nil] + string(v) }), "|"))
	}
	tag, err := rows.Close()
	if failure, _ = errors.AsType[*pgconn.PgError](err); failure == nil && err != nil {
		w.Fatalf("%s: %v", sql, err)
	}
	if parsed, _ := pgsql.Parse(sql); len(parsed) != 1 || parsed[0].GetSelectStmt().GetSortClause() == nil {
		slices.Sort(lines)
	}
	return slices.Concat(columns, lines, []string{tag.String()}), failure
}

// compare runs a statement on both. PostgreSQL does not get one that the port refuses, so that both keep the same rows.
func (w twins) compare(line string) (v verdict, detail string) {
	got, ours := w.answer(w.ours, line)
	if ours != nil && ours.Code == "0A000" {
		w.answer(w.theirs, "SELECT 1 / 0") // a transaction fails there, too
		return refusal, ours.Message
	}
	want, theirs := w.answer(w.theirs, line)
	switch {
	case ours == nil && theirs == nil && slices.Equal(got, want), ours != nil && theirs != nil && ours.Code == theirs.Code:
		return sameAnswer, ""
	case ours != nil:
		return otherError, fmt.Sprintf("%v\nPostgreSQL: %v", ours, theirs)
	case theirs != nil:
		return silent, fmt.Sprintf("%.200s\nPostgreSQL: %v", fmt.Sprint(got), theirs)
	}
	for len(got) > 1 && len(want) > 1 && got[0] == want[0] {
		got, want = got[1:], want[1:]
	}
	return silent, fmt.Sprintf("… %.200s\nPostgreSQL: … %.200s", fmt.Sprint(got), fmt.Sprint(want))
}

// agree is compare for a statement that must be the same or refused.
func (w twins) agree(line string) (verdict, string) {
	v, detail := w.compare(line)
	if v != sameAnswer && v != refusal {
		w.Errorf("%s: %s\n%s", v, line, detail)
	}
	return v, detail
}

// topic has the statements of testdata/everyday under one comment.
type topic struct {
	title    string
	same     int
	refusals []string
}

// TestEverydayStatements also compares docs/reference/postgresql.md with its results.
func TestEverydayStatements(t *testing.T) {
	t.Parallel()
	judge := pgtest.Start(t)
	var topics []topic
	for _, file := range succeeds(filepath.Glob("testdata/everyday/*.sql")) {
		t.Run(filepath.Base(file), func(t *testing.T) {
			w := newTwins(t, judge)
			for line := range strings.Lines(string(succeeds(os.ReadFile(file)))) {
				line = strings.TrimSpace(line)
				if title, is := strings.CutPrefix(line, "-- "); is {
					topics = append(topics, topic{title: title})
				} else if line == "" {
				} else if v, detail := w.agree(line); v == refusal {
					t.Logf("refused: %s\n%s", line, detail)
					topics[len(topics)-1].refusals = append(topics[len(topics)-1].refusals, strings.TrimSuffix(detail, " is not supported"))
				} else {
					topics[len(topics)-1].same++
				}
			}
		})
	}
	same, refused := slicesx.Sum(topics, func(x topic) int { return x.same }), slicesx.Sum(topics, func(x topic) int { return len(x.refusals) })
	if t.Logf("counted: %d are the same, and %d are refused", same, refused); same+refused < 500 || same < 9*refused {
		t.Fail()
	}
	checkReference(t, topics)
}

// regressionFiles are those of PostgreSQL's own tests that are about the supported types and statements.
const regressionFiles = `boolean char varchar text int2 int4 int8 float4 float8 numeric uuid enum strings date time timestamp timestamptz interval json jsonb
	arrays case union`

// TestRegressionFiles needs the folder src/test/regress/sql of PostgreSQL in POSTGRESQL_TESTS.
func TestRegressionFiles(t *testing.T) {
	dir := os.Getenv("POSTGRESQL_TESTS")
	if dir == "" {
		t.Skip("NOT JUDGED: POSTGRESQL_TESTS is not set; make regression runs this")
	}
	judge, total := pgtest.Start(t), map[verdict]int{}
	psqlOnly := regexp.MustCompile(`(?ims)^\\[^\n]*|^COPY [^\n]* FROM stdin[^\n]*;\n.*?^\\\.|^\s*--[^\n]*`)
	showsPlan := regexp.MustCompile(`(?i)^\s*EXPLAIN\b`) // each server has plans of its own
	statements := func(name string) []string {
		text := psqlOnly.ReplaceAllString(string(succeeds(os.ReadFile(filepath.Join(dir, name+".sql")))), "")
		text = strings.NewReplacer(" TEMP TABLE ", " TABLE ", " temp table ", " table ").Replace(text)
		all := regexp.MustCompile(`;[ \t]*(--.*)?\n`).Split(text, -1)
		return slices.DeleteFunc(all, showsPlan.MatchString)
	}
	setup := slices.DeleteFunc(statements("test_setup"), func(sql string) bool { return !strings.Contains(sql, "_TBL") })
	for name := range strings.FieldsSeq(regressionFiles) {
		t.Run(name, func(t *testing.T) {
			w := newTwins(t, judge)
			for _, sql := range slices.Concat(setup, statements(name)) {
				v, detail := w.compare(sql)
				if !slices.Contains(setup, sql) {
					total[v]++
				}
				if v == silent {
					t.Fail()
				}
				if v == silent || v == otherError {
					t.Logf("%s: %.300s\n%s", v, strings.Join(strings.Fields(sql), " "), detail)
				}
			}
		})
	}
	t.Log("counted:", total)
}
