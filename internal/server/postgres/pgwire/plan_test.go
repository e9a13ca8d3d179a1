package pgwire_test

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// desk has actions whose plans, and so their gas, would change with statistics.
const desk = `DIALECT 1;
CREATE TABLE ticket (id INTEGER PRIMARY KEY, status TEXT NOT NULL, day INTEGER NOT NULL);
CREATE INDEX by_status ON ticket (status);
CREATE INDEX by_day ON ticket (day);
CREATE ACTION check_open() PUBLIC AS BEGIN
  REQUIRE (SELECT count(*) FROM ticket WHERE status = 'open' AND day BETWEEN 3 AND 4) = 2;
END;
CREATE ACTION peek() PUBLIC READONLY AS BEGIN
  REQUIRE (SELECT count(*) FROM ticket WHERE status = 'open' AND day BETWEEN 3 AND 4) = 2;
END;`

func TestStatisticsNeverReachABlock(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	dir, alice := t.TempDir(), keyOf("alice")
	m := serve(t, succeeds(repo.Init(dir, alice, repo.Options{})))
	succeeds(m.Deploy(ctx, alice, "", "desk", desk))
	m.exec("", "INSERT INTO desk.ticket WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 600) SELECT i, 'open', i FROM n")
	gas := func() [2]uint64 {
		signed := succeeds(m.Call(ctx, alice, repo.Call{Contract: "desk", Action: "check_open"}))
		read := succeeds(m.CallReadOnly(ctx, "", keys.Account(alice), repo.Call{Contract: "desk", Action: "peek"}))
		return [2]uint64{signed.Receipt.Gas, read.Gas}
	}
	before := gas()

	c := m.app()
	const query = "SELECT count(*) FROM desk.ticket WHERE status = 'open' AND day BETWEEN 3 AND 4"
	m.is(last(c, "ANALYZE", query), "2")
	m.is(last(c, "EXPLAIN "+query), "SEARCH ticket USING INDEX by_day (day>? AND day<?)")

	if after := gas(); after != before {
		t.Errorf("the gas was %v, and is %v after ANALYZE", before, after)
	}
	m.verify()
	m.is(state(filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || strings.HasSuffix(path, "-shm") {
			return err
		}
		if data, _ := os.ReadFile(path); bytes.Contains(data, []byte("sqlite_stat")) { // a file may be locked, or have gone
			t.Errorf("%s has statistics", path)
		}
		return nil
	})), "<nil>")
}

func TestPlansFollowTheRows(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	m := serve(t, succeeds(repo.Init(t.TempDir(), keyOf("alice"), repo.Options{})))
	succeeds(m.Deploy(ctx, keyOf("alice"), "", "crm", `DIALECT 2;
		CREATE TABLE visit (id INTEGER PRIMARY KEY, a INTEGER NOT NULL, b INTEGER NOT NULL, at TIMESTAMP NOT NULL);
		CREATE INDEX by_a ON visit (a); CREATE INDEX by_b ON visit (b); CREATE INDEX by_time ON visit (at);`))
	c := m.app()
	plans := func(query, want string, args ...any) {
		t.Helper()
		if got := one(c, "EXPLAIN "+query, args...); !strings.Contains(got, want) {
			t.Errorf("%s has the plan %q, without %q", query, got, want)
		}
	}

	// The statement is kept while the table is empty, and gets another plan when that has grown.
	const anti = "SELECT count(*) FROM crm.visit v WHERE NOT EXISTS (SELECT 1 FROM crm.visit w WHERE w.id + $1 = v.id)"
	plans(anti, "SCAN visit_2", 1)
	m.exec("", "INSERT INTO crm.visit WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 600) SELECT i, i, 0, DATE '2021-01-01' + i FROM n")
	plans(anti, "AUTOMATIC", 1)
	m.is(one(c, anti, 7), "7")

	const both = "SELECT id FROM crm.visit WHERE a = 0 AND b = 0"
	plans(both, "by_a")
	m.exec("", "UPDATE crm.visit SET a = 0, b = id")
	m.is(last(c, "ANALYZE crm.visit"), "ANALYZE")
	plans(both, "by_b")

	for zone, count := range map[string]string{"UTC": "3", "Asia/Seoul": "2"} {
		const recent = "SELECT count(*) FROM crm.visit WHERE at > '2022-08-21 20:00+00'::timestamptz"
		m.is(last(c, "SET TIME ZONE '"+zone+"'", recent), count)
		plans(recent, "by_time (at>?)")
	}
	plans("(ANALYZE, COSTS OFF) SELECT id FROM crm.visit WHERE b < 4", "Rows: 3")
	m.is(last(c, "BEGIN", "EXPLAIN SELECT 1"), "COMPUTE IN THE SESSION")
	plans(both, "by_b")
	m.is(last(c, "COMMIT"), "COMMIT")
}
