package quorum

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// The members' conduct decides who stays in the set. When an epoch ends, proven equivocators are removed, and stay out
// until the owner appoints a list without them. The member that has recently missed the most rounds as leader moves behind
// the standbys, if there is a standby to replace it. Each block updates the counters of its parent (header.Conduct), so two
// headers determine who makes the next block.
//
// A quorum always needs as many signatures as the owner has asked for, also when a position stays vacant.

const (
	// missedLimit is the number of rounds that a leader has missed, minus those it has led, at which it is replaced.
	missedLimit = 3
	// missedCap caps that count, so that a returning member can make up for it.
	missedCap = 2 * missedLimit
)

func (c *Set) size() int { return len(c.Weight) + int(c.Vacant) }

// order returns the indexes in c.appointed of the members, followed by the standbys.
func (c *Set) order() []byte {
	if len(c.conduct.Seats) > 0 {
		return slices.Clone(c.conduct.Seats)
	}
	return c.appointedOrder()
}

func (c *Set) appointedOrder() []byte {
	all := make([]byte, len(c.appointed))
	for i := range all {
		all[i] = byte(i)
	}
	return all
}

// elect decides who makes the blocks of the next epoch. rounds is the round of the last block of the epoch that ends.
func (c *Set) elect(rounds uint64) {
	order, late := c.order(), slices.Clone(c.conduct.Late)
	var stay []byte
	for _, equivocator := range c.conduct.Liars {
		if len(order) <= int(c.Quorum()) {
			stay = append(stay, equivocator) // without this member no quorum would be left
			continue
		}
		order = slices.DeleteFunc(order, func(p byte) bool { return p == equivocator })
	}
	if n := c.size(); len(order) > n && len(late) > 0 {
		worst := 0
		for i := range n {
			if late[order[i]] > late[order[worst]] {
				worst = i
			}
		}
		if p := order[worst]; late[p] >= missedLimit {
			order, late[p] = append(slices.Delete(order, worst, worst+1), p), 0
		}
	}
	c.promote(order, rounds)
	if bytes.Equal(order, c.appointedOrder()) {
		order = nil
	}
	c.conduct = header.Conduct{Seats: order, Late: nilIfZero(late), Liars: stay}
}

func nilIfZero(list []byte) []byte {
	if bytes.Count(list, []byte{0}) == len(list) {
		return nil
	}
	return list
}

// adoptConduct adopts the conduct in a block's header. It checks the form, because the block may be unverified.
func (c *Set) adoptConduct(from header.Conduct) error {
	places := make([]bool, len(c.appointed))
	for _, p := range from.Seats {
		if int(p) >= len(places) || places[p] {
			return errBadConduct
		}
		places[p] = true
	}
	if n := len(from.Seats); n > 0 && n < int(c.Quorum()) || len(from.Late) > 0 && len(from.Late) != len(places) {
		return errBadConduct
	}
	c.conduct = from
	return nil
}

// inheritConduct adopts the conduct in the last block of the set was. If the owner has appointed other
// validators since, the counts of missed rounds restart, but equivocators stay excluded.
func (c *Set) inheritConduct(was Set, declared header.Conduct) error {
	if c.sameMembers(was) {
		return c.adoptConduct(declared)
	}
	if err := was.adoptConduct(declared); err != nil {
		return err
	}
	for _, equivocator := range was.equivocators() {
		if p := slices.Index(c.appointed, equivocator); p >= 0 {
			c.conduct.Liars = append(c.conduct.Liars, byte(p))
		}
	}
	return nil
}

var errBadConduct = errors.New("a block's record of validator conduct does not follow from the blocks before it")

// assignMembers fills Members and Standbys from the result of order.
func (c *Set) assignMembers() {
	order, n := c.order(), c.size()
	c.Equivocators = c.equivocators()
	for i, p := range order {
		if i < n {
			c.Members, c.Weight = append(c.Members, c.appointed[p]), append(c.Weight, 1)
		} else {
			c.Standbys = append(c.Standbys, c.appointed[p])
		}
	}
	c.Vacant, c.First = uint64(n-len(c.Members)), c.Epoch
}

// equivocators returns the proven equivocators, which have been removed or are removed when the epoch ends.
func (c *Set) equivocators() (list []object.Account) {
	order := c.order()
	for p, a := range c.appointed {
		if !bytes.Contains(order, []byte{byte(p)}) || bytes.Contains(c.conduct.Liars, []byte{byte(p)}) {
			list = append(list, a)
		}
	}
	return list
}

// Missed returns how many more rounds a validator has recently missed than led, up to 6.
func (c Set) Missed(a object.Account) int {
	if p := slices.Index(c.appointed, a); p >= 0 && p < len(c.conduct.Late) {
		return int(c.conduct.Late[p])
	}
	return 0
}

// Conduct returns the conduct for the header of a round's block. missed is the number of rounds without
// a proposal just before this round; evidence is an encoded Equivocation, or empty.
func (c Set) Conduct(parent header.Header, round, missed uint64, evidence []byte) (*header.Conduct, error) {
	var proposed uint64 // the newest round that had a proposal: the parent, perhaps for the second time
	if parent.Branch == c.branch && parent.Epoch == c.Epoch {
		proposed = parent.Round
	}
	if missed >= round || round-missed-1 < proposed {
		return nil, fmt.Errorf("%d rounds cannot have been missed between the rounds %d and %d", missed, proposed, round)
	}
	is := header.Conduct{Missed: missed, Lie: evidence, Seats: c.conduct.Seats, Liars: slices.Clone(c.conduct.Liars)}
	late, order := make([]byte, len(c.appointed)), c.order()
	copy(late, c.conduct.Late)
	led := func(round uint64) {
		if p := order[c.Leader(round)]; late[p] > 0 {
			late[p]--
		}
	}
	if again := round - missed - 1; again > proposed {
		led(again)
	}
	for r := round - min(missed, missedCap*uint64(len(c.Members))); r < round; r++ {
		p := order[c.Leader(r)]
		late[p] = min(late[p]+1, missedCap)
	}
	led(round)
	is.Late = nilIfZero(late)
	if len(evidence) > 0 {
		l, err := DecodeEquivocation(evidence)
		if err == nil {
			err = c.CheckEquivocation(l)
		}
		if err != nil {
			return nil, err
		}
		is.Liars = append(is.Liars, byte(slices.Index(c.appointed, l.By)))
	}
	if is.Empty() {
		return nil, nil
	}
	return &is, nil
}
