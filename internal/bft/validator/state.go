package validator

import (
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// persistentState is what a node loads after a crash. Place identifies the folder, to detect a restored backup, which lacks
// the ballots that were signed after it was made.
type persistentState struct {
	Place string        `cbor:"1,keyasint"`
	State simplex.State `cbor:"2,keyasint"`
}

// refVote, with the id of a branch, is a ref with the persistentState of its node. It is never sent to other replicas.
const refVote = "vote/"

// loadState loads the node's consensus state. If the folder is a restored backup, or has no state although the
// account was among the validators of the head, Lost is set: the node does not vote until a later epoch begins.
// A newcomer votes at once. If it only seems to be one, the others tell it what it has signed (simplex.Message.Life).
func (n *node) loadState(head branch.Block) (simplex.State, error) {
	var m persistentState
	data, err := n.ledger.Store().Ref(refVote + n.rec.ID.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		if !head.Together(n.rec.ID) {
			return simplex.State{}, nil
		}
		if by, err := validatorset.ForBlock(n.ledger, head); err != nil || by.Index(n.account) < 0 {
			return m.State, err
		}
	} else if err != nil {
		return m.State, err
	} else if err := wire.UnmarshalLimit(data, &m, objectstore.MaxRefValue); err != nil {
		return m.State, fmt.Errorf("the saved votes of this validator: %w", err)
	} else if owns, err := n.repo.OwnsVotes(m.Place); err != nil || owns {
		return m.State, err
	}
	m.State.Lost = n.lostNow()
	return m.State, n.saveState(m.State) // at once, or the time of the loss would move on with each later epoch
}

// initState saves an initial state for a validator outside the current set, so that it can vote as soon as it becomes a
// member.
func (n *node) initState(head branch.Block) error {
	if _, err := n.ledger.Store().Ref(refVote + n.rec.ID.String()); !errors.Is(err, objectstore.ErrNotFound) {
		return err
	}
	state, err := n.loadState(head)
	if err != nil {
		return err
	}
	return n.saveState(state)
}

// Restore declares that this replica has all of the validator's ballots on a branch, although its folder was copied or restored.
// place is Repository.Place.
func Restore(l *ledger.Ledger, b objectstore.Batch, id branch.ID, place func() (string, error)) error {
	var m persistentState
	was, err := l.Store().Ref(refVote + id.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		if active, err := validatorset.Active(l, id); err != nil || !active {
			return nil //nolint:nilerr // the directory itself may need to be restored
		}
	} else if err = errors.Join(err, wire.UnmarshalLimit(was, &m, objectstore.MaxRefValue)); err != nil {
		return err
	}
	m.State.Lost = 0
	return writeState(l, b, id, place, m.State)
}

// writeState stores a validator's consensus state for a branch.
func writeState(l *ledger.Ledger, b objectstore.Batch, id branch.ID, place func() (string, error), state simplex.State) error {
	here, err := place()
	if err != nil {
		return err
	}
	data, err := wire.Marshal(persistentState{here, state})
	if err != nil {
		return err
	}
	was, err := l.Store().Ref(refVote + id.String())
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return err
	}
	return b.SetRef(refVote+id.String(), was, data)
}

func (n *node) saveState(state simplex.State) error {
	b := n.ledger.Store().NewBatch()
	defer b.Close()
	if err := writeState(n.ledger, b, n.rec.ID, n.repo.Place, state); err != nil {
		return err
	}
	return b.Commit()
}
