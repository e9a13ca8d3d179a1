package sqlcontract

import (
	"fmt"
	"testing"
)

// A kept statement must not keep rows, arguments, or the meaning of a name.
func TestRepeatedQuery(t *testing.T) {
	for _, dir := range []string{"", t.TempDir()} {
		w := newWorld(t, dir)
		w.deploy("alice", "shop", shop)
		const sql = "SELECT sku FROM item WHERE price > ?1 ORDER BY 1"
		check := func(above any, want string) {
			t.Helper()
			for range 3 {
				if got := w.read(w.tree.Query(t.Context(), sql, above)); got != want {
					t.Errorf("above %v: %q, want %q", above, got, want)
				}
			}
		}
		w.good(w.tx("alice", "shop.add_item", args{"sku": "tea", "price": int64(4)}))
		check(1, "tea\n")
		check(4, "")
		check(3.5, "tea\n")
		check(nil, "")
		early, err := w.tree.Query(t.Context(), sql, 1)
		w.good(w.tx("alice", "shop.add_item", args{"sku": "cup", "price": int64(9)}))
		check(1, "cup\ntea\n")
		if got := w.read(early, err); got != "tea\n" {
			t.Errorf("an open query has changed: %q", got)
		}
		check(1, "cup\ntea\n")
		w.deploy("alice", "other", shop)
		if rows, err := w.tree.Query(t.Context(), sql, 1); err == nil {
			t.Error("an ambiguous name has given", w.read(rows, nil))
		}
	}
}

// Readers must not pull the tree back while the block that it has is being stored, unless they need its indexes.
func TestLookupLeavesTheTree(t *testing.T) {
	w := newWorld(t, t.TempDir())
	w.deploy("alice", "shop", shop)
	for price := range int64(20) {
		w.good(w.tx("alice", "shop.add_item", args{"sku": fmt.Sprint("item ", price+1), "price": price + 1}))
	}
	const byKey, missing, scan = "SELECT price FROM shop.item WHERE sku = 'item 3'", "SELECT price FROM shop.item WHERE sku = 'cup'", "SELECT sum(price) FROM shop.item"
	before, want := w.tree.Root(), []string{w.query(byKey), w.query(missing), w.query(scan)}
	w.good(w.tx("alice", "shop.add_item", args{"sku": "cup", "price": int64(9)}))
	for i, sql := range []string{byKey, missing, scan} {
		got := w.read(w.tree.QueryAt(t.Context(), before, Past{}, sql))
		if moved := w.tree.Root() == before; got != want[i] || moved != (sql == scan) {
			t.Errorf("%s: %q, want %q; the tree has moved: %t", sql, got, want[i], moved)
		}
	}
}
