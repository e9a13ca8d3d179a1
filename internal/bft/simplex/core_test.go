package simplex

import (
	"math/rand"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// four gives one of four nodes whose signatures are all good, at round ten: nothing was final for long.
func four(me int) *Core {
	s := State{Final: Certificate{Ballot: Ballot{Kind: Final, Block: ID{1}}}}
	for round := range uint64(9) {
		s.Certs = append(s.Certs, Certificate{Ballot: Ballot{Kind: Skip, Round: round + 1}, Who: [2]uint64{7}, Sigs: make([][]byte, 3)})
	}
	return whole(New(Set{Weight: []uint64{1, 1, 1, 1}}, me, 1, 1000, s, func(Ballot) []byte { return []byte{1} }, func(int, Ballot, []byte) bool { return true }))
}

// whole lets a node know that it remembers all that it has signed.
func whole(c *Core) *Core {
	for by := range c.set.Weight {
		c.echoed[by] = true
	}
	return c
}

// TestAsk waits with a node whose patience is long: it must still say soon what it knows, or the leader of the round may
// never hear of it in time.
func TestAsk(t *testing.T) {
	c := four(0)
	c.Step(Input{Now: 1, Work: true})
	skipped := uint64(0)
	for now := uint64(1001); skipped == 0; now += 1000 {
		out := c.Step(Input{Now: now, Work: true})
		if len(out.Send) != 1 || !out.Send[0].Ask || len(out.Send[0].Certs) != 9 {
			t.Fatalf("%d ms: it says %+v", now, out.Send)
		}
		if len(out.Send[0].Votes) > 0 {
			skipped = now
		}
	}
	if skipped != 256_001 {
		t.Error("it skipped the round at", skipped, "ms")
	}
}

// TestLast lets a node's own ballot end the round: it leads the next one and has work, so it must not fall asleep.
func TestLast(t *testing.T) {
	c := four(3) // and 11 % 4 = 3
	c.Step(Input{Now: 1, Work: true})
	for by := range 2 {
		c.Step(Input{Now: 2, Work: true, Message: &Message{From: by, Votes: []Signed{{Ballot{Kind: Skip, Round: 10}, by, []byte{1}}}}})
	}
	for now := uint64(1001); now < 300_000; now += 1000 {
		if out := c.Step(Input{Now: now, Work: true}); c.Round() == 11 {
			if out.Build == nil || out.Wake != now+1000 {
				t.Errorf("it wakes at %d and builds %v", out.Wake, out.Build)
			}
			return
		}
	}
	t.Error("no next round")
}

// TestAbsent lets a leader miss its round. Nobody waits for its next one, unless it has voted meanwhile.
func TestAbsent(t *testing.T) {
	for _, back := range []bool{false, true} {
		c := four(0)
		learn := func(kind Kind, round uint64, block ID) Output {
			x := Certificate{Ballot{Kind: kind, Round: round, Block: block}, [2]uint64{0b1011}, make([][]byte, 3)}
			return c.Step(Input{Now: 1, Work: true, Message: &Message{From: 1, Certs: []Certificate{x}}})
		}
		c.maybeCast(Skip, 10, ID{})
		learn(Skip, 10, ID{}) // node 2 leads the rounds 10 and 14
		if back {
			c.Step(Input{Now: 1, Work: true, Message: &Message{From: 2, Votes: []Signed{{Ballot{Vote, 0, 11, ID{2}}, 2, []byte{1}}}}})
		}
		c.maybeCast(Final, 13, ID{3})
		learn(Final, 13, ID{3})
		if c.Round() != 14 || c.ownBallots(14).Skip == back || c.Absent(2) == back {
			t.Errorf("back: %v. In round %d the node has signed %+v", back, c.Round(), c.ownBallots(14))
		}
	}
}

// TestCast asks a node for every ballot that a rule forbids. Not all of these moments come up in the worlds: who signs Final
// has left the round, so only a State without its certificates could bring him back to skip it.
func TestCast(t *testing.T) {
	c := four(0)
	for i, x := range []struct {
		kind  Kind
		round uint64
		block ID
		want  bool
	}{
		{Vote, 10, ID{2}, true}, {Vote, 10, ID{3}, false}, {Vote, 10, ID{2}, false},
		{Final, 10, ID{2}, true}, {Skip, 10, ID{}, false}, {Final, 10, ID{3}, false},
		{Skip, 11, ID{}, true}, {Final, 11, ID{2}, false}, {Vote, 11, ID{2}, true},
		{Vote, 0, ID{2}, false}, {Skip, 0, ID{}, false},
	} {
		if got := c.maybeCast(x.kind, x.round, x.block); got != x.want {
			t.Errorf("ballot %d, %v: signed %v", i, x, got)
		}
	}
}

// TestRecall starts a node from an old copy of its memory. A certificate shows it a ballot of its own that it has forgotten:
// from then on it is silent, up to the first epoch that began after that moment.
func TestRecall(t *testing.T) {
	c := four(0)
	c.Step(Input{Now: 1, Work: true})
	seen := Certificate{Ballot{Kind: Skip, Round: 10}, [2]uint64{7}, make([][]byte, 3)}
	out := c.Step(Input{Now: 5000, Work: true, Message: &Message{From: 1, Certs: []Certificate{seen}}})
	if out.Save == nil || out.Save.Lost != 5000 {
		t.Fatal("it has not noticed:", out.Save)
	}
	for now := uint64(6000); now < 2_000_000; now += 1000 {
		for _, m := range c.Step(Input{Now: now, Work: true}).Send {
			if len(m.Votes) > 0 {
				t.Fatal("it votes:", m.Votes)
			}
		}
	}
	if s := out.Save.Next(ID{9}, 5000); s.Lost != 5000 || s.Epoch != 1 || s.Final.Epoch != 1 || s.Final.Block != (ID{9}) {
		t.Error("an epoch that began before the loss:", s)
	}
	if s := out.Save.Next(ID{9}, 5001); s.Lost != 0 {
		t.Error("an epoch that began after the loss:", s)
	}
}

// TestFlood sends a node as much as fits into a message. It must not check more than a liar can sign, nor keep it.
func TestFlood(t *testing.T) {
	tier.Slow(t)
	flood := func(ballots func(i int) Signed) (checked int, out Output, c *Core) {
		c = New(Set{Weight: []uint64{1, 1, 1, 1}}, 0, 1, 1000, State{Final: Certificate{Ballot: Ballot{Kind: Final, Block: ID{1}}}},
			func(Ballot) []byte { return []byte{1} }, func(_ int, _ Ballot, sig []byte) bool { checked++; return len(sig) > 0 })
		m := Message{From: 3}
		for i := range 100_000 {
			m.Votes = append(m.Votes, ballots(i))
		}
		return checked, c.Step(Input{Now: 1, Message: &m}), c
	}
	id := func(i int) ID { return ID{byte(i), byte(i >> 8), byte(i >> 16), 1} }

	checked, out, _ := flood(func(i int) Signed { return Signed{Ballot{Vote, 0, 1, id(i)}, 2, nil} })
	if checked > 1 || !out.Forged {
		t.Errorf("false signatures: checked %d, forged %v", checked, out.Forged)
	}
	checked, out, c := flood(func(i int) Signed { return Signed{Ballot{Vote, 0, uint64(i), id(i / 2)}, 3, []byte{1}} })
	if checked > 2*window || len(c.firstSeen) > 2*window {
		t.Errorf("future rounds: checked %d, kept %d", checked, len(c.firstSeen))
	}
	checked, out, c = flood(func(i int) Signed { return Signed{Ballot{Vote, 0, 1, id(i)}, 3, []byte{1}} })
	if checked > 2 || len(out.Equivocations) != 1 || len(c.firstSeen) != 1 {
		t.Errorf("double votes: checked %d, reported %d, kept %d", checked, len(out.Equivocations), len(c.firstSeen))
	}
}

// TestNonsense feeds a node whatever fits the types. One liar of four, or 42 of 128, must neither stop it nor move it.
func TestNonsense(t *testing.T) {
	tier.Slow(t)
	for _, n := range []int{4, 128} {
		r := rand.New(rand.NewSource(1))
		set := Set{Weight: make([]uint64, n)}
		for i := range set.Weight {
			set.Weight[i] = 1
		}
		c := New(set, n-1, 1, 1000, State{Final: Certificate{Ballot: Ballot{Kind: Final, Block: ID{1}}}},
			func(Ballot) []byte { return []byte{1} }, func(by int, _ Ballot, _ []byte) bool { return by < (n-1)/3 })
		number := func() uint64 {
			return []uint64{0, 1, 2, 3, window, window + 1, 1 << 31, 1 << 63, 1<<64 - 1}[r.Intn(9)]
		}
		ballot := func() Ballot { return Ballot{Kind(r.Intn(5)), number() % 2, number(), ID{byte(r.Intn(3))}} }
		place := func() int { return []int{-1 << 63, -1, 0, 1, 2, 3, 4, 63, 64, 127, 128, 1000, 1<<63 - 1}[r.Intn(13)] }
		for range 100_000 {
			m := Message{From: place(), To: place(), Round: number(), Final: number(), Ask: r.Intn(2) == 0}
			for range r.Intn(3) {
				m.Votes = append(m.Votes, Signed{ballot(), place(), nil})
				m.Certs = append(m.Certs, Certificate{ballot(), [2]uint64{r.Uint64() & number(), r.Uint64() & number()}, make([][]byte, r.Intn(130))})
			}
			if r.Intn(2) == 0 {
				m.Proposal = &Proposal{Round: number(), Block: ID{byte(r.Intn(3))}, Parent: ID{byte(r.Intn(3))}, ParentRound: number()}
			}
			if c.Step(Input{Now: 1, Message: &m}); c.Round() != 1 {
				t.Fatalf("%d nodes: round %d", n, c.Round())
			}
		}
	}
}

// TestLarge lets the last 86 of 128 producers make a block stand and final.
func TestLarge(t *testing.T) {
	set, yes := Set{}, func(int, Ballot, []byte) bool { return true }
	for range 128 {
		set.Weight = append(set.Weight, 1<<54)
	}
	c := whole(New(set, 127, 1, 1000, State{Final: Certificate{Ballot: Ballot{Kind: Final, Block: ID{1}}}}, func(Ballot) []byte { return []byte{1} }, yes))
	c.maybeCast(Vote, 1, ID{2})
	for _, k := range []Kind{Vote, Final} {
		for by := 42; by < 127; by++ {
			out := c.Step(Input{Now: 1, Message: &Message{Votes: []Signed{{Ballot{k, 0, 1, ID{2}}, by, []byte{1}}}}})
			if final := out.Final != nil; final != (k == Final && by == 126) || final && !out.Final.Verify(set, yes) {
				t.Fatal(k, by, out.Final)
			}
		}
	}
}
