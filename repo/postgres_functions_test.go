package repo_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// counters has the same table in the contract one, of dialect 1, and in two.
func counters(t *testing.T) *story {
	const table = "CREATE TABLE t (id TEXT PRIMARY KEY, n INTEGER DEFAULT 7);"
	s := begin(t, fixed(1))
	s.deploy("", "one", "DIALECT 1;"+table)
	s.deploy("", "two", "DIALECT 2;"+table+`CREATE UNIQUE INDEX folded ON t (pg_lower(id)); CREATE VIEW v AS SELECT pg_upper(id) AS id FROM t;
		CREATE TABLE u (id TEXT PRIMARY KEY CHECK (pg_match(id, '^\w+$')), at TIMESTAMP DEFAULT (pg_timezone('UTC', now())));`)
	s.inOne("main", "INSERT INTO one.t VALUES ('é', 1)", "INSERT INTO two.t VALUES ('é', 1)", "INSERT INTO two.u (id) VALUES ('é')")
	return s
}

func firstValue(rows *sqlcontract.Rows, err error) string {
	defer sure(rows, err).Close()
	if !rows.Next() {
		return fmt.Sprint(rows.Err())
	}
	return fmt.Sprint(rows.Values()[0])
}

func TestPostgresFunctionsAreReplayedOrRunOnce(t *testing.T) {
	t.Parallel()
	s := counters(t)
	session := pgvalue.WithSession(ctx, func(args []any) (any, error) { return args[0], nil })
	for _, c := range []struct {
		contract, value, want string
		once                  bool
	}{
		{"two", "pg_int4(n + 1)", "2", false},
		{"two", "(SELECT length(pg_array_agg('text', pg_collect(id))) FROM two.t)", "3", false},
		{"two", "length(pg_repeat(id, 70000))", "70000", false},
		{"two", "pg_session(4)", "4", true},
		{"two", "extract('hour', pg_timezone('Asia/Seoul', '2026-01-01'::TIMESTAMPTZ))", "9", true},
		{"two", "(SELECT pg_bit_or(pg_collect(n) OVER ()) FROM two.t)", "9", true},
		{"two", "length(pg_concat(''" + strings.Repeat(", id", 100) + "))", "100", true},
		{"one", "pg_int4(n + 1)", "2", true},
		{"one", "(n * 1.25)::INTEGER", "3", true},
		{"one", "'5'::INTEGER", "5", true},
		{"one", "DEFAULT", "7", true},
		{"one", "pg_session(6) + (now() IS NULL)", "6", true},
	} {
		sql := "UPDATE " + c.contract + ".t SET n = " + c.value
		if _, err := s.Typed(ctx, "main", sql); sqlcontract.MayRunOnce(err) != c.once {
			t.Errorf("%s: %v", sql, err)
		}
		_, err := s.Exec(session, s.key, "main", sql)
		if got := firstValue(s.Query(session, "main", "SELECT pg_session(pg_abs(n)) FROM "+c.contract+".t")); err != nil || got != c.want {
			t.Errorf("%s stores %s: %v", sql, got, err)
		}
	}
	for _, revision := range []string{"main", "main~5"} {
		if got := firstValue(s.Query(ctx, revision, "SELECT id FROM two.v")); got != "É" {
			t.Errorf("the view at %s has %s", revision, got)
		}
	}
	s.verify()
}

func TestAFailedWriteHasItsSQLState(t *testing.T) {
	t.Parallel()
	s := counters(t)
	for change, want := range map[string]string{
		"n = pg_divide(n, 0) WHERE id = 'é'":      "22012",
		"n = 0 WHERE pg_substr(id, 1, -n) = ''":   "22011",
		"n = n + 9223372036854775807":             "22003",
		"n = -9223372036854775807 - n - n":        "22003",
		"n = pg_cast('text int4', id) + random()": "22P02",
	} {
		for _, table := range []string{"one.t", "two.t"} {
			_, err := s.Exec(ctx, s.key, "main", "UPDATE "+table+" SET "+change)
			if e, ok := errors.AsType[*sqlvalue.Error](err); !ok || e.SQLState() != want {
				t.Errorf("%s in %s: %v", change, table, err)
			}
		}
	}
	s.verify()
}

func TestPostgresFunctionsPayForTheirWork(t *testing.T) {
	t.Parallel()
	s := counters(t)
	call := sure(s.Typed(ctx, "main", "UPDATE two.t SET n = pg_match(pg_repeat('a', 1000), '(a{200}){5}b')"))
	call.GasLimit = 10_000
	if _, err := s.Call(ctx, s.key, call); !fault.Is(err, fault.OutOfGas) {
		t.Error(err)
	}
}

func TestATransactionHasOneTime(t *testing.T) {
	t.Parallel()
	s := counters(t)
	tx := sure(s.Begin("main", s.Ledger().Owner()))
	defer tx.Rollback()
	var times []string
	for _, sql := range []string{"SELECT now()", "UPDATE two.t SET n = 2 RETURNING now()", "SELECT now() FROM two.t"} {
		times = append(times, firstValue(tx.Query(ctx, s.Repository, sql)))
	}
	if len(slices.Compact(slices.Clone(times))) != 1 {
		t.Error(times)
	}
}
