package sqlcontract

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

const payrollTables = `DIALECT 2;
CREATE TABLE team (id INTEGER PRIMARY KEY, lead TEXT);
CREATE TABLE salary (
  id      INTEGER PRIMARY KEY,
  account TEXT,
  team    INTEGER,
  amount  DECIMAL(12,2),
  note    TEXT,
  yearly  DECIMAL(14,2) GENERATED ALWAYS AS (amount * 12) STORED
);
CREATE INDEX salary_account ON salary (account);
CREATE INDEX salary_team ON salary (team);
CREATE TABLE badge (account TEXT, day DATE, door INTEGER, PRIMARY KEY (account, day));
CREATE TABLE secret (id INTEGER PRIMARY KEY, word TEXT);
CREATE VIEW cost AS SELECT team, sum(amount) AS amount, count(*) AS heads FROM salary GROUP BY team;
`

const payrollRules = `
INVARIANT heads ON salary TOTAL count(*);
READ RULE ON salary FOR ROLE (hr);
READ RULE ON salary (account, amount) FOR PUBLIC WHERE account = @caller;
READ RULE ON salary (account, team) FOR PUBLIC WHERE team IN (SELECT id FROM team WHERE lead = @caller);
READ RULE ON badge FOR ROLE (hr);
READ RULE ON badge FOR PUBLIC WHERE account = @caller;
READ RULE ON secret FOR ROLE (board);
`

// newPayroll deploys the payroll as crm, with n salaries in teams of three. bob has the salaries 7 and 40. He leads team 2, which has the
// salaries 6 to 8.
func newPayroll(t *testing.T, n int) *world {
	w := newAlterWorld(t, payrollTables+payrollRules)
	for first := 1; first <= n; first += 500 {
		w.writeNamed(fmt.Sprintf(`WITH RECURSIVE n(i) AS (SELECT %d UNION ALL SELECT i + 1 FROM n WHERE i < %d)
			INSERT INTO crm.salary (id, account, team, amount, note)
			SELECT i, CASE WHEN i IN (7, 40) THEN 'BOB' WHEN i = 9 THEN '' ELSE 'a' || i END, i / 3, i * 10, 'n' || i FROM n`, first, min(n, first+499)))
	}
	w.writeNamed("INSERT INTO crm.team VALUES (1, 'a1'), (2, 'BOB'), (3, '')")
	w.writeNamed("INSERT INTO crm.badge VALUES ('a1', '2026-01-01', 1), ('BOB', '2026-01-01', 2), ('BOB', '2026-01-02', 7), ('z', '2026-01-01', 4)")
	w.write("INSERT INTO crm.secret VALUES (1, 'swordfish')")
	return w
}

// writeNamed is write for a statement in which BOB stands for bob's account.
func (w *world) writeNamed(sql string) {
	w.t.Helper()
	w.write(strings.ReplaceAll(sql, "BOB", string(w.person("bob").account)))
}

func (w *world) accessOf(who string) *Access {
	w.t.Helper()
	account := w.person(who).account
	if who == "" {
		account = ""
	}
	a, err := w.engine.Access(w.tree.Root(), account)
	if err != nil {
		w.t.Fatal(err)
	}
	return a
}

// rowsOrError returns the rows of a query and its error, on one line.
func rowsOrError(rows *Rows, err error) string {
	if err != nil {
		return err.Error()
	}
	defer rows.Close()
	var lines []string
	for rows.Next() {
		lines = append(lines, strings.TrimSpace(fmt.Sprintln(rows.Values()...)))
	}
	if rows.Err() != nil {
		lines = append(lines, rows.Err().Error())
	}
	return strings.Join(lines, "; ")
}

// seesAt wants an answer for a restricted reader at a state: from the state map alone, and twice with the help of a busy working tree,
// which stays at its own state. AS OF reads the same state.
func (w *world) seesAt(root objectstore.Hash, a *Access, sql, want string) {
	w.t.Helper()
	past := Past{Access: a, State: func(string) (objectstore.Hash, error) { return root, nil }}
	defer w.begin(w.tree).Rollback()
	for i, got := range []string{
		rowsOrError(w.engine.Snapshot(root).Query(w.t.Context(), past, sql)),
		rowsOrError(w.tree.QueryAt(w.t.Context(), root, past, sql)),
		rowsOrError(w.tree.QueryAt(w.t.Context(), root, past, sql)),
	} {
		if got != want {
			w.t.Errorf("%s (run %d)\n got %s\nwant %s", sql, i, got, want)
			return
		}
	}
}

