package prolly

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
)

func TestAPrunedTreeCoversExactlyTheRemainingEntries(t *testing.T) {
	r := newRand(t)
	key := func(i int) []byte { return fmt.Appendf(nil, "%0400d", i) } // long keys make a deep tree
	for range 8 {
		size := 4 + r.IntN(300)
		bounds := r.Perm(size + 1)[:4]
		slices.Sort(bounds)
		spans := []Span{{key(bounds[0]), key(bounds[1])}, {key(bounds[1+r.IntN(2)]), key(bounds[3])}}
		var all []Edit
		for i := range size {
			all = append(all, Edit{Key: key(i), Value: []byte{byte(i)}})
		}
		m := mustApply(t, Load(nil, Format2.EmptyRoot()), all)
		if whole, err := (Pruned{Map: m}).Root(); err != nil || whole != m.Root() {
			t.Fatalf("without ranges, the root is %s: %v", whole, err)
		}
		root, err := Pruned{m, spans}.Root()
		if err != nil {
			t.Fatal(err)
		}
		for i, e := range all {
			removed := wanted(spans, e.Key, key(i+1))
			edited := mustApply(t, m, []Edit{{Key: e.Key, Value: []byte("other")}})
			if other, err := (Pruned{edited, spans}).Root(); err != nil || (other == root) != removed {
				t.Fatalf("entry %d, removed %t: another value gives root %s for %s, %v", i, removed, other, root, err)
			}
			proof, err := Pruned{m, spans}.Prove(e.Key)
			if (err != nil) != removed {
				t.Fatalf("proving entry %d, removed %t: %v", i, removed, err)
			} else if removed {
				continue
			}
			if value, _, err := proof.Verify(root, e.Key); err != nil || !bytes.Equal(value, e.Value) {
				t.Fatalf("entry %d: %x, %v", i, value, err)
			}
			for _, n := range proof.Paths[0].Nodes[1:] {
				first := slices.IndexFunc(all, func(e Edit) bool { return HashValue(e.Key) == [32]byte(n.Key) })
				if wanted(spans, key(first), key(first+1)) {
					t.Fatalf("the path of entry %d has the hash of the removed key %d", i, first)
				}
			}
		}
	}
}
