package plaindb

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// A keyWriter is a branch or a clone with its own file of a database that has the table memo.
type keyWriter struct {
	*trackedDatabase
	own Ranges
}

// newKeyWriters returns the writer who has created the table, and another one who has not got it yet.
func newKeyWriters(t *testing.T) (first, second *keyWriter) {
	first = &keyWriter{newTrackedDatabase(t, ""), Ranges{}}
	first.write("CREATE TABLE memo (id INTEGER PRIMARY KEY AUTOINCREMENT)")
	return first, &keyWriter{newTrackedDatabase(t, ""), DrawnRanges()}
}

func (w *keyWriter) changes() *Comparison {
	c, err := Compare(w.conn, w.base, nil, w.compile)
	check(w.t, err)
	return c
}

// write runs and commits SQL.
func (w *keyWriter) write(sql string) {
	check(w.t, w.conn.Exec(sql))
	c := w.changes()
	counters, err := c.Ranges()
	check(w.t, err)
	w.own = w.own.After(counters)
	w.advance(c)
}

// insert commits a new row, and returns its key.
func (w *keyWriter) insert() int64 {
	w.write("INSERT INTO memo DEFAULT VALUES")
	key, err := w.conn.Value("SELECT max(id) FROM memo")
	check(w.t, err)
	return key.(int64)
}

// follow brings the file to a version. choice selects the range if the writer needs a new one.
func (w *keyWriter) follow(to Version, choice int64) {
	writer, err := NewWriter(w.conn)
	check(w.t, err)
	check(w.t, w.conn.Exec("BEGIN"))
	check(w.t, writer.UpdateForWriter(w.base, to))
	writer.Release()

	w.own, err = w.own.assign(w.conn, to, choice)
	check(w.t, err)
	check(w.t, w.conn.Exec("COMMIT"))
	w.base = to
}

func (w *keyWriter) wantClean() {
	w.t.Helper()
	if list := changesIn(w.t, w.changes()); len(list) > 1 {
		w.t.Errorf("the file has uncommitted changes: %q", list[1:])
	}
}

func TestKeysFit32BitsThroughAThousandChangesOfWriter(t *testing.T) {
	tier.Slow(t)
	random := rand.New(rand.NewPCG(seed.New(t), 0))
	for name, choose := range map[string]func() int64{
		"random jumps":      func() int64 { return random.Int64N(rangeChoices) },
		"the longest jumps": func() int64 { return rangeChoices - 1 },
	} {
		t.Run(name, func(t *testing.T) {
			writer, waiting := newKeyWriters(t)
			last := writer.insert()
			for change := range 1000 {
				writer, waiting = waiting, writer
				writer.follow(waiting.base, choose())
				check(t, writer.conn.Exec("DELETE FROM memo")) // a short table keeps the test quick

				key := writer.insert()
				if key < last+headroom || key > math.MaxInt32 {
					t.Fatalf("after change %d, the key %d follows %d", change, key, last)
				}
				last = key
			}
			t.Logf("the last key is %d", last)
		})
	}
}

func TestAWriterKeepsItsRangeUntilAnotherOneOvertakesIt(t *testing.T) {
	first, second := newKeyWriters(t)
	second.follow(first.base, 7)
	second.wantClean()

	second.write("WITH r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r LIMIT 2500) INSERT INTO memo SELECT NULL FROM r")
	last := second.insert()
	second.follow(second.base, 0)
	if key := second.insert(); key != last+1 {
		t.Errorf("the key %d follows %d", key, last)
	}

	second.follow(first.base, 0) // as after an undo
	second.wantClean()
}

func TestTwoWritersLeaveARangeThatBothHaveDrawn(t *testing.T) {
	first, second := newKeyWriters(t)
	third := &keyWriter{newTrackedDatabase(t, ""), DrawnRanges()}
	second.follow(first.base, 7)
	third.follow(first.base, 7)

	last := second.insert()
	third.follow(second.base, 0)
	if key := third.insert(); SameRange(key, last) {
		t.Errorf("the key %d follows the other writer's %d", key, last)
	}
}

func TestADeletedKeyNeverComesAgain(t *testing.T) {
	for _, key := range []int64{5, 2_000_000, 2_000_001} {
		first, second := newKeyWriters(t)
		first.write(fmt.Sprintf("INSERT INTO memo VALUES (%d)", key))
		first.write("DELETE FROM memo")

		second.follow(first.base, 0)
		top, _, err := highest(second.conn, second.base, second.base.Table("memo"))
		check(t, err)
		if top != key {
			t.Errorf("after the deletion of %d, the highest key is %d", key, top)
		}
	}
}

// Release 1.2 began a range 100,000 above a multiple of a million.
func TestTheRangesOfAnEarlierReleaseKeepWorking(t *testing.T) {
	const start = 1_734_100_000
	first, second := newKeyWriters(t)
	second.own = Ranges{drawnMark: 1, "memo": start}

	second.follow(first.base, 0)
	second.wantClean()
	if key := second.insert(); key != start+1 {
		t.Errorf("the first key is %d", key)
	}

	first.write("INSERT INTO memo VALUES (17006100001)")
	second.follow(first.base, 1)
	if key := second.insert(); key != 17_008_200_001 {
		t.Errorf("beyond 32 bits, the jump leads to %d", key)
	}
}
