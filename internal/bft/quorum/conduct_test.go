package quorum

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// a line is the blocks that a council has made, as far as they say who makes the next ones.
type line struct {
	*testing.T
	c    Set // makes the next block
	last header.Header
}

func appointed(t *testing.T, producers, standbys string) *line {
	l := &line{T: t}
	l.c = Set{Set: simplex.Set{Vacant: uint64(len(strings.Fields(producers)))}}
	for _, name := range strings.Fields(producers + " " + standbys) {
		l.c.appointed = append(l.c.appointed, object.Account(name))
	}
	l.next(header.Conduct{}, true)
	return l
}

// next prepares the council after a block, as After does.
func (l *line) next(from header.Conduct, ends bool) {
	l.Helper()
	c := Set{Set: simplex.Set{Vacant: uint64(l.c.size())}, appointed: l.c.appointed, Epoch: l.c.Epoch}
	if err := c.adoptConduct(from); err != nil {
		l.Fatal(err)
	}
	if ends {
		c.Epoch++
		c.elect(l.last.Round)
	}
	c.assignMembers()
	l.c = c
}

// makes lets the next producers make n blocks. Those who are away miss their turns.
func (l *line) makes(n int, away ...string) {
	l.Helper()
	for range n {
		round := uint64(1)
		if l.last.Epoch == l.c.Epoch {
			round = l.last.Round + 1
		}
		missed := uint64(0)
		for slices.Contains(away, string(l.c.Members[l.c.Leader(round)])) {
			round, missed = round+1, missed+1
		}
		says, err := l.c.Conduct(l.last, round, missed, nil)
		if err != nil {
			l.Fatal(err)
		}
		l.last = header.Header{Epoch: l.c.Epoch, Round: round, Conduct: says}
		l.next(l.said(), false)
	}
}

func (l *line) said() header.Conduct {
	if l.last.Conduct == nil {
		return header.Conduct{}
	}
	return *l.last.Conduct
}

// hour ends the epoch.
func (l *line) hour(want string) {
	l.Helper()
	l.next(l.said(), true)
	got := fmt.Sprint(l.c.Members, l.c.Standbys, " needs ", l.c.Quorum())
	if got != want {
		l.Errorf("the next epoch has %s, not %s", got, want)
	}
}

func (l *line) lies(name string) {
	d := l.said()
	d.Liars = append(slices.Clone(d.Liars), byte(slices.Index(l.c.appointed, object.Account(name))))
	l.last.Conduct = &d
}

func TestWhoKeepsHisSeat(t *testing.T) {
	l := appointed(t, "acme bolt cargo dock", "echo fox")
	l.makes(100)
	if l.last.Conduct != nil {
		t.Errorf("all is well, and a block says %+v", l.last.Conduct)
	}
	l.makes(3, "dock")
	l.hour("[acme bolt cargo dock] [echo fox] needs 3") // he has missed one turn
	l.makes(20, "dock")
	l.hour("[acme bolt cargo echo] [fox dock] needs 3")
	l.makes(20, "bolt", "echo") // nobody could: but one seat changes in an epoch at most
	l.hour("[acme cargo echo fox] [dock bolt] needs 3")
	l.makes(20, "echo")
	l.makes(20) // he has come back in time
	l.hour("[acme cargo echo fox] [dock bolt] needs 3")

	// A branch on which a call comes every hour: each epoch has one block.
	for range 16 {
		l.makes(1, "acme")
		l.next(l.said(), true)
	}
	if slices.Contains(l.c.Members, "acme") {
		t.Errorf("acme has missed each of his turns and sits: %v", l.c.Members)
	}

	// Who lies leaves at once and for good, whoever else does.
	l = appointed(t, "acme bolt cargo dock", "echo")
	l.lies("acme")
	l.lies("dock")
	l.hour("[bolt cargo echo] [] needs 3") // a quorum is never smaller than the owner wanted
	l.makes(3)
	l.lies("bolt")
	l.hour("[bolt cargo echo] [] needs 3") // without him nobody could go on
	if fmt.Sprint(l.c.Equivocators) != "[acme bolt dock]" {
		t.Errorf("these have lied: %v", l.c.Equivocators)
	}
}

// TestAnotherProtectionForgivesNobody: the owner changes the protection of a branch, or names another stand-by. Who has lied stays out
// until a list lacks him.
func TestAnotherProtectionForgivesNobody(t *testing.T) {
	l := appointed(t, "acme bolt cargo dock", "echo")
	l.lies("dock")
	l.hour("[acme bolt cargo echo] [] needs 3")
	l.makes(3)
	names := func(producers, standbys, want string) {
		t.Helper()
		was, next := l.c, appointed(t, producers, standbys)
		c := Set{Set: simplex.Set{Vacant: uint64(next.c.size())}, appointed: next.c.appointed, Epoch: was.Epoch + 1}
		if err := c.inheritConduct(was, l.said()); err != nil {
			t.Fatal(err)
		}
		c.elect(l.last.Round)
		c.assignMembers()
		l.c, l.last = c, header.Header{Epoch: c.Epoch, Conduct: &c.conduct}
		if got := fmt.Sprint(c.Members, c.Standbys, c.Equivocators); got != want {
			t.Errorf("%s and %s: %s, not %s", producers, standbys, got, want)
		}
	}
	names("acme bolt cargo dock", "echo", "[acme bolt cargo echo] [] [dock]")
	names("acme bolt cargo dock", "fox", "[acme bolt cargo fox] [] [dock]")
	names("acme bolt cargo fox", "dock", "[acme bolt cargo fox] [] [dock]")
	names("acme bolt cargo fox", "", "[acme bolt cargo fox] [] []")
	names("acme bolt cargo dock", "", "[acme bolt cargo dock] [] []")
}

// TestFalseConduct: what a block says must fit to its parent, and nothing that it says makes the next reader fail.
func TestFalseConduct(t *testing.T) {
	l := appointed(t, "acme bolt cargo dock", "echo")
	l.makes(5)
	for _, missed := range []uint64{1, 5, 6, 1 << 63} {
		if says, err := l.c.Conduct(l.last, l.last.Round+1, missed, nil); err == nil {
			t.Errorf("%d turns were missed in no time: %+v", missed, says)
		}
	}
	if _, err := l.c.Conduct(l.last, 1<<60, 1<<59, nil); err != nil { // soon counted
		t.Error(err)
	}
	if says, err := l.c.Conduct(l.last, l.last.Round+1, 0, []byte{0xa0}); err == nil {
		t.Errorf("a lie without a proof: %+v", says)
	}
	for _, from := range []header.Conduct{
		{Seats: []byte{0}}, {Seats: []byte{0, 1, 1, 2}}, {Seats: []byte{0, 1, 2, 9}}, {Late: []byte{1}}, {Liars: []byte{9}}, {Liars: []byte{0, 1, 2, 3, 4}}, {Late: []byte{9, 9, 9, 9, 9}},
	} {
		c := Set{Set: simplex.Set{Vacant: 4}, appointed: l.c.appointed}
		if c.adoptConduct(from) != nil {
			continue
		}
		c.elect(l.last.Round)
		c.assignMembers()
		if len(c.Members) < 3 {
			t.Errorf("%+v leaves %v", from, c.Members)
		}
	}
}
