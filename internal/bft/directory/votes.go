package directory

import (
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// votes is what a validator must know after a crash. Those of one head are enough, because the head never returns to an
// earlier one (dd.State.Better).
type votes struct {
	Head     object.Hash   `cbor:"1,keyasint,omitzero"`
	State    simplex.State `cbor:"2,keyasint"`
	Proposed []proposed    `cbor:"3,keyasint,omitempty"`
	Place    string        `cbor:"4,keyasint,omitempty"` // see Config.Place
}

// proposed is a valid draft that may become final.
type proposed struct {
	_     struct{} `cbor:",toarray"`
	ID    object.Hash
	Round uint64 // the last one in which it was proposed
	Block dd.SealedBlock
}

// next returns the votes with which the epoch after a head begins.
func (v votes) next(head dd.Block) votes {
	// A validator that has lost its votes needs a head that was made after the loss, even by a clock that is ahead.
	made := uint64(max(0, head.Time-dd.MaxBlockAhead))
	last := simplex.State{Epoch: head.Number, Lost: v.State.Lost}
	return votes{Head: head.ID, State: last.Next(simplex.ID(head.ID), made)}
}

// refVotes, with an account, is the ref with its votes. It is never sent to other replicas.
const refVotes = "vote/directory/"

func readVotes(refs object.Refs, a object.Account) (v votes, found bool, err error) {
	data, err := refs.Ref(refVotes + string(a))
	if errors.Is(err, object.ErrNotFound) {
		return v, false, nil
	}
	if err == nil {
		err = wire.UnmarshalLimit(data, &v, objectstore.MaxRefValue)
	}
	if err != nil {
		return v, false, fmt.Errorf("the saved votes of this validator: %w", err)
	}
	return v, true, nil
}

func writeVotes(refs object.Refs, b object.Batch, a object.Account, v votes) error {
	old, err := refs.Ref(refVotes + string(a))
	if err != nil && !errors.Is(err, object.ErrNotFound) {
		return err
	}
	data, err := wire.Marshal(v)
	if err != nil {
		return err
	}
	return b.SetRef(refVotes+string(a), old, data)
}

// Restore declares that this replica has all votes of its validator, although its folder was copied or restored. place is Config.Place.
func Restore(head dd.State, refs object.Refs, b object.Batch, place func() (string, error)) error {
	for _, a := range head.Validators() { // the replica does not know with which key it is served
		v, _, err := readVotes(refs, a)
		if err != nil {
			return err
		}
		v.State.Lost = 0
		if v.Place, err = place(); err != nil {
			return err
		}
		if err := writeVotes(refs, b, a, v); err != nil {
			return err
		}
	}
	return nil
}
