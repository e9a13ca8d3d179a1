package validatorset

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Conduct decides which producers keep their seats. When an epoch ends, proven liars lose their seats,
// and stay out until the owner appoints a list without them. The member that has missed the most turns
// lately moves behind the stand-bys, if there is a stand-by to replace it. Each block updates the
// counters of its parent (branch.Conduct), so two headers determine who makes the next block.
//
// A quorum always needs as many signatures as the owner has asked for, also when a seat stays empty.

const (
	// tooLate is the number of missed turns, minus kept turns, at which a member loses its seat.
	tooLate = 3
	// latest caps that count, so that a returning member can make up for it.
	latest = 2 * tooLate
)

func (c *Council) seats() int { return len(c.Weight) + int(c.Vacant) }

// line returns the indexes in c.named of the members, followed by the stand-bys.
func (c *Council) line() []byte {
	if len(c.conduct.Seats) > 0 {
		return slices.Clone(c.conduct.Seats)
	}
	return c.asNamed()
}

func (c *Council) asNamed() []byte {
	all := make([]byte, len(c.named))
	for i := range all {
		all[i] = byte(i)
	}
	return all
}

// elect decides who makes the blocks of the next epoch. rounds is the round of the last block of the epoch that ends.
func (c *Council) elect(rounds uint64) {
	line, late := c.line(), slices.Clone(c.conduct.Late)
	var stay []byte
	for _, liar := range c.conduct.Liars {
		if len(line) <= int(c.Quorum()) {
			stay = append(stay, liar) // without this member no quorum would be left
			continue
		}
		line = slices.DeleteFunc(line, func(p byte) bool { return p == liar })
	}
	if n := c.seats(); len(line) > n && len(late) > 0 {
		worst := 0
		for i := range n {
			if late[line[i]] > late[line[worst]] {
				worst = i
			}
		}
		if p := line[worst]; late[p] >= tooLate {
			line, late[p] = append(slices.Delete(line, worst, worst+1), p), 0
		}
	}
	c.promote(line, rounds)
	if bytes.Equal(line, c.asNamed()) {
		line = nil
	}
	c.conduct = branch.Conduct{Seats: line, Late: unless0(late), Liars: stay}
}

func unless0(list []byte) []byte {
	if bytes.Count(list, []byte{0}) == len(list) {
		return nil
	}
	return list
}

// goOn adopts the conduct in a block's header. It checks the form, because the block may be unverified.
func (c *Council) goOn(from branch.Conduct) error {
	places := make([]bool, len(c.named))
	for _, p := range from.Seats {
		if int(p) >= len(places) || places[p] {
			return errWrong
		}
		places[p] = true
	}
	if n := len(from.Seats); n > 0 && n < int(c.Quorum()) || len(from.Late) > 0 && len(from.Late) != len(places) {
		return errWrong
	}
	c.conduct = from
	return nil
}

// follow adopts the conduct in the last block of the council was. If the owner has appointed other
// producers since, the counts of missed turns restart, but liars stay excluded.
func (c *Council) follow(was Council, says branch.Conduct) error {
	if c.alike(was) {
		return c.goOn(says)
	}
	if err := was.goOn(says); err != nil {
		return err
	}
	for _, liar := range was.liars() {
		if p := slices.Index(c.named, liar); p >= 0 {
			c.conduct.Liars = append(c.conduct.Liars, byte(p))
		}
	}
	return nil
}

var errWrong = errors.New("what a block says of its producers' conduct does not follow from the blocks before it")

// sit fills Members and Waiting in the order of line.
func (c *Council) sit() {
	line, n := c.line(), c.seats()
	c.Liars = c.liars()
	for i, p := range line {
		if i < n {
			c.Members, c.Weight = append(c.Members, c.named[p]), append(c.Weight, 1)
		} else {
			c.Waiting = append(c.Waiting, c.named[p])
		}
	}
	c.Vacant, c.First = uint64(n-len(c.Members)), c.Epoch
}

// liars returns the proven liars, which have lost their seats or lose them when the epoch ends.
func (c *Council) liars() (list []objectstore.Account) {
	line := c.line()
	for p, a := range c.named {
		if !bytes.Contains(line, []byte{byte(p)}) || bytes.Contains(c.conduct.Liars, []byte{byte(p)}) {
			list = append(list, a)
		}
	}
	return list
}

// Missed returns how many more turns a producer has missed than kept lately, up to 6.
func (c Council) Missed(a objectstore.Account) int {
	if p := slices.Index(c.named, a); p >= 0 && p < len(c.conduct.Late) {
		return int(c.conduct.Late[p])
	}
	return 0
}

