package sqlcontract

import (
	"path/filepath"
	"testing"
)

// TestTreeBeginsAsACopy: a new tree copies the files of another, also while that tree makes a block,
// and moves them to its own state.
func TestTreeBeginsAsACopy(t *testing.T) {
	for _, busy := range []bool{false, true} {
		w := newWorld(t, filepath.Join(t.TempDir(), "main"))
		w.deploy("owner", "shop", shop)
		w.good(w.tx("owner", "shop.add_item", args{"sku": "tea", "price": int64(4), "stock": int64(9)}))
		then := w.tree.Root()
		w.good(w.tx("owner", "shop.add_item", args{"sku": "cup", "price": int64(2), "stock": int64(1)}))
		if busy {
			s := w.begin(w.tree)
			defer s.Rollback()
			if _, err := s.Run(w.tx("owner", "shop.add_item", args{"sku": "pot", "price": int64(9), "stock": int64(1)})); err != nil {
				t.Fatal(err)
			}
		}
		tree, err := OpenTree(Options{Engine: w.engine, Dir: t.TempDir(), Ledger: w.ledger, Owner: w.person("owner").account, Root: then, From: w.tree})
		if err != nil {
			t.Fatal(err)
		}
		rows, err := tree.Query(t.Context(), "SELECT sku FROM shop.item")
		if err != nil {
			t.Fatal(err)
		}
		n := 0
		for rows.Next() {
			if n++; rows.Values()[0] != "tea" {
				t.Errorf("busy %v: the copy holds %v, which its state does not", busy, rows.Values())
			}
		}
		if err := rows.Err(); err != nil || n != 1 {
			t.Errorf("busy %v: %d rows, %v", busy, n, err)
		}
		if err := rows.Close(); err != nil {
			t.Fatal(err)
		}
		if err := tree.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestNear holds that a tree is not to move where that takes long.
func TestNear(t *testing.T) {
	w := newWorld(t, "")
	w.deploy("owner", "shop", shop)
	add := func(i int) {
		w.good(w.tx("owner", "shop.add_item", args{"sku": string(rune('a' + i)), "price": int64(4), "stock": int64(9)}))
	}
	add(0)
	then := w.tree.Root()
	for i := range maxNearRows + 1 {
		add(i + 1)
		near, err := w.engine.Near(w.tree.Root(), then)
		if err != nil || i < maxNearRows/2 && !near || i == maxNearRows && near {
			t.Fatalf("%d more rows: near %v, %v", i+1, near, err)
		}
	}
	here := w.tree.Root()
	w.deploy("owner", "other", shop)
	if near, err := w.engine.Near(w.tree.Root(), here); err != nil || near {
		t.Errorf("a state with another contract is near: %v", err)
	}
}
