package prolly

import (
	"testing"

	"github.com/aergo-git/aergo-git/objectstore"
)

func TestSweep(t *testing.T) {
	store := memory{}
	cache := NewCache(store, 1<<20)
	m := Empty(cache)
	var roots []objectstore.Hash
	for i := range 20 {
		var edits []Edit
		for k := range 50 {
			edits = append(edits, Edit{Key: []byte{byte(i * 7), byte(k)}, Value: []byte{byte(i), byte(k), 1}})
		}
		var err error
		if m, err = m.Apply(edits); err != nil {
			t.Fatal(err)
		}
		store.save(t, m)
		roots = append(roots, m.Root())
	}
	before := len(store)
	plain := func(objectstore.Hash) bool { return false } // no leaf names large values
	gone := map[objectstore.Hash]bool{}
	err := Sweep(store, []objectstore.Hash{roots[19], roots[7]}, roots, plain, func(id objectstore.Hash, _ []byte) error {
		if gone[id] {
			t.Errorf("%s twice", id.Short())
		}
		gone[id] = true
		return nil
	})
	if err != nil || len(gone) == 0 {
		t.Fatal(len(gone), err)
	}
	for id := range gone {
		delete(store, id)
	}
	t.Logf("%d of %d objects are left", len(store), before)
	left := 0
	for _, root := range []objectstore.Hash{roots[19], roots[7]} {
		if n, err := Load(NewCache(store, 1<<20), root).Count(); err != nil || n == 0 {
			t.Errorf("%d rows, %v", n, err)
		}
	}
	err = Sweep(store, nil, []objectstore.Hash{roots[19], roots[7]}, plain, func(objectstore.Hash, []byte) error { left++; return nil })
	if err != nil || left != len(store) {
		t.Errorf("%d objects are needed, %d are left: %v", left, len(store), err)
	}
}
