package simplex

import "testing"

// TestTwoBlocksOfALeader: the leader of round 1 shows two producers different blocks, and nobody both. When they hear each other's
// votes, one of them gets the proof.
func TestTwoBlocksOfALeader(t *testing.T) {
	set := Set{Weight: []uint64{1, 1, 1, 1}}
	begins := State{Epoch: 1, Final: Certificate{Ballot: Ballot{Kind: Final, Epoch: 1, Block: ID{1}}}}
	sign := func(Ballot) []byte { return []byte{1} }
	valid := func(int, Ballot, []byte) bool { return true }
	const leader = 1
	nodes := map[int]*Core{2: whole(New(set, 2, 1, 1000, begins, sign, valid)), 3: whole(New(set, 3, 1, 1000, begins, sign, valid))}
	var mail []Message
	lies := 0
	step := func(to int, in Input) {
		in.Now = 1
		out := nodes[to].Step(in)
		mail = append(mail, out.Send...)
		for _, lie := range out.Equivocations {
			if lie[0].By != leader || !Contradict(lie[0].Ballot, lie[1].Ballot) {
				t.Errorf("a false proof: %+v", lie)
			}
			lies++
		}
		if out.Check != nil {
			out = nodes[to].Step(Input{Now: 1, Checked: out.Check})
			mail = append(mail, out.Send...)
		}
	}
	for to := range nodes {
		p := &Proposal{Round: 1, Block: ID{byte(to)}, Parent: ID{1}}
		step(to, Input{Message: &Message{From: leader, Epoch: 1, Round: 1, Proposal: p,
			Votes: []Signed{{Ballot{Vote, 1, 1, p.Block}, leader, []byte{1}}}}})
	}
	for n := 0; len(mail) > 0 && n < 100; n++ {
		m := mail[0]
		mail = mail[1:]
		for to := range nodes {
			if to != m.From && (m.To == -1 || m.To == to) {
				step(to, Input{Message: &m})
			}
		}
	}
	if lies == 0 {
		t.Error("nobody has caught the leader")
	}
	if Contradict(Ballot{Vote, 1, 1, ID{2}}, Ballot{Skip, 1, 1, ID{}}) || Contradict(Ballot{Vote, 1, 1, ID{2}}, Ballot{Vote, 1, 2, ID{3}}) || !Contradict(Ballot{Final, 1, 1, ID{2}}, Ballot{Skip, 1, 1, ID{}}) {
		t.Error("who may sign what?")
	}
}
