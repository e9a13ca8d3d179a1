package validator

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

type inbound struct {
	from objectstore.Account
	load int
	envelope
}

// envelope is a message from one validator of a branch to another.
type envelope struct {
	Branch   branch.ID        `cbor:"1,keyasint"`
	Message  *simplex.Message `cbor:"2,keyasint,omitempty"`
	Requests [][]byte         `cbor:"3,keyasint,omitempty"` // forwarded requests for the branch
	Want     objectstore.Hash `cbor:"4,keyasint,omitzero"`  // a block that the sender lacks, or is checking if equal to Has
	Has      objectstore.Hash `cbor:"5,keyasint,omitzero"`  // sender's head; with Blocks, their last; alone, a new source
	Blocks   []byte           `cbor:"6,keyasint,omitempty"` // the response to Want
	Final    []byte           `cbor:"7,keyasint,omitempty"` // certificate of the sender's head, for members in older epochs
	Lie      []byte           `cbor:"8,keyasint,omitempty"` // evidence of equivocation
	Listens  bool             `cbor:"9,keyasint,omitempty"` // the sender does not vote, because its folder may be a restored backup
}

// sendToSet sends a message to the member at an index, or to all others (-1).
func (n *node) sendToSet(to int, m envelope) { n.sendTo(n.set.Members, to, m) }

func (n *node) sendTo(members []objectstore.Account, to int, m envelope) {
	m.Branch, m.Listens = n.rec.ID, n.observing.Load()
	data, err := wire.Marshal(m)
	if err != nil {
		n.log(err)
		return
	}
	for i, account := range members {
		if account != n.account && (to < 0 || to == i) {
			n.send(account, data)
		}
	}
}

func (n *node) handleMessage(ctx context.Context, h inbound) error {
	if len(h.Requests) > 0 && n.core != nil { // also from a validator outside the current set
		state, err := n.ledger.DD().Head()
		if err != nil {
			return err
		}
		var wrong error // an invalid request must not hide the following ones
		for _, data := range h.Requests[:min(len(h.Requests), maxForwarded)] {
			switch request.KindOf(data) {
			case request.Transaction:
				err = n.calls.add(h.from, n.rec.ID, state, data, n.registry.refused, n.ledger.Verifier().Verify)
			case request.Unit:
				err = n.keepForwardedUnit(h.from, data)
			default:
				err = n.handleMergeRequest(h.from, data)
			}
			wrong = cmp.Or(wrong, err)
		}
		n.step(ctx, simplex.Input{})
		if wrong != nil {
			return wrong
		}
	}
	from := n.set.Index(h.from)
	if from < 0 {
		return nil
	}
	if m := h.Message; m != nil {
		if m.Ask {
			clear(n.forwarded) // the sender may have restarted, so forward all requests again
		}
		if m.Epoch < n.set.Epoch { // the sender does not know yet how its epoch ended
			final, err := validatorset.Certificate(n.ledger, n.rec.ID)
			if err == nil && final != nil {
				n.sendToSet(from, envelope{Final: final})
			}
			return err
		}
		if m.Epoch > n.set.Epoch { // make the sender reply with the certificate of its head
			n.sendToSet(from, envelope{Message: &simplex.Message{Epoch: n.set.Epoch}})
			return nil
		}
		m.From = from
		n.step(ctx, simplex.Input{Message: m})
		if p := m.Proposal; p != nil && p.Block != p.Parent && n.core != nil && from == n.set.Leader(p.Round) && p.Round > n.prefetchedRound && p.Round <= n.core.Round()+1 {
			n.prefetchedRound = p.Round // the others may accept the block before the core asks for a check
			n.importAsync(ctx, h.from, objectstore.Hash(p.Block), p.Body, true)
		}
	}
	if len(h.Blocks) == 0 && !h.Has.IsZero() {
		n.registry.mu.Lock()
		m := n.member(h.from)
		if m.wants = (missingBlock{}); !h.Want.IsZero() {
			m.wants = missingBlock{h.Want, time.Now(), h.Want == h.Has}
		}
		n.registry.mu.Unlock()
		if h.Want.IsZero() { // a quorum may have the source of a merge now
			n.arrived.Send()
		}
	}
	if !h.Want.IsZero() && h.Want != h.Has {
		n.sendBlocks(ctx, h.from, h.Want, h.Has)
		return nil
	}
	if len(h.Blocks) > 0 && n.claimResponse(h.Has, h.from) {
		n.importAsync(ctx, h.from, h.Has, h.Blocks, false)
	}
	if len(h.Final) > 0 {
		x, err := quorum.DecodeCertificate(h.Final)
		if err != nil {
			return err
		}
		n.ahead[h.from] = claim{x, time.Now()}
		n.keepOldest(h.from, x)
		return n.catchUp()
	}
	if len(h.Lie) > 0 {
		evidence, err := quorum.DecodeEquivocation(h.Lie)
		if err != nil || slices.Contains(n.set.Equivocators, evidence.By) {
			return err
		}
		return n.reportEquivocation(n.set, evidence)
	}
	return nil
}

