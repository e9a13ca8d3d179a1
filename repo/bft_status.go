package repo

import (
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/objectstore"
)

// ValidatorStatus is the status of a branch with a validator set.
type ValidatorStatus struct {
	Members []objectstore.Account // validators of the next block
	Waiting []objectstore.Account // stand-bys, which replace members that equivocate or miss their rounds
	Liars   []objectstore.Account // proven to have equivocated; they are no members, or are removed when the epoch ends
	Signed  []objectstore.Account // signers of the head's certificate; nil: the validator set has made no block yet
	Seats   int                   // number of validators that the owner has asked for
	Quorum  int                   // number of members that must sign a block
	Missed  []int                 // for each member, how many more rounds it has missed than led lately; at 3 a stand-by can replace it
	Silent  []objectstore.Account // members that do not answer or miss their rounds; nil if this repository is no validator
	Until   time.Time             // when the next validator set takes over if this one has made no block; zero: never
	Listens bool                  // this node does not vote in this epoch, because its folder may be an old replica
	Mute    []objectstore.Account // all members known not to vote for that reason
	Stopped bool                  // too few members vote: nothing is final until a member in Silent or Mute votes again
}

// ValidatorStatus returns the status of a branch's validator set, or nil if one producer makes the blocks of a branch alone.
func (s Node) ValidatorStatus(id branch.ID) (*ValidatorStatus, error) {
	list, err := validatorset.Producers(s.ledger, id)
	if err != nil || len(list) == 0 {
		return nil, err
	}
	b, err := s.ledger.History().ReadHead(s.ledger.Store(), id)
	if err != nil {
		return nil, err
	}
	now, ok, err := validatorset.Next(s.ledger, id, b)
	if err != nil {
		return nil, err
	}
	t := &ValidatorStatus{Members: list, Seats: len(list)}
	if ok {
		t = &ValidatorStatus{Members: now.Members, Waiting: now.Standbys, Liars: now.Equivocators, Seats: len(now.Members) + int(now.Vacant), Quorum: int(now.Quorum())}
		if now.Until > 0 {
			t.Until = time.UnixMilli(now.Until)
		}
	}
	for _, account := range t.Members {
		t.Missed = append(t.Missed, now.Missed(account))
	}
	proofs, err := validatorset.Equivocations(s.ledger, id)
	if err != nil {
		return nil, err
	}
	for _, proof := range proofs { // proofs that are in no block yet
		if now.CheckEquivocation(proof) == nil {
			t.Liars = append(t.Liars, proof.By)
		}
	}
	if b.Together(id) {
		if t.Signed, err = validatorset.HeadSigners(s.ledger, b); err != nil {
			return nil, err
		}
	}
	if p, ok := s.validators.Presence(id, t.Members); ok {
		t.Listens, t.Mute, t.Silent = p.Observing, p.Observers, p.Silent
		t.Stopped = len(t.Members)-len(t.Silent)-len(t.Mute) < t.Quorum
	}
	return t, err
}
