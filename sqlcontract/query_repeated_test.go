package sqlcontract

import "testing"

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
