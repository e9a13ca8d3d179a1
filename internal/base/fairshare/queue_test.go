package fairshare

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
)

// TestQueue draws what accounts add and a worker takes, and compares it with lists. Each account gets
// what it added in order, and nobody waits for two turns of another.
func TestQueue(t *testing.T) {
	seed := seed.New(t)
	rng := rand.New(rand.NewPCG(seed, 1))
	const limit = 60
	q, model, next := NewQueue[string](limit), map[string][]string{}, 0
	for range 20_000 {
		who := string(rune('a' + rng.IntN(5)))
		if rng.IntN(3) > 0 {
			var more []string
			for range rng.IntN(10) {
				next++
				more = append(more, fmt.Sprint(who, next))
			}
			fits := len(model[who])+len(more) <= Share(len(model[who]), q.Len(), limit)
			if q.Add(who, more...) != fits {
				t.Fatalf("%s has %d of %d, and adds %d", who, len(model[who]), q.Len(), len(more))
			}
			if fits {
				model[who] = append(model[who], more...)
			}
			continue
		}
		waiting := 0
		for _, list := range model {
			if len(list) > 0 {
				waiting++
			}
		}
		taken := q.Take(rng.IntN(20))
		for i, e := range taken {
			if of := model[e[:1]]; of[0] != e {
				t.Fatalf("%s came before %s", e, of[0])
			}
			model[e[:1]] = model[e[:1]][1:]
			if i < waiting && slices.ContainsFunc(taken[:i], func(before string) bool { return before[0] == e[0] }) {
				t.Fatalf("%s has two turns before others have one: %v", e[:1], taken)
			}
		}
		for keep := rng.IntN(len(taken) + 1); len(taken) > keep; taken = taken[:len(taken)-1] {
			e := taken[len(taken)-1]
			q.Requeue(e[:1], e)
			model[e[:1]] = append([]string{e}, model[e[:1]]...)
		}
	}
}