func (w *world) sees(who, sql, want string) {
	w.t.Helper()
	w.seesAt(w.tree.Root(), w.accessOf(who), sql, want)
}

// SQLite is the judge: it runs the same queries on ordinary tables that have only what bob may see.
func TestRestrictedQueriesEqualThoseOnTheVisibleRows(t *testing.T) {
	w, judge := newPayroll(t, 100), newAlterWorld(t, payrollTables)
	judge.writeNamed("INSERT INTO salary (id, account, team, amount) VALUES (6, 'a6', 2, NULL), (7, 'BOB', 2, 70), (8, 'a8', 2, NULL), (40, 'BOB', NULL, 400)")
	judge.writeNamed("INSERT INTO team VALUES (1, 'a1'), (2, 'BOB'), (3, '')")
	judge.writeNamed("INSERT INTO badge VALUES ('BOB', '2026-01-01', 2), ('BOB', '2026-01-02', 7)")
	queries := []string{
		"SELECT * FROM salary", "SELECT * FROM crm.badge", "SELECT * FROM team", "SELECT * FROM \"CRM\".SECRET", "SELECT * FROM cost",
		"SELECT * FROM salary AS OF 'x'", "SELECT * FROM cost AS OF 'x'", "SELECT * FROM secret AS OF 'x'",
		"SELECT count(*), count(note), min(id), max(id), sum(yearly) FROM salary",
		"SELECT id FROM salary ORDER BY amount DESC, id LIMIT 3",
		"SELECT id FROM salary WHERE id IN (40, 6, 1) OR team = 13 ORDER BY id",
		"SELECT id FROM salary WHERE account = 'A6' COLLATE NOCASE",
		"SELECT s.id, b.day, t.id FROM salary s LEFT JOIN badge b ON b.door = s.id LEFT JOIN team t ON t.id = s.team ORDER BY 1",
		"SELECT a.id, b.id FROM salary a JOIN salary b USING (team) ORDER BY 1, 2",
		"SELECT door FROM badge WHERE day > '2026-01-01'", "SELECT door FROM badge WHERE account = 'z' AND day = '2026-01-01'",
		"SELECT count(*) FROM salary WHERE json_extract('{}', note)", // the error would quote the cell
		"SELECT count(*) FROM secret WHERE json_extract('{}', word)",
		"SELECT count(*) FROM salary WHERE id = 50 AND abs(id - 51 - 9223372036854775807)",
		"SELECT * FROM aergo_main_team", "SELECT * FROM aergo_row_2",
	}
	for _, column := range []string{"id", "account", "team", "amount", "note", "yearly"} {
		for _, op := range []string{"=", "<", "<=", ">", ">=", "IS"} {
			for _, value := range []string{"2", "7", "13", "60", "7.5", "'7'", "'a6'", "'n7'", "NULL"} {
				queries = append(queries, fmt.Sprintf("SELECT id FROM salary WHERE %s %s %s ORDER BY id", column, op, value))
			}
		}
	}
	for _, sql := range queries {
		plain := strings.ReplaceAll(sql, " AS OF 'x'", "")
		rowsOrError(w.tree.Query(t.Context(), plain)) // leaves an unrestricted statement in the caches
		w.sees("bob", sql, rowsOrError(judge.tree.Query(t.Context(), plain)))
	}
}

