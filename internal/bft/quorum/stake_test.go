package quorum

import (
	"fmt"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/branch/header"
)

func TestStakeChangesOneSeatInAnEpoch(t *testing.T) {
	for _, c := range []struct {
		what string
		says header.Conduct
		want string
	}{
		{"no stake", header.Conduct{}, "[a b c d] [e f]"},
		{"only members have stake", header.Conduct{Ranking: []byte{3, 0}}, "[a b c d] [e f]"},
		{"the stand-by has less than all members", header.Conduct{Ranking: []byte{3, 0, 1, 2, 4}}, "[a b c d] [e f]"},
		{"it has more than one", header.Conduct{Ranking: []byte{3, 0, 2, 4, 1}}, "[a e c d] [b f]"},
		{"two stand-bys have the most", header.Conduct{Ranking: []byte{5, 4}}, "[a b c f] [e d]"},
		{"and in the next epoch", header.Conduct{Ranking: []byte{5, 4}, Seats: []byte{0, 1, 2, 5, 4, 3}}, "[a b e f] [c d]"},
		{"a member has missed a turn", header.Conduct{Ranking: []byte{5}, Late: []byte{1, 0, 0, 0, 0, 0}}, "[a b c d] [e f]"},
		{"stake does not save a late member", header.Conduct{Ranking: []byte{0}, Late: []byte{3, 0, 0, 0, 0, 0}}, "[b c d e] [f a]"},
		{"nor a liar", header.Conduct{Ranking: []byte{0, 5}, Liars: []byte{0}}, "[b c d e] [f]"},
		{"a ranking of nobody", header.Conduct{Ranking: []byte{200, 200}}, "[a b c d] [e f]"},
	} {
		l := appointed(t, "a b c d", "e f")
		l.makes(4)
		l.next(c.says, true)
		if got := fmt.Sprint(l.c.Members, l.c.Standbys); got != c.want {
			t.Errorf("%s: %s, want %s", c.what, got, c.want)
		}
	}
}

// Somebody stakes on two stand-bys whose servers are off. However few blocks an epoch has, they never sit together.
func TestStakeLeavesAQuorum(t *testing.T) {
	for blocks := 1; blocks <= 5; blocks++ {
		l := appointed(t, "a b c d", "e f")
		for hour := range 24 {
			l.makes(blocks, "e", "f")
			says := l.said()
			says.Ranking = []byte{4, 5}
			l.next(says, true)
			if slices.Contains(l.c.Members, "e") && slices.Contains(l.c.Members, "f") {
				t.Fatalf("%d blocks in an epoch: after hour %d, %v have the seats", blocks, hour, l.c.Members)
			}
		}
	}
}
