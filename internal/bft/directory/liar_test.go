package directory

import (
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
)

// lie is what a Byzantine validator does with a message of an honest one, besides following the protocol now and then.
func (s *server) lie(in message) {
	m, w := s.machine, s.world
	if in.Consensus == nil || m.epoch == nil || m.core == nil || in.Head != m.head.ID {
		return
	}
	epoch := m.head.Number + 1
	signed := func(kind simplex.Kind, round uint64, block simplex.ID) simplex.Signed {
		b := simplex.Ballot{Kind: kind, Epoch: epoch, Round: round, Block: block}
		return simplex.Signed{Ballot: b, By: m.self, Sig: m.signBallot(b)}
	}
	tellSome := func(out message) {
		for _, to := range m.validators {
			if w.chance(50) {
				m.send(to, out)
			}
		}
	}

	// It seconds every ballot, also those that contradict each other.
	for _, v := range in.Consensus.Votes {
		if !s.seconded[v.Ballot] {
			s.seconded[v.Ballot] = true
			tellSome(message{Consensus: &simplex.Message{Epoch: epoch, Votes: []simplex.Signed{signed(v.Kind, v.Round, v.Block)}}})
		}
	}

	// It passes a notarized draft off as final.
	for _, x := range in.Consensus.Certs {
		if body := m.kept(x.Block); body != nil && x.Kind == simplex.Vote && w.chance(10) {
			forged := must(body.Certified(must(wire.Marshal(x))))
			s.send(m.validators[w.IntN(len(m.validators))], message{Blocks: []dd.SealedBlock{forged}})
		}
	}

	// As a leader, it proposes several drafts, also on top of a notarized one, and with the wrong body.
	round := m.core.Round()
	turn := simplex.Ballot{Epoch: epoch, Round: round}
	if int(m.head.Number+round)%len(m.validators) != m.self || s.seconded[turn] {
		return
	}
	s.seconded[turn] = true
	certs := m.saved.State.Certs
	var other *dd.SealedBlock
	for _, op := range w.changes[:len(w.changes)-1] {
		d, err := s.tip().draftAt(genesisTime+w.Int64N(2), op)
		if err != nil {
			continue // it has taken effect
		}
		parent := m.saved.State.Final
		for _, x := range certs {
			if x.Kind == simplex.Vote && w.chance(70) {
				parent = x
			}
		}
		body := &d.Block
		if w.chance(10) {
			body = other
		}
		other = &d.Block
		p := &simplex.Proposal{Round: round, Block: simplex.ID(d.ID), Parent: parent.Block, ParentRound: parent.Round}
		votes := []simplex.Signed{signed(simplex.Vote, round, p.Block)}
		tellSome(message{Draft: body, Consensus: &simplex.Message{Epoch: epoch, Certs: certs, Votes: votes, Proposal: p}})
	}
}
