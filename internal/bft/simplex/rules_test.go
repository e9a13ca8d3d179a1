package simplex

import (
	"math/rand"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestRules checks the three rules themselves, not the code: four nodes, one of
// them a liar who signs everything and delivers what he likes when he likes.
//
// What an honest node signs in a round is one vote and either Skip or Final. A
// ballot more never takes power from the liar, so "nothing" need not be tried. A
// vote depends on earlier rounds only. So all histories of n rounds are all
// choices of three nodes: each is tried, and must not make two blocks final that
// are not in one line.
func TestRules(t *testing.T) {
	tier.Slow(t)
	for _, x := range []struct {
		name                  string
		honest                int // signatures besides the liar's that a quorum needs
		both, anyParent, fork bool
	}{
		{"as written", 2, false, false, false},
		{"quorum one too small", 1, false, false, true},
		{"Skip and Final together", 2, true, false, true},
		{"any parent that stands", 2, false, true, true},
	} {
		m := newModel(3)
		m.honest, m.both, m.anyParent = x.honest, x.both, x.anyParent
		tried, forks := m.all(!x.fork)
		t.Logf("3 rounds, %-24s %9d histories, %d forks", x.name+":", tried, forks)
		if (forks > 0) != x.fork {
			t.Errorf("%s: forks expected: %v", x.name, x.fork)
		}
	}
	m := newModel(5)
	m.honest = 2
	forks := 0
	r := rand.New(rand.NewSource(1))
	for range 500_000 {
		for i := range m.pick {
			m.pick[i] = m.draw(r)
		}
		if m.forked() {
			forks++
		}
	}
	t.Logf("5 rounds, drawn by chance:  500000 histories, %d forks", forks)
	if forks > 0 {
		t.Error("a fork")
	}
}

type choice struct{ block, parent int } // equal: proposed again

type play struct {
	vote [8]int // per round: place in options
	skip [8]bool
}

type model struct {
	rounds          int
	options         [8][]choice // what the liar can propose in a round
	up              []int       // parent of a block; 0 is the first
	honest          int
	both, anyParent bool
	pick            [3]play
	stands          [8][]bool // round, block
	skipped         [8]bool
}

func newModel(rounds int) *model {
	m := &model{rounds: rounds, up: []int{0}}
	for r := 1; r <= rounds; r++ {
		known := len(m.up)
		for p := range known {
			for range 1 + 1/r { // two rivals in round 1
				m.up = append(m.up, p)
				m.options[r] = append(m.options[r], choice{len(m.up) - 1, p})
			}
			if p > 0 {
				m.options[r] = append(m.options[r], choice{p, p})
			}
		}
	}
	for r := range m.stands {
		m.stands[r] = make([]bool, len(m.up))
	}
	return m
}

func (m *model) draw(r *rand.Rand) (p play) {
	for i := 1; i <= m.rounds; i++ {
		p.vote[i], p.skip[i] = r.Intn(len(m.options[i])), r.Intn(2) == 0
		if r.Intn(2) == 0 { // most often together with another
			p.vote[i] = m.pick[r.Intn(3)].vote[i] % len(m.options[i])
		}
	}
	return p
}

// all tries all histories, or those up to the first fork.
func (m *model) all(whole bool) (tried, forks int) {
	var plays []play
	var fill func(p play, r int)
	fill = func(p play, r int) {
		if r > m.rounds {
			plays = append(plays, p)
			return
		}
		for v := range m.options[r] {
			p.vote[r] = v
			for s := range 2 {
				if p.skip[r] = s == 1; r < m.rounds || s == 0 { // a skip of the last round changes nothing
					fill(p, r+1)
				}
			}
		}
	}
	fill(play{}, 1)
	for a := range plays { // the three are alike
		for b := a; b < len(plays); b++ {
			for c := b; c < len(plays); c++ {
				m.pick = [3]play{plays[a], plays[b], plays[c]}
				tried++
				if m.forked() {
					if forks++; !whole {
						return tried, forks
					}
				}
			}
		}
	}
	return tried, forks
}

// can says whether an honest node may vote for the choice in round r.
func (m *model) can(r int, c choice) bool {
	for p := r - 1; p >= 0; p-- {
		if p == 0 && c.parent == 0 || p > 0 && m.stands[p][c.parent] {
			return true
		}
		if p > 0 && !m.skipped[p] && !m.anyParent {
			return false
		}
	}
	return false
}

func (m *model) forked() bool {
	var finals []int
	for r := 1; r <= m.rounds; r++ {
		skips := 0
		for _, p := range m.pick {
			if p.skip[r] {
				skips++
			}
		}
		m.skipped[r] = skips >= m.honest
		clear(m.stands[r])
		for _, p := range m.pick {
			c := m.options[r][p.vote[r]]
			if m.stands[r][c.block] || !m.can(r, c) {
				continue
			}
			votes, done := 0, 0
			for _, q := range m.pick {
				if m.options[r][q.vote[r]].block == c.block && m.can(r, m.options[r][q.vote[r]]) {
					votes++
				}
			}
			if votes < m.honest {
				continue
			}
			m.stands[r][c.block] = true
			for _, q := range m.pick { // whoever has not skipped can be shown the certificate
				if !q.skip[r] || m.both {
					done++
				}
			}
			if done >= m.honest {
				finals = append(finals, c.block)
			}
		}
	}
	for i, a := range finals {
		for _, b := range finals[i+1:] {
			if !m.below(a, b) && !m.below(b, a) {
				return true
			}
		}
	}
	return false
}

func (m *model) below(a, b int) bool {
	for ; b > a; b = m.up[b] {
	}
	return a == b
}
