package validator

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
)

// accuse stores the proof that a producer has lied, and sends it to the others. This seat's next block includes the proof.
func (s *seat) accuse(now validatorset.Council, lie validatorset.Lie) error {
	isNew, err := now.KeepLie(s.ledger, lie)
	if err != nil {
		return fmt.Errorf("the proof that a producer has lied: %w", err)
	}
	if !isNew {
		return nil
	}
	s.log(fmt.Errorf("%s has lied: it has signed two ballots that exclude each other, in round %d of epoch %d. It loses its seat when the epoch ends", lie.By, lie.Ballots[0].Round, lie.Ballots[0].Epoch))
	data, err := lie.Encode()
	if err == nil {
		s.tell(-1, spoken{Lie: data})
	}
	return err
}

// proven returns a proof for the next block, or nil.
func (s *seat) proven(next validatorset.Council) []byte {
	list, err := validatorset.Lies(s.ledger, s.rec.ID)
	if err != nil {
		s.log(err)
	}
	for _, lie := range list {
		if next.CheckLie(lie) == nil {
			data, err := lie.Encode()
			if err != nil {
				s.log(err)
			}
			return data
		}
	}
	return nil
}
