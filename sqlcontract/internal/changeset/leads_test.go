package changeset

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	testseed "github.com/aergo-git/aergo-git/internal/testing/seed"
)

func TestLeadsToAgreesWithAdvance(t *testing.T) {
	random := rand.New(rand.NewPCG(testseed.New(t), 0))
	values := [][]byte{nil, {}, []byte("a"), []byte("b")}
	draw := func(count, keys int) (changes []rowset.Change) {
		for range count {
			changes = append(changes, rowset.Change{Key: fmt.Appendf(nil, "%04d", random.IntN(keys)), New: values[random.IntN(len(values))]})
		}
		return changes
	}
	advance := func(state *prolly.Map, changes []rowset.Change) (*Overlay, *prolly.Map) {
		overlay := &Overlay{}
		for i := range changes {
			overlay.Lay(&changes[i])
		}
		next, err := overlay.Advance(state)
		if err != nil {
			t.Fatal(err)
		}
		return overlay, next
	}

	answers := map[bool]int{}
	for _, keys := range []int{6, 600} {
		_, base := advance(prolly.Empty(prolly.NewCache(nil, 1<<20)), draw(keys, keys))
		for range 500 {
			shared := draw(random.IntN(4), keys)
			overlay, want := advance(base, append(draw(random.IntN(2), keys), shared...))
			_, other := advance(base, append(draw(random.IntN(2), keys), shared...))

			leads := overlay.LeadsTo(base, other)
			if answers[leads]++; leads != (other.Root() == want.Root()) {
				t.Fatalf("LeadsTo is %v for the roots %s and %s", leads, other.Root().Short(), want.Root().Short())
			}
		}
	}
	if len(answers) != 2 {
		t.Errorf("the answers are %v", answers)
	}
}
