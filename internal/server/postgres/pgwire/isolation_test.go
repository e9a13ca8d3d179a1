package pgwire_test

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/aergo-git/aergo-git/internal/testing/lockwait"
	"github.com/aergo-git/aergo-git/internal/testing/pgtest"
	"github.com/aergo-git/aergo-git/keys"
)

// The same procedure for both servers.
const (
	tillContract = `DIALECT 2;
CREATE TABLE drawer (id INTEGER PRIMARY KEY, n INTEGER NOT NULL);
CREATE ACTION pay(:id INTEGER) PUBLIC AS BEGIN UPDATE drawer SET n = n + 1 WHERE id = :id; END;`
	tillSchema = `CREATE SCHEMA till;
CREATE TABLE till.drawer (id bigint PRIMARY KEY, n bigint NOT NULL);
CREATE PROCEDURE till.pay(bigint) LANGUAGE sql AS 'UPDATE till.drawer SET n = n + 1 WHERE id = $1';`
)

// stages are PostgreSQL, and the port of one ledger with and without row locks. They have the same tables.
type stages struct {
	postgreSQL, rows, contracts *stage
	reset                       string // gives the tables their first rows
}

func newStages(t *testing.T) stages {
	key := succeeds(keys.New(nil))
	judge := pgtest.Start(t)
	r, url := applicationPortOf(t, key)
	portWaiters := func([]*pgconn.PgConn) int { return lockwait.Count() }

	s := stages{
		postgreSQL: postgreSQLStage(judge),
		contracts:  &stage{waiters: portWaiters, address: func(string) string { return url }},
		rows: &stage{waiters: portWaiters, address: func(session string) string {
			if session == "w" { // it locks whole contracts
				return url
			}
			return url + "&user=" + userWithRowLocks
		}},
		reset: string(succeeds(os.ReadFile("testdata/interleavings/rows.sql"))),
	}
	t.Cleanup(s.postgreSQL.close)
	t.Cleanup(s.rows.close)
	t.Cleanup(s.contracts.close)

	tables := string(succeeds(os.ReadFile("testdata/interleavings/tables.sql")))
	s.postgreSQL.run(t, "a", tables+tillSchema)
	s.rows.run(t, "a", tables)
	succeeds(r.Deploy(ctx, key, "", "till", tillContract))
	return s
}

func postgreSQLStage(judge *pgtest.Server) *stage {
	address := func(session string) string {
		if session == "b" { // the port ends the statement that closes a cycle, and in the scripts that is always one of b
			return judge.Address + " deadlock_timeout=10ms"
		}
		return judge.Address + " deadlock_timeout=1h"
	}
	waiters := func(busy []*pgconn.PgConn) (n int) {
		for _, c := range busy {
			isBlocked := judge.Ask(fmt.Sprintf("SELECT pg_blocking_pids(%d) <> '{}'", c.PID()))
			if slices.Equal(isBlocked.Values, []string{"t"}) {
				n++
			}
		}
		return n
	}
	return &stage{address: address, waiters: waiters}
}

func (s stages) play(t *testing.T, on *stage, x *interleaving, level string) []outcome {
	if on.isStuck {
		t.Skip("an earlier play has not ended")
	}
	on.run(t, "z", s.reset)
	return on.play(t, x, level)
}

// postgreSQLPlays is how often PostgreSQL may play an interleaving. Its waiters for one row can overtake each other on a busy machine, so one
// play does not show all outcomes that it allows.
const postgreSQLPlays = 10

// agree reports whether our outcomes are those of PostgreSQL, wherever the script states no difference.
func (x *interleaving) agree(level string, theirs, ours []outcome) bool {
	for i, step := range x.steps {
		if step.ours[level] == "" && ours[i].String() != theirs[i].String() {
			return false
		}
	}
	return true
}

// compare plays an interleaving on PostgreSQL and with row locks. Each step must have the same outcome, or the one that the script states.
func (s stages) compare(t *testing.T, x *interleaving, level string) (theirs, ours []outcome) {
	theirs = s.play(t, s.postgreSQL, x, level)
	ours = s.play(t, s.rows, x, level)
	for plays := 1; plays < postgreSQLPlays && !x.agree(level, theirs, ours); plays++ {
		theirs = s.play(t, s.postgreSQL, x, level)
	}

	for i, step := range x.steps {
		stated := step.ours[level]
		if stated == theirs[i].String() {
			t.Errorf("%s: %s: the script states a difference, but PostgreSQL has that outcome too", step.session, step.sql)
		}
		if want := cmp.Or(stated, theirs[i].String()); ours[i].String() != want {
			t.Errorf("%s: %s\ngot %s, want %s. %s", step.session, step.sql, ours[i], want, ours[i].detail)
		}
	}
	return theirs, ours
}

// eachPlay runs a subtest for each interleaving of a file at each of its levels.
func eachPlay(t *testing.T, file string, test func(t *testing.T, x *interleaving, level string)) {
	for _, x := range readInterleavings(t, file) {
		for _, level := range x.levels {
			t.Run(x.name+"/"+level, func(t *testing.T) { test(t, x, level) })
		}
	}
}

// allowedAnomalies are those that PostgreSQL's manual allows at each level. They show that the scripts can detect an anomaly.
var allowedAnomalies = map[string][]string{
	"read committed":  {"lost update", "read skew", "phantom", "write skew", "write skew by phantoms", "write skew by an aggregate", "read-only anomaly"},
	"repeatable read": {"write skew", "write skew by phantoms", "write skew by an aggregate", "read-only anomaly"},
}

// TestIsolation lets PostgreSQL judge what concurrent transactions see, and where they wait and fail.
func TestIsolation(t *testing.T) {
	s := newStages(t)

	eachPlay(t, "anomalies.txt", func(t *testing.T, x *interleaving, level string) {
		theirs, withRowLocks := s.compare(t, x, level)
		isAllowed := x.hasAnomaly(theirs)
		if isAllowed != slices.Contains(allowedAnomalies[level], x.name) {
			t.Errorf("PostgreSQL has the anomaly: %t\n%s", isAllowed, x.transcript(theirs))
		}
		if x.hasAnomaly(withRowLocks) && !isAllowed {
			t.Errorf("row locks allow the anomaly:\n%s", x.transcript(withRowLocks))
		}
		if ours := s.play(t, s.contracts, x, level); x.hasAnomaly(ours) && !isAllowed {
			t.Errorf("the locks of contracts allow the anomaly:\n%s", x.transcript(ours))
		}
	})

	for _, file := range []string{"constraints.txt", "clauses.txt", "sessions.txt"} {
		eachPlay(t, file, func(t *testing.T, x *interleaving, level string) {
			theirs, _ := s.compare(t, x, level)
			if isMistake := func(o outcome) bool { return len(o.result) == 5 && o.result[:2] == "42" && o.detail != "" }; slices.ContainsFunc(theirs, isMistake) {
				t.Errorf("the script has a mistake:\n%s", x.transcript(theirs))
			}
		})
	}
}
