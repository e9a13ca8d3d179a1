package sqlcontract

import (
	"errors"
	"runtime"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
)

func liveBytes() int {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // the first one leaves the pools
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

// A sealed block holds each changed row once, and its place in the new state. The test is not parallel, because it measures the heap.
func TestBytesPerChangedRow(t *testing.T) {
	const rows, most = 5 * prolly.BulkEdits, 300
	w := newWorld(t, "")
	w.deploy("alice", "shop", `DIALECT 1;
		CREATE TABLE item (id INTEGER PRIMARY KEY, name TEXT NOT NULL);
		CREATE ACTION fill(:n INTEGER) OWNER AS BEGIN
			INSERT INTO item SELECT i, 'the item of the autumn catalogue with the number ' || i
			FROM (WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE i < :n) SELECT i FROM r);
		END;`)
	q := w.request("alice", "shop", "fill", args{"n": int64(rows)})
	q.GasLimit = MaxGas
	s, before := w.begin(w.tree), liveBytes()
	receipt, err1 := s.Run(w.sign("alice", q))
	_, err2 := s.Seal()
	if err := errors.Join(err1, err2); err != nil || receipt.Changed != rows {
		t.Fatal(receipt, err)
	}
	if got := (liveBytes() - before) / rows; got > most {
		t.Errorf("a row of 70 bytes takes %d, want at most %d", got, most)
	}
	w.commit(s)
}
