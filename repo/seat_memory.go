package repo

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/consensus"
	"github.com/aergo-git/aergo-git/internal/council"
	"github.com/aergo-git/aergo-git/internal/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// memory is what a seat finds again after a crash. Place tells an old copy of the folder, which has forgotten what was signed
// after it was made.
type memory struct {
	Place string          `cbor:"1,keyasint"`
	State consensus.State `cbor:"2,keyasint"`
}

// refVote, with the id of a branch, is a ref with the memory of its seat. No copy gets it.
const refVote = "vote/"

// remembers returns what the seat has signed last. If the folder is an old copy, or has no memory although the producers have
// begun, the seat listens until an epoch begins after now.
func (s *seat) remembers(head branch.Block) (consensus.State, error) {
	lost := consensus.State{Lost: s.lostNow()}
	data, err := s.r.ledger.Store().Ref(refVote + s.rec.ID.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		if !head.Together(s.rec.ID) {
			return consensus.State{}, nil
		}
		return lost, nil
	}
	if err != nil {
		return lost, err
	}
	var m memory
	if err := wire.UnmarshalLimit(data, &m, objectstore.MaxRef); err != nil {
		return lost, fmt.Errorf("what this producer has signed: %w", err)
	}
	if here, err := s.r.votesHere(); err != nil || here != m.Place {
		return lost, err
	}
	return m.State, nil
}

// listens notes that this producer has signed nothing until now, so that he can vote as soon as he gets a seat.
func (s *seat) listens(head branch.Block) error {
	if _, err := s.r.ledger.Store().Ref(refVote + s.rec.ID.String()); !errors.Is(err, objectstore.ErrNotFound) {
		return err
	}
	state, err := s.remembers(head)
	if err != nil {
		return err
	}
	return s.save(state)
}

// votesHere identifies the folder, as that of the working trees.
func (r *Repository) votesHere() (string, error) {
	if r.dir == "" {
		return "", nil
	}
	dir := filepath.Join(r.dir, metaDir, "votes")
	here, err := placeOf(dir)
	if !errors.Is(err, os.ErrNotExist) {
		return here, err
	}
	if err = os.MkdirAll(dir, 0o700); err == nil {
		err = os.WriteFile(filepath.Join(dir, markFile), nil, 0o600)
	}
	if err != nil {
		return "", fmt.Errorf("marking the folder of a producer: %w", err)
	}
	return placeOf(dir)
}

// votesOn notes that this copy has all that a producer has signed on a branch, although its folder was moved or copied.
func (r *Repository) votesOn(b objectstore.Batch, id branch.ID) error {
	var m memory
	was, err := r.ledger.Store().Ref(refVote + id.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		if together, err := council.Shared(r.ledger, id); err != nil || !together {
			return nil //nolint:nilerr // perhaps the directory is what has to be restored
		}
	} else if err = errors.Join(err, wire.UnmarshalLimit(was, &m, objectstore.MaxRef)); err != nil {
		return err
	}
	m.State.Lost = 0
	return r.noteVotes(b, id, m.State)
}

// noteVotes stores what a producer has signed on a branch.
func (r *Repository) noteVotes(b objectstore.Batch, id branch.ID, state consensus.State) error {
	here, err := r.votesHere()
	if err != nil {
		return err
	}
	data, err := wire.Marshal(memory{here, state})
	if err != nil {
		return err
	}
	was, err := r.ledger.Store().Ref(refVote + id.String())
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return err
	}
	return b.SetRef(refVote+id.String(), was, data)
}

func (s *seat) save(state consensus.State) error {
	b := s.r.ledger.Store().NewBatch()
	defer b.Close()
	if err := s.r.noteVotes(b, s.rec.ID, state); err != nil {
		return err
	}
	return b.Commit()
}
