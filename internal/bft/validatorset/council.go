// Package validatorset tells which producers make the blocks of a branch together, and checks what they have signed. Package
// consensus lets them agree, and package repo does the work between the two.
package validatorset

import (
	"bytes"
	"crypto"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Council has the producers who make the blocks of a branch together. A block is final when a quorum of them has signed a
// Final ballot for it or for a later one.
//
// Time is divided into epochs. Within an epoch the council is fixed, and each member stores its ballots. A member that
// has lost them does not vote until the next epoch (consensus.State). So epochs are short: an epoch ends with the
// first block that names another council or other member keys than its parent, or that was made in another hour (UTC).
type Council struct {
	simplex.Set
	Epoch   uint64
	Members []objectstore.Account
	Waiting []objectstore.Account // stand-bys, who get the seats of others
	Liars   []objectstore.Account // producers that have lied since their appointment
	Until   int64                 // when the next council takes over if this one has made no block; 0: never

	named   []objectstore.Account // all who were appointed, see branch.Conduct
	conduct branch.Conduct        // up to the next block

	branch branch.ID
	since  uint64 // number of the directory block that has appointed the council
	state  dd.State
	later  *dd.State // its keys are valid for ballots, too; see Later
}

// of returns the council of a branch in a state of the directory, without an epoch. ok is false if one producer makes
// the blocks alone.
func of(state dd.State, id branch.ID) (c Council, ok bool, err error) {
	p, err := state.Protection(id)
	if err != nil || p == nil || len(p.Council) == 0 {
		return c, false, err
	}
	c = Council{Set: simplex.Set{Crash: p.Crash, Vacant: uint64(len(p.Council))}, named: slices.Concat(p.Council, p.Standbys), branch: id, since: p.Since, state: state}
	return c, true, nil
}

// directories gives the state of the directory after one of its blocks.
type directories func(objectstore.Hash) (dd.State, error)

// makers returns the council that makes the block after parent, without an epoch. A council serves until one of its own
// blocks names another council. A council that succeeds a single producer begins after the block that the directory names.
func makers(id branch.ID, parent branch.Block, directory objectstore.Hash, at directories, now func() int64) (Council, bool, error) {
	if !parent.Together(id) {
		return first(id, parent, directory, at, now)
	}
	state, err := at(parent.Directory)
	if err != nil {
		return Council{}, false, err
	}
	return of(state, id)
}

const (
	// beginTime is how long a council may still make its first block after its successor was appointed.
	beginTime = epochTime
	// pause is the last part of beginTime, in which the council no longer votes for a first block. It
	// allows for clock differences, and lets a final block reach the successor.
	pause = beginTime / 2
)

// first returns the council that makes the first block after a single producer's block. The earliest
// appointed council has priority: otherwise two councils could each finalize a block before they hear of
// each other. Because that council may be unable to make a block, its successor takes over after beginTime.
func first(id branch.ID, parent branch.Block, directory objectstore.Hash, at directories, now func() int64) (c Council, ok bool, err error) {
	var appointed []dd.State // the newest first
	for directory != parent.Directory && !directory.IsZero() {
		state, err := at(directory)
		if err != nil {
			return c, false, err
		}
		p, err := state.Protection(id)
		if err != nil {
			return c, false, err
		}
		if p != nil && p.From == parent.ID && p.Since == state.Block().Number {
			appointed = append(appointed, state)
		}
		directory = state.Block().Parent
	}
	began := false
	for _, state := range slices.Backward(appointed) {
		next, together, err := of(state, id)
		if err != nil {
			return c, false, err
		}
		if began && next.alike(c) {
			continue // only other rules of the protection have changed
		}
		if begins := state.Block().Time + beginTime; began && now() < begins {
			c.Until = begins
			break
		}
		if began {
			next.Epoch = c.Epoch + 1 // ballots of the earlier council must not count
		}
		if began = began || together; began {
			c, ok = next, together
		}
	}
	return c, ok, nil
}

// made returns a clock that shows the time of a block.
func made(b branch.Block) func() int64 { return func() int64 { return b.Time } }

// Late tells whether the next council may soon take over, so that this council must stop voting for a first block.
func (c Council) Late(now int64) bool { return c.Until > 0 && now >= c.Until-pause }

// After returns the council that makes the block after parent on a branch. directory is the directory
// block that the new block names. now returns the new block's time, which matters only for a council's
// first block. read reads the parent of parent. ok is false if a single producer makes the block.
func After(read func(objectstore.Hash) (branch.Block, error), id branch.ID, parent branch.Block, directory objectstore.Hash, at directories, now func() int64) (c Council, ok bool, err error) {
	if c, ok, err = makers(id, parent, directory, at, now); err != nil || !ok {
		return c, ok, err
	}
	if parent.Branch == id {
		c.Epoch += parent.Epoch
	}
	ends := !parent.Together(id)
	if !ends {
		before, err := read(parent.Parents[0])
		if err != nil {
			return c, false, err
		}
		was := c
		if !(before.Together(id) && before.Directory == parent.Directory) {
			if was, _, err = makers(id, before, parent.Directory, at, made(parent)); err != nil {
				return c, false, err
			}
		}
		same, err := was.same(c)
		if err != nil {
			return c, false, err
		}
		ends = !same || before.Time/epochTime != parent.Time/epochTime
		if parent.Conduct != nil {
			if err := c.follow(was, *parent.Conduct); err != nil {
				return c, false, err
			}
		}
	}
	if ends {
		c.Epoch++
		c.elect(parent.Round)
	}
	c.sit()
	return c, true, nil
}

// alike tells whether the owner has named the same producers and stand-bys for two councils.
func (c Council) alike(other Council) bool {
	return slices.Equal(c.named, other.named) && c.seats() == other.seats() && c.Crash == other.Crash
}

// same tells whether two councils are one appointment with the same keys, so that both accept the same signatures.
func (c Council) same(next Council) (bool, error) {
	if c.since != next.since || c.state.Block().ID == next.state.Block().ID {
		return c.since == next.since, nil
	}
	for _, a := range next.named {
		now, err := next.state.Described(a)
		if err != nil {
			return false, err
		}
		if was, err := c.state.Described(a); err != nil || !bytes.Equal(was, now) {
			return false, err
		}
	}
	return true, nil
}

// epochTime is an hour, in milliseconds.
const epochTime = 60 * 60 * 1000

// Next is After for the present state of the directory.
func Next(l *ledger.Ledger, id branch.ID, parent branch.Block) (Council, bool, error) {
	state, err := l.DD().Head()
	if err != nil {
		return Council{}, false, err
	}
	return After(l.History().Read, id, parent, state.Block().ID, l.DD().At, func() int64 { return l.Now().UnixMilli() })
}

// Producers returns the members and stand-bys of a branch's present council and of its appointed
// successor. It returns none if the branch has a single producer.
func Producers(l *ledger.Ledger, id branch.ID) (list []objectstore.Account, err error) {
	state, err := l.DD().Head()
	if err != nil {
		return nil, err
	}
	b, err := l.History().ReadHead(l.Store(), id)
	if err != nil {
		return nil, err
	}
	next, _, err := of(state, id)
	list = slices.Clone(next.named)
	if err == nil && b.Together(id) {
		if state, err = l.DD().At(b.Directory); err != nil {
			return nil, err
		}
		now, _, e := of(state, id)
		err = e
		for _, a := range now.named {
			if !slices.Contains(list, a) {
				list = append(list, a)
			}
		}
	}
	return list, err
}

// For returns the council that has made a block.
func For(l *ledger.Ledger, b branch.Block) (Council, error) {
	return By(b, l.History().Read, l.DD().At)
}

// By is like For, but needs only the directory and the headers of the block, its parent and its grandparent.
func By(b branch.Block, read func(objectstore.Hash) (branch.Block, error), at directories) (Council, error) {
	parent, err := read(b.Parents[0])
	if err != nil {
		return Council{}, err
	}
	c, ok, err := After(read, b.Branch, parent, b.Directory, at, made(b))
	if err == nil && !ok {
		err = fmt.Errorf("block %s was made by one producer", b.ID.Short())
	}
	if err != nil {
		return c, err
	}
	state, err := at(b.Directory)
	c.later = &state
	return c, err
}

// Since returns the number of the directory block that has appointed the council.
func (c Council) Since() uint64 { return c.since }

// Signers returns the members who have signed a certificate, in the order of the signatures.
func (c Council) Signers(x simplex.Certificate) (list []objectstore.Account) {
	for i, a := range c.Members {
		if x.By(i) {
			list = append(list, a)
		}
	}
	return list
}

// Shared returns the least number of members that two quorums share. Conflicting final blocks need at least that many liars.
func (c Council) Shared() int { return 2*int(c.Quorum()) - len(c.Members) }

// Later returns a council that also accepts newer keys for a ballot. For a Final ballot these are the keys at the
// directory block that the final block names, so that anybody can check its certificate; for other ballots, the
// newest keys. Otherwise members that change their keys while the branch is idle could never make a block again.
func (c Council) Later(l *ledger.Ledger, b simplex.Ballot) (Council, error) {
	state, err := l.DD().Head()
	if err == nil && b.Kind == simplex.Final {
		var block branch.Block
		if block, err = l.History().Read(objectstore.Hash(b.Block)); err == nil {
			state, err = l.DD().At(block.Directory)
		}
	}
	c.later = &state
	return c, err
}

// Place returns the place of an account in the council, or -1.
func (c Council) Place(a objectstore.Account) int { return slices.Index(c.Members, a) }

// id returns the hash that a producer signs.
func (c Council) id(b simplex.Ballot) objectstore.Hash {
	return dd.BallotID(c.branch, byte(b.Kind), c.since, b.Epoch, b.Round, objectstore.Hash(b.Block))
}

// Sign signs a ballot for a member with one of its keys.
func (c Council) Sign(b simplex.Ballot, a objectstore.Account, key crypto.Signer) ([]byte, error) {
	state := c.state
	if c.later != nil {
		state = *c.later
	}
	sig, err := state.SignFor(a, string(sign.PurposeVote), c.id(b), key)
	if err != nil {
		return nil, err
	}
	seal, err := state.SealOf(sig)
	if err == nil && seal == nil {
		err = fault.New(fault.NotProducer, "Appoint an account that signs with one key.", "%s needs more than one signature", a)
	}
	return seal, err
}

// Signed tells whether a member has signed a ballot.
func (c Council) Signed(place int, b simplex.Ballot, seal []byte) bool {
	if place < 0 || place >= len(c.Members) {
		return false
	}
	a, id := c.Members[place], c.id(b)
	return c.state.CheckVote(a, seal, id) == nil || c.later != nil && c.later.CheckVote(a, seal, id) == nil
}

// Certify checks the certificate of a final block.
func (c Council) Certify(block objectstore.Hash, x simplex.Certificate) error {
	if x.Kind != simplex.Final || x.Epoch != c.Epoch || objectstore.Hash(x.Block) != block || !x.Verify(c.Set, c.Signed) {
		return fault.New(fault.HeadMovedExternally, "Fetch from another copy.", "block %s is not final, because too few of its producers have signed it", block.Short())
	}
	return nil
}

// refFinal, with the id of a branch, is a ref with the certificate of its newest final block.
const refFinal = "final/"

// Certificate returns the certificate of the newest final block of a branch, as SetCertificate has stored it; nil: none.
func Certificate(l *ledger.Ledger, id branch.ID) ([]byte, error) {
	data, err := l.Store().Ref(refFinal + id.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, nil
	}
	return data, err
}

// SetCertificate stores the certificate of a final block.
func SetCertificate(l *ledger.Ledger, b objectstore.Batch, id branch.ID, data []byte) error {
	was, err := Certificate(l, id)
	if err != nil || bytes.Equal(was, data) {
		return err
	}
	if was != nil {
		if err := keep(l, b, id, was); err != nil {
			return err
		}
	}
	return b.SetRef(refFinal+id.String(), was, data)
}

// maxCertificate bounds the bytes of a certificate: a seal, and what it signs.
const maxCertificate = objectstore.MaxSeal + 64<<10

// Decode reads a certificate. It checks no signature.
func Decode(data []byte) (c simplex.Certificate, err error) {
	if err = wire.UnmarshalLimit(data, &c, maxCertificate); err != nil {
		err = fmt.Errorf("the certificate of a final block: %w", err)
	}
	return c, err
}

// CheckTurn checks that the leader of its round has made a block, and that the block's conduct is
// correct. If the block proves a lie, CheckTurn returns the liar.
func (c Council) CheckTurn(b, parent branch.Header) (liar objectstore.Account, err error) {
	if b.Epoch != c.Epoch || b.Round == 0 || b.Producer != c.Members[c.Leader(b.Round)] {
		return "", fault.New(fault.NotProducer, "Fetch from another copy.", "round %d of epoch %d does not belong to %s, and the present epoch is %d", b.Round, b.Epoch, b.Producer, c.Epoch)
	}
	if parent.Branch == b.Branch && parent.Epoch == b.Epoch && parent.Round >= b.Round {
		return "", fmt.Errorf("its round %d is not after its parent's, %d", b.Round, parent.Round)
	}
	var says branch.Conduct
	if b.Conduct != nil {
		says = *b.Conduct
	}
	is, err := c.Conduct(parent, b.Round, says.Missed, says.Lie)
	if err != nil {
		return "", err
	}
	if !reflect.DeepEqual(Ranked(is, says.Ranking), b.Conduct) { // whoever executes the block checks the ranking
		return "", errWrong
	}
	if len(says.Lie) > 0 {
		liar = c.named[is.Liars[len(is.Liars)-1]]
	}
	return liar, nil
}
