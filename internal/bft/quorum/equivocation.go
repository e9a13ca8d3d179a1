package quorum

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Equivocation is the evidence that a validator has signed two ballots that contradict each other.
type Equivocation struct {
	By      object.Account    `cbor:"1,keyasint"`
	Ballots [2]simplex.Ballot `cbor:"2,keyasint"`
	Seals   [2][]byte         `cbor:"3,keyasint"`
}

// maxEvidence is the largest size of a proof. It must fit into the header of a block.
const maxEvidence = header.MaxHeader / 2

// Encode returns the canonical bytes.
func (l Equivocation) Encode() ([]byte, error) {
	data, err := wire.Marshal(l)
	if err == nil && len(data) > maxEvidence {
		err = fmt.Errorf("a proof of equivocation has %d bytes, more than %d", len(data), maxEvidence)
	}
	return data, err
}

// DecodeEquivocation reads a proof. CheckEquivocation verifies it.
func DecodeEquivocation(data []byte) (l Equivocation, err error) {
	if err = wire.UnmarshalLimit(data, &l, maxEvidence); err != nil {
		err = fmt.Errorf("the proof of equivocation: %w", err)
	}
	return l, err
}

// CheckEquivocation verifies evidence. The accused must be appointed to this set and not be a known equivocator, and the
// ballots must be signed with its current keys.
func (c Set) CheckEquivocation(l Equivocation) error {
	if !slices.Contains(c.appointed, l.By) || slices.Contains(c.Equivocators, l.By) {
		return fmt.Errorf("%s is no longer a validator, or is already known to have equivocated", l.By)
	}
	if !simplex.Contradict(l.Ballots[0], l.Ballots[1]) {
		return errors.New("the two ballots do not contradict each other")
	}
	for i, b := range l.Ballots {
		if err := c.state.CheckVote(l.By, l.Seals[i], c.ballotID(b)); err != nil {
			return fmt.Errorf("a ballot of %s: %w", l.By, err)
		}
	}
	return nil
}
