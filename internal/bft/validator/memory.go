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

// memory is the state that a seat loads after a crash. Place identifies the folder, to detect an old
// copy, which lacks the ballots that were signed after it was made.
type memory struct {
	Place string        `cbor:"1,keyasint"`
	State simplex.State `cbor:"2,keyasint"`
}

// refVote, with the id of a branch, is a ref with the memory of its seat. It is never sent to other copies.
const refVote = "vote/"

// remembers loads the seat's consensus state. If the folder is an old copy, or has no state although the
// account was among the producers of the head, Lost is set: the seat does not vote until a later epoch begins.
// A newcomer votes at once. If it only seems to be one, the others tell it what it has signed (consensus.Message.Life).
func (s *seat) remembers(head branch.Block) (simplex.State, error) {
	var m memory
	data, err := s.ledger.Store().Ref(refVote + s.rec.ID.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		if !head.Together(s.rec.ID) {
			return simplex.State{}, nil
		}
		if by, err := validatorset.For(s.ledger, head); err != nil || by.Place(s.account) < 0 {
			return m.State, err
		}
	} else if err != nil {
		return m.State, err
	} else if err := wire.UnmarshalLimit(data, &m, objectstore.MaxRef); err != nil {
		return m.State, fmt.Errorf("what this producer has signed: %w", err)
	} else if here, err := s.repo.Place(); err != nil || here == m.Place {
		return m.State, err
	}
	m.State.Lost = s.lostNow()
	return m.State, s.save(m.State) // at once, or the time of the loss would move on with each later epoch
}

// listens saves an initial state for a producer without a seat, so that it can vote as soon as it gets one.
func (s *seat) listens(head branch.Block) error {
	if _, err := s.ledger.Store().Ref(refVote + s.rec.ID.String()); !errors.Is(err, objectstore.ErrNotFound) {
		return err
	}
	state, err := s.remembers(head)
	if err != nil {
		return err
	}
	return s.save(state)
}

// Restore declares that this copy has all of the producer's ballots on a branch, although its folder was moved or copied.
// place is Repository.Place.
func Restore(l *ledger.Ledger, b objectstore.Batch, id branch.ID, place func() (string, error)) error {
	var m memory
	was, err := l.Store().Ref(refVote + id.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		if together, err := validatorset.Shared(l, id); err != nil || !together {
			return nil //nolint:nilerr // the directory itself may need to be restored
		}
	} else if err = errors.Join(err, wire.UnmarshalLimit(was, &m, objectstore.MaxRef)); err != nil {
		return err
	}
	m.State.Lost = 0
	return noteVotes(l, b, id, place, m.State)
}

// noteVotes stores a producer's consensus state for a branch.
func noteVotes(l *ledger.Ledger, b objectstore.Batch, id branch.ID, place func() (string, error), state simplex.State) error {
	here, err := place()
	if err != nil {
		return err
	}
	data, err := wire.Marshal(memory{here, state})
	if err != nil {
		return err
	}
	was, err := l.Store().Ref(refVote + id.String())
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return err
	}
	return b.SetRef(refVote+id.String(), was, data)
}

func (s *seat) save(state simplex.State) error {
	b := s.ledger.Store().NewBatch()
	defer b.Close()
	if err := noteVotes(s.ledger, b, s.rec.ID, s.repo.Place, state); err != nil {
		return err
	}
	return b.Commit()
}