func TestRolesDecideWhoIsRestricted(t *testing.T) {
	w := newPayroll(t, 50)
	w.deploy("alice", "open", "DIALECT 2; CREATE TABLE t (id INTEGER PRIMARY KEY); INVARIANT n ON t TOTAL count(*);")
	w.write("INSERT INTO open.t VALUES (1)")
	role := func(action, role string) {
		w.good(w.tx("alice", "aergo_role."+action, args{"contract": "crm", "role": role, "account": string(w.person("carol").account)}))
	}
	const counts = "SELECT (SELECT count(*) FROM salary), (SELECT count(*) FROM secret), (SELECT count(*) FROM open.t), (SELECT count(*) FROM aergo_role.role)"
	role("grant", "hr")
	w.sees("carol", counts, "50 0 1 1")
	w.sees("bob", counts, "4 0 1 0")
	w.sees("", counts, "0 0 1 0")
	for i := range 20 { // they take over bob's connections
		w.sees(fmt.Sprint("visitor", i), "SELECT count(*) FROM salary", "0")
	}
	w.sees("bob", "SELECT contract FROM aergo_total.total", "open")
	w.sees("bob", "SELECT count(*) FROM aergo_seen.seen", "0")
	w.sees("bob", "SELECT name FROM aergo_contract.current", "crm; open")
	if role("grant", "board"); w.accessOf("carol") != nil || w.accessOf("alice") != nil {
		t.Error("an account that sees everything is restricted")
	}
	role("revoke", "hr")
	w.sees("carol", counts, "0 1 1 1")
}

func TestMainsRulesGovernOtherStates(t *testing.T) {
	w := newPayroll(t, 100)
	old, before := w.tree.Root(), w.accessOf("bob")
	w.write("DELETE FROM salary WHERE id = 40")
	w.writeNamed("UPDATE salary SET account = 'BOB' WHERE id = 90")
	w.writeNamed("UPDATE team SET id = 20 WHERE lead = 'BOB'")
	w.deploy("alice", "extra", "DIALECT 2; CREATE TABLE t (id INTEGER PRIMARY KEY);")
	w.write("INSERT INTO extra.t VALUES (1)")
	const ids = "SELECT id FROM salary"
	after := w.accessOf("bob")
	w.sees("bob", ids, "7; 60; 61; 62; 90")
	w.seesAt(old, after, ids, "7; 40; 60; 61; 62")

	// If main is at an older state, the working tree is that of a branch.
	w.write("DELETE FROM team")
	w.seesAt(w.tree.Root(), after, ids, "7; 60; 61; 62; 90")
	w.seesAt(w.tree.Root(), before, ids, "6; 7; 8; 90")
	w.seesAt(w.tree.Root(), before, "SELECT count(*) FROM extra.t", "0")
}

func TestRulesFollowStoredNames(t *testing.T) {
	main := newAlterWorld(t, `DIALECT 2;
		CREATE TABLE person (id INTEGER PRIMARY KEY, a TEXT STORED AS b, b TEXT STORED AS a, listed INTEGER DEFAULT 1,
		  shout TEXT GENERATED ALWAYS AS (upper(a)) STORED) STORED AS client;
		CREATE TABLE rekeyed (id INTEGER PRIMARY KEY, pin INTEGER);
		READ RULE ON person (a) FOR PUBLIC WHERE b <> 'vip';
		READ RULE ON person FOR PUBLIC WHERE listed IS NOT 0;
		READ RULE ON rekeyed (id) FOR PUBLIC;`)
	for dialect := 1; dialect <= 2; dialect++ {
		w := newAlterWorld(t, fmt.Sprint("DIALECT ", dialect, `;
			CREATE TABLE client (id INTEGER PRIMARY KEY, a TEXT, b TEXT, fax TEXT, shout TEXT GENERATED ALWAYS AS (upper(a)) STORED);
			CREATE TABLE rekeyed (id INTEGER, pin INTEGER PRIMARY KEY);
			CREATE TABLE dropped (id INTEGER PRIMARY KEY);`))
		w.write("INSERT INTO client VALUES (1, 'hidden', 'shown', '555'), (2, 'vip', 'x', '556')")
		w.write("INSERT INTO rekeyed VALUES (1, 1234)")
		w.write("INSERT INTO dropped VALUES (1)")
		w.seesAt(w.tree.Root(), main.accessOf("bob"), "SELECT * FROM client", "1 <nil> shown <nil> <nil>")
		w.seesAt(w.tree.Root(), main.accessOf("bob"), "SELECT id FROM rekeyed UNION SELECT id FROM dropped", "")
	}
}

