package activity

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestRedact(t *testing.T) {
	for sql, want := range map[string]string{
		"SELECT a1, \"b 2\"\n FROM t WHERE x = $1 AND y = ?2": `SELECT a1, "b 2" FROM t WHERE x = $1 AND y = ?2`,
		`SELECT 'O''Secret', x'5ec4e7', 1.5e3, .5, 0xff`:      `SELECT ?, ?, ?, ?, ?`,
		"SELECT /* it's secret */ a, 'secret' -- secret\n, b": `SELECT ? a, ? ? , b`,
		"SELECT \"it's\", `it's`, 'secret'":                   "SELECT \"it's\", `it's`, ?",
		`SELECT E'a\'secret', 'secret'`:                       `SELECT ?`,
		`SELECT E'a''b\'secret', 'secret'`:                    `SELECT ??`,
		`SELECT 'c:\', 'secret'`:                              `SELECT ?`,
		`SELECT $a$ $$ secret $a$, b`:                         `SELECT ?`,
		`SELECT /* /* */ secret */ b`:                         `SELECT ?`,
		`SELECT [it's], 'secret'`:                             `SELECT ?`,
		`SELECT '` + strings.Repeat("secret ", 1000) + `'`:    `SELECT ?`,
	} {
		if got := Redact(sql); got != want {
			t.Errorf("%.80s\n got %.80s\nwant %s", sql, got, want)
		}
	}
}

func TestOnlySlowQueriesAreLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		s := New(Options{Log: slog.New(slog.NewTextHandler(&log, nil))}).Open(Info{Protocol: SQL, User: "till"}, nil, nil)
		s.Begin("SELECT fast")
		s.End()
		time.Sleep(time.Hour)
		s.Begin("SELECT slow, 'secret'")
		time.Sleep(slowQuery)
		s.FailWith("57014", false)
		s.Close()
		if got := log.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, `took=1s query="SELECT slow, ?"`) || !strings.Contains(got, "user=till code=57014") {
			t.Error(got)
		}
	})
}

func TestAFloodOfConnectionsDoesNotFloodTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		tracker := New(Options{Log: slog.New(slog.NewTextHandler(&log, nil))})
		for range 3000 {
			tracker.RefuseConnection(HTTPPort, "192.0.2.1")
			time.Sleep(time.Millisecond)
		}
		if got := log.String(); strings.Count(got, "from=192.0.2.1\n") != 3 {
			t.Error(got)
		}
	})
}

// On a host, two ledgers can have users with the same name and account.
func TestUsersSeeOnlyTheirOwnSessions(t *testing.T) {
	tracker := New(Options{})
	open := func(ledger, user, account string) *Session {
		return tracker.Open(Info{Ledger: ledger, User: user, Account: account}, nil, nil)
	}
	first, second := open("shop", "reader", "alice"), open("shop", "reader", "alice")
	for _, other := range []*Session{open("bank", "reader", "alice"), open("shop", "", "alice"), open("shop", "reader", "bob"), open("", "reader", "")} {
		if first.FindOwn(other.Info().ID) != nil {
			t.Errorf("it finds %+v", other.Info())
		}
	}
	if len(first.Own()) != 2 || first.FindOwn(second.Info().ID) != second {
		t.Errorf("its sessions are %+v", first.Own())
	}
}
