package sqltype

import (
	"slices"
	"testing"
)

func TestAssignedOrComputed(t *testing.T) {
	for _, c := range []struct {
		sql               string
		assigns, computes bool
	}{
		{`UPDATE t SET n = ?1 WHERE n > 0;`, true, false},
		{`UPDATE t SET x = 1, "n" = "t"."n" - ?1 WHERE id = ?2;`, false, true},
		{`UPDATE t SET n = @time;`, false, true},
		{`UPDATE t SET x = n;`, false, false},
		{`INSERT INTO t (id, n) VALUES (1, 2) ON CONFLICT (id) DO UPDATE SET n = excluded.n;`, true, false},
		{`INSERT INTO t (id, n) VALUES (1, 2) ON CONFLICT (id) DO UPDATE SET n = n + excluded.n;`, false, true},
	} {
		text := UsageOf(c.sql)
		if text.Assigns("n") != c.assigns || text.Computes("N") != c.computes {
			t.Errorf("%s: assigns %v, computes %v", c.sql, text.Assigns("n"), text.Computes("n"))
		}
	}
}

func TestAConditionCarriesNoValue(t *testing.T) {
	for sql, want := range map[string]bool{
		`UPDATE t SET b = upper(a);`:                                 true,
		`UPDATE t SET b = 1 WHERE a IS NULL;`:                        false,
		`INSERT INTO u SELECT * FROM t;`:                             true,
		`INSERT INTO u SELECT count(*) FROM t;`:                      false,
		`UPDATE t SET a = 1;`:                                        false,
		`UPDATE t SET b = (SELECT x FROM u WHERE a = 1) || c;`:       false,
		`UPDATE t SET b = (SELECT x FROM u WHERE c = 1) || a;`:       true,
		`INSERT INTO u (a) SELECT b FROM t WHERE a > 1;`:             false,
		`WITH w AS (SELECT a FROM t) INSERT INTO u SELECT * FROM w;`: true,
	} {
		if got := UsageOf(sql).Reads("a"); got != want {
			t.Errorf("%s: reads a: %v", sql, got)
		}
	}
}

func TestQueries(t *testing.T) {
	for sql, want := range map[string]bool{
		`SELECT count(*) FROM t; INSERT INTO t (a) VALUES (1);`: true,
		`INSERT INTO t (a) VALUES (1) RETURNING id;`:            false,
		`UPDATE t SET n = n - 1 RETURNING n;`:                   true,
		`INSERT INTO u (a) SELECT a FROM t;`:                    false,
	} {
		if got := UsageOf(sql).Queries; got != want {
			t.Errorf("%s: queries: %v", sql, got)
		}
	}
}

func TestOnlyAWholeColumnIsACopy(t *testing.T) {
	text := UsageOf(`UPDATE t SET b = a, c = a * 2; UPDATE t SET d = a WHERE id = 1; INSERT INTO f (id, y) SELECT id, -x FROM u;`)
	want := []Copy{{"t", "a", "t", "b"}, {"u", "id", "f", "id"}}
	if !slices.Equal(text.Copies, want) {
		t.Errorf("got %v", text.Copies)
	}
}

func TestAnAdditionDerivesNothing(t *testing.T) {
	for sql, derives := range map[string]bool{
		`UPDATE t SET n = n + 1`:        false,
		`UPDATE t SET "n" = "n" - :p1`:  false,
		`UPDATE t SET n = n + n`:        true,
		`UPDATE t SET n = n * 2`:        true,
		`UPDATE t SET n = n + 1, m = n`: true,
	} {
		if text := UsageOf(sql); !text.Reads("n") || text.DerivesFrom("n") != derives {
			t.Errorf("%s: reads %v, derives %v", sql, text.Reads("n"), text.DerivesFrom("n"))
		}
	}
}

func TestOnlyEqualityNamesRows(t *testing.T) {
	for sql, sweeps := range map[string]bool{
		`UPDATE t SET a = 1;`:                                     true,
		`DELETE FROM t WHERE n <= 3;`:                             true,
		`INSERT INTO u SELECT t.a FROM t JOIN v ON t.a = v.a;`:    true,
		`UPDATE t SET a = lower(a) WHERE a LIKE 'X%';`:            true,
		`UPDATE t SET a = 'x' WHERE a LIKE 'X%';`:                 false,
		`UPDATE t SET a = 1 WHERE id IN (1, 2);`:                  false,
		`DELETE FROM t WHERE n > (SELECT n FROM u WHERE id = 1);`: false,
		`INSERT INTO t DEFAULT VALUES;`:                           false,
		`UPDATE t SET a = 1; CALL audit();`:                       false,
	} {
		if got := UsageOf(sql).Sweeps(); got != sweeps {
			t.Errorf("%s: sweeps: %v", sql, got)
		}
	}
}

func TestATableIsNoColumnOfTheSameName(t *testing.T) {
	usage := UsageOf(`UPDATE sale SET item = (SELECT id FROM item WHERE name = 'tea') WHERE id = 1;`)
	if !usage.Assigns("item") || usage.Computes("item") || !usage.LooksUp || !usage.MentionsTable("item") || usage.MentionsTable("name") {
		t.Errorf("got %+v", usage)
	}
}

func TestUnreadableSQLMayDoAnything(t *testing.T) {
	usage := UsageOf(`UPDATE t SET (`)
	if !usage.Reads("a") || !usage.Calls || !usage.ComputesAny() || usage.Sweeps() {
		t.Errorf("got %+v", usage)
	}
}

func FuzzUsageOf(f *testing.F) {
	f.Add(`INSERT INTO t (a) SELECT b FROM u WHERE true ON CONFLICT (a) DO UPDATE SET (a, b) = (a + 1, 2) RETURNING *; CALL f(1);`)
	f.Add(`REQUIRE NOT EXISTS (SELECT 1 FROM old.t) ELSE 'x'; WITH w AS (VALUES (1)) DELETE FROM t WHERE a IN w;`)
	f.Fuzz(func(t *testing.T, sql string) {
		usage := UsageOf(sql)
		for _, table := range usage.Targets {
			if !usage.MentionsTable(table) {
				t.Errorf("%q writes %q without mentioning it", sql, table)
			}
		}
	})
}
