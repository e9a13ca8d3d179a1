// Package quorum derives the BFT validator set of a branch from the directory and the block headers, and verifies what its
// members have signed: ballots, finality certificates and evidence of equivocation.
//
// It reads no store, so the verifier of a proof can use it: [FromHeaders], then [Set.CheckRound] and [Set.VerifyCertificate].
package quorum

import (
	"bytes"
	"crypto"
	"fmt"
	"math"
	"reflect"
	"slices"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Set is the validators of a branch in one epoch. A block is final when a quorum of them has signed a Final ballot for it
// or for a later one.
//
// Within an epoch the set is fixed, and each member stores its ballots. A member that has lost them does not vote until the
// next epoch (simplex.State). So epochs are short: an epoch ends with the first block that names another set or other
// member keys than its parent, or that was made in another hour (UTC).
type Set struct {
	simplex.Set
	Epoch        uint64
	Members      []object.Account
	Standbys     []object.Account // standbys, in the order in which they replace members
	Equivocators []object.Account // validators that have equivocated since their appointment
	Until        int64            // when the next set takes over if this one has made no block; 0: never

	appointed []object.Account // all who were appointed, see header.Conduct
	conduct   header.Conduct   // up to the next block

	branch    header.ID
	since     uint64 // number of the directory block that has appointed the set
	state     dd.State
	newerKeys *dd.State // its keys are valid for ballots, too; see WithKeys
}

// FromDirectory returns the set of a branch in a state of the directory, without an epoch. ok is false if one producer makes
// the blocks alone.
func FromDirectory(state dd.State, id header.ID) (c Set, ok bool, err error) {
	p, err := state.Protection(id)
	if err != nil || p == nil || len(p.Council) == 0 {
		return c, false, err
	}
	c = Set{Set: simplex.Set{Crash: p.Crash, Vacant: uint64(len(p.Council))}, appointed: slices.Concat(p.Council, p.Standbys), branch: id, since: p.Since, state: state}
	return c, true, nil
}

// directoryAt gives the state of the directory after one of its blocks.
type directoryAt func(object.Hash) (dd.State, error)

// appointedAfter returns the set that makes the block after parent, without an epoch. A set serves until one of its own
// blocks names another set. A set that succeeds a single producer begins after the block that the directory names.
func appointedAfter(id header.ID, parent header.Block, directory object.Hash, at directoryAt, now func() int64) (Set, bool, error) {
	if !parent.Together(id) {
		return firstAppointed(id, parent, directory, at, now)
	}
	state, err := at(parent.Directory)
	if err != nil {
		return Set{}, false, err
	}
	return FromDirectory(state, id)
}

const (
	// handoverTime is how long a set may still make its first block after its successor was appointed.
	handoverTime = epochTime
	// handoverPause is the last part of handoverTime, in which the set no longer votes for a first block. It
	// allows for clock differences, and lets a final block reach the successor.
	handoverPause = handoverTime / 2
)

// firstAppointed returns the set that makes the first block after a single producer's block. The earliest
// appointed set has priority: otherwise two sets could each finalize a block before they hear of
// each other. Because that set may be unable to make a block, its successor takes over after handoverTime.
func firstAppointed(id header.ID, parent header.Block, directory object.Hash, at directoryAt, now func() int64) (c Set, ok bool, err error) {
	var appointed []dd.State // the newest first
	below := uint64(math.MaxUint64)
	for directory != parent.Directory && !directory.IsZero() {
		state, err := at(directory)
		if err != nil {
			return c, false, err
		}
		if state.Block().Number >= below { // only a forged excerpt can lead in a circle
			return c, false, fmt.Errorf("directory block %s is out of order", directory.Short())
		}
		below = state.Block().Number
		p, err := state.Protection(id)
		if err != nil {
			return c, false, err
		}
		if p != nil && p.From == parent.ID && p.Since == state.Block().Number {
			appointed = append(appointed, state)
		}
		if directory, err = state.EarlierAnchoring(id, parent.Directory); err != nil {
			return c, false, err
		}
	}
	began := false
	for _, state := range slices.Backward(appointed) {
		next, active, err := FromDirectory(state, id)
		if err != nil {
			return c, false, err
		}
		if began && next.sameMembers(c) {
			continue // only other rules of the protection have changed
		}
		if begins := state.Block().Time + handoverTime; began && now() < begins {
			c.Until = begins
			break
		}
		if began {
			next.Epoch = c.Epoch + 1 // ballots of the earlier set must not count
		}
		if began = began || active; began {
			c, ok = next, active
		}
	}
	return c, ok, nil
}

// blockClock returns a clock that shows the time of a block.
func blockClock(b header.Block) func() int64 { return func() int64 { return b.Time } }

// HandoverDue tells whether the next set may soon take over, so that this set must stop voting for a first block.
func (c Set) HandoverDue(now int64) bool { return c.Until > 0 && now >= c.Until-handoverPause }

// After returns the set that makes the block after parent on a branch. directory is the directory
// block that the new block names. now returns the new block's time, which matters only for a set's
// first block. read reads the parent of parent. ok is false if a single producer makes the block.
func After(read func(object.Hash) (header.Block, error), id header.ID, parent header.Block, directory object.Hash, at directoryAt, now func() int64) (c Set, ok bool, err error) {
	if c, ok, err = appointedAfter(id, parent, directory, at, now); err != nil || !ok {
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
			if was, _, err = appointedAfter(id, before, parent.Directory, at, blockClock(parent)); err != nil {
				return c, false, err
			}
		}
		same, err := was.sameKeys(c)
		if err != nil {
			return c, false, err
		}
		ends = !same || before.Time/epochTime != parent.Time/epochTime
		if parent.Conduct != nil {
			if err := c.inheritConduct(was, *parent.Conduct); err != nil {
				return c, false, err
			}
		}
	}
	if ends {
		c.Epoch++
		c.elect(parent.Round)
	}
	c.assignMembers()
	return c, true, nil
}

