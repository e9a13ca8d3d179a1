package sqlite

import (
	"errors"
	"strings"
	"testing"
)

func TestBoundMemory(t *testing.T) {
	c, err := Open(":memory:", Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	tooMuch := errors.New("too much")
	if !c.BoundMemory(3<<20, tooMuch) {
		t.Fatal("the allocator is not wrapped")
	}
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
