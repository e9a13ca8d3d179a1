package repo_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/repo"
)

const orderBook = `
DIALECT 2;
CREATE TABLE customer (name TEXT PRIMARY KEY);
CREATE TABLE entry (
  customer TEXT NOT NULL REFERENCES customer (name), n INTEGER NOT NULL, amount INTEGER NOT NULL UNIQUE, PRIMARY KEY (customer, n)
);
CREATE ACTION fill(:name TEXT, :first INTEGER, :last INTEGER) OWNER AS
BEGIN
  INSERT INTO customer VALUES (:name);
  WITH RECURSIVE c(i) AS (SELECT :first UNION ALL SELECT i + 1 FROM c WHERE i < :last) INSERT INTO entry SELECT :name, i, i FROM c;
END;
CREATE ACTION negate(:amount INTEGER) OWNER AS
BEGIN
  UPDATE entry SET amount = -amount WHERE amount = :amount;
END;`

// orderBookOf returns a ledger with twice so many entries.
func orderBookOf(t *testing.T, half int64) *story {
	s := begin(t, fixed(91))
	s.deploy("", "book", orderBook)
	s.call("", "book", "fill", args{"name": "ann", "first": int64(1), "last": half})
	s.call("", "book", "fill", args{"name": "bob", "first": half + 1, "last": 2 * half})
	return s
}

// coldReads returns how often work reads the store of a ledger that was just opened.
func (s *story) coldReads(work func()) int {
	s.reopen(func(string) {})
	before := s.Ledger().Store().Reads()
	work()
	return int(s.Ledger().Store().Reads() - before)
}

// A table of 6,000 rows has about 100 nodes more than one of 2,000.
func TestCloneAndFetchDoNotLoadTablesAgain(t *testing.T) {
	const entries = "SELECT count(*), sum(amount * n), min(customer) FROM book.entry"
	for name, execute := range map[string]int{"nothing": repo.ExecuteNone, "a part": 4, "all": 1 << 30} {
		t.Run("the clone executes "+name, func(t *testing.T) {
			measure := func(half int64) (query, fetch int) {
				s := orderBookOf(t, half)
				c, _ := s.clone(s.key, s.asSource(), repo.FetchOptions{Execute: execute})
				sameRows := func() {
					if got, want := c.query("", entries), s.query("", entries); got != want {
						t.Errorf("the clone has %s, want %s", got, want)
					}
				}
				query = c.coldReads(sameRows)

				s.call("", "book", "negate", args{"amount": int64(7)})
				s.call("", "book", "negate", args{"amount": int64(8)})
				fetch = c.coldReads(func() {
					did, err := c.Fetch(ctx, s.asSource(), full)
					if err != nil || did.Err() != nil || did.Executed != 2 {
						t.Errorf("the fetch gives %+v, %v", did, err)
					}
					sameRows()
				})
				return query, fetch
			}

			smallQuery, smallFetch := measure(1000)
			largeQuery, largeFetch := measure(3000)
			if largeQuery > smallQuery+20 || largeFetch > smallFetch+20 {
				t.Errorf("the reads grow with the table: from %d to %d for the first query, from %d to %d for a fetch", smallQuery, largeQuery, smallFetch, largeFetch)
			}
		})
	}
}

func TestCloneReportsProgressWithinABlock(t *testing.T) {
	s := orderBookOf(t, 3000)
	steps, last := 0, int64(0)
	_, did := s.clone(s.key, s.asSource(), repo.FetchOptions{DataProgress: func(received, checked int64) {
		if checked > received {
			t.Errorf("%d bytes are checked, but only %d received", checked, received)
		}
		if checked > last {
			steps, last = steps+1, checked
		}
	}})
	if steps <= did.Blocks {
		t.Errorf("%d blocks were checked in %d steps", did.Blocks, steps)
	}
}
