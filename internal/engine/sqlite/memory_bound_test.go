package sqlite

import (
	"errors"
	"strings"
	"testing"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

// earlyBlock starts SQLite before the init function of this package, as another package of a program may. The tests of all other
// packages have the usual order.
var earlyBlock = sqlite3.Xsqlite3_malloc(libc.NewTLS(), 2*largeAllocation)

func TestBoundMemory(t *testing.T) {
	c, err := Open(":memory:", Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	tooMuch := errors.New("too much")
	c.BoundMemory(3<<20, tooMuch)
	c.free(earlyBlock)
	earlyBlock = 0
	const value = "hex(randomblob(200000))"
	wide := "SELECT " + strings.Repeat(value+", ", 10) + "1"
	if err := c.Exec(wide); !errors.Is(err, tooMuch) {
		t.Errorf("ten values at once: %v", err)
	}
	if err := c.Exec("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 10) SELECT " + value + " FROM n"); err != nil {
		t.Errorf("ten values one after another: %v", err)
	}
	c.BoundMemory(0, nil)
	if err := c.Exec(wide); err != nil {
		t.Errorf("without a bound: %v", err)
	}
}
