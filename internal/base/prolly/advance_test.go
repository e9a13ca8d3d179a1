package prolly

import (
	"errors"
	"fmt"
	"sync"
	"testing"
)

// TestAdvanceLeavesTheOldMapValid edits the same maps on several goroutines, which take the hashes from each other.
func TestAdvanceLeavesTheOldMapValid(t *testing.T) {
	rows := func(changed int) (all []Edit) {
		for i := range 2000 {
			all = append(all, Edit{Key: fmt.Append(nil, i), Value: fmt.Append(nil, i < changed)})
		}
		return all
	}
	empty := Empty(NewCache(nil, 0))
	base, err := empty.Apply(rows(0))
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	for n := range 16 {
		wg.Go(func() {
			all := rows(n)
			want, err1 := empty.Apply(all)
			advanced, err2 := base.Advance(all[:n])
			applied, err3 := base.Apply(all[:n])
			if err := errors.Join(err1, err2, err3); err != nil || advanced.Root() != want.Root() || applied.Root() != want.Root() {
				t.Errorf("%d edits give another root: %v", n, err)
			}
		})
	}
	wg.Wait()
}