// importAsync checks and stores blocks in the background. It drops them if maxImports calls for their sender are pending.
func (n *node) importAsync(ctx context.Context, from objectstore.Account, last objectstore.Hash, body []byte, proposed bool) {
	n.registry.mu.Lock()
	defer n.registry.mu.Unlock()
	m := n.member(from)
	if m.imports == maxImports {
		return
	}
	m.imports++
	n.workers.Go(func() {
		defer func() {
			n.registry.mu.Lock()
			defer n.registry.mu.Unlock()
			m.imports--
		}()
		_ = n.importBlocks(ctx, last, body, proposed) // if the block is needed, awaitBlock asks for it again and reports the error
	})
}

// claim is the certificate that a member in a later epoch has sent for its head. It cannot be verified until the
// block arrives. The node keeps one claim for each member, so that a false claim cannot displace a true one.
type claim struct {
	simplex.Certificate
	since time.Time
}

// keepOldest keeps the oldest certificate from each member until its block comes. On a busy branch, newer certificates
// replace n.pendingFinal and the claims before any response is stored. Without the oldest one, the head would never move.
func (n *node) keepOldest(of objectstore.Account, x simplex.Certificate) {
	if _, has := n.oldest[of]; !has {
		n.oldest[of] = claim{Certificate: x}
	}
}

// catchUp moves the head to final blocks that have arrived, and asks for the heads that members in a later epoch have claimed.
func (n *node) catchUp() error {
	var errs []error
	for of, x := range n.oldest {
		if here, err := n.ledger.History().Whole(objectstore.Hash(x.Block)); here || err != nil {
			delete(n.oldest, of)
			errs = append(errs, err, n.commitCertified(objectstore.Hash(x.Block), x.Certificate))
		}
	}
	ask := time.Since(n.requestedAt) > RoundTime/4
	for of, x := range n.ahead {
		id := objectstore.Hash(x.Block)
		here, err := n.ledger.History().Whole(id)
		if err == nil && !here && time.Since(x.since) < 10*RoundTime {
			if ask {
				n.requestedAt = time.Now()
				n.requestBlock(n.set.Members, id)
			}
			continue
		}
		delete(n.ahead, of)
		if err == nil && here {
			err = n.commitCertified(id, x.Certificate)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// commitCertified moves the head to a stored block if its certificate is valid.
func (n *node) commitCertified(id objectstore.Hash, x simplex.Certificate) error {
	b, err := n.ledger.History().Read(id)
	if err != nil || !b.Together(n.rec.ID) {
		return err
	}
	by, err := validatorset.ForBlock(n.ledger, b)
	if err == nil {
		err = by.VerifyCertificate(id, x)
	}
	if err == nil {
		newest := n.pendingFinal
		n.pendingFinal = &x
		err = n.maybeCommit()
		n.pendingFinal = newest
	}
	return err
}
