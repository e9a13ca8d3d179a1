package simplex

import "slices"

// ID names a block.
type ID [32]byte

// Kind is the kind of a ballot.
type Kind uint8

// The kinds of a ballot.
const (
	Vote  Kind = 1 + iota // notarize this block in this round
	Skip                  // this round may stay without a block
	Final                 // this block is notarized, and the signer never skips its round
)

// Ballot is a vote of any kind. A validator signs it together with the ledger and the branch.
type Ballot struct {
	Kind  Kind   `cbor:"1,keyasint,omitzero"`
	Epoch uint64 `cbor:"2,keyasint,omitzero"`
	Round uint64 `cbor:"3,keyasint,omitzero"`
	Block ID     `cbor:"4,keyasint,omitzero"` // zero for Skip
}

// Signed is one validator's ballot.
type Signed struct {
	Ballot
	By  int    `cbor:"5,keyasint,omitzero"` // index in the set
	Sig []byte `cbor:"6,keyasint,omitzero"`
}

// Certificate proves that a quorum signed a ballot.
type Certificate struct {
	Ballot
	Who  [2]uint64 `cbor:"5,keyasint,omitzero"` // bits: indexes in the set
	Sigs [][]byte  `cbor:"6,keyasint,omitzero"` // in that order
}

// By tells whether the validator at an index, from 0 to 127, has signed.
func (x Certificate) By(place int) bool { return x.Who[place/64]&(1<<(place%64)) != 0 }

// Set is the validators of an epoch, in the order of their accounts: 1 to 128.
type Set struct {
	Weight []uint64 // stake, or 1 each; the sum stays under 2^62
	Vacant uint64   // weight of vacant positions, which still counts for the size of a quorum
	First  uint64   // index of the leader of round 0, so that epochs need not begin with the same one
	Crash  bool     // validators may stop but not equivocate: a majority is a quorum
}

// Equal returns a set of n validators with the same weight.
func Equal(n int) Set { return Set{Weight: slices.Repeat([]uint64{1}, n)} }

// Quorum is the weight that a certificate needs: two quorums share more weight than Byzantine validators can hold.
func (s Set) Quorum() uint64 {
	all, faulty := s.Vacant, uint64(0)
	for _, w := range s.Weight {
		all += w
	}
	if !s.Crash {
		faulty = (all - 1) / 3
	}
	return (all+faulty)/2 + 1
}

// Leader gives the index of the round's leader.
func (s Set) Leader(round uint64) int { return int((s.First + round) % uint64(len(s.Weight))) }

// OwnBallots has the ballots that this node has signed in one round.
type OwnBallots struct {
	Round uint64 `cbor:"1,keyasint,omitzero"`
	Vote  ID     `cbor:"2,keyasint,omitzero"`
	Skip  bool   `cbor:"3,keyasint,omitzero"`
	Final ID     `cbor:"4,keyasint,omitzero"`
}

// State is the data that a node must persist across a crash: a few hundred bytes.
type State struct {
	Epoch uint64        `cbor:"1,keyasint,omitzero"`
	Final Certificate   `cbor:"2,keyasint,omitzero"` // of the newest final block; round 0 and no signatures where the epoch begins
	Certs []Certificate `cbor:"3,keyasint,omitzero"` // of Vote and Skip, in later rounds
	Mine  []OwnBallots  `cbor:"4,keyasint,omitzero"` // in later rounds
	Lost  uint64        `cbor:"5,keyasint,omitzero"` // when the node lost its State and stopped voting, see Next; 0: never
}

// Next returns the initial state of the epoch that follows block, the last block of this epoch. made is that block's time.
//
// A node that has lost its State may have voted in later epochs than its stale State shows. It can safely
// vote only in an epoch that began after the loss. So Check must refuse a block whose time is ahead of
// the clock, and Lost must include the largest allowed clock difference.
func (s State) Next(block ID, made uint64) State {
	next := State{Epoch: s.Epoch + 1, Final: Certificate{Ballot: Ballot{Kind: Final, Epoch: s.Epoch + 1, Block: block}}}
	if made <= s.Lost {
		next.Lost = s.Lost
	}
	return next
}

// Proposal is a block for a round. Body is opaque to this package.
type Proposal struct {
	Round       uint64 `cbor:"1,keyasint,omitzero"`
	Block       ID     `cbor:"2,keyasint,omitzero"`
	Parent      ID     `cbor:"3,keyasint,omitzero"` // equal to Block: the parent is proposed again
	ParentRound uint64 `cbor:"4,keyasint,omitzero"`
	Body        []byte `cbor:"5,keyasint,omitzero"`
}

// Message goes between nodes. Nothing in it is trusted without a signature.
type Message struct {
	From     int           `cbor:"-"` // index in the set: the connection knows the peer
	To       int           `cbor:"-"` // -1: all
	Epoch    uint64        `cbor:"1,keyasint,omitzero"`
	Round    uint64        `cbor:"2,keyasint,omitzero"` // first round for which the sender has no certificate
	Final    uint64        `cbor:"3,keyasint,omitzero"` // round of its newest final block
	Ask      bool          `cbor:"4,keyasint,omitzero"` // the sender makes no progress and asks for certificates
	Life     uint64        `cbor:"8,keyasint,omitzero"` // the sender has started and asks for its earlier ballots
	Echo     uint64        `cbor:"9,keyasint,omitzero"` // the receiver's Life; Votes has its earlier ballots
	Certs    []Certificate `cbor:"5,keyasint,omitzero"`
	Votes    []Signed      `cbor:"6,keyasint,omitzero"`
	Proposal *Proposal     `cbor:"7,keyasint,omitzero"`
}

// Input is one thing that happened. Now is always set.
type Input struct {
	Now     uint64 // milliseconds since 1970, as in blocks, never going back
	Work    bool   // transactions wait for a block; if Build then finds none, rounds pass without a pause
	Message *Message
	Built   *Proposal // the result of Output.Build
	Checked *Proposal // the result of Output.Check: the block is valid and stored
	Refused *Proposal // the result of Output.Check: the block is invalid
}

// Output has the actions that the caller must take, in this order.
type Output struct {
	Save          *State       // write and sync it before Send
	Send          []Message    //
	Final         *Certificate // this block is final, with all below it; it may be the head again, or the block that began the epoch
	Build         *Proposal    // build a block on Parent, or return Parent itself
	Check         *Proposal    // execute and store it
	Equivocations [][2]Signed  // pairs of contradicting ballots of one validator
	Forged        bool         // the message had a forged signature, which no honest node sends: disconnect
	Wake          uint64       // call Step at this time at the latest; 0: no need
}