// sameMembers tells whether the owner has named the same validators and standbys for two sets.
func (c Set) sameMembers(other Set) bool {
	return slices.Equal(c.appointed, other.appointed) && c.size() == other.size() && c.Crash == other.Crash
}

// sameKeys tells whether two sets are one appointment with the same keys, so that both accept the same signatures.
func (c Set) sameKeys(next Set) (bool, error) {
	if c.since != next.since || c.state.Block().ID == next.state.Block().ID {
		return c.since == next.since, nil
	}
	for _, a := range next.appointed {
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

// FromHeaders returns the set that has made a block. It needs the headers of its parent and its grandparent.
func FromHeaders(b header.Block, read func(object.Hash) (header.Block, error), at directoryAt) (Set, error) {
	parent, err := read(b.Parents[0])
	if err != nil {
		return Set{}, err
	}
	c, ok, err := After(read, b.Branch, parent, b.Directory, at, blockClock(b))
	if err == nil && !ok {
		err = fmt.Errorf("block %s was made by one producer", b.ID.Short())
	}
	if err != nil {
		return c, err
	}
	state, err := at(b.Directory)
	return c.WithKeys(state), err
}

// Branch returns the branch whose blocks the set makes.
func (c Set) Branch() header.ID { return c.branch }

// Since returns the number of the directory block that has appointed the set.
func (c Set) Since() uint64 { return c.since }

// Signers returns the members who have signed a certificate, in the order of the signatures.
func (c Set) Signers(x simplex.Certificate) (list []object.Account) {
	for i, a := range c.Members {
		if x.By(i) {
			list = append(list, a)
		}
	}
	return list
}

// QuorumOverlap returns the least number of members that two quorums share. Conflicting final blocks need at least that many
// Byzantine validators.
func (c Set) QuorumOverlap() int { return 2*int(c.Quorum()) - len(c.Members) }

// WithKeys returns a set that also accepts its members' keys in a newer state of the directory.
func (c Set) WithKeys(newer dd.State) Set {
	c.newerKeys = &newer
	return c
}

// Index returns the index of an account in the set, or -1.
func (c Set) Index(a object.Account) int { return slices.Index(c.Members, a) }

// ballotID returns the hash that a validator signs.
func (c Set) ballotID(b simplex.Ballot) object.Hash {
	return dd.BallotID(c.branch, byte(b.Kind), c.since, b.Epoch, b.Round, object.Hash(b.Block))
}

// Sign signs a ballot for a member with one of its keys.
func (c Set) Sign(b simplex.Ballot, a object.Account, key crypto.Signer) ([]byte, error) {
	state := c.state
	if c.newerKeys != nil {
		state = *c.newerKeys
	}
	sig, err := state.SignFor(a, string(sign.PurposeVote), c.ballotID(b), key)
	if err != nil {
		return nil, err
	}
	seal, err := state.SealOf(sig)
	if err == nil && seal == nil {
		err = fault.New(fault.NotProducer, "Appoint an account that signs with one key.", "%s needs more than one signature, but a validator must sign blocks with a single key", a)
	}
	return seal, err
}

// VerifyBallot tells whether a member has signed a ballot.
func (c Set) VerifyBallot(place int, b simplex.Ballot, seal []byte) bool {
	if place < 0 || place >= len(c.Members) {
		return false
	}
	a, id := c.Members[place], c.ballotID(b)
	return c.state.CheckVote(a, seal, id) == nil || c.newerKeys != nil && c.newerKeys.CheckVote(a, seal, id) == nil
}

// maxCertificate bounds the bytes of a certificate: a seal, and what it signs.
const maxCertificate = dd.MaxSeals + 64<<10

// DecodeCertificate reads a certificate. It checks no signature.
func DecodeCertificate(data []byte) (c simplex.Certificate, err error) {
	if err = wire.UnmarshalLimit(data, &c, maxCertificate); err != nil {
		err = fmt.Errorf("the certificate of a final block: %w", err)
	}
	return c, err
}

// VerifyCertificate checks the certificate of a final block.
func (c Set) VerifyCertificate(block object.Hash, x simplex.Certificate) error {
	if x.Kind != simplex.Final || x.Epoch != c.Epoch || object.Hash(x.Block) != block || !x.Verify(c.Set, c.VerifyBallot) {
		return fault.New(fault.HeadMovedExternally, "Fetch from another replica.", "block %s is not final, because too few of its validators have signed it", block.Short())
	}
	return nil
}

// CheckRound checks that the leader of its round has made a block, and that the block's conduct is
// correct. If the block has evidence of equivocation, CheckRound returns the equivocator.
func (c Set) CheckRound(b, parent header.Header) (equivocator object.Account, err error) {
	if b.Epoch != c.Epoch || b.Round == 0 || b.Producer != c.Members[c.Leader(b.Round)] {
		return "", fault.New(fault.NotProducer, "The block is from a validator that does not lead this round, or from another validator set (epoch). Fetch from another replica.", "round %d of epoch %d does not belong to %s, and the present epoch is %d", b.Round, b.Epoch, b.Producer, c.Epoch)
	}
	if parent.Branch == b.Branch && parent.Epoch == b.Epoch && parent.Round >= b.Round {
		return "", fmt.Errorf("its round %d is not after its parent's, %d", b.Round, parent.Round)
	}
	var declared header.Conduct
	if b.Conduct != nil {
		declared = *b.Conduct
	}
	is, err := c.Conduct(parent, b.Round, declared.Missed, declared.Lie)
	if err != nil {
		return "", err
	}
	if !reflect.DeepEqual(Ranked(is, declared.Ranking), b.Conduct) { // whoever executes the block checks the ranking
		return "", errBadConduct
	}
	if len(declared.Lie) > 0 {
		equivocator = c.appointed[is.Liars[len(is.Liars)-1]]
	}
	return equivocator, nil
}
