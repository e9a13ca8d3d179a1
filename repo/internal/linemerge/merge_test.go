package linemerge

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestMerge merges random texts that consist of parts between lines of their own.
// A part that one side changed, or both alike, comes changed; one that both changed
// stands there twice, between markers.
func TestMerge(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	seed := seed.New(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	some := func(part int) (s string) {
		for range rng.IntN(4) {
			s += []string{"END;\n", fmt.Sprint("a", part, "\n"), fmt.Sprint("b", part, "\n")}[rng.IntN(3)]
		}
		return s
	}
	for round := range 20_000 {
		const begin = "END;\nEND;\n-- begin\n"
		base, ours, theirs, want := begin, begin, begin, begin
		open := 0
		for part := range 1 + rng.IntN(5) {
			was := some(part)
			mine, yours, both := was, was, was
			switch rng.IntN(5) {
			case 0:
				mine = some(part)
				both = mine
			case 1:
				yours = some(part)
				both = yours
			case 2:
				mine = fmt.Sprint("new ", part, "\n")
				yours, both = mine, mine
			case 3:
				mine, yours = fmt.Sprint("mine ", part, "\n"), fmt.Sprint("yours ", part, "\n")
				both = "<<<<<<< main\n" + mine + "=======\n" + yours + ">>>>>>> eu\n"
				open++
			}
			end := fmt.Sprint("-- ", part, "\n")
			base, ours, theirs, want = base+was+end, ours+mine+end, theirs+yours+end, want+both+end
		}
		if got, n := Merge(base, ours, theirs, "main", "eu"); got != want || n != open {
			t.Fatalf("seed %d, round %d: base\n%s\nours\n%s\ntheirs\n%s\ngives %d\n%s\nwant %d\n%s", seed, round, base, ours, theirs, n, got, open, want)
		}
	}
	if got, n := Merge("", "a", "b", "main", "eu"); got != "<<<<<<< main\na\n=======\nb\n>>>>>>> eu\n" || n != 1 {
		t.Errorf("without ends of lines: %q", got)
	}
	hostile := strings.Repeat("END;\n", 200_000)
	if got, n := Merge(hostile, hostile+"a\n", "b\n"+hostile, "main", "eu"); got != "b\n"+hostile+"a\n" || n != 0 {
		t.Errorf("%d lines that are all one: %d open", 200_000, n)
	}
}