func TestConditionsThatFailOrDoNotEnd(t *testing.T) {
	w := newAlterWorld(t, `DIALECT 2;
		CREATE TABLE doc (id INTEGER PRIMARY KEY, meta TEXT, price DECIMAL(8,2));
		CREATE TABLE slow (id INTEGER PRIMARY KEY);
		READ RULE ON doc FOR PUBLIC WHERE json_extract(meta, '$.open') = 1;
		READ RULE ON doc (price) FOR PUBLIC WHERE 100 / price < 9.5 AND EXISTS (SELECT 1 FROM doc d WHERE d.id = doc.id - 1);
		READ RULE ON slow FOR PUBLIC WHERE id IN (WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i FROM n) SELECT count(*) FROM n);`)
	w.write("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 20) INSERT INTO doc SELECT i, 'no JSON', 0 FROM n")
	w.write(`INSERT INTO doc VALUES (21, '{"open":1}', 0), (22, 'no JSON', 20), (23, '{}', 10), (30, '{}', 20)`)
	w.sees("bob", "SELECT id, meta FROM doc", `21 {"open":1}; 22 <nil>`)

	w.write("INSERT INTO slow VALUES (1)")
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if got := rowsOrError(w.tree.QueryAt(ctx, w.tree.Root(), Past{Access: w.accessOf("bob")}, "SELECT * FROM slow")); !strings.Contains(got, "deadline exceeded") {
		t.Errorf("an endless rule gives %q", got)
	}
}

func TestAccessJudgesStoredRows(t *testing.T) {
	w := newPayroll(t, 50)
	bob := w.accessOf("bob")
	c, err := w.engine.ContractAt(w.tree.Root(), "crm")
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range []struct {
		table  string
		key    []any
		erased bool
		want   []bool
	}{
		{"salary", []any{int64(1)}, false, nil},
		{"salary", []any{int64(6)}, false, []bool{true, true, true, false, false, false}},
		{"salary", []any{int64(7)}, false, []bool{true, true, true, true, false, false}},
		{"salary", []any{int64(7)}, true, nil},
		{"badge", []any{string(bob.Account()), "2026-01-01"}, true, []bool{true, true, true}},
	} {
		key, err1 := wire.AppendKey(nil, append([]any{"crm", row.table}, row.key...)...)
		value, _, err2 := prolly.Load(w.engine.nodes, w.tree.Root()).Get(key)
		if row.erased {
			value = nil
		}
		got, err3 := bob.Row("crm", c.Table(row.table), key, value)
		if err := errors.Join(err1, err2, err3); err != nil || !slices.Equal(got, row.want) {
			t.Errorf("%v: got %v, %v", row, got, err)
		}
	}
	salary := c.Table("salary")
	if bob.Hides("crm", c.Table("team")) || !bob.HidesRows("crm", salary) || bob.HidesColumn("crm", salary, 1) || !bob.HidesColumn("crm", salary, 3) {
		t.Error("the summaries disagree with the rules")
	}
}

// Each row that a query reads from the state map costs several allocations, so their number shows whether it has scanned.
func TestRestrictedQueriesUseIndexes(t *testing.T) {
	const rows = 2000
	w := newPayroll(t, rows)
	w.good(w.tx("alice", "aergo_role.grant", args{"contract": "crm", "role": "hr", "account": string(w.person("carol").account)}))
	root, bob, carol := w.tree.Root(), w.accessOf("bob"), w.accessOf("carol")
	w.write("DELETE FROM team") // the working tree is ahead, and busy
	defer w.begin(w.tree).Rollback()
	for _, q := range []struct {
		reader    *Access
		sql, want string
		most      float64
	}{
		{bob, "SELECT id FROM salary", "6; 7; 8; 40", rows},
		{carol, "SELECT id FROM salary WHERE account = 'a1500'", "1500", rows},
		{carol, "SELECT count(*) FROM salary a JOIN salary b USING (note)", "2000", 100 * rows}, // no index has the column
	} {
		allocations := testing.AllocsPerRun(1, func() {
			if got := rowsOrError(w.tree.QueryAt(t.Context(), root, Past{Access: q.reader}, q.sql)); got != q.want {
				t.Errorf("%s: got %s, want %s", q.sql, got, q.want)
			}
		})
		if allocations > q.most {
			t.Errorf("%s: %.0f allocations", q.sql, allocations)
		}
	}
}
