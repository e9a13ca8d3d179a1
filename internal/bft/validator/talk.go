package validator

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

type heard struct {
	from objectstore.Account
	load int
	spoken
}

// spoken is a message from one producer of a branch to another.
type spoken struct {
	Branch   branch.ID        `cbor:"1,keyasint"`
	Message  *simplex.Message `cbor:"2,keyasint,omitempty"`
	Requests [][]byte         `cbor:"3,keyasint,omitempty"` // forwarded requests for the branch
	Want     objectstore.Hash `cbor:"4,keyasint,omitzero"`  // a block that the sender lacks, or is checking if equal to Has
	Has      objectstore.Hash `cbor:"5,keyasint,omitzero"`  // sender's head; with Blocks, their last; alone, a new source
	Blocks   []byte           `cbor:"6,keyasint,omitempty"` // the answer to Want
	Final    []byte           `cbor:"7,keyasint,omitempty"` // certificate of the sender's head, for members in older epochs
	Lie      []byte           `cbor:"8,keyasint,omitempty"` // the proof that a producer has lied
	Listens  bool             `cbor:"9,keyasint,omitempty"` // the sender does not vote, because its folder may be an old copy
}

// tell sends a message to the member at a place, or to all others (-1).
func (s *seat) tell(to int, m spoken) { s.say(s.council.Members, to, m) }

func (s *seat) say(members []objectstore.Account, to int, m spoken) {
	m.Branch, m.Listens = s.rec.ID, s.listening.Load()
	data, err := wire.Marshal(m)
	if err != nil {
		s.log(err)
		return
	}
	for i, account := range members {
		if account != s.account && (to < 0 || to == i) {
			s.send(account, data)
		}
	}
}

func (s *seat) hear(ctx context.Context, h heard) error {
	if len(h.Requests) > 0 && s.core != nil { // also from a producer without a seat
		state, err := s.ledger.DD().Head()
		if err != nil {
			return err
		}
		var wrong error // an invalid request must not hide the following ones
		for _, data := range h.Requests[:min(len(h.Requests), maxTold)] {
			if request.KindOf(data) != request.Transaction {
				err = s.hearMerge(h.from, data)
			} else {
				err = s.calls.add(h.from, s.rec.ID, state, data, s.all.refused, s.ledger.Verifier().Verify)
			}
			wrong = cmp.Or(wrong, err)
		}
		s.step(ctx, simplex.Input{})
		if wrong != nil {
			return wrong
		}
	}
	from := s.council.Place(h.from)
	if from < 0 {
		return nil
	}
	if m := h.Message; m != nil {
		if m.Ask {
			clear(s.told) // the sender may have restarted, so forward all requests again
		}
		if m.Epoch < s.council.Epoch { // the sender does not know yet how its epoch ended
			final, err := validatorset.Certificate(s.ledger, s.rec.ID)
			if err == nil && final != nil {
				s.tell(from, spoken{Final: final})
			}
			return err
		}
		if m.Epoch > s.council.Epoch { // make the sender reply with the certificate of its head
			s.tell(from, spoken{Message: &simplex.Message{Epoch: s.council.Epoch}})
			return nil
		}
		m.From = from
		s.step(ctx, simplex.Input{Message: m})
		if p := m.Proposal; p != nil && p.Block != p.Parent && s.core != nil && from == s.council.Leader(p.Round) && p.Round > s.early && p.Round <= s.core.Round()+1 {
			s.early = p.Round // the others may accept the block before the core asks for a check
			s.store(ctx, h.from, objectstore.Hash(p.Block), p.Body, true)
		}
	}
	if len(h.Blocks) == 0 && !h.Has.IsZero() {
		s.all.mu.Lock()
		m := s.member(h.from)
		if m.wants = (wanted{}); !h.Want.IsZero() {
			m.wants = wanted{h.Want, time.Now(), h.Want == h.Has}
		}
		s.all.mu.Unlock()
		if h.Want.IsZero() { // a quorum may have the source of a merge now
			s.came.Send()
		}
	}
	if !h.Want.IsZero() && h.Want != h.Has {
		s.give(ctx, h.from, h.Want, h.Has)
		return nil
	}
	if len(h.Blocks) > 0 && s.answers(h.Has, h.from) {
		s.store(ctx, h.from, h.Has, h.Blocks, false)
	}
	if len(h.Final) > 0 {
		x, err := validatorset.Decode(h.Final)
		if err != nil {
			return err
		}
		s.ahead[h.from] = claim{x, time.Now()}
		s.keepOldest(h.from, x)
		return s.follow()
	}
	if len(h.Lie) > 0 {
		lie, err := validatorset.DecodeLie(h.Lie)
		if err != nil || slices.Contains(s.council.Liars, lie.By) {
			return err
		}
		return s.accuse(s.council, lie)
	}
	return nil
}

// store checks and stores blocks in the background. It drops them if maxStores calls for their sender are pending.
func (s *seat) store(ctx context.Context, from objectstore.Account, last objectstore.Hash, body []byte, proposed bool) {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	m := s.member(from)
	if m.stores == maxStores {
		return
	}
	m.stores++
	s.works.Go(func() {
		defer func() {
			s.all.mu.Lock()
			defer s.all.mu.Unlock()
			m.stores--
		}()
		_ = s.take(ctx, last, body, proposed) // if the block is needed, await asks for it again and reports the error
	})
}

// claim is the certificate that a member in a later epoch has sent for its head. It cannot be verified until the
// block arrives. The seat keeps one claim for each member, so that a false claim cannot displace a true one.
type claim struct {
	simplex.Certificate
	since time.Time
}

// keepOldest keeps the oldest certificate from each member until its block comes. On a busy branch, newer certificates
// replace s.want and the claims before any answer is stored. Without the oldest one, the head would never move.
func (s *seat) keepOldest(of objectstore.Account, x simplex.Certificate) {
	if _, has := s.oldest[of]; !has {
		s.oldest[of] = claim{Certificate: x}
	}
}

// follow moves the head to final blocks that have come, and asks for the heads that members in a later epoch have claimed.
func (s *seat) follow() error {
	var errs []error
	for of, x := range s.oldest {
		if here, err := s.ledger.History().Whole(objectstore.Hash(x.Block)); here || err != nil {
			delete(s.oldest, of)
			errs = append(errs, err, s.goTo(objectstore.Hash(x.Block), x.Certificate))
		}
	}
	ask := time.Since(s.asked) > RoundTime/4
	for of, x := range s.ahead {
		id := objectstore.Hash(x.Block)
		here, err := s.ledger.History().Whole(id)
		if err == nil && !here && time.Since(x.since) < 10*RoundTime {
			if ask {
				s.asked = time.Now()
				s.ask(s.council.Members, id)
			}
			continue
		}
		delete(s.ahead, of)
		if err == nil && here {
			err = s.goTo(id, x.Certificate)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// goTo moves the head to a stored block if its certificate is valid.
func (s *seat) goTo(id objectstore.Hash, x simplex.Certificate) error {
	b, err := s.ledger.History().Read(id)
	if err != nil || !b.Together(s.rec.ID) {
		return err
	}
	by, err := validatorset.For(s.ledger, b)
	if err == nil {
		err = by.Certify(id, x)
	}
	if err == nil {
		newest := s.want
		s.want = &x
		err = s.finish()
		s.want = newest
	}
	return err
}