// Conduct returns the conduct for the header of a round's block. missed is the number of rounds without
// a proposal just before this round; lie is a proof, or empty.
func (c Council) Conduct(parent branch.Header, round, missed uint64, lie []byte) (*branch.Conduct, error) {
	var stood uint64 // the newest round that had a proposal: the parent, perhaps for the second time
	if parent.Branch == c.branch && parent.Epoch == c.Epoch {
		stood = parent.Round
	}
	if missed >= round || round-missed-1 < stood {
		return nil, fmt.Errorf("%d turns cannot have been missed between the rounds %d and %d", missed, stood, round)
	}
	is := branch.Conduct{Missed: missed, Lie: lie, Seats: c.conduct.Seats, Liars: slices.Clone(c.conduct.Liars)}
	late, line := make([]byte, len(c.named)), c.line()
	copy(late, c.conduct.Late)
	keeps := func(round uint64) {
		if p := line[c.Leader(round)]; late[p] > 0 {
			late[p]--
		}
	}
	if again := round - missed - 1; again > stood {
		keeps(again)
	}
	for r := round - min(missed, latest*uint64(len(c.Members))); r < round; r++ {
		p := line[c.Leader(r)]
		late[p] = min(late[p]+1, latest)
	}
	keeps(round)
	is.Late = unless0(late)
	if len(lie) > 0 {
		l, err := DecodeLie(lie)
		if err == nil {
			err = c.CheckLie(l)
		}
		if err != nil {
			return nil, err
		}
		is.Liars = append(is.Liars, byte(slices.Index(c.named, l.By)))
	}
	if is.Empty() {
		return nil, nil
	}
	return &is, nil
}

// Lie proves that a producer has lied: it has signed two ballots that contradict each other.
type Lie struct {
	By      objectstore.Account `cbor:"1,keyasint"`
	Ballots [2]simplex.Ballot   `cbor:"2,keyasint"`
	Seals   [2][]byte           `cbor:"3,keyasint"`
}

// maxLie is the largest size of a proof. It must fit into the header of a block.
const maxLie = branch.MaxHeader / 2

// Encode returns the canonical bytes.
func (l Lie) Encode() ([]byte, error) {
	data, err := wire.Marshal(l)
	if err == nil && len(data) > maxLie {
		err = fmt.Errorf("a proof of a lie has %d bytes, more than %d", len(data), maxLie)
	}
	return data, err
}

// DecodeLie reads a proof. CheckLie verifies it.
func DecodeLie(data []byte) (l Lie, err error) {
	if err = wire.UnmarshalLimit(data, &l, maxLie); err != nil {
		err = fmt.Errorf("the proof of a lie: %w", err)
	}
	return l, err
}

// CheckLie verifies the proof of a lie. The accused must be appointed to this council and not be a known
// liar, and the ballots must be signed with its present keys.
func (c Council) CheckLie(l Lie) error {
	if !slices.Contains(c.named, l.By) || slices.Contains(c.Liars, l.By) {
		return fmt.Errorf("%s is no producer any more, or is known to lie", l.By)
	}
	if !simplex.Contradict(l.Ballots[0], l.Ballots[1]) {
		return errors.New("the two ballots do not contradict each other")
	}
	for i, b := range l.Ballots {
		if err := c.state.CheckVote(l.By, l.Seals[i], c.id(b)); err != nil {
			return fmt.Errorf("a ballot of %s: %w", l.By, err)
		}
	}
	return nil
}

// refLie, with the id of a branch and an account, is a ref with the proof that the account has lied.
const refLie = "lie/"

// Lies returns the stored proofs against present and earlier producers of a branch.
func Lies(l *ledger.Ledger, id branch.ID) (list []Lie, err error) {
	err = l.Store().Refs(refLie+id.String()+"/", func(_ string, data []byte) error {
		lie, err := DecodeLie(data)
		list = append(list, lie)
		return err
	})
	return list, err
}

// KeepLie checks the proof of a lie and stores it. There is one for each producer. It returns false if there was one already.
func (c Council) KeepLie(l *ledger.Ledger, lie Lie) (bool, error) {
	if err := c.CheckLie(lie); err != nil {
		return false, err
	}
	data, err := lie.Encode()
	if err != nil {
		return false, err
	}
	name := refLie + c.branch.String() + "/" + string(lie.By)
	was, err := l.Store().Ref(name)
	if err == nil {
		if old, err := DecodeLie(was); err == nil && c.CheckLie(old) == nil {
			return false, nil
		}
	} else if !errors.Is(err, objectstore.ErrNotFound) {
		return false, err
	}
	b := l.Store().NewBatch()
	defer b.Close()
	if err := b.SetRef(name, was, data); err != nil {
		return false, err
	}
	return true, b.Commit()
}
