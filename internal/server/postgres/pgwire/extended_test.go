package pgwire_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// exchange sends messages, and returns the tags, values and SQLSTATEs of the answers. It reads up to ReadyForQuery, or up to the first
// CommandComplete if the last message is Flush.
func (m *market) exchange(c *pgx.Conn, list ...pgproto3.FrontendMessage) string {
	m.Helper()
	wire := c.PgConn().Frontend()
	for _, x := range list {
		wire.Send(x)
	}
	if err := wire.Flush(); err != nil {
		m.Fatal(err)
	}
	_, flushed := list[len(list)-1].(*pgproto3.Flush)
	var got []string
	for {
		answer, err := wire.Receive()
		switch answer := answer.(type) {
		case nil:
			return fmt.Sprint(got, err)
		case *pgproto3.DataRow:
			got = append(got, fmt.Sprintf("%s", answer.Values))
		case *pgproto3.ErrorResponse:
			if got = append(got, answer.Code); answer.Severity == "FATAL" {
				return strings.Join(got, ", ")
			}
		case *pgproto3.CommandComplete:
			if got = append(got, string(answer.CommandTag)); flushed {
				return strings.Join(got, ", ")
			}
		case *pgproto3.ReadyForQuery:
			return strings.Join(got, ", ")
		}
	}
}

type (
	parse   = pgproto3.Parse
	bind    = pgproto3.Bind
	execute = pgproto3.Execute
)

var syncs, flushes = &pgproto3.Sync{}, &pgproto3.Flush{}

func TestAWriteRunsAtExecute(t *testing.T) {
	t.Parallel()
	m := open(t)
	c := m.user("excel", "market")
	const items = "SELECT count(*), max(stock) FROM item"
	m.is(m.exchange(c, &parse{Query: "UPDATE item SET stock = stock + 1"}, &bind{}, &execute{}, flushes), "UPDATE 2")
	m.exchange(c, syncs)
	m.is(m.exchange(c, &parse{Query: "DELETE FROM item"}, &bind{}, &execute{}, flushes), "DELETE 2")
	m.gone.Store("excel", true)
	m.is(m.exchange(c, syncs), "28000")
	m.is(one(m.user("view", "market"), items), "2 11")
}

func TestABatchIsOneTransaction(t *testing.T) {
	t.Parallel()
	m := open(t)
	c := m.user("excel", "market")
	insert := func(skus ...string) string {
		var b pgx.Batch
		for _, sku := range skus {
			b.Queue("INSERT INTO item (sku, price) VALUES ($1, 1)", sku)
		}
		return state(c.SendBatch(ctx, &b).Close())
	}
	const added = "SELECT sku FROM item WHERE price = 1 ORDER BY sku"
	m.is(insert("cup", "tea", "pot"), "23505")
	m.is(one(c, added), "")
	m.is(insert("cup", "pot"), "<nil>")
	m.is(one(c, added), "cup pot")
}

// A single statement is not a transaction that could conflict, also if the driver closes its portal before Sync.
func TestSingleStatementsDoNotConflict(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	m := open(t)
	var all sync.WaitGroup
	for range 4 {
		c := m.user("excel", "market")
		all.Go(func() {
			for range 10 {
				got := m.exchange(c, &parse{Query: "UPDATE item SET stock = stock + 1 WHERE sku = 'tea' RETURNING stock"}, &bind{}, &execute{}, &pgproto3.Close{ObjectType: 'P'}, syncs)
				if !strings.HasSuffix(got, "UPDATE 1") {
					t.Error(got)
				}
			}
		})
	}
	all.Wait()
	m.is(one(m.user("view", "market"), "SELECT stock FROM item WHERE sku = 'tea'"), "50")
}

func TestAPreparedStatementKeepsItsColumns(t *testing.T) {
	t.Parallel()
	m := open(t)
	c := m.user("excel", "market")
	for sql, want := range map[string]string{"SELECT price * 1.5::float8 FROM item WHERE sku = $1": "600", "SELECT max(price) AS p FROM item WHERE sku = $1": "400"} {
		if got := one(c, sql, "tea"); got != want {
			t.Errorf("%s: got %q, want %q", sql, got, want)
		}
	}
	m.is(one(c, "SELECT * FROM note"), "")
	m.exec("", "CREATE TABLE db.other (id INTEGER PRIMARY KEY)")
	m.is(one(c, "SELECT * FROM note"), "")
	m.exec("", "ALTER TABLE note ADD COLUMN color TEXT")
	m.is(one(c, "SELECT * FROM note"), "0A000")
	m.is(one(c, "SELECT * FROM note"), "") // the driver has prepared it again

	// To describe a statement does not make it part of the transaction.
	m.is(last(c, "BEGIN"), "BEGIN")
	if _, err := c.Prepare(ctx, "mean", "SELECT avg(price) FROM item"); err != nil {
		t.Error(err)
	}
	m.is(last(c, "UPDATE item SET stock = 0"), "UPDATE 2")
}

// TestEveryWordTakesEffect sends statements on a plain database.
func TestEveryWordTakesEffect(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	m, c := openPlain(t, "CREATE TABLE good (sku TEXT PRIMARY KEY)", "INSERT INTO good VALUES ('tea'), ('milk')")
	for sql, want := range map[string]string{
		"COMMENT ON TABLE good IS 'x'":                                                                                            "0A000",
		"DECLARE c BINARY CURSOR FOR SELECT 1 FROM one":                                                                           "0A000",
		"DECLARE c nonsense FOR SELECT 1 FROM one":                                                                                "42601",
		"BEGIN; DECLARE c CURSOR FOR SELECT sku FROM good ORDER BY sku; MOVE c; FETCH FORWARD ALL IN c":                           "tea",
		"BEGIN; DECLARE good CURSOR FOR SELECT sku FROM good ORDER BY sku; FETCH 1 FROM good":                                     "milk",
		"COPY (DELETE FROM good) TO STDOUT":                                                                                       "42601",
		"COPY good TO STDOUT (FORMAT csv, DELIMITER ';')":                                                                         "0A000",
		"SELECT sku FROM good ORDER BY sku FETCH FIRST ROW ONLY":                                                                  "milk",
		"SELECT sku FROM good ORDER BY sku FETCH FIRST 1 ROW WITH TIES":                                                           "0A000",
		`SELECT sku FROM good ORDER BY sku COLLATE "en_US"`:                                                                       "42704",
		"SELECT CAST(1 AS int nonsense) FROM one":                                                                                 "0A000",
		"SELECT 'abcd'::varchar(3), CAST('abcd' AS character varying(2)), 2.345::numeric(4, 1), CAST(2.6 AS numeric(4)) FROM one": "abc ab 2.3 3",
	} {
		if got := last(c, sql); got != want {
			t.Errorf("%s: got %q, want %q", sql, got, want)
		}
		last(c, "ROLLBACK")
	}
	const hold = "DECLARE c CURSOR WITH HOLD FOR SELECT sku FROM good ORDER BY sku"
	m.is(last(c, "BEGIN", hold, "ROLLBACK", "FETCH c"), "34000")
	m.is(last(c, "BEGIN", hold, "COMMIT", "FETCH c"), "milk")
	m.is(last(c, "BEGIN", "ROLLBACK"), "ROLLBACK")
	m.is(one(c, "FETCH c"), "tea")
}
