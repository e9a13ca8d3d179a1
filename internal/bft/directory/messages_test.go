package directory

import (
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
)

// alone returns an honest validator whose messages reach nobody.
func alone(sc *scenario) *server {
	s := newWorld(1, sc, &counts{}).servers[0]
	s.world.crash, s.liar, s.dead = 0, false, false
	s.start()
	return s
}

func TestALeaderCannotMisdateADraft(t *testing.T) {
	sc := newScenario("abcd", "abce")
	m := alone(sc).machine
	m.now += 2 * maxDraftAge
	for offset, valid := range map[int64]bool{-maxDraftAge - 1: false, -maxDraftAge: true, maxDraftAhead: true, maxDraftAhead + 1: false} {
		d := must(sc.start.draftAt(m.now+offset, sc.changes[0]))
		err := m.check(simplex.Proposal{Round: 1, Block: simplex.ID(d.ID), Parent: simplex.ID(m.head.ID)}, &d.Block)
		if (err == nil) != valid {
			t.Errorf("%d ms from the clock: %v", offset, err)
		}
	}
}

// FuzzMessage checks that no message of one validator stops another, or moves its head.
func FuzzMessage(f *testing.F) {
	sc := newScenario("abcd", "abce")
	head, d := sc.start.Block(), must(sc.start.Draft(genesisTime, sc.changes))
	ballot := simplex.Ballot{Kind: simplex.Final, Epoch: head.Number + 1, Round: 1, Block: simplex.ID(d.ID)}
	for _, m := range []message{
		{Blocks: []dd.SealedBlock{d.Block}},
		{Head: head.ID, Ping: true, Want: ballot.Block, Offer: &d.Block},
		{Head: head.ID, Draft: &d.Block, Consensus: &simplex.Message{Epoch: ballot.Epoch, Life: 1, Votes: []simplex.Signed{{Ballot: ballot, By: 1}}}},
		{Head: head.ID, Consensus: &simplex.Message{Epoch: ballot.Epoch, Certs: []simplex.Certificate{{Ballot: ballot}}}},
	} {
		f.Add(must(wire.Marshal(envelope{Message: m})))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var e envelope
		if wire.UnmarshalLimit(data, &e, maxMessage) != nil {
			return
		}
		s := alone(sc)
		if _, err := s.machine.step(genesisTime, sc.accounts[1], &e.Message); err != nil || len(s.blocks) > 0 || !IsMessage(data) {
			t.Fatalf("%d new blocks, %v", len(s.blocks), err)
		}
	})
}
